package etcd

import (
	"cmp"
	"slices"
	"strconv"
	"strings"

	"github.com/sunder-dev/sunder/harness/node"
)

// Snapshots are frequent and few entries are kept, so that a member that was down for a second or two needs a snapshot.
const (
	snapshotCount  = 1000
	catchUpEntries = 100
)

// Spec implements [target.Target].
func (t *Target) Spec(p node.Placement) node.Spec {
	// From v3.6 on, a member then panics if it breaks one of its own invariants (client/pkg/verify).
	env := slices.Concat([]string{"ETCD_VERIFY=assert"}, t.env, t.limits.Env())
	command := []string{cmp.Or(p.Program, program)}
	return t.deployed(node.Spec{Name: p.Node, Command: command, Env: env, DataDir: p.DataDir}, p)
}

func self(p node.Placement) node.Member {
	for _, m := range p.Members {
		if m.Name == p.Node {
			return m
		}
	}
	return node.Member{}
}

func (t *Target) versionAt(p node.Placement) string { return cmp.Or(p.Version, t.Version) }

// placed returns the names and values of the settings that follow from a member's placement.
func (t *Target) placed(p node.Placement) [][2]string {
	var cluster []string
	for _, m := range p.Members {
		cluster = append(cluster, m.Name+"="+t.peerURL(m))
	}
	state := "new"
	if p.Joins {
		state = "existing"
	}
	peer, client := t.peerURL(self(p)), scheme(t.clientTLS)+self(p).Addr[portClient]
	return [][2]string{
		{"name", p.Node}, {"data-dir", p.DataDir + "/etcd"}, {"logger", "zap"},
		{"listen-peer-urls", peer}, {"initial-advertise-peer-urls", peer},
		{"listen-client-urls", client}, {"advertise-client-urls", client},
		{"initial-cluster", strings.Join(cluster, ",")}, {"initial-cluster-state", state},
		{"initial-cluster-token", "sunder"},
	}
}

// flags returns the flags of a member without a configuration file.
func (t *Target) flags(p node.Placement) (flags []string) {
	for _, pair := range t.placed(p) {
		flags = append(flags, "--"+pair[0]+"="+pair[1])
	}
	v, _ := parse(t.versionAt(p)) // New and setOthers have validated it
	return slices.Concat(flags, []string{
		"--log-outputs=stderr",
		"--heartbeat-interval=" + strconv.Itoa(heartbeatMs),
		"--election-timeout=" + strconv.Itoa(electionMs),
		"--snapshot-count=" + strconv.Itoa(snapshotCount),
	}, versionFlags(v))
}

// memorySnapshotCount is how many entries etcd 3.6 and later apply between compactions of the log.
const memorySnapshotCount = 100

// defaultSnapshotCount is etcd's own up to 3.5.
const defaultSnapshotCount = 100_000

// LogKept implements [target.LogCompactor].
func (t *Target) LogKept() uint64 {
	v, _ := parse(t.Version) // New has checked it
	kept := uint64(catchUpEntries)
	if catchUpFlag(v) == "" || t.config != nil {
		kept = uint64(cmp.Or(t.limits.Value(catchUpLimit), fixedCatchUp))
	}
	if name := strings.TrimPrefix(catchUpFlag(v), "--"); name != "" {
		if n, err := strconv.ParseUint(t.setting(name), 10, 64); err == nil {
			kept = n
		}
	}
	every := uint64(snapshotCount)
	if t.config != nil {
		every = defaultSnapshotCount
	}
	if n, err := strconv.ParseUint(t.setting("snapshot-count"), 10, 64); err == nil {
		every = n
	}
	if v.minor >= 6 { // these versions compact the in-memory log more often than they save a snapshot
		every = min(every, memorySnapshotCount)
	}
	return every + kept
}

// versionFlags returns the flags whose existence or name depends on the version. It deliberately omits the initial
// corruption check: a diverged member would exit before its state could be compared, and members that restart together
// would wait for each other.
func versionFlags(v version) []string {
	var flags []string
	if v.minor <= 4 {
		flags = append(flags, "--pre-vote=true") // the default from 3.5 on
	}
	if name := catchUpFlag(v); name != "" {
		flags = append(flags, name+"="+strconv.Itoa(catchUpEntries))
	}
	switch { // by default, etcd sends progress notifications only every ten minutes
	case v.minor == 5:
		flags = append(flags, "--experimental-watch-progress-notify-interval=250ms")
	case v.minor > 5:
		flags = append(flags, "--watch-progress-notify-interval=250ms")
	}
	batch := "--compaction-batch-limit="
	if v.minor <= 5 {
		batch = "--experimental-compaction-batch-limit="
	}
	return append(flags, batch+strconv.Itoa(compactionBatch))
}

// compactionBatch is the number of revisions that a compaction handles per commit. With etcd's default of 1000, a run's
// small store would be compacted in one step, and no fault could interrupt a compaction as it can in production.
const compactionBatch = 25

// fixedCatchUp is the number of entries kept after a snapshot by versions that have no flag for it.
const fixedCatchUp = 5000

// catchUpFlag returns the flag for the number of entries kept after a snapshot, or "" if the version has none.
func catchUpFlag(v version) string {
	switch {
	case v.minor <= 4, v.minor == 5 && v.patch < 14:
		return ""
	case v.minor == 5:
		return "--experimental-snapshot-catchup-entries"
	default: // renamed; 3.7 has removed the old name
		return "--snapshot-catchup-entries"
	}
}
