package consistency

import (
	"bytes"
	"fmt"

	"github.com/sunder-dev/sunder/checkers/checking"
	"github.com/sunder-dev/sunder/checkers/internal/prose"
	"github.com/sunder-dev/sunder/harness/history"
)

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
func unreadable(h *history.History, err error) checking.Result {
	why := prose.Printable(err.Error())
	if model := otherModel(h); model != "" && h.Notes().Test == nil {
		why = fmt.Sprintf("this looks like the history of a %s, a model that is not supported (%s)", model, why)
	}
	return checking.Result{Verdict: checking.Unknown, Why: why}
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
