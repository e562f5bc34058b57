package consistency

import (
	"fmt"

	"github.com/sunder-dev/sunder/checkers/checking"
	"github.com/sunder-dev/sunder/checkers/internal/prose"
	"github.com/sunder-dev/sunder/harness/history"
)

// otherModels names the models of other tools' tests that sunder cannot check, by their typical operations.
var otherModels = map[string]string{
	"inc": steppedCounter, "incr": steppedCounter, "increment": steppedCounter,
	"dec": steppedCounter, "decr": steppedCounter, "decrement": steppedCounter,
	"enqueue": "queue", "dequeue": "queue", "drain": "queue",
	"push": "queue or stack", "pop": "queue or stack",
	"send": "message log", "poll": "message log",
	"acquire": "lock", "release": "lock", "lock": "lock", "unlock": "lock",
	"generate": "generator of unique IDs",
	"append":   "store with appends outside transactions",
}

const steppedCounter = "counter with other operations than add and read"

// unreadable returns the result for a history whose operations a checker cannot read. If another tool recorded it for
// a model that sunder lacks, the result names that model.
func unreadable(h *history.History, err error) checking.Result {
	why := prose.Printable(err.Error())
	if model := otherModel(h); model != "" && h.Notes().Test == nil {
		why = fmt.Sprintf("this looks like the history of a %s, a model that is not supported (%s)", model, why)
	}
	return checking.Result{Reason: checking.MalformedHistory, Why: why}
}

func otherModel(h *history.History) string {
	for c := range h.Calls() {
		if model := otherModels[c.F()]; model != "" {
			return model
		}
	}
	return ""
}
