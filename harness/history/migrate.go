package history

import (
	"encoding/json"
	"regexp"
	"slices"
	"strings"
	"time"
)

// migrate fills in the properties of a fault that earlier versions of sunder did not record. This file is the only
// place where readers of a history match the names of built-in faults.
func (f *Fault) migrate() {
	if f.Lane == "watch" || f.Lane == "swarm" {
		f.Randomized = true
	}
	t := &f.Took
	if len(t.Killed)+len(t.Paused)+len(t.Unplugged) > 0 {
		return
	}
	switch f.family() {
	case "upgrade":
		t.Upgraded = t.Version
	case "pause":
		t.Paused = t.Down
	case "unplug":
		t.Unplugged = t.Down
	case "kill", "failpoint":
		t.Killed = t.Down
	case "power", "failpoint-power", "lost-names", "disk-error":
		t.Killed, t.Unsynced = t.Down, t.Down
	case "amnesia", "bitrot", "replace":
		t.Killed = t.Down
		if len(t.Erased) == 0 {
			t.Erased = t.Down
		}
	default:
		var seen struct {
			Killed []string `json:"killed"`
		}
		if json.Unmarshal(f.Evidence, &seen) == nil {
			t.Killed = slices.DeleteFunc(seen.Killed, func(n string) bool { return !slices.Contains(t.Down, n) })
		}
	}
}

func (f Fault) family() string { return f.F[:strings.IndexAny(f.F+":", ":@")] }

// inferredMaintenance is [Fault.Maintenance] for a history that did not record it.
func (f Fault) inferredMaintenance() bool {
	return slices.Contains([]string{
		"move-leader", "compact", "defragment", "snapshot", "large-entry", "idle", "restart", "remove", "upgrade", "version",
	}, f.family())
}

// migrate fills in the properties of a run that earlier versions of sunder recorded only as options.
func (t *Test) migrate() {
	for i := range t.KnownBugs {
		t.KnownBugs[i].migrate()
	}
	if t.OpTimeout == 0 {
		t.OpTimeout, _ = time.ParseDuration(t.Options["op-timeout"]) // 0 if it was not recorded
	}
}

var (
	fastKeepAliveOff = regexp.MustCompile(`FastLeaseKeepAlive *= *[fF0]`)
	changesVoters    = regexp.MustCompile(`-dev|-config|bootstrap|autopilot|leave`)
)

// inferred derives a trait from the target's name and settings, for a run that did not record it.
func (t *Test) inferred(trait Trait) bool {
	name, versions, _ := strings.Cut(t.Target, "@")
	flags, hasFlags := t.Options["target-flag"]
	switch trait {
	case AutoCompaction:
		return strings.Contains(flags, "auto-compaction-retention")
	case CustomLimits:
		return strings.Contains(flags, "max-txn-ops") || strings.Contains(flags, "max-request-bytes")
	case KnownSettings: // settings from the environment were recorded as a caveat
		return name == "etcd" && hasFlags && t.Caveat == "" && !strings.Contains(flags, "config-file") &&
			t.Options["server-config"] == ""
	}

	if t.Traits != nil { // every release that recorded traits knew the remaining ones
		return false
	}
	switch trait {
	case FastKeepAlive:
		return name == "etcd" && (versions == "" || strings.Contains(versions, "v3.7.")) &&
			!fastKeepAliveOff.MatchString(flags) &&
			!slices.ContainsFunc(t.Settings, func(s Setting) bool { return fastKeepAliveOff.MatchString(s.Value) })
	case ChangesVoters:
		return name == "consul" &&
			(t.Attached || t.Settings != nil || t.Options["server-config"] != "" || changesVoters.MatchString(flags))
	case ShortTimeouts:
		return name == "redis" || name == "zookeeper" ||
			name == "consul" && !t.Attached && t.Settings == nil && !strings.Contains(flags, "raft_multiplier")
	case SessionTimers:
		return name == "consul"
	}
	return false
}
