package nemesis

import (
	"context"
	"fmt"
	"math/rand/v2"
	"time"

	"github.com/sunder-dev/sunder/harness/capability"
	"github.com/sunder-dev/sunder/harness/fault"
	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/node"
)

// The variants of power failures: all unsynced data is lost, or some of its pages survive.
const (
	lostVariant = "lost"
	tornVariant = "torn"
)

// power kills nodes and drops their unsynced writes. A node that acknowledged a write or voted before syncing has
// forgotten it after the restart.
var power = nodeFamily("power", Family{
	About:  "simulate a power failure: kill nodes and drop all or some of their unsynced writes",
	Shapes: []string{lostVariant, tornVariant},
	Aims:   anyNodes,
	// The impact does not include the disk, which keeps everything that was synced.
	Deeds: fault.ActionKinds{"lose-power": nodeAction(fault.ActionKind{
		About: "kill nodes and drop their unsynced writes",
		Needs: []capability.Name{capability.NodeKill, capability.NodeDisk},
	}, down, losePower)},
}, func(r *rand.Rand, variant string) any { return randomPower(r, variant) })

var errNoDisk = unsupported("inject disk faults")

func losePower(ctx context.Context, in *fault.Injection, nodes []string, s powerSettings) error {
	if err := in.Hold(ctx, killed, nodes...); err != nil {
		return err
	}
	return loseUnsynced(in, nodes, s.Torn)
}

// loseUnsynced discards the unsynced writes of killed nodes. If tearSeed is not 0, a random subset of the pages
// survives, which the seed determines.
func loseUnsynced(in *fault.Injection, nodes []string, tearSeed uint64) (err error) {
	lost := make(map[string]node.DiskLoss)
	for i, n := range nodes {
		node, ok := in.Node(n).(node.FaultyDisk)
		if !ok {
			return errNoDisk
		}
		var r *rand.Rand
		if tearSeed != 0 {
			r = rand.New(rand.NewPCG(tearSeed, uint64(i)))
		}
		if lost[n], err = node.LoseUnsynced(r); err != nil {
			return err
		}
	}
	in.Saw("not_synced", lost)
	return nil
}

type powerSettings struct {
	// Torn seeds the choice of the unsynced pages that survive. With 0, none does.
	Torn uint64 `json:"torn,omitempty"`
}

func randomPower(r *rand.Rand, variant string) (s powerSettings) {
	if variant == tornVariant {
		s.Torn = 1 + uint64(r.Uint32())
	}
	return s
}

// slowDisk delays syncs. A correct server makes no progress that depends on a sync until the sync returns.
var slowDisk = nodeFamily("slow-disk", Family{
	About:  "delay each fsync, or block it until the fault is healed",
	Shapes: []string{"slow", "stalled"},
	Aims:   anyNodes,
	Rare:   true,
	Deeds: fault.ActionKinds{"slow-syncs": nodeAction(fault.ActionKind{
		About: "delay each fsync",
		Needs: []capability.Name{capability.NodeDisk},
	}, func(nodes []string, s syncSettings) (impact history.Impact, err error) {
		if s.By <= 0 {
			return impact, fmt.Errorf(`"by" must be above 0s, got %v`, time.Duration(s.By))
		}
		return history.Impact{Disk: nodes}, nil
	}, func(ctx context.Context, in *fault.Injection, nodes []string, s syncSettings) error {
		return in.Hold(ctx, slowed(time.Duration(s.By)), nodes...)
	})},
}, func(r *rand.Rand, variant string) any {
	by := 20*time.Millisecond + time.Duration(r.Int64N(int64(300*time.Millisecond)))
	if variant == "stalled" {
		by = time.Hour
	}
	return syncSettings{fault.Duration(by)}
})

type syncSettings struct {
	By fault.Duration `json:"by"`
}

// syncWait is how long a node has to call sync, which confirms the fault.
const syncWait = 2 * time.Second

// slowed is the state of a node whose syncs are delayed. If several faults delay them, the first one wins.
func slowed(by time.Duration) node.State {
	return node.State{
		Name: "slow_disk", Serves: true,
		Enter: func(ctx context.Context, n node.Node) error {
			disked, ok := n.(node.FaultyDisk)
			if !ok {
				return errNoDisk
			}
			ctx, cancel := context.WithTimeout(ctx, syncWait)
			defer cancel()
			select {
			case <-disked.SlowSyncs(by):
				return nil
			case <-ctx.Done():
				disked.SlowSyncs(0)
				return fmt.Errorf("%s synced nothing: %w", n.Name(), node.ErrNoEffect)
			}
		},
		Leave: func(_ context.Context, n node.Node) error {
			if disked, ok := n.(node.FaultyDisk); ok {
				disked.SlowSyncs(0)
			}
			return nil
		},
	}
}
