package checkers

import "github.com/sunder-dev/sunder/checkers/serial"

// Anomaly classifies the violation that a [Timeline] shows.
type Anomaly struct {
	// Name is, for cycles, a name such as "G1a", "lost update" or "G-single-realtime", and for set one of the
	// constants below.
	Name string `json:"name"`
	// Why describes the evidence in one sentence.
	Why string `json:"why"`
	// Violates are the consistency models that a violation among transactions rules out, the weakest first.
	Violates []serial.Model `json:"violates,omitempty"`
}

// The anomalies of a set.
const (
	LostElement      = "lost element"      // it was in the set, and the last read lacks it
	StaleElement     = "stale element"     // it was in the set, a read lacks it, and the last read has it
	PhantomElement   = "phantom element"   // a read has it, but no add of it had been invoked
	FailedElement    = "failed element"    // a read has it, but every add of it failed
	DuplicateElement = "duplicate element" // a read has it more often than it was added
)
