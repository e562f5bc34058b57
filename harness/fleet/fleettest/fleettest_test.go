package fleettest

import (
	"context"
	"io"
	"math/rand/v2"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/harness"
	"github.com/sunder-dev/sunder/harness/clock"
	"github.com/sunder-dev/sunder/harness/harnesstest"
	"github.com/sunder-dev/sunder/harness/history"
)

// wrong is the in-memory fleet with a planted bug.
type wrong struct {
	*harnesstest.Fake
	can      []harness.Capability // claimed capabilities; nil means the fake's
	shape    func(map[harness.Link]harness.Impairment) map[harness.Link]harness.Impairment
	launch   bool        // launches nodes even after Close
	moves    bool        // nodes change address on restart
	zombie   bool        // a killed node exits only when the fleet closes
	powered  bool        // running nodes lose unsynced data
	timeless bool        // clock settings have no effect
	keeps    bool        // wipes have no effect
	sound    bool        // damage has no effect
	mu       *sync.Mutex // guards late: nodes are launched concurrently
	late     []chan struct{}
}

func (w *wrong) Can() []harness.Capability {
	if w.can != nil {
		return w.can
	}
	return w.Fake.Can()
}

func (w *wrong) Shape(ctx context.Context, links map[harness.Link]harness.Impairment) error {
	if w.shape != nil {
		links = w.shape(links)
	}
	return w.Fake.Shape(ctx, links)
}

func (w *wrong) Launch(ctx context.Context, s harness.NodeSpec, log io.Writer) (harness.Node, error) {
	if w.launch {
		w.Reopen()
	}
	n, err := w.Fake.Launch(ctx, s, log)
	late := make(chan struct{})
	w.mu.Lock()
	defer w.mu.Unlock()
	w.late = append(w.late, late)
	return &wrongNode{n, w, 0, late}, err
}

func (w *wrong) Close() error {
	for _, late := range w.late {
		close(late)
	}
	w.late = nil
	return w.Fake.Close()
}

type wrongNode struct {
	harness.Node
	fleet  *wrong
	starts int
	late   chan struct{} // closed with the fleet
}

func (n *wrongNode) Addr(port string) string {
	if n.fleet.moves && n.starts > 0 {
		return "elsewhere"
	}
	return n.Node.Addr(port)
}

func (n *wrongNode) Start(ctx context.Context) error { n.starts++; return n.Node.Start(ctx) }

func (n *wrongNode) Exited() <-chan struct{} {
	if n.fleet.zombie {
		return n.late
	}
	return n.Node.Exited()
}

func (n *wrongNode) Wipe(ctx context.Context) (int64, error) {
	if n.fleet.keeps {
		return 0, nil
	}
	return n.Node.(harness.Wiper).Wipe(ctx)
}

func (n *wrongNode) Damage(how harness.Damage, r *rand.Rand) (string, error) {
	if n.fleet.sound {
		return "", nil
	}
	return n.Node.(harness.Rotting).Damage(how, r)
}

func (n *wrongNode) Restore() error { return n.Node.(harness.Rotting).Restore() }
func (n *wrongNode) Accept() error  { return n.Node.(harness.Rotting).Accept() }

func (n *wrongNode) LoseUnsynced(torn *rand.Rand) (harness.DiskLoss, error) {
	if n.fleet.powered {
		return harness.DiskLoss{}, nil
	}
	return n.Node.(harness.Disked).LoseUnsynced(torn)
}

func (n *wrongNode) LoseNames() (int, error) { return n.Node.(harness.Disked).LoseNames() }

func (n *wrongNode) SlowSyncs(by time.Duration) <-chan struct{} {
	return n.Node.(harness.Disked).SlowSyncs(by)
}

func (n *wrongNode) FailDisk(how harness.DiskError) <-chan struct{} {
	return n.Node.(harness.Disked).FailDisk(how)
}

func (n *wrongNode) SetClock(s clock.Setting) (seen func() bool, err error) {
	if n.fleet.timeless {
		return func() bool { return false }, nil
	}
	return n.Node.(harness.Clocked).SetClock(s)
}

