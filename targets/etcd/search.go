package etcd

import (
	"math/rand/v2"
	"strings"

	"github.com/sunder-dev/sunder/harness/programs"
	"github.com/sunder-dev/sunder/targets/internal/tuning"
)

// serverLimits returns the internal limits of a version. The upper bounds are the released values. 3.4 has none,
// because the module proxy cannot serve it. The backend's defaultBatchLimit is missing because backend-batch-limit sets
// it.
func serverLimits(v version) []tuning.Limit {
	if v.minor < 5 {
		return nil
	}
	mvcc, backend, wal := "storage/mvcc", "storage/backend", "storage/wal"
	if v.minor == 5 {
		mvcc, backend, wal = "mvcc", "mvcc/backend", "wal"
	}
	limit := func(dir, name, kind string, least, most int64, small ...int64) tuning.Limit {
		return tuning.Limit{
			Name: name, Module: serverModule, Dir: dir, Type: kind, Least: least, Most: most,
			Small: small,
		}
	}
	const server, peers, duration = "etcdserver", "etcdserver/api/rafthttp", "time.Duration"
	limits := []tuning.Limit{
		limit(mvcc, "chanBufLen", "int", 1, 128, 1, 4),                                // responses queued for a watch stream
		limit(mvcc, "maxWatchersPerSync", "int", 1, 512, 2, 4),                        // lagging watches served in a round
		limit(mvcc, "watchBatchMaxRevs", "int", 1, 1000, 5, 50),                       // revisions that each gets in a round
		limit(mvcc, "restoreChunkKeys", "int", 1, 10_000, 3, 50),                      // keys per step of an index rebuild
		limit(backend, "defragLimit", "int", 1, 10_000, 50, 500),                      // keys per commit of a defragmentation
		limit(wal, "SegmentSizeBytes", "int64", 4096, 64_000_000, 64<<10, 512<<10),    // a file of the write-ahead log
		limit(server, "maxSizePerMsg", "uint64", 1, 1<<20, 512, 4096),                 // bytes sent or applied at a time
		limit(server, "maxInflightMsgs", "int", 1, 512, 4, 32),                        // unacknowledged appends to a follower
		limit(server, "purgeFileInterval", duration, 100, 30_000, 1000, 5000),         // between removals of old files
		limit(server, "releaseDelayAfterSnapshot", duration, 100, 30_000, 1000, 5000), // a sender keeps its log this long
		limit(peers, "streamBufSize", "int", 16, 4096, 64, 256),                       // messages queued to a peer
		limit(peers, "recvBufSize", "int", 16, 4096, 64, 256),                         // messages queued from a peer
		limit("etcdserver/api/v3rpc", "ctrlStreamBufLen", "int", 1, 16, 1),            // queued confirmations of watches
		limit("lease", "defaultLeaseCheckpointInterval", duration, 500, 300_000),
	}
	if catchUpFlag(v) == "" {
		limits = append(limits, limit(server, catchUpLimit, "uint64", 1, fixedCatchUp))
	}
	return limits
}

// catchUpLimit stands in for the flag that [catchUpFlag] names, in versions that lack it.
const catchUpLimit = "DefaultSnapshotCatchUpEntries"

// limitsOf returns the limits of a version's recipe.
func limitsOf(text string) []programs.Limit {
	v, err := parse(text)
	if err != nil {
		return nil
	}
	return tuning.Declared(serverLimits(v))
}

// searchSettings chooses small limits, and flags that turn on features or make rare work frequent.
func searchSettings(r *rand.Rand, text string) map[string]string {
	v, err := parse(text)
	if err != nil || v.minor < 5 {
		return nil
	}
	small := tuning.Choose(r, serverLimits(v))
	if small["watchBatchMaxRevs"] > 0 {
		// Watches then lag for long, and etcd picks those that it serves at random. One could be passed over for so long
		// that it looks silent.
		delete(small, "maxWatchersPerSync")
	}
	if r.IntN(4) > 0 { // otherwise a leader sends about one snapshot in a run
		small["releaseDelayAfterSnapshot"] = 1000
	}
	flags := map[string]string{}
	sometimes := func(oneIn int, name string, values ...string) bool {
		chosen := r.IntN(oneIn) == 0
		if chosen {
			flags[name] = tuning.OneOf(r, values...)
		}
		return chosen
	}
	experimental := ""
	if v.minor == 5 {
		experimental = "experimental-"
	}
	// The checker kv reads this flag, and must then accept any compaction. So most runs are without it.
	if sometimes(5, "auto-compaction-retention", "2s", "10s") {
		flags["auto-compaction-mode"] = "periodic" // the mode revision compacts only every five minutes
	}
	sometimes(3, experimental+"compaction-batch-limit", "10", "100", "1000")
	sometimes(3, experimental+"watch-progress-notify-interval", "100ms", "1s")
	sometimes(4, "snapshot-count", "25")
	if name := catchUpFlag(v); name != "" {
		sometimes(2, strings.TrimPrefix(name, "--"), "5", "20")
	} else {
		small[catchUpLimit] = tuning.OneOf[int64](r, 5, 20, catchUpEntries, catchUpEntries)
	}
	sometimes(3, "backend-batch-limit", "10", "100")
	sometimes(3, "backend-batch-interval", "10ms", "1s")
	sometimes(4, "backend-bbolt-freelist-type", "array")
	sometimes(2, "max-wals", "1", "2")
	if v.minor < 8 { // 3.8 has removed the flag
		sometimes(3, "max-snapshots", "2")
	}
	sometimes(6, "pre-vote", "false")
	sometimes(4, "initial-election-tick-advance", "false")
	sometimes(2, "strict-reconfig-check", "false") // otherwise no member is added while another is away
	if v.minor == 5 {                              // its patch releases differ in the remaining features
		return tuning.Settings(r, small, flags)
	}
	sometimes(3, "compaction-sleep-interval", "1ms")
	sometimes(4, "bootstrap-defrag-threshold-megabytes", "1")
	sometimes(4, "corrupt-check-time", "3s")
	var gates []string
	if sometimes(4, "compact-hash-check-time", "2s") {
		gates = append(gates, "CompactHashCheck=true")
	}
	// LeaseCheckpoint is left out: with it, leases end early in ways that a history cannot tell from other bugs
	// (docs/project/findings.md).
	if r.IntN(4) == 0 {
		gates = append(gates, "TxnModeWriteWithSharedBuffer=false")
	}
	if v.minor >= 7 && r.IntN(4) == 0 {
		gates = append(gates, "FastLeaseKeepAlive=false")
	}
	if len(gates) > 0 {
		flags["feature-gates"] = strings.Join(gates, ",")
	}
	return tuning.Settings(r, small, flags)
}
