package consul

import (
	"math/rand/v2"
	"regexp"
	"strconv"
	"strings"

	"golang.org/x/mod/semver"

	"github.com/sunder-dev/sunder/targets/internal/tuning"
)

// serverLimits are the internal limits of Consul and its Raft library. The upper bounds are the released values, except
// that hashicorp/raft allowed 130 requests in flight before 1.5.
var serverLimits = []tuning.Limit{
	limit(consulModule, "agent/consul", "raftLogCacheSize", 512, 1, 16), // log entries in memory
	limit(consulModule, "agent/consul", "snapshotsRetained", 2, 1),      // snapshots on disk
	limit(consulModule, "agent/consul", "MaxPool", 3, 1),                // idle connections to a peer
	limit(raftModule, ".", "MaxAppendEntries", 64, 4, 16),               // entries in an append or a batch
	limit(raftModule, ".", "DefaultMaxRPCsInFlight", 130, 1, 8),         // 1 turns pipelining off
}

func limit(module, dir, name string, most int64, small ...int64) tuning.Limit {
	return tuning.Limit{
		Name: name, Module: module, Dir: dir, Type: "int", Least: 1, Most: most, Small: small,
	}
}

// firstWithWAL is a version from which on raft-wal is the default log store, and pre-votes can be turned off.
const firstWithWAL = "v1.21.0"

const smallSegments = "raft_logstore { wal { segment_size_mb=1 } }"

// searchSettings chooses small limits, and settings that select another log store or make rare work frequent.
func searchSettings(r *rand.Rand, version string) map[string]string {
	small := tuning.Choose(r, serverLimits)
	var hcl []string
	sometimes := func(oneIn int, settings ...string) {
		if r.IntN(oneIn) == 0 {
			hcl = append(hcl, tuning.OneOf(r, settings...))
		}
	}
	sendsSnapshots := r.IntN(4) > 0
	if sendsSnapshots { // followers need them only if all three are small, and the log store forgets entries
		hcl = append(hcl, "raft_snapshot_threshold="+tuning.OneOf(r, "50", "200"),
			"raft_trailing_logs="+tuning.OneOf(r, "10", "100"), `raft_snapshot_interval="500ms"`)
	}
	stores := []string{`raft_logstore { backend="boltdb" boltdb { no_freelist_sync=true } }`}
	storeOneIn := 2
	if semver.Compare(version, firstWithWAL) >= 0 {
		stores = append(stores, `raft_logstore { backend="boltdb" }`, smallSegments, smallSegments, smallSegments)
		sometimes(6, "raft_prevote_disabled=true")
		if sendsSnapshots {
			storeOneIn = 1
		}
	}
	sometimes(storeOneIn, stores...)
	flags := map[string]string{}
	if len(hcl) > 0 {
		flags["hcl"] = strings.Join(hcl, " ")
	}
	return tuning.Settings(r, small, flags)
}

var logLimit = regexp.MustCompile(`\b(raft_snapshot_threshold|raft_trailing_logs) *= *(\d+)`)

// forgetfulStore matches the settings of a log store that forgets entries soon. raft-wal serves deleted entries for as
// long as their segment is open (state.go: getLog), and the fault large-entry fills only the smallest segment.
var forgetfulStore = regexp.MustCompile(`\bbackend *= *"boltdb"|\bsegment_size_mb *= *1\b`)

// LogKept implements [target.LogCompactor], if the flags set both limits of the log, and its store forgets entries.
// With sunder's own settings, a follower needs a snapshot later than a scenario can wait.
func (t *Target) LogKept() (entries uint64) {
	flags := strings.Join(t.Flags, " ")
	if semver.Compare(t.version, firstWithWAL) >= 0 && !forgetfulStore.MatchString(flags) {
		return 0
	}
	limits := map[string]uint64{}
	for _, m := range logLimit.FindAllStringSubmatch(flags, -1) {
		limits[m[1]], _ = strconv.ParseUint(m[2], 10, 32) // Consul refuses an absurd number
	}
	if len(limits) < 2 {
		return 0
	}
	return limits["raft_snapshot_threshold"] + limits["raft_trailing_logs"]
}
