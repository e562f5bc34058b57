package consul

import (
	"context"
	"errors"
	"fmt"

	"github.com/sunder-dev/sunder/harness/node"
)

// KeepsVoters returns an error if a running cluster with so many voters may remove one that is down. That server would
// return without its vote, so the next fault could cost the quorum.
func (t *Target) KeepsVoters(ctx context.Context, n node.Node, voters int) error {
	var autopilot *struct {
		CleanupDeadServers bool
		MinQuorum          int
	}
	_, err := get(ctx, t.status, n.Addr(portHTTP), "/v1/operator/autopilot/configuration", &autopilot)
	if err == nil && autopilot == nil {
		err = errors.New("the server has none")
	}
	if err != nil {
		return fmt.Errorf("read the configuration of autopilot: %w", err)
	}

	const leastForRemoval = 3 // fewer servers have no quorum for a removal while one is down
	if autopilot.CleanupDeadServers && autopilot.MinQuorum < voters && voters >= leastForRemoval {
		return fmt.Errorf("autopilot removes a server that is down, so a later fault could cost the quorum; run: "+
			"consul operator autopilot set-config -min-quorum=%d", voters)
	}
	return nil
}
