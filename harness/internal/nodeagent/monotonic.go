package nodeagent

import (
	"fmt"

	"github.com/sunder-dev/sunder/harness/node"
)

// LocalMonotonic converts a recent reading of [node.Monotonic] at the node to this machine's clock. If the two do not
// share a kernel, the result is too early by at most one call to the agent.
//
// Each conversion reads the agent's clock anew, because a virtual machine's clock drifts, and stops while it sleeps.
func (n *Node) LocalMonotonic(reading int64) int64 {
	asked := node.Monotonic()
	now, err := callNode[int64](n, "Node.Monotonic", None{})
	switch {
	case err != nil:
		n.config.Lose(fmt.Errorf("the clock of %s cannot be read: %w", n.name, err))
		return asked
	case asked <= now && now <= node.Monotonic():
		return reading
	}
	return asked - (now - reading)
}

// Monotonic serves [Node.LocalMonotonic].
func (*Service) Monotonic(_ None, now *int64) error {
	*now = node.Monotonic()
	return nil
}
