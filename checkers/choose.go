package checkers

import (
	"bytes"
	"fmt"
	"slices"

	"github.com/sunder-dev/sunder/harness/history"
)

// ForHistory returns the names of the checkers that a history's test description lists. For a history of client
// operations alone, it returns cycles if any operation is a transaction, set if any is an add, kv and watch for the
// requests of a store with revisions, and otherwise linear. If the notes of a run are malformed or lack the
// description, it returns linear, leader and state.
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
		case !asked.Literal():
		case isRequest(c, "put", "range", "txn"):
			return ofRevisions(h)
		case asked.Text()[0] != '[':
		case c.F() == "txn" || looksLikeTransaction(string(asked.Text())):
			return []string{"cycles"}
		}
	}
	return []string{name}
}

// isRequest reports whether a call is one of the given requests of a store with revisions.
func isRequest(c history.Call, names ...string) bool {
	return slices.Contains(names, c.F()) && bytes.HasPrefix(c.Asked().Text(), []byte(`{"`+c.F()+`":`))
}

func ofRevisions(h *history.History) []string {
	for c := range h.Calls() {
		if isRequest(c, "watch") {
			return []string{"kv", "watch"}
		}
	}
	return []string{"kv"}
}

// otherModels names the models of other tools' tests that sunder cannot check, by their typical operations.
var otherModels = map[string]string{
	"transfer": "bank",
	"inc":      "counter", "incr": "counter", "increment": "counter",
	"dec": "counter", "decr": "counter", "decrement": "counter",
	"enqueue": "queue", "dequeue": "queue", "drain": "queue",
	"push": "queue or stack", "pop": "queue or stack",
	"send": "message log", "poll": "message log",
	"acquire": "lock", "release": "lock", "lock": "lock", "unlock": "lock",
	"generate": "generator of unique IDs",
	"append":   "store with appends outside transactions",
}

// unreadable returns the result for a history whose operations a checker cannot read. If another tool recorded it for
// a model that sunder lacks, the result names that model.
func unreadable(h *history.History, err error) Result {
	why := printable(err.Error())
	if model := otherModel(h); model != "" && h.Notes().Test == nil {
		why = fmt.Sprintf("this looks like the history of a %s, a model that is not supported (%s)", model, why)
	}
	return Result{Verdict: Unknown, Why: why}
}

func otherModel(h *history.History) string {
	var adds, readsNumber, readsList bool
	for c := range h.Calls() {
		if model := otherModels[c.F()]; model != "" {
			return model
		}
		adds = adds || c.F() == "add"
		if text := c.Answer().Text(); c.F() == "read" && len(text) > 0 {
			readsNumber = readsNumber || bytes.ContainsAny(text[:1], "-0123456789")
			readsList = readsList || text[0] == '[' && len(text) > len("[]")
		}
	}
	if adds && readsNumber && !readsList {
		return "counter"
	}
	return ""
}
