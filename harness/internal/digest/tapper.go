package digest

import (
	"context"

	"github.com/sunder-dev/sunder/harness/target"
)

// Tapper is a fleet with the capability [capability.LinkTap].
type Tapper interface {
	// Tap begins to capture the traffic between the members, after [node.Fleet].Plan and before the first launch. The
	// function read passes it to d, until ctx ends.
	Tap(w target.RaftWire, members []string, d *Digest) (read func(ctx context.Context), err error)
}
