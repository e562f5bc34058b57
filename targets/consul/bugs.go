package consul

import (
	"slices"

	"github.com/sunder-dev/sunder/harness/target"
)

// The modules that contain the planted bugs.
const (
	consulModule = "github.com/hashicorp/consul"
	raftModule   = "github.com/hashicorp/raft"
	walModule    = "github.com/hashicorp/raft-wal"
)

// plantedBugs returns the bugs that can be planted in Consul. Each is modelled on a past Consul bug or a known pitfall
// of Raft. A default run should find each, unless its ReproduceWith names the workload that it needs, or it is marked
// NotByDefault.
//
// Each edit calls sunderSwitch only where the correct code would do something else, because the call also reports that
// the bug was triggered. Do not tune checkers, scenarios or settings on a bug that is HeldOut.
func plantedBugs() []target.Bug {
	return slices.Concat(raftBugs(), serverBugs(), storeBugs())
}
