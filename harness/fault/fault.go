package fault

import (
	"cmp"
	"encoding/json"
	"fmt"
	"strings"

	"github.com/sunder-dev/sunder/harness/node"
)

// Fault is a fault with its nodes and links chosen. It is plain data, so it can be stored in a [Schedule] and repeated.
type Fault struct {
	// Family, Variant and Selector are the kind of fault, its variant and the target selector with which it was chosen:
	// "partition", "halves", "leader". They only describe the fault; Deeds defines what is done. If a file
	// leaves out Family, the fault is named after its first action.
	Family   string `json:"family"`
	Variant  string `json:"shape,omitempty"`
	Selector string `json:"aim,omitempty"`
	// Nodes are the selected nodes, such as the killed ones, or the smaller side of a partition.
	Nodes []string `json:"nodes,omitempty"`
	// Deeds are the fault's actions.
	Deeds []Action `json:"deeds"`
}

// Name returns the fault's name on the command line, such as "partition:halves".
func (f Fault) Name() string {
	if f.Variant == "" {
		return f.Family
	}
	return f.Family + ":" + f.Variant
}

// Action is a fault action: one step of a fault, applied to nodes or links.
type Action struct {
	// Kind is the kind of action, such as "kill", "pause", "cut" or "delay". In Go, it is a key of [ActionKinds].
	Kind string `json:"deed"`
	// Nodes and Links are the nodes or the links that it applies to, depending on its kind.
	Nodes []string    `json:"nodes,omitempty"`
	Links []node.Link `json:"links,omitempty"`
	// With is an object with the settings of the action, such as `{"by": "50ms"}` for a delay. The tables in
	// docs/reference/input-files.md#actions-and-their-settings list them.
	With json.RawMessage `json:"with,omitempty"`
}

// Settings decodes the settings of an action. An unknown field is an error.
func Settings[T any](d Action) (settings T, err error) {
	text := cmp.Or(string(d.With), "{}")
	decoder := json.NewDecoder(strings.NewReader(text))
	decoder.DisallowUnknownFields()
	if err := decoder.Decode(&settings); err != nil {
		return settings, fmt.Errorf("with %.200s: %w", text, err)
	}
	return settings, nil
}
