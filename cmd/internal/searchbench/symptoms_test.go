package searchbench

import (
	"regexp"
	"strings"
)

// The symptoms that several bugs share.
const (
	staleRead = " linear/ kv/stale-read tree/ cycles/ wakeup/wrong-answer "
	// The checker kv learns from watches when a lease has ended.
	brokenWatch = " watch/ kv/wrong-answer/(key-outlived-lease|wrong-read) "
	earlyExpiry = " lease/broken-lease/early-expiry lease/broken-lease/(wrongly-gone|two-leases|came-back|renewed-after-end)  kv/wrong-answer/(early-expiry|wrong-lease-state) mutex/ fencing/ "
	hang        = " recovery/no-recovery/member-hangs recovery/no-recovery "
	noLeader    = " recovery/no-recovery/majority-has-no-leader recovery/no-recovery(/majority-cannot-write|$) "
	lateExpiry  = " lease/broken-lease/never-expired recovery/no-recovery(/lease-|/lock-|/stuck-keepalive|$) "
	// A leader of Consul without its duties still takes writes, but answers no consistent read.
	noDuties = " recovery/no-recovery/member-hangs recovery/no-recovery/(stuck-|lease-|lock-|member-not-replaced) "
	// A follower of Consul that gets no entries still forwards calls.
	notReplicated = " recovery/no-recovery/member-behind wire/neglected-follower recovery/no-recovery(/stuck-|/m.*-(cannot-write|not-replaced)|$) "
	// A part of etcd that a snapshot does not restore goes on with the database that was closed.
	closedDatabase = " log/panic/nil-dereference/common-inbucket-rootpage "
	// A member cannot start if its database is older than its last snapshot.
	databaseBehind = " recovery/no-restart/.*backend log/.*(recover-backend|recoversnapshot) "
	// etcd stops all writes when its members notice that they differ.
	noticedCorruption = " log/.*(corruption|mismatch|range-failed|hashes-must-match) recovery/no-recovery(/stuck-writes|$) "
	// A member with the wrong keys can give any wrong answer.
	wrongKeys = " state/diverged-state kv/ linear/ tree/ cycles/ watch/ wakeup/ lease/ fencing/ " + noticedCorruption
	// The Raft libraries panic at some violations of their invariants.
	wrongLog = " wire/diverged-log wire/(forgotten|missing-quorum|old-term) stored/ leader/ log/panic/.*(raft-raftlog|raft-raft-processlogs|raft-unstable|tocommit) " + wrongKeys
	// A member with the wrong list of members can also refuse a change of it.
	wrongMembers = " state/diverged-state/members log/panic/.*confchange " + hang
)

