package harness

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"strings"
)

// Fault is a fault with its nodes and links chosen. It is plain data, so it can be stored in a [Schedule] and repeated.
type Fault struct {
	// Family, Shape (the variant) and Aim (the target selector) say how the fault was chosen: "partition", "halves",
	// "leader". They only describe the fault; Deeds defines what is done.
	Family string `json:"family"`
	Shape  string `json:"shape,omitempty"`
	Aim    string `json:"aim,omitempty"`
	// Nodes are the selected nodes, such as the killed ones, or the smaller side of a partition.
	Nodes []string `json:"nodes,omitempty"`
	Deeds []Deed   `json:"deeds"`
}

// Name returns the fault's name on the command line, such as "partition:halves".
func (f Fault) Name() string {
	if f.Shape == "" {
		return f.Family
	}
	return f.Family + ":" + f.Shape
}

// Deed is a fault action: one step of a fault, applied to nodes or links.
type Deed struct {
	Kind  string   `json:"deed"` // a key of [Deeds], such as "kill" or "cut"
	Nodes []string `json:"nodes,omitempty"`
	Links []Link   `json:"links,omitempty"`
	// With is an object with the settings of the action, such as {"share":0.5}.
	With json.RawMessage `json:"with,omitempty"`
}

// Settings decodes the settings of an action. An unknown field is an error.
func Settings[T any](d Deed) (settings T, err error) {
	text := cmp.Or(string(d.With), "{}")
	decoder := json.NewDecoder(strings.NewReader(text))
	decoder.DisallowUnknownFields()
	if err := decoder.Decode(&settings); err != nil {
		return settings, fmt.Errorf("with %s: %w", text, err)
	}
	return settings, nil
}

// State is a condition in which faults hold nodes, such as killed or paused; see [Injection.Hold]. If several faults
// hold a node in the same state, the node enters it with the first fault and leaves it when the last one is healed.
type State struct {
	// Name identifies the state, and is its key in the fault's evidence: "killed".
	Name string
	// Enter and Leave return once the change is confirmed.
	Enter, Leave func(ctx context.Context, n Node) error
	// Ends says that the node has no process in this state: Enter ends it, and Leave restarts it.
	Ends bool
	// Repairs says that Leave does more than restart the process. It is then used for the restart even if another
	// fault keeps the node down for longer.
	Repairs bool
	// OfProcess says that the state applies to a running process, and is applied again after a restart.
	OfProcess bool
	// NoNetwork says that a node in this state can neither send nor receive.
	NoNetwork bool
	// Serves says that a node in this state still serves clients.
	Serves bool
}
