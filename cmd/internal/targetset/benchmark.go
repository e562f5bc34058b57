package targetset

import "slices"

// InBenchmark reports whether the bug belongs to the benchmark of undone upstream fixes. The fixes come from the
// changelogs, commit logs and issues of etcd, Consul and their Raft libraries. A model chose them by these rules,
// before any was run:
//
//  1. The fix concerns the safety or liveness of Raft, the log, snapshots, keys, watches, leases, transactions or
//     membership, and its change of the code is available.
//  2. A few lines undo it in etcd v3.6.16 or Consul v1.21.0.
//  3. Judging by the code, a cluster that sunder can start then gives a wrong answer, breaks a rule of Raft, crashes
//     on a working disk or stays unavailable. That must be possible in five minutes, with sunder's faults and kinds
//     of calls.
//  4. It is new to sunder: not planted already, not among the known bugs of a release, and not on the list of etcd's
//     robustness tests.
//  5. Of these, the benchmark has the newest seven of etcd, the newest five of each library, and all three of Consul.
//
// Rule 3 is unproven for the bugs that no run has found. These fixes were considered and left out:
//
//   - sunder already knows the bug: etcd#14574, #14730, #17555, #17815, #19188, #20553, #20590, #21399
//   - a planted bug covers it: etcd#9281, consul#1632, #2644, #8485
//   - other code prevents the harm: etcd#6749, #12134, #21375, hashicorp/raft#483, #526, consul#3230, #3909
//   - only slower, or a refused request: etcd#8334, #15096, #21667, etcd-io/raft#149, hashicorp/raft#487, #581
//   - only a crash after an error of the storage: etcd#18749, #18842, hashicorp/raft#460
//   - needs other calls, settings or agents: etcd#20071, #21736, consul#13344, #21519
//   - not visible in keys or leases: etcd#17230, #17263
//   - needs a longer run: consul#2087, #3700
//   - the change was not available, or is in another library: consul#391, #2724
//   - older than those chosen: etcd#8127, #9775, #11613, #11888, #13690, #13933, and earlier fixes of both libraries
func (b Bug) InBenchmark() bool { return b.NeedsSearch() && !slices.Contains(afterBenchmark, b.Name) }

// NeedsSearch reports whether the bug is planted in a real server, and a default run is not expected to find it.
func (b Bug) NeedsSearch() bool { return b.NotByDefault && len(b.Edits) > 0 }

// afterBenchmark are the bugs that were planted to tune the search, after the benchmark had been chosen.
var afterBenchmark = []string{
	"consul-expiry-not-retried", "consul-follower-counted-twice", "consul-renewal-without-leader",
	"consul-wait-outlives-store", "etcd-snapshot-failure-ignored", "etcd-timers-until-successor",
	"etcd-vote-not-synced", "etcd-watch-dropped-silently",
}
