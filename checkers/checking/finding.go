package checking

import (
	"cmp"
	"slices"
	"time"

	"github.com/sunder-dev/sunder/checkers/internal/prose"
	"github.com/sunder-dev/sunder/harness/foreign"
	"github.com/sunder-dev/sunder/harness/history"
)

// Finding is one violation as data. In Go, reports are made from it, and never from the wording of [Result.Why].
type Finding struct {
	// Anomaly classifies the violation by what was observed, and not by its cause.
	Anomaly Anomaly `json:"anomaly"`
	// Signature identifies the kind of violation across runs and releases. It consists of the checker, the anomaly and
	// an optional variant, as in "lease/broken-lease/early-expiry". In Go, checkers.Registry.Run sets it.
	Signature string `json:"signature,omitempty"`
	// Variant is the last part of the signature.
	Variant string `json:"variant,omitempty"`
	// Formerly has the broader signatures that earlier releases gave it. Files that list one still match it.
	Formerly []string `json:"formerly,omitempty"`
	// Precondition is the evidence of a known bug that the checker has found with the violation, if any.
	Precondition history.Precondition `json:"precondition,omitempty"`
	// Repeats is how many more violations with this signature the checker has counted.
	Repeats int `json:"repeats,omitempty"`
	// Circumstances decide whether it meets the precondition and the bounds of a known bug.
	Circumstances history.Circumstances `json:"circumstances,omitzero"`
	// Known is the known or accepted bug that has this signature; nil if there is none.
	Known *history.KnownBug `json:"known,omitempty"`
	// Tolerated says that it fails no job, because evidence identifies that bug, or a person has accepted it.
	Tolerated bool `json:"tolerated,omitempty"`
	// Excess says how it exceeds the bounds of that bug, and so is not tolerated.
	Excess string `json:"excess,omitempty"`
	// Subject is the property that it violates, if that is not the subject of its checker.
	Subject Subject `json:"subject,omitempty"`
	// Unproved marks a tolerated finding that is likely but not certain: the history may have a legal explanation.
	Unproved bool `json:"unproved,omitempty"`
	// Key is the register, set or lock that the violation is about; empty if it is about none, or several.
	Key string `json:"key,omitempty"`
	// Term is the election term that the violation is about; 0 if it is about none.
	Term uint64 `json:"term,omitempty"`
	// Nodes are the nodes in the proof, beginning with the node of the culprit.
	Nodes []string `json:"nodes,omitempty"`
	// From and At delimit the period in which the violation arose. Nothing that began after At can be its cause.
	From time.Duration `json:"from_ns"`
	At   time.Duration `json:"at_ns"`
	// Proof are the events that show the violation, ordered by time. It is empty if the violation is that something did
	// not happen.
	Proof []Evidence `json:"proof,omitempty"`

	// others are the repeats, as far as the checker has listed them; see [Finding.Repeat].
	others []occurrence
}

// An occurrence is the node and the time of a violation.
type occurrence struct {
	node string
	at   time.Duration
}

func (f Finding) occurrence() occurrence {
	if len(f.Nodes) == 0 {
		return occurrence{at: f.At}
	}
	return occurrence{f.Nodes[0], f.At}
}

// Repeat counts another violation with the same signature. Unlike a bare count, it lets the precondition of a known bug
// be verified for that violation too.
func (f *Finding) Repeat(other Finding) {
	f.Repeats++
	f.others = append(f.others, other.occurrence())
}

// Evidence is an operation or an observation in the proof of a [Finding].
type Evidence struct {
	// Index identifies an event in the history: usually an invocation or a note.
	Index int    `json:"index"`
	Node  string `json:"node,omitempty"` // the node that was called or observed
	// At is the time of the event. For an operation it is the completion, or the invocation if the proof does not
	// depend on the completion.
	At time.Duration `json:"at_ns"`
	// Text describes the event in a sentence, and Label in a few words for a diagram.
	Text  string `json:"text"`
	Label string `json:"label,omitempty"`
	// Culprit marks the one event that the proof blames.
	Culprit bool `json:"culprit,omitempty"`
}

// NewFinding returns a finding that lasts from its first event to its culprit.
func NewFinding(a Anomaly, key string, proof ...Evidence) Finding {
	slices.SortStableFunc(proof, func(a, b Evidence) int { return cmp.Compare(a.At, b.At) })
	f := Finding{Anomaly: a, Key: foreign.Clip(key, prose.MaxText), Proof: proof}
	if len(proof) == 0 {
		return f
	}
	f.From, f.At = proof[0].At, proof[len(proof)-1].At
	involve := func(node string) {
		if node != "" && !slices.Contains(f.Nodes, node) {
			f.Nodes = append(f.Nodes, node)
		}
	}
	if i := slices.IndexFunc(proof, func(e Evidence) bool { return e.Culprit }); i >= 0 {
		f.At = proof[i].At
		involve(proof[i].Node)
	}
	for _, e := range proof {
		involve(e.Node)
	}
	return f
}

// Events returns the indices of the proof's events, in ascending order.
func (f Finding) Events() []int {
	indices := make([]int, len(f.Proof))
	for i, e := range f.Proof {
		indices[i] = e.Index
	}
	slices.Sort(indices)
	return indices
}

// AsCulprit returns a copy that is marked as the culprit.
func (e Evidence) AsCulprit() Evidence {
	e.Culprit = true
	return e
}
