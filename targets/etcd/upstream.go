package etcd

import (
	"bytes"
	"errors"
	"regexp"
	"strconv"

	"github.com/sunder-dev/sunder/harness/target"
)

// UpstreamBugs implements [target.UpstreamBugLister].
func (t *Target) UpstreamBugs() ([]target.UpstreamBug, []string) {
	return upstreamBugs, append([]string{t.Version}, t.Others...)
}

// upstreamBugs are the known bugs of etcd's releases that sunder can observe. A finding is attributed to the first one
// that has its signature.
var upstreamBugs = []target.UpstreamBug{
	{
		Ref: "etcd#13766", About: "a member that crashes under load can skip entries", Since: "v3.5.0",
		Fixed: []string{"v3.5.3"}, Signatures: []string{"state/diverged-state"},
	},
	{
		Ref: "etcd#14685", About: "a member that crashes in a defragmentation applies entries twice", Since: "v3.5.0",
		Fixed: []string{"v3.5.6"}, Signatures: []string{"state/diverged-state"},
	},
	{
		Ref: "etcd#14370", About: "a cluster of one member loses acknowledged writes in a crash",
		Fixed: []string{"v3.4.21", "v3.5.5"}, Signatures: []string{"linear/lost-write"},
	},
	{
		Ref: "etcd#14110", About: "a member panics if a read-only transaction is cancelled", Since: "v3.5.0",
		Fixed:      []string{"v3.5.5"},
		Signatures: []string{"log/panic/unexpected-error-during-txn", "log/panic/panic-unexpected-error-during-txn"},
	},
	{
		Ref: "etcd#15220", About: "progress notifications overtake events", Fixed: []string{"v3.4.25", "v3.5.8"},
		Signatures: []string{"watch/broken-watch/progress-ahead-of-events"},
	},
	{
		Ref: "etcd#15271", About: "watches receive old events again after a snapshot", Fixed: []string{"v3.4.25", "v3.5.8"},
		Signatures: []string{"watch/broken-watch/events-go-back", "watch/broken-watch/event-before-start"},
	},
	{
		Ref: "etcd#15247", About: "a leader whose disk hangs ends leases after it was deposed",
		Fixed: []string{"v3.4.31", "v3.5.13"}, Signatures: earlyExpiry,
	},
	{
		Ref: "etcd#17529", About: "slow watches lose events to a compaction", Fixed: []string{"v3.4.31", "v3.5.13"},
		Signatures: []string{"watch/broken-watch/events-lost-to-compaction"},
	},
	{
		Ref: "etcd#17557", About: "a watch without events gets no answer to its requests for progress", Narrow: true,
		Fixed: []string{"v3.4.31", "v3.5.13"}, Signatures: []string{"watch/broken-watch/progress-not-answered"},
	},
	{
		Ref: "etcd#17642", About: "a lease has centuries left during a change of leader", Narrow: true,
		Fixed: []string{"v3.4.32", "v3.5.14"}, Signatures: []string{"kv/wrong-answer/remaining-ttl-too-long"},
	},
	{
		Ref: "etcd#18089", About: "watches miss a delete at the compacted revision", Fixed: []string{"v3.4.34", "v3.5.16"},
		Signatures: []string{"watch/broken-watch/delete-lost-to-compaction", "watch/broken-watch/delete-lost-at-start"},
	},
	{
		Ref: "etcd#19179", About: "a watch from the compacted revision misses its delete",
		Fixed: []string{"v3.4.36", "v3.5.18"}, Signatures: []string{"watch/broken-watch/delete-lost-at-start"},
	},
	{
		Ref: "etcd#20221", About: "watches of a future revision get older events and notifications",
		Fixed:      []string{"v3.4.38", "v3.5.22", "v3.6.2"},
		Signatures: []string{"watch/broken-watch/event-before-start", "watch/broken-watch/progress-before-start"},
	},
	{
		Ref: "etcd#17780", About: "the revision decreases after a crash in a compaction",
		Fixed:      []string{"v3.4.32", "v3.5.14"},
		Signatures: []string{"kv/wrong-answer/revision-went-back", "kv/wrong-answer/revision-made-twice"},
	},
	{
		Ref: "etcd#20615", About: "a lease can be renewed after its revocation",
		Fixed:      []string{"v3.4.38", "v3.5.23", "v3.6.5"},
		Signatures: []string{"kv/wrong-answer/wrong-lease-state", "lease/broken-lease/renewed-after-end"},
	},
	{
		Ref: "etcd#20271", About: "a defragmentation can replace the database of a snapshot that is being installed",
		Fixed: []string{"v3.4.38", "v3.5.23", "v3.6.5"},
		Signatures: []string{
			"log/panic/failed-to-recover-backend-from-snapshot", "log/panic/panic-failed-to-recover-backend-from-snapshot",
		},
	},
	{
		Ref: "etcd#20418", About: "reads can be stale after a pause, or during a change of leader",
		Fixed: []string{"v3.4.42", "v3.5.28", "v3.6.9"}, Signatures: []string{"linear/stale-read", "kv/stale-read"},
	},
	{
		Ref: "etcd#14571", About: "a member keeps old permissions after a snapshot", Since: "v3.5.0",
		Fixed: []string{"v3.5.6"}, Signatures: []string{"linear/stale-read"},
	},
	{
		// The member that answers checks the permissions of ranges, the others drop ranges first, and none checks a nested
		// transaction.
		Ref: "CVE-2026-33343", About: "with authentication, only one member refuses a nested transaction",
		Fixed: []string{"v3.4.42", "v3.5.28", "v3.6.9"}, Signatures: []string{"kv/wrong-answer/refused-write-applied"},
	},
	{
		Ref: "etcd#22376", About: "a compaction can delete a key that one transaction deleted and put", Since: "v3.5.16",
		Trigger: "key-modified-twice", Signatures: []string{"log/panic/range-failed-to-find-revision-pair"},
	},
	{
		Ref: "etcd#22209", About: "keys-only ranges omit leases", Since: "v3.7.0", Narrow: true,
		Signatures: []string{"kv/wrong-answer/keys-only-without-lease"},
	},
	{
		Ref: "etcd#18667", About: "a transaction that one member refuses for the revision of a range is applied by the " +
			"others",
		Fixed: []string{"v3.7.0"}, Trigger: "revision-in-writing-txn",
		Signatures: []string{"kv/wrong-answer/refused-txn-applied-elsewhere"},
	},
	{
		Ref: "etcd#18055", About: "a member panics if it receives a second snapshot before it has applied the first",
		Narrow: true, Signatures: []string{"log/panic/received-snapshot-is-gone"},
	},
	{
		Ref: "etcd#21966", About: "a removed member can panic instead of shutting down",
		Narrow: true, Signatures: []string{"log/panic/own-id-is-unknown"},
	},
	{
		Ref: "etcd#22442", About: "a restarted member has overwritten entries again, if a snapshot covers their replacements",
		Narrow: true, Signatures: []string{"stored/misloaded-state/beyond-snapshot"},
	},
	{
		Ref: "etcd#13871", About: "transactions refuse ranges of negative revisions", Narrow: true,
		Signatures: []string{"kv/wrong-answer/negative-revision-refused"},
	},
	{
		Ref: "etcd#22445", About: "transactions may put a key in an open-ended delete", Narrow: true,
		Signatures: []string{"kv/wrong-answer/accepted-put-in-open-ended-delete"},
	},
	{
		Ref: "etcd#16380", About: "nested transactions may put a key and then delete it", Narrow: true,
		Signatures: []string{"kv/wrong-answer/accepted-put-before-nested-delete"},
	},
	{
		Ref: "an unreported etcd bug", About: "ranges without a sort order are limited before they are sorted",
		Narrow: true, Signatures: []string{"kv/wrong-answer/limit-before-sort"},
	},
	{
		Ref: "an unreported etcd bug", About: "a leader fails a needless assertion if it sends a snapshot after a restart",
		Narrow: true, Signatures: []string{"log/panic/database-ahead-of-snapshot"},
	},
	{
		Ref: "an unreported etcd bug", About: "the expiry of a lease can end a new lease with the same ID",
		Narrow: true, Signatures: []string{"kv/wrong-answer/early-expiry-of-reused-id"},
	},
	{
		Ref: "an unreported etcd bug", About: "a member cannot restart if it saved an older snapshot after a received one",
		Since: "v3.7.0", Signatures: []string{"recovery/no-restart/older-snapshot-saved-last"},
	},
	{
		Ref: "what remains of etcd#20615", About: "a keep-alive can succeed although its lease expires meanwhile",
		Narrow: true, Signatures: []string{
			"lease/broken-lease/early-expiry-during-renewal", "lease/broken-lease/two-leases-during-renewal",
			"kv/wrong-answer/early-expiry-during-renewal",
		},
	},
	{
		Ref: "what remains of etcd#15247", About: "a deposed leader can end a lease early", Narrow: true,
		Planted: "etcd-lease-of-deposed", Signatures: earlyExpiry,
	},
}

