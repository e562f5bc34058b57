package checkers

import (
	"github.com/sunder-dev/sunder/harness/history"
)

// ForHistory returns the names of the checkers that a history's test description lists. For a history of client
// operations alone, it returns cycles if any operation is a transaction, set if any is an add, and otherwise linear. If
// the notes of a run are malformed or lack the description, it returns linear, leader and state.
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
