package nemesis

import (
	"context"
	"fmt"
	"math/rand/v2"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/sunder-dev/sunder/harness/capability"
	"github.com/sunder-dev/sunder/harness/fault"
	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/node"
	"github.com/sunder-dev/sunder/harness/target"
	"github.com/sunder-dev/sunder/nemesis/internal/random"
	"github.com/sunder-dev/sunder/nemesis/internal/selector"
)

// The variants of power failures: all unsynced data is lost, or some of its pages survive.
const (
	lostVariant = "lost"
	tornVariant = "torn"
	// midSyncVariant waits for a sync, and keeps some sectors of its data. It is chosen only by name, and by a search.
	midSyncVariant = "mid-sync"
	// These are like the first two, but also lose the changes of directories that ext4, XFS or btrfs loses.
	metadataVariant     = "metadata"
	tornMetadataVariant = "torn-metadata"
)

// powerVariants returns the variants from which a power failure without one is chosen.
func powerVariants(v fault.View) []string {
	if slices.Contains(v.Can, capability.NodeFileNames) {
		return []string{metadataVariant, tornMetadataVariant}
	}
	return []string{lostVariant, tornVariant}
}

// power kills nodes and drops their unsynced writes. A node that acknowledged a write or voted before syncing has
// forgotten it after the restart.
var power = newFamily(Family{
	About:     "simulate a power failure: kill nodes and drop all or some of their unsynced writes",
	Variants:  []string{lostVariant, tornVariant, midSyncVariant, metadataVariant, tornMetadataVariant},
	Selectors: anyNodes,
	// The impact does not include the disk, which keeps everything that was synced.
	Deeds: fault.ActionKinds{"lose-power": nodeAction(fault.ActionKind{
		About: "kill nodes and drop their unsynced writes",
		Needs: []capability.Name{capability.NodeKill, capability.NodeDisk},
	}, func(nodes []string, s outageSettings) (history.Impact, error) {
		return history.Impact{Down: nodes}, s.check()
	}, losePower)},
}, func(r *rand.Rand, v fault.View, variant, sel string) *fault.Fault {
	variant = random.Or(r, variant, powerVariants(v))
	sel = selector.Choose(r, v, sel, anyNodes)
	settings := outageSettings{powerSettings: randomPower(r, v, variant), MidSync: variant == midSyncVariant}
	return nodeFault("power", variant, sel, running(r, v, sel), "lose-power", settings)
})

var errNoDisk = unsupported("inject disk faults")

func losePower(ctx context.Context, in *fault.Injection, nodes []string, s outageSettings) error {
	var caught atomic.Int64
	state := killed
	if s.MidSync {
		state.Enter = func(ctx context.Context, n node.Node) error { return killInSync(ctx, n, &caught) }
	}
	if err := in.Hold(ctx, state, nodes...); err != nil {
		return err
	}
	if s.MidSync {
		in.Saw("caught_syncs", caught.Load())
		if caught.Load() == 0 {
			in.CameTo("the power failed before any sync had a record in several sectors")
		}
	}
	return loseUnsynced(in, nodes, s.powerSettings)
}

type outageSettings struct {
	powerSettings
	// MidSync delays the failure until a sync is under way. A simulated sync takes no time, so a failure at a random
	// moment almost never tears a record.
	MidSync bool `json:"mid_sync,omitempty"`
}

// catchWait is how long a power failure waits for each kind of sync.
const catchWait = 700 * time.Millisecond

// killInSync kills a node in the middle of a sync, if it makes one soon. It prefers a sync that extends a file, which
// is rare in a log that is allocated in advance, and leaves a file that ends within a record.
func killInSync(ctx context.Context, n node.Node, caught *atomic.Int64) error {
	disked, ok := n.(node.FaultyDisk)
	if !ok {
		return errNoDisk
	}
	defer disked.FailDisk("")
	for _, kind := range []node.DiskError{node.CatchGrowth, node.CatchSync} {
		select {
		case <-disked.FailDisk(kind):
			caught.Add(1)
			return n.Kill(ctx)
		case <-time.After(catchWait):
		case <-ctx.Done():
		}
	}
	return n.Kill(ctx)
}

// loseUnsynced discards the unsynced writes of killed nodes.
func loseUnsynced(in *fault.Injection, nodes []string, s powerSettings) (err error) {
	if s.Metadata {
		if err := loseMetadata(in, nodes, s); err != nil {
			return err
		}
	}
	lost := make(map[string]node.DiskLoss)
	for i, n := range nodes {
		node, ok := in.Node(n).(node.FaultyDisk)
		if !ok {
			return errNoDisk
		}
		var r *rand.Rand
		if s.Torn != 0 {
			r = rand.New(rand.NewPCG(s.Torn, uint64(i)))
		}
		if lost[n], err = node.LoseUnsynced(r); err != nil {
			return err
		}
	}
	in.Saw("not_synced", lost)
	return nil
}

type powerSettings struct {
	// Torn seeds the choice of the unsynced changes that survive. With 0, none does.
	Torn uint64 `json:"torn,omitempty"`
	// Metadata says that directories lose their unsynced changes too, except for the names that match a pattern in Keep.
	Metadata bool     `json:"metadata,omitempty"`
	Keep     []string `json:"keep,omitempty"`
}

func (s powerSettings) check() error {
	for _, pattern := range s.Keep {
		if _, err := filepath.Match(pattern, ""); err != nil || strings.Contains(pattern, "/") {
			return fmt.Errorf(`"keep" needs patterns for the names of files, such as "*.db", got %q`, pattern)
		}
	}
	return nil
}

func randomPower(r *rand.Rand, v fault.View, variant string) (s powerSettings) {
	switch variant {
	case tornVariant, midSyncVariant, tornMetadataVariant:
		s.Torn = 1 + uint64(r.Uint32())
	}
	s.Metadata = variant == metadataVariant || variant == tornMetadataVariant
	for _, trigger := range v.Avoid {
		if pattern, ok := strings.CutPrefix(trigger, target.LostName); ok && s.Metadata {
			s.Keep = append(s.Keep, pattern)
		}
	}
	return s
}

// slowDisk delays syncs. A correct server makes no progress that depends on a sync until the sync returns.
var slowDisk = nodeFamily("slow-disk", Family{
	About:     "delay each fsync, or block it until the fault is healed",
	Variants:  []string{"slow", "stalled"},
	amount:    syncAmount,
	Selectors: anyNodes,
	Rare:      true,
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
	By fault.Duration `json:"by"` // the delay of each sync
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
