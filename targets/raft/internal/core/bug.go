package core

import (
	"fmt"
	"maps"
	"slices"
	"strings"
)

// Bug names a planted bug. Each is a switch beside the correct code, off by default. Planted bugs are the ground truth
// against which the checkers are measured.
type Bug string

// The planted bugs of the protocol. Package node has those of storage and the client API.
const (
	// QuorumMinusOne treats N/2 nodes as a majority.
	QuorumMinusOne Bug = "quorum-minus-one"
	// ForgetVote loses votedFor when a node restarts (§5.2 demands it on stable storage).
	ForgetVote Bug = "forget-vote"
	// TwoVotes grants a vote to every candidate of a term that asks.
	TwoVotes Bug = "two-votes"
	// VoteStaleLog leaves out the up-to-date check of §5.4.1.
	VoteStaleLog Bug = "vote-stale-log"
	// CommitOldTerm commits entries of earlier terms by counting replicas (§5.4.2, Figure 8). Such a leader also skips
	// the no-op entry at the start of its term, and serves reads before it has committed an entry of its own term.
	CommitOldTerm Bug = "commit-old-term"
	// StaleRead serves reads from the local state of whichever node is asked.
	StaleRead Bug = "stale-read"
	// LeaseRead serves reads locally if the leader heard from a quorum within an election timeout. The leader counts
	// that time in its own ticks, which stop while it is paused.
	LeaseRead Bug = "lease-read"
	// NoStepDown makes a leader ignore higher terms.
	NoStepDown Bug = "no-step-down"
	// CandidateVotesForOthers counts a candidate's own vote, and lets it vote for another candidate too.
	CandidateVotesForOthers Bug = "candidate-votes-for-others"
	// PreVoteElects treats a majority of pre-votes, which are not binding, as a won election.
	PreVoteElects Bug = "pre-vote-elects"
	// VotesCountedTwice counts a duplicated vote again.
	VotesCountedTwice Bug = "votes-counted-twice"
	// VoteTermOnly compares the last terms of logs and not their lengths; VoteIndexOnly does the opposite; LastTermOff
	// compares the terms of the entries before the last ones.
	VoteTermOnly  Bug = "vote-term-only"
	VoteIndexOnly Bug = "vote-index-only"
	LastTermOff   Bug = "last-term-off"
	// EarlyRead serves reads before the leader has committed an entry of its own term.
	EarlyRead Bug = "early-read"
	// ReadUnconfirmed serves a leader's reads without asking a quorum whether it still leads.
	ReadUnconfirmed Bug = "read-unconfirmed"
	// ReadIndexIgnored makes a follower wait for its own commit index instead of the leader's read index.
	ReadIndexIgnored Bug = "read-index-ignored"
	// FollowerLeaseRead lets a follower in contact with its leader serve reads locally.
	FollowerLeaseRead Bug = "follower-lease-read"
	// HeartbeatCommitsUnmatched sends the commit index to followers whose logs are not known to match up to it.
	HeartbeatCommitsUnmatched Bug = "heartbeat-commits-unmatched"
	// MatchOnSend counts entries as replicated once they are sent.
	MatchOnSend Bug = "match-on-send"
	// CommitByTwo commits an entry once two nodes have it, whatever the size of the cluster.
	CommitByTwo Bug = "commit-by-two"
	// AppendUnchecked omits the term from the consistency check of AppendEntries.
	AppendUnchecked Bug = "append-unchecked"
	// StaleAppendTruncates truncates the log after the entries of every AppendEntries, even a stale one.
	StaleAppendTruncates Bug = "stale-append-truncates"
	// OldLeaderObeyed accepts entries from a leader of an earlier term.
	OldLeaderObeyed Bug = "old-leader-obeyed"
	// RestartCommitsAll treats the whole log as committed after a restart.
	RestartCommitsAll Bug = "restart-commits-all"
	// ElectionCommitsAll resets a new leader's commit index to the end of its log.
	ElectionCommitsAll Bug = "election-commits-all"
	// HeartbeatResetsVote clears a follower's vote on each heartbeat.
	HeartbeatResetsVote Bug = "heartbeat-resets-vote"
	// AckNotAppended acknowledges entries but keeps the follower's conflicting ones.
	AckNotAppended Bug = "ack-not-appended"
	// NextSkipsEntry advances a follower's next index, and the match index with it, by one entry too many.
	NextSkipsEntry Bug = "next-skips-entry"
	// ChangesOverlap starts a membership change before the previous one is committed.
	ChangesOverlap Bug = "changes-overlap"
	// ChangeBeforeNoop starts a membership change before the leader has committed an entry of its own term.
	ChangeBeforeNoop Bug = "change-before-noop"
	// ChangeNotRolledBack keeps a membership change in force after another leader overwrites its entry.
	ChangeNotRolledBack Bug = "change-not-rolled-back"
	// LearnersCount counts learners toward quorums.
	LearnersCount Bug = "learners-count"
	// SnapshotOverNewer installs every snapshot, even if that discards a newer log.
	SnapshotOverNewer Bug = "snapshot-over-newer"
)

// Bugs is a set of planted bugs; nil is none.
type Bugs map[Bug]bool

// String returns the bugs' names, sorted, separated by commas.
func (b Bugs) String() string {
	var words []string
	for _, name := range slices.Sorted(maps.Keys(b)) {
		words = append(words, string(name))
	}
	return strings.Join(words, ",")
}

// ParseBugs parses a comma-separated list of names, each of which must be in known.
func ParseBugs(list string, known []Bug) (Bugs, error) {
	bugs := Bugs{}
	for name := range strings.SplitSeq(list, ",") {
		name = strings.TrimSpace(name)
		if name == "" {
			continue
		}
		if !slices.Contains(known, Bug(name)) {
			return nil, fmt.Errorf("unknown bug %q; choose from %q", name, known)
		}
		bugs[Bug(name)] = true
	}
	return bugs, nil
}
