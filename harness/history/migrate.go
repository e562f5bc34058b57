package history

import (
	"encoding/json"
	"regexp"
	"slices"
	"strings"
	"time"
)

// This file has all that is known about the histories of earlier releases. It is the only place where readers of a
// history match the names of built-in faults.

// formerName matches "watch", the former name of the nemesis "random-faults", in one fault stream.
var formerName = regexp.MustCompile(`(^|,)watch($|[,:=@])`)

// CurrentNemesis returns a value of --nemesis with "random-faults" in place of its former name. Call it where a flag, a
// suite or a stored file is read.
func CurrentNemesis(nemesis string) string {
	streams := strings.Split(nemesis, "+")
	for i, stream := range streams {
		streams[i] = formerName.ReplaceAllString(stream, "${1}random-faults${2}")
	}
	return strings.Join(streams, "+")
}

// FormerNemesis is the inverse of [CurrentNemesis]. It is for stored checksums, which cannot be migrated.
func FormerNemesis(nemesis string) string {
	return strings.ReplaceAll(nemesis, "random-faults", "watch")
}

var (
	// formerInTestCase matches the former name in the nemesis of a test case, which is the last part before its flags.
	formerInTestCase = regexp.MustCompile(`([/+])watch($|\+)`)
	flagsOrSeed      = regexp.MustCompile(`(?s)( [\w-]+=.*| seed \d+)?$`)
)

// CurrentTestCase is [CurrentNemesis] for the stored name, class or ID of a test case. entry is the name of its entry
// in the suite, if that has one. The user chose that name, so it stays.
func CurrentTestCase(name, entry string) string {
	rest, ok := strings.CutPrefix(name, entry)
	if !ok {
		return name
	}
	end := flagsOrSeed.FindStringIndex(rest)[0]
	return entry + formerInTestCase.ReplaceAllString(rest[:end], "${1}random-faults${2}") + rest[end:]
}

// migrate fills in the properties of a fault that earlier releases did not record.
func (f *Fault) migrate() {
	f.Stream = CurrentNemesis(f.Stream)
	if f.Stream == "random-faults" || f.Stream == "swarm" {
		f.Randomized = true
	}
	t := &f.Impact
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

// legacyImpact infers the impact of a fault in a history of an earlier sunder, which did not record it. Such a fault
// has nodes or links, and a share if the links lose only some packets.
func legacyImpact(fault json.RawMessage) (Impact, error) {
	var what struct {
		Nodes []string `json:"nodes"`
		Share float64  `json:"share"`
		Links []Link   `json:"links"`
	}
	if err := json.Unmarshal(fault, &what); err != nil {
		return Impact{}, err
	}
	switch {
	case what.Share > 0:
		return Impact{Lossy: what.Links}, nil
	case len(what.Links) > 0:
		return Impact{Cut: what.Links}, nil
	}
	return Impact{Down: what.Nodes}, nil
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
	t.Nemesis = CurrentNemesis(t.Nemesis)
	if nemesis, ok := t.Options["nemesis"]; ok {
		t.Options["nemesis"] = CurrentNemesis(nemesis)
	}
	for i := range t.KnownBugs {
		t.KnownBugs[i].migrate()
	}
	if t.OpTimeout == 0 {
		t.OpTimeout, _ = time.ParseDuration(t.Options["op-timeout"]) // 0 if it was not recorded
	}

	if t.Variant != nil {
		return
	}
	for _, option := range formerVariant {
		name, byDefault, _ := strings.Cut(option, "=")
		if value := t.Options[name]; value != "" && value != byDefault && !slices.Contains(t.Randomized, name) {
			if t.Variant == nil {
				t.Variant = map[string]string{}
			}
			t.Variant[name] = value
		}
	}
}

// formerVariant has the options that changed the system under test before runs recorded their variant, each with its
// default.
var formerVariant = []string{
	"bug=", "serializable=false", "consistency=", "image=", "target-flag=", "latency=0s", "schedule=", "server-config=",
	"tls=false", "auth=false", "restore=false", "limits=", "source=", "program=", "hosts=", "attach=", "speed=1",
	"disk-faults=false", "sync=", "wait=0", "min-replicas-to-write=0", "rules=bully", "decrees=multi", "fencing=true",
	"recipe=own",
}

// formerPreconditions are those that the checkers of earlier releases applied by themselves, by signature.
var formerPreconditions = map[string]KnownBug{
	"log/panic/received-snapshot-is-gone":  {When: "second-snapshot"},
	"log/panic/own-id-is-unknown":          {When: "removed-member"},
	"log/panic/database-ahead-of-snapshot": {When: "restarted-leader"},
	"recovery/no-restart/older-snapshot-saved-last": {
		When: "older-snapshot", Symptom: "recovery/no-restart/failed-to-read-wal-cannot-be-repaired",
	},
}

// migrate fills in the precondition of a bug that an earlier release recorded, which is one without an ID.
func (b *KnownBug) migrate() {
	if b.ID == "" && b.When == "" && len(b.Signatures) > 0 {
		former := formerPreconditions[b.Signatures[0]]
		b.When = former.When
		b.Symptom = former.Symptom
	}
}

// MigrateWith fills in what only the target's entry in a catalogue knows: the hazards of the run, and the bounds of the
// known bugs that were recorded without an ID. What the run tolerated and avoided stays.
func (t *Test) MigrateWith(listed []KnownBug, hazards []Hazard) {
	if t.Hazards == nil {
		t.Hazards = hazards
	}

	var all []KnownBug
	for _, recorded := range t.KnownBugs {
		replaced := false
		for _, current := range listed {
			if recorded.ID != "" || recorded.Ref != current.Ref || !slices.Equal(recorded.Signatures, current.Signatures) {
				continue
			}
			b, _ := current.For(*t)
			b.ID = b.Name()
			b.FixedIn = recorded.FixedIn
			b.Tolerated = recorded.Tolerated
			b.Avoided = recorded.Avoided
			all = append(all, b)
			replaced = true
		}
		if !replaced {
			all = append(all, recorded)
		}
	}
	t.KnownBugs = all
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
