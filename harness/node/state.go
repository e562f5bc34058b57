package node

import (
	"context"
	"errors"
)

// ErrNoEffect marks the error of a fault action that certainly had no effect, so that there is nothing to undo.
var ErrNoEffect = errors.New("nothing was done")

// State is a condition in which faults hold nodes, such as killed or paused; see fault.Injection.Hold. If several
// faults hold a node in the same state, the node enters it with the first fault and leaves it when the last one is
// healed.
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
	// Fatal says that a new process would not survive in this state. A node whose process ends, for whatever reason,
	// is therefore restarted only when it leaves the state.
	Fatal bool
	// OfProcess says that the state applies to a running process, and is applied again after a restart.
	OfProcess bool
	// NoNetwork says that a node in this state can neither send nor receive.
	NoNetwork bool
	// Serves says that a node in this state still serves clients.
	Serves bool
}
