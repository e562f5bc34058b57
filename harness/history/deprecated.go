package history

import (
	"errors"
	"slices"
)

// Phases returns the phases of the run in order.
//
// Deprecated: Use the field Phases of [History.Notes].
func (h *History) Phases() []Span { return slices.Clone(h.Notes().Phases) }

// Faults returns the faults of the run in the order in which they began. It is an error if an event of the nemesis
// cannot be read.
//
// Deprecated: Use the field Faults of [History.Notes].
func (h *History) Faults() ([]Fault, error) {
	notes := h.Notes()
	for _, p := range notes.Problems {
		if h.Event(p.Index).Process == Nemesis {
			return nil, errors.New(p.String())
		}
	}
	return slices.Clone(notes.Faults), nil
}

// Takes is the former name of [Impact].
//
// Deprecated: Use [Impact].
type Takes = Impact
