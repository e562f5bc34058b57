package score

import (
	"slices"
	"strings"
)

// Crashes that several bugs can cause, as words of their signatures.
const (
	// etcd stops if its index and its database disagree, or if its members differ.
	wrongKeys = "range-failed corruptionchecker mismatch hashes-must-match"
	// The Raft libraries check some invariants of the log. A wrong log also gives wrong keys.
	wrongLog = "raft-raftlog raft-unstable tocommit raft-raft-processlogs raft-newraft " + wrongKeys
)

// crashes has the crashes that each bug of etcd and Consul can cause. The others cause none.
var crashes = map[string]string{
	"consul-commit-old-term":       wrongLog,
	"consul-leader-loops-overlap":  "leaderloop leadership",
	"consul-log-not-synced":        "no-restart " + wrongLog,
	"consul-snapshot-not-synced":   "no-restart snapshot raft-newraft",
	"consul-truncate-matching":     wrongLog,
	"consul-vote-not-saved":        wrongLog,
	"consul-vote-stale-log":        wrongLog,
	"etcd-append-after-compaction": "raft-raftlog raft-unstable",
	"etcd-apply-twice":             wrongKeys,
	"etcd-campaign-in-snapshot":    "raft-raft-hup",
	"etcd-commit-old-term":         wrongLog,
	"etcd-commit-unmatched":        wrongLog,
	"etcd-compact-newest":          wrongKeys,
	"etcd-cut-record-fatal":        "no-restart/discovery-failed",
	"etcd-index-before-entry":      wrongKeys,
	"etcd-index-left-behind":       "consistent-index recover-backend recoversnapshot",
	"etcd-message-for-another":     "raft-raftlog",
	"etcd-promotion-not-replayed":  "failed-to-nodetomember",
	"etcd-replay-truncated":        wrongLog,
	"etcd-slow-txn-panics":         "txn-warnofexpensive",
	"etcd-stale-buffer-entry":      wrongKeys,
	"etcd-step-down-clears-vote":   wrongLog,
	"etcd-vote-not-saved":          wrongLog,
	"etcd-vote-not-synced":         wrongLog,
	"etcd-vote-stale-log":          wrongLog,
	"etcd-wal-not-synced":          "no-restart " + wrongLog,
	"etcd-watch-goes-back":         "watcher watchablestore",
}

// IsOtherCrash reports whether a signature is that of a crash which a planted bug of etcd or Consul cannot cause. Those
// servers have crashes of their own.
func IsOtherCrash(bug, signature string) bool {
	inRealServer := strings.HasPrefix(bug, "etcd-") || strings.HasPrefix(bug, "consul-")
	isCrash := strings.HasPrefix(signature, "log/panic") || strings.HasPrefix(signature, "recovery/no-restart")
	named := func(word string) bool { return strings.Contains(signature, word) }
	return inRealServer && isCrash && !slices.ContainsFunc(strings.Fields(crashes[bug]), named)
}
