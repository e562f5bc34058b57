package page

import (
	"encoding/json"
	"fmt"
	"strings"

	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/reports/view"
)

// callWords returns a short label for a call, and the value that the call read or wrote.
func callWords(op history.Op) (text, value string) {
	asked, answered := plainValue(op.Call.Value), plainValue(op.Return.Value)
	if op.Return.Kind != history.OK {
		answered = "?"
	}
	switch op.Call.F {
	case "read":
		text, value = "read → "+answered, answered
	case "write":
		text, value = "write "+asked, asked
	case "cas":
		old, set, _ := history.Pair(op.Call.Value)
		if op.Return.Err == history.Mismatch && len(op.Return.Value) > 0 { // a mismatch returns the current value
			return view.Clip("cas found "+plainValue(op.Return.Value), 40), plainValue(op.Return.Value)
		}
		text, value = fmt.Sprintf("cas %s → %s", plainValue(old), plainValue(set)), plainValue(set)
	default:
		text = op.Call.F
		if len(op.Call.Value) > 0 && op.Call.Value[0] != '{' && len(asked) < 24 { // the story has the long arguments
			text += " " + asked
		}
	}
	if op.Return.Kind == history.Info {
		text += " (indeterminate)"
	}
	return view.Clip(text, 40), value
}

func plainValue(v json.RawMessage) string {
	text := string(v)
	if text == "" || text == "null" {
		return "nothing"
	}
	return strings.Trim(text, `"`)
}
