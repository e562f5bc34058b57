package observe

import (
	"encoding/json"

	"github.com/sunder-dev/sunder/harness/history"
)

// Recorder writes the events of the controller, the observer and the nemesis to the history.
type Recorder struct{ Log *history.Log }

// Encode encodes one of the history's own types, which cannot fail.
func Encode[T any](value T) json.RawMessage {
	text, _ := json.Marshal(value)
	return text
}

// Note records a note of the controller.
func (r Recorder) Note(f string, value json.RawMessage) {
	r.Log.Append(history.Event{Process: history.Controller, Kind: history.Note, F: f, Value: value})
}

// Observed records an observation of a node.
func (r Recorder) Observed(node, f string, value json.RawMessage) {
	r.Log.Append(history.Event{Process: history.Observer, Kind: history.Note, F: f, Node: node, Value: value})
}

// Exited records the unexpected exit of a node.
func (r Recorder) Exited(node string, lastLines []string) {
	r.Log.Append(history.Event{
		Process: history.Observer, Kind: history.Note, F: history.FExit, Node: node,
		Value: Encode(history.Exit{Log: lastLines}), Err: "the process exited unexpectedly",
	})
}

// Fault records the start or the outcome of an injection or a heal.
func (r Recorder) Fault(kind history.Kind, f string, value history.FaultEvent, err error) {
	e := history.Event{Process: history.Nemesis, Kind: kind, F: f, Value: Encode(value)}
	if err != nil {
		e.Err = err.Error()
	}
	r.Log.Append(e)
}
