package checkers

import (
	"github.com/sunder-dev/sunder/harness/history"
)

// ForHistory returns the names of the checkers that a history asks for: those that its description names. A history
// of client operations alone has no description. It asks for cycles if any of its operations is a transaction, for
// set if any is an add, and otherwise for linear. If notes of a run cannot be read, or do not include the
// description, the checkers are linear, leader and state.
func ForHistory(h *history.History) []string {
	notes := h.Notes()
	switch {
	case notes.Test != nil && len(notes.Test.Checkers) > 0:
		return notes.Test.Checkers
	case len(notes.Problems) > 0:
		return []string{"linear", "leader", "state"}
	}
	name := "linear"
	for c := range h.Calls() {
		switch asked := c.Asked(); {
		case c.F() == "add":
			name = "set"
		case !asked.Literal() || asked.Text()[0] != '[':
		case c.F() == "txn" || looksLikeTransaction(string(asked.Text())):
			return []string{"cycles"}
		}
	}
	return []string{name}
}
