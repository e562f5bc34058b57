package checking

import "github.com/sunder-dev/sunder/checkers/serial"

// Anomaly classifies a violation. A checker names an anomaly only after it has verified the anomaly's definition on
// the history.
type Anomaly struct {
	// Name is a name such as "stale read" or, for transactions, "G1a" or "G-single-realtime". Names are stable:
	// programs may compare them. In Go, the constants below have those that are not about transactions.
	Name string `json:"name"`
	// Or names another anomaly that explains the evidence too, if the history cannot tell the two apart.
	Or string `json:"or,omitempty"`
	// Why describes the evidence in one sentence, for people.
	Why string `json:"why"`
	// Violates are the consistency models that a violation among transactions rules out, the weakest first.
	Violates []serial.Model `json:"violates,omitempty"`
}

// The anomalies of a register. StaleRead is also one of transactions and of a store with revisions.
const (
	StaleRead        = "stale read"               // a read returned a value that had been replaced before it began
	ConflictingReads = "conflicting reads"        // one of two reads is stale, and the history does not show which
	ReadInversion    = "read inversion"           // a pending write was read, and then the value before it
	StaleCompare     = "stale compare-and-set"    // it compared with a value that had been replaced before it began
	LostWrite        = "lost write"               // an acknowledged write disappeared
	StaleOrLost      = "stale read or lost write" // after an election, a read missed a write that no read saw
	RevertedValue    = "reverted value"           // a value was seen, then its predecessor returned for good
	RepeatedWrite    = "repeated write"           // one write took effect twice
	LostUpdate       = "lost update"              // two compare-and-sets replaced a value that was written once
	DirtyRead        = "dirty read"               // a read returned the value of a write that was reported as failed
	RejectedWrite    = "rejected write"           // a compare-and-set was rejected after its value had been read
	PhantomValue     = "phantom value"            // a read returned a value that no operation writes
	NotLinearizable  = "not linearizable"         // no order explains the proof, and no other definition holds
)

// The anomalies of registers that promise less than linearizability.
const (
	NotSequential = "not sequential" // no legal order keeps the order of each session
	NoConvergence = "no convergence" // members differ long after the last write and the last heal
)

// The anomalies of a deployment.
const (
	ExceededThreshold = "exceeded threshold" // a failover or an outage took longer than the user allows
	StuckUpgrade      = "stuck upgrade"      // all members have the new version, but the cluster does not adopt it
)

// The anomalies of a set.
const (
	LostElement      = "lost element"      // it was in the set, and the last read lacks it
	StaleElement     = "stale element"     // it was in the set, a read lacks it, and the last read has it
	PhantomElement   = "phantom element"   // a read has it, but no add of it had been invoked
	FailedElement    = "failed element"    // a read has it, but every add of it failed
	DuplicateElement = "duplicate element" // a read has it more often than it was added
)

// The anomalies of a bank.
const (
	WrongTotal      = "wrong total"      // the balances of a read do not add up to the bank's total
	NegativeBalance = "negative balance" // an account is overdrawn
	WrongAccounts   = "wrong accounts"   // an account is missing, extra, without a balance, or changed by no transfer
	WrongBalance    = "wrong balance"    // the total is right, but a final balance does not follow from the transfers
)

// The anomalies of a counter.
const (
	LostAdd      = "lost add"      // a read lacks an add that had taken effect, and so does the last read
	StaleCount   = "stale count"   // a read lacks an add that had taken effect, and the last read does not
	PhantomCount = "phantom count" // a read is beyond all adds that were invoked and did not fail
)

// The anomalies of stores with revisions, watches and leases.
const (
	WrongAnswer      = "wrong answer"       // no order of the store's changes explains an answer
	NonMonotonicRead = "non-monotonic read" // a node answered a client from an older state than before
	IndexRegression  = "index regression"   // a listing had a lower index than an earlier one of the same prefix
	BrokenWatch      = "broken watch"       // a watch did not receive the changes that happened
	MissedWakeup     = "missed wakeup"      // a client that waited for a change was not notified of it
	BrokenLease      = "broken lease"       // a leased key disappeared too early or too late
)

// The anomalies of locks.
const (
	DoubleHolder   = "double holder"   // two clients held a lock at once
	StaleToken     = "stale token"     // the resource accepted a fencing token after a higher one
	DuplicateToken = "duplicate token" // two grants of a lock have the same token
	LowerToken     = "lower token"     // a later grant of a lock has a lower token
)

// The anomalies of nodes.
const (
	DoubleLeader  = "double leader"   // two nodes won the same term
	LeadersAtOnce = "leaders at once" // two nodes led at the same time
	DivergedState = "diverged state"  // two nodes have different states at the same log index or revision
	ForgottenTerm = "forgotten term"  // the term of a node fell
	DoubleVote    = "double vote"     // a node voted for two candidates in one term
	UnsavedVote   = "unsaved vote"    // a vote is not on the voter's disk, or a leader had too few votes
	DivergedLog   = "diverged log"    // two log entries have the same index and term, but different contents
	Panic         = "panic"           // a node logged a panic, a data race or corrupted data
	NoRecovery    = "no recovery"     // the healed cluster did not serve in time
	NoRestart     = "no restart"      // a member of the healed cluster exited at every start
)

// MisloadedState is the anomaly of a restarted node whose term or log differs from that in its files.
const MisloadedState = "misloaded state"

// Unclassified is the anomaly of a violation whose checker returns no finding.
const Unclassified = "violation"

// The anomalies of Raft messages, besides [DoubleLeader], [DoubleVote], [DivergedLog] and [ForgottenTerm].
const (
	OldTermCommit  = "old-term commit"          // a leader committed an entry of an earlier term by counting replicas
	MissingQuorum  = "missing quorum"           // a node led, or committed an entry, without a majority
	StaleVote      = "stale vote"               // a node voted for a candidate that lacks an entry which it had accepted
	ForgottenEntry = "forgotten entry"          // a node lacks an entry that it had acknowledged
	UnsyncedAck    = "unsynced acknowledgement" // a node acknowledged an entry, or granted a vote, before it had synced

	NeglectedFollower = "neglected follower" // a leader sent no entries to a follower that lagged and answered
)
