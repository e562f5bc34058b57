package nemesis

import (
	"context"
	"fmt"
	"math/rand/v2"
	"time"

	"github.com/sunder-dev/sunder/harness"
	"github.com/sunder-dev/sunder/harness/history"
)

// The shapes of power failures: all is lost that was not synced, or some pages of it had got to the disk already.
const (
	lostShape = "lost"
	tornShape = "torn"
)

// power ends nodes and takes from them what they had not synced. Whoever acknowledged something, or voted, before it
// was on the disk has forgotten it when it is started again.
var power = Family{
	About:  "simulate a power failure: kill nodes and drop all or some of their unsynced writes",
	Shapes: []string{lostShape, tornShape},
	Aims:   aims,
	Deeds: harness.Deeds{"lose-power": {
		About: "kill nodes and drop their unsynced writes",
		Needs: []harness.Capability{harness.NodeKill, harness.NodeDisk},
		Takes: func(d harness.Deed) (history.Takes, error) {
			_, err := onNodes[powerSettings](d)
			return history.Takes{Down: d.Nodes}, err // the disk has what it promised to have
		},
		Do: withSettings(func(ctx context.Context, in *harness.Injection, nodes []string, s powerSettings) error {
			if err := in.Hold(ctx, killed, nodes...); err != nil {
				return err
			}
			return loseUnsynced(in, nodes, s.Torn)
		}),
	}},
	New: func(shape, aim string) harness.Nemesis {
		return aimFunc(func(r *rand.Rand, v harness.View) *harness.Fault {
			shape, aim := draw(r, shape, []string{lostShape, tornShape}), draw(r, aim, aims)
			settings := drawPower(r, shape)
			return hitWith("power", shape, aim, up(v, targets(r, v, aim)), "lose-power", settings)
		})
	},
}

// loseUnsynced discards what nodes that have ended had not synced. torn is the seed that decides which of the
// unsynced pages had reached the disk; 0 means none.
func loseUnsynced(in *harness.Injection, nodes []string, torn uint64) (err error) {
	lost := make(map[string]harness.DiskLoss)
	for i, n := range nodes {
		node, ok := in.Node(n).(harness.Disked)
		if !ok {
			return fmt.Errorf("the disk of a node of this fleet cannot fail: %w", harness.ErrUnsupported)
		}
		var r *rand.Rand
		if torn != 0 {
			r = rand.New(rand.NewPCG(torn, uint64(i)))
		}
		if lost[n], err = node.LoseUnsynced(r); err != nil {
			return err
		}
	}
	in.Saw("not_synced", lost)
	return nil
}

type powerSettings struct {
	// Torn is the seed by which it is drawn which pages had got to the disk; 0 is none.
	Torn uint64 `json:"torn,omitempty"`
}

func drawPower(r *rand.Rand, shape string) (s powerSettings) {
	if shape == tornShape {
		s.Torn = 1 + uint64(r.Uint32())
	}
	return s
}

// slowDisk makes syncs late. A server that waits for its disk does nothing else meanwhile, or should not.
var slowDisk = Family{
	About:  "delay each fsync, or block it until the fault is healed",
	Shapes: []string{"slow", "stalled"},
	Aims:   aims,
	Rare:   true,
	Deeds: harness.Deeds{"slow-syncs": {
		About: "delay each fsync",
		Needs: []harness.Capability{harness.NodeDisk},
		Takes: func(d harness.Deed) (history.Takes, error) {
			s, err := onNodes[syncSettings](d)
			if err == nil && s.By <= 0 {
				err = fmt.Errorf("by %v: above 0s", time.Duration(s.By))
			}
			return history.Takes{Disk: d.Nodes}, err
		},
		Do: withSettings(func(ctx context.Context, in *harness.Injection, nodes []string, s syncSettings) error {
			return in.Hold(ctx, slowed(time.Duration(s.By)), nodes...)
		}),
	}},
	New: func(shape, aim string) harness.Nemesis {
		return aimFunc(func(r *rand.Rand, v harness.View) *harness.Fault {
			shape, aim := draw(r, shape, []string{"slow", "stalled"}), draw(r, aim, aims)
			by := 20*time.Millisecond + time.Duration(r.Int64N(int64(300*time.Millisecond)))
			if shape == "stalled" {
				by = time.Hour
			}
			return hitWith("slow-disk", shape, aim, up(v, targets(r, v, aim)), "slow-syncs", syncSettings{harness.Time(by)})
		})
	},
}

type syncSettings struct {
	By harness.Time `json:"by"`
}

// syncWait is how long a node has to sync something, so that it notices that its disk is slow.
const syncWait = 2 * time.Second

// slowed is the state of nodes whose syncs take so much longer. If several faults do that, the first says by how much.
func slowed(by time.Duration) harness.State {
	return harness.State{
		Name: "slow_disk", Serves: true,
		Enter: func(ctx context.Context, n harness.Node) error {
			disked, ok := n.(harness.Disked)
			if !ok {
				return fmt.Errorf("the disk of a node of this fleet cannot be slow: %w", harness.ErrUnsupported)
			}
			ctx, cancel := context.WithTimeout(ctx, syncWait)
			defer cancel()
			select {
			case <-disked.SlowSyncs(by):
				return nil
			case <-ctx.Done():
				disked.SlowSyncs(0)
				return fmt.Errorf("%s synced nothing: %w", n.Name(), harness.ErrDidNothing)
			}
		},
		Leave: func(_ context.Context, n harness.Node) error {
			if disked, ok := n.(harness.Disked); ok {
				disked.SlowSyncs(0)
			}
			return nil
		},
	}
}
