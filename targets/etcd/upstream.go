package etcd

import (
	"bytes"
	"errors"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/sunder-dev/sunder/checkers/precondition"
	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/target"
)

// UpstreamBugs implements [target.UpstreamBugLister].
func (t *Target) UpstreamBugs() ([]target.UpstreamBug, []string) {
	bugs := slices.DeleteFunc(slices.Clone(upstreamBugs), func(b target.UpstreamBug) bool {
		switch b.Name() {
		case "etcd#14571":
			return t.access.Secret == ""
		case "etcd/empty-store-alarm":
			return t.setting("corrupt-check-time") == "" && t.setting("experimental-corrupt-check-time") == ""
		}
		return false
	})
	for i, b := range bugs {
		if b.ID == "etcd/early-compaction" && t.onlyHoldsDelayStart() && t.compactsSoonAfterStart() {
			bugs[i].Trigger = target.SlowStart
			bugs[i].Harm = history.Outage
		}
	}
	return bugs, append([]string{t.Version}, t.Others...)
}

// onlyHoldsDelayStart reports whether a member starts without waiting for the hashes of its peers.
func (t *Target) onlyHoldsDelayStart() bool {
	hasGate := strings.Contains(t.setting("feature-gates"), "InitialCorruptCheck")
	return !hasGate && t.setting("experimental-initial-corrupt-check") == ""
}

// compactsSoonAfterStart reports whether a member's first automatic compaction can be due while its start is held.
func (t *Target) compactsSoonAfterStart() bool {
	retention, err := time.ParseDuration(t.setting("auto-compaction-retention")) // a bare number means hours
	return err == nil && 0 < retention && retention < time.Minute
}

// lastSeen is the newest release that has shown the bugs without a fix.
const lastSeen = "v3.7.5"