// symptoms has the violations that each bug can cause, beginning with the usual one. They are regular expressions for
// the start of a signature. A crash counts only at the places that are named here.
var symptoms = map[string]string{
	"consul-barrier-ends-duties":        noDuties + "lease/broken-lease/never-expired",
	"consul-check-session-any":          "tree/wrong-answer",
	"consul-commit-old-term":            "wire/old-term-commit" + wrongKeys,
	"consul-expiry-not-retried":         lateExpiry,
	"consul-failed-dial-never-repeated": hang,
	"consul-follower-counted-twice":     staleRead,
	"consul-idle-write-answered-early":  staleRead,
	"consul-last-index-only-grows":      notReplicated + "log/panic/.*(processlogs|log-not-found)",
	"consul-leader-loops-overlap":       noDuties + "lease/broken-lease/never-expired log/panic/.*(leaderloop|leadership)",
	"consul-log-kept-after-snapshot":    notReplicated,
	"consul-log-not-synced":             "wire/unsynced-ack wire/forgotten-entry" + wrongKeys,
	"consul-missing-log-wrapped":        notReplicated,
	"consul-pre-vote-counted":           "wire/missing-quorum leader/ stored/unsaved-vote",
	"consul-read-catching-up":           staleRead,
	"consul-read-unconfirmed":           staleRead,
	"consul-renewal-without-leader":     earlyExpiry,
	"consul-restore-resets-index":       wrongKeys,
	"consul-session-not-renewed":        earlyExpiry,
	"consul-session-timers-survive":     earlyExpiry,
	"consul-snapshot-left-unread":       hang,
	"consul-snapshot-not-synced":        "recovery/no-restart stored/ log/.*(snapshot|log-not-found|newraft)",
	"consul-snapshot-overtakes":         wrongKeys,
	"consul-snapshot-read-late":         wrongKeys,
	"consul-tombstone-missing":          "tree/ wakeup/",
	"consul-transfer-never-ends":        "recovery/no-recovery/majority-cannot-write recovery/no-recovery(/stuck-(writes|calls)|/leader-cannot-write|$)",
	"consul-truncate-matching":          "wire/forgotten-entry" + wrongLog,
	"consul-txn-half":                   "tree/wrong-answer cycles/",
	"consul-txn-index-unchanged":        "tree/wrong-answer",
	"consul-vote-not-saved":             "wire/double-vote (wire|stored)/(unsaved|double)-vote leader/",
	"consul-vote-stale-log":             "wire/stale-vote" + wrongLog,
	"consul-wait-misses":                "wakeup/",
	"consul-wait-outlives-store":        "wakeup/missed-wakeup",
	"consul-write-forwarded-again":      staleRead,

	"etcd-alarms-not-restored":         "state/diverged-state/alarms" + closedDatabase + wrongKeys,
	"etcd-append-after-compaction":     "log/panic/.*raft-raftlog log/panic/.*raft-unstable wire/",
	"etcd-apply-twice":                 wrongKeys,
	"etcd-campaign-in-snapshot":        "log/panic/.*raft-raft-hup log/panic/.*hasunappliedconfchanges",
	"etcd-commit-old-term":             "wire/old-term-commit" + wrongKeys,
	"etcd-commit-unmatched":            wrongKeys + wrongLog,
	"etcd-compact-hangs":               "recovery/no-recovery/stuck-compact",
	"etcd-compact-newest":              "log/.*range-failed" + wrongKeys,
	"etcd-compaction-not-resumed":      "kv/wrong-answer/compaction-ignored kv/wrong-answer/wrong-read state/diverged-state watch/" + noticedCorruption,
	"etcd-compare-local":               staleRead,
	"etcd-created-at-oldest-revision":  wrongKeys,
	"etcd-cut-record-fatal":            "recovery/no-restart/discovery-failed",
	"etcd-defrag-before-commit":        "log/.*range-failed" + wrongKeys,
	"etcd-earlier-read-index":          staleRead,
	"etcd-early-events-replaced":       brokenWatch,
	"etcd-expiry-tried-once":           lateExpiry + "kv/wrong-answer/wrong-lease-state",
	"etcd-first-chunk-only":            wrongKeys + "log/panic/.*mvcc",
	"etcd-follower-drops-writes":       hang,
	"etcd-former-lease-returns":        wrongKeys,
	"etcd-index-before-entry":          wrongKeys,
	"etcd-index-left-behind":           "log/panic/consistent-index recovery/no-restart/consistent-index" + databaseBehind,
	"etcd-keys-not-reattached":         wrongKeys,
	"etcd-learner-never-votes":         noLeader,
	"etcd-lease-deletes-unwatched":     brokenWatch + "recovery/no-recovery/stuck-(lock|acquire|campaign)",
	"etcd-lease-lasting":               "lease/broken-lease kv/wrong-answer/.*(lease|ttl)" + hang,
	"etcd-lease-of-deposed":            earlyExpiry,
	"etcd-lease-without-key":           "kv/wrong-answer/key-outlived-lease kv/wrong-answer/wrong- lease/",
	"etcd-leases-not-restored":         "state/diverged-state/leases" + closedDatabase + wrongKeys,
	"etcd-match-survives-term":         "log/panic/.*raft-raftlog" + wrongLog,
	"etcd-message-for-another":         "log/panic/.*raft-raftlog log/panic/.*tocommit",
	"etcd-old-members-after-snapshot":  wrongMembers + "wire/missing-quorum",
	"etcd-old-pre-vote-ignored":        noLeader,
	"etcd-probe-not-repeated":          "wire/neglected-follower" + hang,
	"etcd-progress-requests-ignored":   "watch/broken-watch/progress-not-answered",
	"etcd-progress-too-soon":           "watch/broken-watch/progress-ahead watch/broken-watch/event-after-progress",
	"etcd-promotion-not-replayed":      "log/panic/failed-to-nodetomember recovery/no-restart/failed-to-nodetomember" + wrongMembers,
	"etcd-publish-gives-up":            hang,
	"etcd-read-before-own-term":        staleRead,
	"etcd-read-by-lease":               staleRead,
	"etcd-read-joins-late":             staleRead,
	"etcd-read-local":                  staleRead,
	"etcd-read-loop-ends":              hang,
	"etcd-read-one-ack":                staleRead,
	"etcd-reader-stops-unannounced":    hang,
	"etcd-renewal-not-found":           earlyExpiry,
	"etcd-replay-truncated":            "stored/misloaded-state" + wrongLog,
	"etcd-revoke-not-stored":           "state/diverged-state/leases" + wrongKeys,
	"etcd-slow-txn-panics":             "log/panic/nil-dereference/.*txn-warnofexpensive",
	"etcd-slow-watch-skips":            brokenWatch,
	"etcd-snapshot-ahead-of-backend":   databaseBehind,
	"etcd-snapshot-failure-ignored":    hang + "wire/neglected-follower",
	"etcd-snapshot-failure-unreported": hang + "wire/neglected-follower",
	"etcd-snapshot-matched-by-index":   wrongKeys + wrongLog,
	"etcd-stale-buffer-entry":          brokenWatch + wrongKeys,
	"etcd-step-down-clears-vote":       "stored/unsaved-vote (wire|stored)/double-vote leader/",
	"etcd-timers-until-successor":      earlyExpiry,
	"etcd-ttl-of-demoted":              "kv/wrong-answer/remaining-ttl-too-long",
	"etcd-unreachable-is-active":       earlyExpiry,
	"etcd-vote-alone-not-synced":       "wire/unsynced-ack (wire|stored)/(unsaved|double)-vote leader/",
	"etcd-vote-not-saved":              "stored/unsaved-vote (wire|stored)/(unsaved|double)-vote leader/",
	"etcd-vote-not-synced":             "wire/unsynced-ack (wire|stored)/(unsaved|double)-vote leader/ monotonic/",
	"etcd-vote-stale-log":              "wire/stale-vote" + wrongLog,
	"etcd-votes-not-reset":             noLeader,
	"etcd-wal-not-synced":              "wire/unsynced-ack" + wrongLog,
	"etcd-watch-dropped-silently":      brokenWatch,
	"etcd-watch-goes-back":             brokenWatch + "log/panic/.*(watcher|watchablestore)",
	"etcd-watch-lost-by-snapshot":      brokenWatch,
	"etcd-watch-replayed":              brokenWatch,
	"etcd-watch-silent":                brokenWatch,
}

// patterns has the compiled [symptoms].
var patterns = func() map[string]*regexp.Regexp {
	compiled := map[string]*regexp.Regexp{}
	for bug, list := range symptoms {
		compiled[bug] = regexp.MustCompile("^(" + strings.Join(strings.Fields(list), "|") + ")")
	}
	return compiled
}()

func canCause(bug, signature string) bool { return patterns[bug].MatchString(signature) }

// canHide reports whether a bug can cause the usual symptom of another, so that a run with both may find neither.
func canHide(bug, other string) bool { return canCause(bug, strings.Fields(symptoms[other])[0]) }
