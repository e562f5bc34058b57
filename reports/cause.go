package reports

import "slices"

// Cause is the most likely cause of a violation. It is a guess, which orders and groups findings, but passes none.
type Cause struct {
	// Kind is "setting", "known-bug", "clue", "same-symptom", "threshold" or "unexplained". It is empty if the run is from
	// a release that recorded no cause.
	Kind CauseKind `json:"kind,omitempty"`
	// ID is equal for equal causes of one kind. It names the settings, the bug, or the error in the protocol.
	ID string `json:"id,omitempty"`
	// Text says whose problem it most likely is, and why.
	Text string `json:"text,omitempty"`
}

// CauseKind says what kind of evidence a [Cause] has.
type CauseKind string

// The kinds, from the strongest evidence to the weakest.
const (
	CauseSetting     CauseKind = "setting"      // a dangerous setting was exposed
	CauseKnownBug    CauseKind = "known-bug"    // evidence identifies a known bug
	CauseClue        CauseKind = "clue"         // the history shows an error in the consensus protocol
	CauseSameSymptom CauseKind = "same-symptom" // a known bug has the same signature
	CauseUnexplained CauseKind = "unexplained"
	CauseThreshold   CauseKind = "threshold" // only a limit of the user's was exceeded
)

var causesByStrength = []CauseKind{
	CauseSetting, CauseKnownBug, CauseClue, CauseSameSymptom, CauseUnexplained, CauseThreshold, "",
}

// Rank is lower for a cause with stronger evidence.
func (c Cause) Rank() int { return slices.Index(causesByStrength, c.Kind) }

// HasEvidence reports whether something in the run points to the cause, apart from the symptom itself.
func (c Cause) HasEvidence() bool {
	return c.Kind == CauseSetting || c.Kind == CauseKnownBug || c.Kind == CauseClue
}