// upstreamBugs are the known bugs of etcd's releases that sunder can observe. A finding is attributed to the first one
// that has its signature, and whose precondition it meets. docs/project/findings.md has the measurements from which the
// bounds follow.
var upstreamBugs = slices.Concat([]target.UpstreamBug{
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
		Fixed: []string{"v3.4.21", "v3.5.5"}, MaxNodes: 1,
		Signatures: append([]string{"linear/lost-write", "linear/stale-read", "kv/stale-read"}, reusedRevision...),
	},
	{
		Ref: "etcd#14110", About: "a member panics if a read-only transaction is cancelled", Since: "v3.5.0",
		Fixed:      []string{"v3.5.5"},
		Signatures: []string{"log/panic/unexpected-error-during-txn", "log/panic/panic-unexpected-error-during-txn"},
	},
	{
		Ref: "etcd#15220", About: "progress notifications overtake events", Fixed: []string{"v3.4.25", "v3.5.8"},
		Signatures: []string{"watch/broken-watch/progress-ahead-of-events", "watch/broken-watch/event-after-progress"},
	},
	{
		Ref: "etcd#15271", About: "watches receive old events again after a snapshot", Fixed: []string{"v3.4.25", "v3.5.8"},
		MinNodes: 2, Signatures: []string{"watch/broken-watch/events-go-back", "watch/broken-watch/event-before-start"},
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
		Fixed: []string{"v3.4.32", "v3.5.14"}, Signatures: reusedRevision,
	},
	{
		Ref: "etcd#20271", About: "a defragmentation can replace the database of a snapshot that is being installed",
		Fixed: []string{"v3.4.38", "v3.5.23", "v3.6.5"}, MinNodes: 2, Signatures: databaseBehind,
	},
	{
		Ref: "etcd#20418", About: "reads can be stale after a pause, or during a change of leader",
		Since: "v3.4.20", Fixed: []string{"v3.4.42", "v3.5.28", "v3.6.9"}, MinNodes: 2,
		Signatures: []string{"linear/stale-read", "kv/stale-read"},
	},
	{
		Ref: "etcd#14571", About: "a member keeps old permissions after a snapshot", Since: "v3.4.20",
		Fixed: []string{"v3.4.22"}, MinNodes: 2, Signatures: []string{"linear/stale-read"},
	},
	{
		Ref: "etcd#14571", About: "a member keeps old permissions after a snapshot", Since: "v3.5.5",
		Fixed: []string{"v3.5.6"}, MinNodes: 2, Signatures: []string{"linear/stale-read"},
	},
	{
		// The WAL restores the writes that the old database lacks, unless a snapshot was taken since.
		ID: "etcd/defrag-rename", Ref: "etcd's unsynced defragmentation",
		About: "a power failure can bring back the old database, so that the member cannot restart",
		Fixed: []string{"v3.5.37", "v3.6.18", "v3.7.5"}, Signatures: databaseBehind,
		Trigger: target.LostName + "db.tmp*", Harm: history.Outage,
	},
	{
		// The member that answers checks the permissions of ranges, the others drop ranges first, and none checks a nested
		// transaction.
		Ref: "CVE-2026-33343", About: "with authentication, only one member refuses a nested transaction",
		Fixed: []string{"v3.4.42", "v3.5.28", "v3.6.9"}, Signatures: []string{"kv/wrong-answer/refused-write-applied"},
	},
	{
		Ref:   "etcd#22376",
		About: "a key that one transaction deletes and puts can be lost in a compaction, and members then crash",
		Since: "v3.5.16", LastSeen: lastSeen, Narrow: true, When: precondition.RewrittenKey,
		Trigger: "key-modified-twice", HidesOthers: true, Harm: history.DataLoss,
		Signatures: []string{"log/panic/range-failed-to-find-revision-pair"},
	},
	{
		Ref: "etcd#22209", About: "keys-only ranges report keys without their leases",
		Since: "v3.7.0", LastSeen: lastSeen, Narrow: true, Trigger: "keys-only-with-lease", Harm: history.WrongAnswer,
		Signatures: []string{"kv/wrong-answer/keys-only-without-lease"},
	},
	{
		Ref: "etcd#18667", About: "members diverge if one refuses a transaction for the revision of a range, and the " +
			"others apply it",
		Fixed: []string{"v3.7.0"}, Narrow: true, Trigger: "revision-in-writing-txn", Harm: history.DataLoss,
		Signatures: []string{"kv/wrong-answer/refused-txn-applied-elsewhere"},
	},
	{
		Ref: "etcd#18055", About: "a member panics if it receives a second snapshot before it has applied the first",
		LastSeen: lastSeen, Narrow: true, When: precondition.SecondSnapshot, AtMost: rareCrash,
		Signatures: snapshotGone.signatures(),
	},
	{
		Ref: "etcd#21966", About: "a removed member can panic instead of shutting down",
		LastSeen: lastSeen, Narrow: true, When: precondition.RemovedMember, AtMost: rareCrash,
		Signatures: ownIDUnknown.signatures(),
	},
	{
		Ref: "etcd#22442", About: "a restarted member has overwritten entries again, if a snapshot covers their replacements",
		LastSeen: lastSeen, Narrow: true, AtMost: rareCrash, Signatures: []string{"stored/misloaded-state/beyond-snapshot"},
	},
	{
		Ref: "etcd#13871", About: "transactions refuse ranges of negative revisions",
		LastSeen: lastSeen, Narrow: true, Trigger: "negative-revision-in-txn", Harm: history.WrongRefusal,
		Signatures: []string{"kv/wrong-answer/negative-revision-refused"},
	},
	{
		Ref: "etcd#22445", About: "an invalid transaction is accepted if it puts a key within its open-ended delete",
		LastSeen: lastSeen, Narrow: true, Trigger: "put-in-open-ended-delete", Harm: history.WrongRefusal,
		Signatures: []string{"kv/wrong-answer/accepted-put-in-open-ended-delete"},
	},
	{
		Ref: "etcd#16380", About: "an invalid transaction is accepted if nested ones put a key and then delete it",
		LastSeen: lastSeen, Narrow: true, Trigger: "put-before-nested-delete", Harm: history.WrongRefusal,
		Signatures: []string{"kv/wrong-answer/accepted-put-before-nested-delete"},
	},
	{
		ID: "etcd/limit-before-sort", Ref: unreported,
		About:    "a sorted range with a limit returns the wrong keys, unless it names a sort order",
		LastSeen: lastSeen, Narrow: true, Trigger: "limit-without-sort-order", Harm: history.WrongAnswer,
		Signatures: []string{"kv/wrong-answer/limit-before-sort"},
	},
	{
		ID: "etcd/database-ahead", Ref: unreported,
		About:    "a leader fails a needless assertion if it sends a snapshot after a restart",
		LastSeen: lastSeen, Narrow: true, When: precondition.RestartedLeader, AtMost: rareCrash,
		Signatures: databaseAhead.signatures(),
	},
	{
		ID: "etcd/older-snapshot", Ref: unreported,
		About: "a member cannot restart if it saved an older snapshot after a received one",
		Since: "v3.7.0", LastSeen: lastSeen, Narrow: true, When: precondition.OlderSnapshot,
		Symptom:    "recovery/no-restart/failed-to-read-wal-cannot-be-repaired",
		Signatures: []string{"recovery/no-restart/older-snapshot-saved-last"},
	},
	lostRenameAs(precondition.LostSnapshot, "state/diverged-state", "state/diverged-state/leases"),
	lostRenameAs(precondition.LostOwnSnapshot, databaseBehind...),
	{
		ID: "etcd/unanswered-snapshot", Ref: unreported, About: "a follower hangs if its answer to a snapshot is lost",
		Link:     "docs/project/findings.md#a-follower-gets-no-entries-after-an-unanswered-snapshot",
		LastSeen: lastSeen, MinNodes: 2, Narrow: true, When: precondition.UnansweredSnapshot,
		Signatures: []string{"recovery/no-recovery/member-hangs", "wire/neglected-follower"},
	},
	{
		ID: "etcd/early-compaction", Ref: unreported, About: "a member panics if it compacts before it has started",
		Link: "docs/project/findings.md#a-compaction-during-the-start-ends-in-a-panic", LastSeen: lastSeen,
		Signatures: []string{"log/panic/nil-dereference/etcdserver-etcdserver-processinternalraftrequestonce/" +
			"etcdserver-etcdserver-compact/v3compactor-periodic-run"},
	},
	{
		ID: "etcd/empty-store-alarm", Ref: unreported, About: "a store without keys can raise a false alarm of corruption",
		Link: "docs/project/findings.md#a-store-without-keys-raises-a-false-alarm", LastSeen: lastSeen,
		Signatures: []string{"log/panic/same-compact-revision-then-hashes-must-match", "log/panic/found-hash-mismatch"},
	},
}, leaseBugs)

