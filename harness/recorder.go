package harness

import (
	"encoding/json"

	"github.com/sunder-dev/sunder/harness/history"
)

// recorder writes the events of the controller, the observer and the nemesis to the history.
type recorder struct{ log *history.Log }

// encode encodes one of the history's own types, which cannot fail.
func encode[T any](value T) json.RawMessage {
	text, _ := json.Marshal(value)
	return text
}

// note records a note of the controller.
func (r recorder) note(f string, value json.RawMessage) {
	r.log.Append(history.Event{Process: history.Controller, Kind: history.Note, F: f, Value: value})
}

// observed records an observation of a node.
func (r recorder) observed(node, f string, value json.RawMessage) {
	r.log.Append(history.Event{Process: history.Observer, Kind: history.Note, F: f, Node: node, Value: value})
}

// exited records the unexpected exit of a node.
func (r recorder) exited(node string, lastLines []string) {
	r.log.Append(history.Event{
		Process: history.Observer, Kind: history.Note, F: history.FExit, Node: node,
		Value: encode(history.Exit{Log: lastLines}), Err: "the process exited unexpectedly",
	})
}

// fault records the start or the outcome of an injection or a heal.
func (r recorder) fault(kind history.Kind, f string, value history.FaultEvent, err error) {
	e := history.Event{Process: history.Nemesis, Kind: kind, F: f, Value: encode(value)}
	if err != nil {
		e.Err = err.Error()
	}
	r.log.Append(e)
}