func (n *wrongNode) Stop(ctx context.Context) error   { return n.Kill(ctx) }
func (n *wrongNode) Unplug(ctx context.Context) error { return n.Node.(harness.Unplugger).Unplug(ctx) }
func (n *wrongNode) Plug(ctx context.Context) error   { return n.Node.(harness.Unplugger).Plug(ctx) }

// target adapts the fake target to the wrapped nodes.
type target struct{ *harnesstest.Fake }

func (t target) Ready(ctx context.Context, n harness.Node) error { return t.Fake.Ready(ctx, inner(n)) }

func (t target) Status(ctx context.Context, n harness.Node) (history.Status, error) {
	return t.Fake.Status(ctx, inner(n))
}

func inner(n harness.Node) harness.Node { return n.(*wrongNode).Node }

// The conformance suite passes a correct fleet, and names the bug of each faulty one.
func TestTheSuite(t *testing.T) {
	only := func(c ...harness.Capability) *wrong { return &wrong{can: c} }
	for want, w := range map[string]*wrong{
		"":                                   {},
		"kill: a killed node has not exited": {zombie: true},
		"kill: port \"peer\" was at":         {moves: true},
		"wipe: the disk of a node that runs was wiped": {keeps: true},
		"rot: a file of a node that runs was damaged":  {sound: true},
		"power: a node that runs lost its power":       {powered: true},
		"clocks: timed out waiting until a node uses":  {timeless: true},
		"clients: a node answers although clients>n2": {shape: func(links map[harness.Link]harness.Impairment) map[harness.Link]harness.Impairment {
			return nil
		}, can: []harness.Capability{harness.ClientCut, harness.NodeKill, harness.NodeUnplug}},
		"unplug: the fleet does not declare node.unplug":   only(harness.NodeKill),
		"refusals: the fleet does not declare [link.loss]": only(harness.NodeKill, harness.NodeUnplug, harness.LinkCut, harness.LinkDelay),
		"close: a node was launched after":                 {launch: true},
		"cut: timed out waiting until cut links lose": {shape: func(map[harness.Link]harness.Impairment) map[harness.Link]harness.Impairment {
			return nil
		}},
		"packets: timed out waiting until link.corrupt is no longer counted": {shape: func(links map[harness.Link]harness.Impairment) map[harness.Link]harness.Impairment {
			for l, i := range links { // healed links still corrupt packets
				i.Corrupt = 0.1
				links[l] = i
			}
			return links
		}, can: []harness.Capability{harness.LinkCorrupt, harness.NodeUnplug}},
		"packets: timed out waiting until link.rate is counted": {shape: func(map[harness.Link]harness.Impairment) map[harness.Link]harness.Impairment {
			return nil
		}, can: []harness.Capability{harness.LinkRate, harness.NodeUnplug}},
		"hold: timed out waiting until held links hold": {shape: func(links map[harness.Link]harness.Impairment) map[harness.Link]harness.Impairment {
			for l, i := range links { // it cuts instead
				links[l] = harness.Impairment{Drop: i.Hold}
			}
			return links
		}, can: []harness.Capability{harness.LinkHold, harness.NodeUnplug}},
		"hold-connection: timed out waiting until a connection is held": {shape: func(map[harness.Link]harness.Impairment) map[harness.Link]harness.Impairment {
			return nil
		}, can: []harness.Capability{harness.LinkHoldConnection, harness.NodeUnplug}},
		"delay: n3>n1 should take 40ms, but took 20ms": {shape: func(links map[harness.Link]harness.Impairment) map[harness.Link]harness.Impairment {
			for l, i := range links {
				i.Delay /= 2
				links[l] = i
			}
			return links
		}},
	} {
		synctest.Test(t, func(t *testing.T) {
			err := Check(t.Context(), Config{New: func() (harness.Fleet, harness.Target, error) {
				again := *w
				again.Fake, again.mu = harnesstest.New(harnesstest.Mistakes{}), &sync.Mutex{}
				return &again, target{again.Fake}, nil
			}})
			if want == "" {
				require.NoError(t, err)
			} else {
				require.ErrorContains(t, err, want)
			}
		})
	}
}