// lostRenameAs returns the entry for some symptoms of that bug, which differ in the evidence that they need.
func lostRenameAs(when history.Precondition, signatures ...string) target.UpstreamBug {
	return target.UpstreamBug{
		ID: "etcd/lost-rename", Ref: unreported, Since: "v3.5.0", LastSeen: lastSeen, MinNodes: 2,
		About:  "a member that loses power just after it has received a snapshot silently loses writes, or cannot start",
		Link:   "docs/project/findings.md#a-member-diverges-or-cannot-start-after-receiving-a-snapshot",
		Narrow: true, When: when, Signatures: signatures, Trigger: target.LostName + "*.snap.db", Harm: history.DataLoss,
	}
}

const (
	unreported = "an unreported etcd bug"
	// rareCrash is the bound of a race that shows at most once in a short run, even in one that aims at it.
	rareCrash = "3+30/h"
)

var reusedRevision = []string{"kv/wrong-answer/revision-went-back", "kv/wrong-answer/revision-made-twice"}

// databaseBehind are the signatures of a member that starts with a database older than its last snapshot.
var databaseBehind = []string{
	"log/panic/failed-to-recover-backend-from-snapshot", "log/panic/panic-failed-to-recover-backend-from-snapshot",
	"recovery/no-restart/failed-to-recover-backend-from-snapshot",
}

// A knownCrash is a crash that its log line identifies.
type knownCrash struct {
	kind, name string
	logged     func(line []byte) bool
}

var (
	databaseAhead = knownCrash{"failed assertion", "database ahead of snapshot", showsDatabaseAhead}
	snapshotGone  = knownCrash{"panic", "received snapshot is gone", showsSnapshotGone}
	ownIDUnknown  = knownCrash{"panic", "own ID is unknown", showsOwnIDUnknown}

	knownCrashes = []knownCrash{databaseAhead, snapshotGone, ownIDUnknown}
)

// signatures returns the signature that the alarm gives a finding; see [target.AlarmParser].
func (c knownCrash) signatures() []string {
	return []string{"log/panic/" + strings.ReplaceAll(strings.ToLower(c.name), " ", "-")}
}

// alarm returns the result of [Target.Alarm] for the crash.
func (c knownCrash) alarm() string { return c.kind + " (" + c.name + ")" }

func showsOwnIDUnknown(line []byte) bool {
	return bytes.Contains(line, []byte("failed to find local ID in cluster members"))
}

// unequalIndices matches the failed assertion, in 3.6 and 3.7, that the database's index equals the snapshot's.
var unequalIndices = regexp.MustCompile(`consistent_index(?:\((\d+)\) isn't equal to snapshot index \(|` +
	` isn't equal to snapshot index\. details: map\[consistent_index:(\d+) snapshot_index:)(\d+)`)

// showsDatabaseAhead reports whether a log line shows that assertion failing with the database ahead of the snapshot.
// That loses no data, unlike a database that is behind.
func showsDatabaseAhead(line []byte) bool {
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

// showsSnapshotGone reports whether a log line shows the panic of a member that cannot find a snapshot that it has
// received. The file can also vanish after it was found, before it is renamed. The lines that repeat the panic do not
// have its error.
func showsSnapshotGone(line []byte) bool {
	has := func(text string) bool { return bytes.Contains(line, []byte(text)) }
	notFound := has("failed to find database snapshot file")
	vanished := has("failed to rename database snapshot file") && has("no such file or directory")
	return has("failed to open snapshot backend") && (notFound || vanished || !has(`"error":`))
}
