package checking

import "github.com/sunder-dev/sunder/checkers/serial"

// Facts are what reports, scores and expectations need to know about a checker. All are optional, but a built-in
// checker lists its Anomalies, unless its Subject is Thoroughness.
type Facts struct {
	// Subject is the question that a result answers.
	Subject Subject
	// FindsLostWrites says that the checker rejects a final read that misses an acknowledged write. Models without real
	// time do not: they can order that read first.
	FindsLostWrites bool
	// Internal says that the checker judges what nodes send, store, report or log, and not what clients saw.
	Internal bool
	// Anomalies and Variants are the words of the checker's signatures. Without Anomalies, a misspelt signature in an
	// expectation goes unnoticed.
	Anomalies, Variants []string
	// OpenVariants says that the variants cannot be listed, because they name a request, an error or a log line.
	OpenVariants bool
	// Needs lists the signatures that the checker cannot find in every run that it passes.
	Needs []Need
}

// Need is what a run must have had for the absence of a signature to mean something.
type Need struct {
	// Signature also stands for all its variants.
	Signature string `json:"signature"`
	// Instrument, if set, is the only means of observing it.
	Instrument Instrument `json:"instrument,omitempty"`
	// HiddenBy names the excuses that may hide it. The checker must have applied none of them.
	HiddenBy []string `json:"hidden_by,omitempty"`
}

// Instrument is a means of observation that only some runs have.
type Instrument string

// The instruments.
const (
	RaceDetector Instrument = "race-detector" // the servers were built with Go's race detector
	SyncTap      Instrument = "sync-tap"      // the tap saw the syncs of members that are meant to sync
)

// Subject is the property that a valid result establishes. It is empty for a property that reports do not single out.
type Subject string

// The subjects.
const (
	Linearizability  Subject = "linearizability"      // of keys, of a store, or of transactions
	OneLeaderPerTerm Subject = "one-leader-per-term"  // no two nodes won the same term
	OneLeaderAtATime Subject = "one-leader-at-a-time" // for systems without terms
	LeasesAndLocks   Subject = "leases-and-locks"     // each lasts as promised, and has one holder
	Watches          Subject = "watches"              // clients learn of each change that they wait for
	RaftRules        Subject = "raft-rules"           // messages and disks follow the rules that prevent harm to clients
	MonotonicTerms   Subject = "monotonic-terms"      // no node reports a lower term than before
	EqualReplicas    Subject = "equal-replicas"       // nodes at the same index have the same state
	CleanLogs        Subject = "clean-logs"           // no node logged a panic, a race or corruption
	Recovery         Subject = "recovery"             // the healed cluster serves again
	// Thoroughness is the subject of results that vouch for the run itself. They are never invalid.
	Thoroughness Subject = "thoroughness"
)

// FactsFor returns the facts of a checker under one of its models, and a consistency model. Either may be empty.
func (e Entry) FactsFor(model string, consistency serial.Model) Facts {
	if e.Refine == nil {
		return e.Facts
	}
	return e.Refine(e.Facts, model, consistency)
}
