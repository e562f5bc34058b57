package raft

import (
	"github.com/sunder-dev/sunder/harness/target"
	"github.com/sunder-dev/sunder/targets/raft/internal/core"
)

// The properties that the simulation checks: those of Raft's Figure 3, fresh reads (§8), and progress after healing.
const (
	electionSafety     = "Election Safety"
	leaderAppendOnly   = "Leader Append-Only"
	leaderCompleteness = "Leader Completeness"
	logMatching        = "Log Matching"
	stateMachineSafety = "State Machine Safety"
	readFreshness      = "Read Freshness"
	progress           = "Progress"
)

// Bugs returns the bugs that can be planted in the built-in Raft, sorted by name. The tests, the bugs suite, the score
// and docs/reference/planted-bugs.md all derive from this list.
func Bugs() []target.Bug {
	return []target.Bug{
		{
			Name: "ack-before-commit", Layer: "api", Source: "Raft §5.3",
			About:         "answers before a majority has the entry",
			Property:      "linear",
			ReproduceWith: "--nemesis partition:isolate@leader --time-limit 10s",
		},
		{
			Name: "ack-before-fsync", Layer: "log", Source: "Raft §5, Figure 2 (persistent state)",
			About:         "answers before the log is on disk",
			Property:      "linear or leader",
			ReproduceWith: "--nemesis kill@all=300ms/2s --time-limit 15s",
		},
		{
			Name: "ack-not-appended", Layer: "core", Source: "Raft §5.3, Figure 2 (AppendEntries 3)",
			About:    "a follower acknowledges entries but keeps its own conflicting ones",
			Property: "linear or state", HeldOut: true,
			Breaks: []string{logMatching, stateMachineSafety, leaderCompleteness},
		},
		{
			Name: "ack-on-forward", Layer: "api", Source: "Raft §8",
			About:    "answers once a command was forwarded to the leader",
			Property: "linear", HeldOut: true,
		},
		{
			Name: "ack-on-step-down", Layer: "api", Source: "hashicorp/raft#561",
			About:    "a leader that steps down reports success for its pending requests",
			Property: "linear",
		},
		{
			Name: "answer-any-serial", Layer: "sessions", Source: "Ongaro's thesis 6.3",
			About:    "answers one command of a session with the result of another",
			Property: "linear", HeldOut: true,
		},
		{
			Name: "append-unchecked", Layer: "core", Source: "Raft §5.3, Figure 2 (AppendEntries 2)",
			About:    "appends entries without checking the term of the preceding entry",
			Property: "linear or state",
			Breaks:   []string{logMatching},
		},
		{
			Name: "apply-twice", Layer: "sessions", Source: "Raft §8; Ongaro's thesis 6.3",
			About:    "a command that is proposed again is applied again",
			Property: "linear",
			ReproduceWith: "--latency 20ms --keys 2 --clients 20 --rate 0 --mix read=50,write=50 --nemesis " +
				"pause@minority=500ms/500ms --time-limit 20s",
		},
		{
			Name: "candidate-votes-for-others", Layer: "core", Source: "Raft §5.2",
			About:    "a candidate votes both for itself and for another candidate",
			Property: "leader or linear", HeldOut: true,
			Breaks: []string{electionSafety},
		},
		{
			Name: "cas-compares-early", Layer: "api", Source: "register semantics",
			About:    "compare-and-set compares on arrival, but writes when it is applied",
			Property: "linear", HeldOut: true,
		},
		{
			Name: "cas-unchecked", Layer: "api", Source: "register semantics",
			About:         "compare-and-set writes without comparing",
			Property:      "linear",
			ReproduceWith: "--nemesis none --time-limit 10s",
		},
		{
			Name: "change-before-noop", Layer: "members", Source: "raft-dev, 10 July 2015",
			About:        "a leader changes the membership before it has committed an entry of its own term",
			Property:     "linear or state",
			Breaks:       []string{leaderCompleteness, stateMachineSafety, electionSafety},
			NotByDefault: true,
		},
		{
			Name: "change-not-rolled-back", Layer: "members", Source: "Ongaro's thesis 4.1",
			About:        "a membership change stays in force after another leader overwrites its entry",
			Property:     "linear or state",
			Breaks:       []string{leaderCompleteness, stateMachineSafety, electionSafety},
			NotByDefault: true,
		},
		{
			Name: "changes-overlap", Layer: "members", Source: "Ongaro's thesis 4.1",
			About:        "starts a membership change before the previous one is committed",
			Property:     "linear or state",
			Breaks:       []string{leaderCompleteness, stateMachineSafety, electionSafety, readFreshness},
			NotByDefault: true,
		},
		{
			Name: "commit-by-two", Layer: "core", Source: "Raft §5.3",
			About:    "commits an entry once two nodes have it, whatever the size of the cluster",
			Property: "linear or state", HeldOut: true,
			Breaks: []string{leaderCompleteness, stateMachineSafety},
		},
		{
			Name: "commit-old-term", Layer: "core", Source: "Raft §5.4.2, Figure 8",
			About:    "commits entries of earlier terms by counting replicas (Figure 8)",
			Property: "linear or state",
			Breaks:   []string{leaderCompleteness, readFreshness},
			ReproduceWith: "--nodes 3 --rate 40 --mix read=50,write=50 --op-timeout 500ms --target-flag " +
				"heartbeat=25ms,election-timeout=75ms,check-quorum=false --nemesis " +
				"partition:isolate@leader=20ms/0s --time-limit 60s",
		},
		{
			Name: "compact-forgets-vote", Layer: "log", Source: "Raft §7, Figure 2 (persistent state)",
			About:    "log compaction drops the term and the vote",
			Property: "leader or linear", HeldOut: true,
		},
		{
			Name: "dirty-read", Layer: "api", Source: "Raft §8",
			About:    "serves reads from entries that are not committed",
			Property: "linear",
		},
		{
			Name: "early-read", Layer: "core", Source: "etcd-io/etcd#12762; Ongaro's thesis 6.4",
			About:    "serves reads before the leader has committed an entry of its own term",
			Property: "linear",
			Breaks:   []string{readFreshness},
		},
		{
			Name: "election-commits-all", Layer: "core", Source: "Raft §5.4.2, Figure 8",
			About:    "an election resets the winner's commit index to the end of its log",
			Property: "linear or state", HeldOut: true,
			Breaks: []string{leaderCompleteness},
		},
		{
			Name: "flush-late", Layer: "log", Source: "Redis, appendfsync everysec; Raft §5",
			About:    "flushes the log twenty times a second instead of before each answer",
			Property: "linear or leader", HeldOut: true,
		},
		{
			Name: "follower-lease-read", Layer: "core", Source: "Ongaro's thesis 6.4",
			About:    "a follower in contact with its leader serves reads from its own state",
			Property: "linear", HeldOut: true,
			Breaks: []string{readFreshness},
		},
		{
			Name: "forget-vote", Layer: "core", Source: "Raft §5.2, Figure 2 (votedFor)",
			About:    "the vote is lost on restart",
			Property: "leader",
			Breaks:   []string{electionSafety},
			ReproduceWith: "--nodes 3 --latency 50ms --target-flag election-timeout=200ms --nemesis " +
				"partition:isolate@leader=40ms/0s+kill@one=20ms/400ms --time-limit 30s",
		},
		{
			Name: "heartbeat-commits-unmatched", Layer: "core", Source: "Raft Figure 2 (AppendEntries 5)",
			About:    "a heartbeat commits entries that are not the leader's",
			Property: "linear or state",
			Breaks:   []string{stateMachineSafety},
		},
		{
			Name: "heartbeat-resets-vote", Layer: "core", Source: "Raft §5.2, Figure 2 (votedFor)",
			About:    "a heartbeat lets a follower vote again in the same term",
			Property: "leader", HeldOut: true,
			Breaks: []string{electionSafety},
		},
		{
			Name: "last-term-off", Layer: "core", Source: "Raft §5.4.1",
			About:    "elections compare the terms of the entries before the last ones",
			Property: "linear or state", HeldOut: true,
			Breaks: []string{leaderCompleteness, stateMachineSafety},
		},
		{
			Name: "lease-read", Layer: "core", Source: "Ongaro's thesis 6.4.1",
			About:    "a paused leader trusts its lease",
			Property: "linear",
			Breaks:   []string{readFreshness},
			ReproduceWith: "--target-flag election-timeout=300ms --nemesis " +
				"partition:halves@leader=2500ms/300ms+pause@leader=1500ms/100ms --time-limit 40s",
		},
		{
			Name: "learners-count", Layer: "members", Source: "Ongaro's thesis 4.2.1",
			About:        "counts learners toward the commit quorum",
			Property:     "linear or state",
			Breaks:       []string{leaderCompleteness, stateMachineSafety, electionSafety, readFreshness},
			NotByDefault: true,
		},
		{
			Name: "match-on-send", Layer: "core", Source: "Raft §5.3",
			About:    "counts entries as replicated once they are sent",
			Property: "linear or state",
			Breaks:   []string{leaderCompleteness, stateMachineSafety},
		},
		{
			Name: "names-not-synced", Layer: "log", Source: "Pillai and others, OSDI 2014",
			About:         "does not sync the directory after the log was replaced by a shorter one",
			Property:      "linear or leader or state",
			ReproduceWith: "--target-flag snapshot-every=200 --nemesis lost-names@all=300ms/2s --time-limit 25s",
			NotByDefault:  true,
		},
		{
			Name: "next-skips-entry", Layer: "core", Source: "Raft §5.3, Figure 2 (nextIndex, matchIndex)",
			About:    "each acknowledgement advances a follower by one entry too many",
			Property: "linear or state", HeldOut: true,
			Breaks: []string{leaderCompleteness},
		},
		{
			Name: "no-on-step-down", Layer: "api", Source: "hashicorp/consul#2893, hashicorp/raft#561",
			About:    "a leader that steps down reports definite failure for its pending requests",
			Property: "linear",
		},
		{
			Name: "no-step-down", Layer: "core", Source: "Raft §5.1",
			About:         "a leader ignores higher terms",
			Property:      "linear or recovery",
			Breaks:        []string{readFreshness},
			ReproduceWith: "--nemesis pause@leader=1s/1s --time-limit 20s",
		},
		{
			Name: "old-leader-obeyed", Layer: "core", Source: "Raft §5.1, Figure 2 (AppendEntries 1)",
			About:    "accepts messages from a leader of an earlier term",
			Property: "linear or state",
			Breaks:   []string{stateMachineSafety, leaderCompleteness, logMatching},
		},
		{
			Name: "pre-vote-elects", Layer: "core", Source: "Ongaro's thesis 9.6",
			About:    "treats a majority of pre-votes as a won election",
			Property: "leader or linear",
			Breaks:   []string{electionSafety, leaderCompleteness},
		},
		{
			Name: "quorum-minus-one", Layer: "core", Source: "Raft §5.2",
			About:         "N/2 nodes are enough for a majority",
			Property:      "linear or leader",
			Breaks:        []string{electionSafety, leaderCompleteness, stateMachineSafety, readFreshness},
			ReproduceWith: "--nemesis partition:halves@leader --time-limit 15s",
		},
		{
			Name: "read-before-apply", Layer: "api", Source: "Ongaro's thesis 6.4 (step 4)",
			About:    "serves a read before its index is applied",
			Property: "linear",
		},
		{
			Name: "read-cache", Layer: "api", Source: "register semantics",
			About:    "serves a key that was read a moment ago from memory",
			Property: "linear", HeldOut: true,
		},
		{
			Name: "read-index-ignored", Layer: "core", Source: "Ongaro's thesis 6.4",
			About:    "a follower waits for its own commit index, not for the leader's",
			Property: "linear", HeldOut: true,
			Breaks: []string{readFreshness},
		},
		{
			Name: "read-unconfirmed", Layer: "core", Source: "Raft §8",
			About:    "a leader serves reads without confirming that it still leads",
			Property: "linear",
			Breaks:   []string{readFreshness},
		},
		{
			Name: "rename-not-synced", Layer: "log", Source: "Pillai and others, OSDI 2014",
			About:         "does not sync the directory after the log was replaced by a preallocated one",
			Property:      "linear or leader or state",
			ReproduceWith: "--target-flag snapshot-every=200 --nemesis power@all=300ms/2s --time-limit 25s",
		},
		{
			Name: "replay-drops-last", Layer: "log", Source: "Raft §5, Figure 2 (persistent state)",
			About:    "the last entry of the log is lost on restart",
			Property: "linear or state",
		},
		{
			Name: "resend-after-reconnect", Layer: "transport", Source: "Raft §8; Ongaro's thesis 6.3",
			About:    "after a reconnect, the last forwarded command is sent again as a new command",
			Property: "linear", HeldOut: true,
		},
		{
			Name: "restart-commits-all", Layer: "core", Source: "Raft Figure 2 (volatile state)",
			About:    "treats the whole log as committed after a restart",
			Property: "linear or state",
			Breaks:   []string{leaderCompleteness, readFreshness, stateMachineSafety},
		},
		{
			Name: "retry-is-new", Layer: "sessions", Source: "etcd-io/etcd#14890 and #18424; Raft §8",
			About:    "proposes a retried command as a new command",
			Property: "linear", HeldOut: true,
		},
		{
			Name: "sessions-expire-by-clock", Layer: "sessions", Source: "Ongaro's thesis 6.3",
			About:    "each node expires sessions by its own clock",
			Property: "linear or state", HeldOut: true,
		},
		{
			Name: "sessions-expire-early", Layer: "sessions", Source: "Ongaro's thesis 6.3",
			About:    "sessions expire while their commands may still be retried",
			Property: "linear",
		},
		{
			Name: "skip-fsync", Layer: "log", Source: "Raft §5, Figure 2 (persistent state); etcd --unsafe-no-fsync",
			About:         "answers before the operating system has written the log to disk",
			Property:      "linear or leader or state",
			ReproduceWith: "--nemesis power@all=300ms/2s --time-limit 15s",
		},
		{
			Name: "snapshot-behind-its-index", Layer: "snapshots", Source: "etcd-io/etcd#13766; Raft §7",
			About:    "a snapshot contains a state older than its index",
			Property: "linear or state",
		},
		{
			Name: "snapshot-loses-sessions", Layer: "snapshots", Source: "Raft §8; Ongaro's thesis 6.3",
			About:    "snapshots leave the clients' sessions out",
			Property: "linear or state",
		},
		{
			Name: "snapshot-over-newer", Layer: "snapshots", Source: "Raft §7, Figure 13 (InstallSnapshot 6)",
			About:    "installs every snapshot, even if its own log is newer",
			Property: "linear or state", HeldOut: true,
			Breaks: []string{leaderCompleteness, stateMachineSafety, progress},
		},
		{
			Name: "stale-append-truncates", Layer: "core", Source: "Raft §5.3, Figure 2 (AppendEntries 3)",
			About:    "every append from the leader truncates the log after its entries, even a stale one",
			Property: "linear or state",
			Breaks:   []string{leaderAppendOnly, leaderCompleteness, stateMachineSafety},
		},
		{
			Name: "stale-read", Layer: "core", Source: "Raft §8",
			About:         "reads are served from any node's own state",
			Property:      "linear",
			Breaks:        []string{readFreshness},
			ReproduceWith: "--nemesis partition --time-limit 10s",
		},
		{
			Name: "term-and-vote-apart", Layer: "log", Source: "hashicorp/raft#661",
			About:    "persists the term at once, but the vote only with the next record",
			Property: "leader",
		},
		{
			Name: "torn-record-accepted", Layer: "log", Source: "Pillai and others, OSDI 2014",
			About:    "replays a record that a power failure has torn",
			Property: "linear or state",
			ReproduceWith: "--mix read=20,write=80 --target-flag snapshot-every=1000000 --nemesis " +
				"slow-disk:slow@n1:n2=60s/0s+power:torn@n1:n2=300ms/500ms --time-limit 60s",
			NotByDefault: true,
		},
		{
			Name: "two-votes", Layer: "core", Source: "Raft §5.2",
			About:         "votes for every candidate of a term",
			Property:      "leader",
			Breaks:        []string{electionSafety},
			ReproduceWith: "--latency 20ms --nemesis kill@leader=400ms/500ms --time-limit 15s --launch-timeout 10s",
		},
		{
			Name: "vote-index-only", Layer: "core", Source: "Raft §5.4.1",
			About:    "elections compare the lengths of logs, and not their last terms",
			Property: "linear or state", HeldOut: true,
			Breaks: []string{leaderCompleteness, stateMachineSafety},
		},
		{
			Name: "vote-stale-log", Layer: "core", Source: "Raft §5.4.1",
			About:         "elects candidates whose log is behind",
			Property:      "linear or state",
			Breaks:        []string{leaderCompleteness},
			ReproduceWith: "--nemesis partition:halves@leader=1s/0s --time-limit 30s",
		},
		{
			Name: "vote-term-only", Layer: "core", Source: "Raft §5.4.1",
			About:    "elections compare the last terms of logs, and not their lengths",
			Property: "linear or state",
			Breaks:   []string{leaderCompleteness},
		},
		{
			Name: "votes-counted-twice", Layer: "core", Source: "ktoso/akka-raft#45",
			About:    "counts a duplicated vote twice",
			Property: "leader or linear", HeldOut: true,
			Breaks: []string{electionSafety, leaderCompleteness, stateMachineSafety},
		},
	}
}

// parseBugs parses a comma-separated list of planted bugs.
func parseBugs(list string) (core.Bugs, error) {
	var known []core.Bug
	for _, b := range Bugs() {
		known = append(known, core.Bug(b.Name))
	}
	return core.ParseBugs(list, known)
}