// earlyExpiry are the signatures of a lease that ends early while leadership changes.
var earlyExpiry = []string{
	"lease/broken-lease/early-expiry-in-handover", "lease/broken-lease/two-leases-in-handover",
	"kv/wrong-answer/early-expiry-in-handover",
}

// unequalIndices matches the failed assertion, in 3.6 and 3.7, that the database's index equals the snapshot's.
var unequalIndices = regexp.MustCompile(`consistent_index(?:\((\d+)\) isn't equal to snapshot index \(|` +
	` isn't equal to snapshot index\. details: map\[consistent_index:(\d+) snapshot_index:)(\d+)`)

// databaseAhead reports whether a log line shows that assertion failing with the database ahead of the snapshot. That
// loses no data, unlike a database that is behind.
func databaseAhead(line []byte) bool {
	if !bytes.Contains(line, []byte("equal to snapshot index")) {
		return false
	}
	m := unequalIndices.FindSubmatch(line)
	if m == nil {
		return false
	}
	database, err1 := strconv.ParseUint(string(m[1])+string(m[2]), 10, 64)
	snapshot, err2 := strconv.ParseUint(string(m[3]), 10, 64)
	return errors.Join(err1, err2) == nil && database > snapshot
}

// snapshotGone reports whether a log line shows the panic of a member that cannot find a snapshot that it has received.
// The file can also vanish after it was found, before it is renamed. The lines that repeat the panic do not have its
// error.
func snapshotGone(line []byte) bool {
	has := func(text string) bool { return bytes.Contains(line, []byte(text)) }
	notFound := has("failed to find database snapshot file")
	vanished := has("failed to rename database snapshot file") && has("no such file or directory")
	return has("failed to open snapshot backend") && (notFound || vanished || !has(`"error":`))
}
