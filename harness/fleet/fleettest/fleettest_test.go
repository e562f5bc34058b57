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

	"github.com/sunder-dev/sunder/harness/capability"
	"github.com/sunder-dev/sunder/harness/clock"
	"github.com/sunder-dev/sunder/harness/harnesstest"
	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/node"
	"github.com/sunder-dev/sunder/harness/target"
)

// wrong is the in-memory fleet with a planted bug.
type wrong struct {
	*harnesstest.Fake
	can      []capability.Name // claimed capabilities; nil means the fake's
	shape    func(map[node.Link]node.Impairment) map[node.Link]node.Impairment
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

func (w *wrong) Can() []capability.Name {
	if w.can != nil {
		return w.can
	}
	return w.Fake.Can()
}

func (w *wrong) Shape(ctx context.Context, links map[node.Link]node.Impairment) error {
	if w.shape != nil {
		links = w.shape(links)
	}
	return w.Fake.Shape(ctx, links)
}

func (w *wrong) Launch(ctx context.Context, s node.Spec, log io.Writer) (node.Node, error) {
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
	node.Node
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
	return n.Node.(node.Wiper).Wipe(ctx)
}

func (n *wrongNode) Damage(how node.Damage, r *rand.Rand) (string, error) {
	if n.fleet.sound {
		return "", nil
	}
	return n.Node.(node.Corruptible).Damage(how, r)
}

func (n *wrongNode) Restore() error { return n.Node.(node.Corruptible).Restore() }
func (n *wrongNode) Accept() error  { return n.Node.(node.Corruptible).Accept() }

func (n *wrongNode) LoseUnsynced(torn *rand.Rand) (node.DiskLoss, error) {
	if n.fleet.powered {
		return node.DiskLoss{}, nil
	}
	return n.Node.(node.FaultyDisk).LoseUnsynced(torn)
}

func (n *wrongNode) LoseNames() (int, error) { return n.Node.(node.FaultyDisk).LoseNames() }

func (n *wrongNode) SlowSyncs(by time.Duration) <-chan struct{} {
	return n.Node.(node.FaultyDisk).SlowSyncs(by)
}

func (n *wrongNode) FailDisk(how node.DiskError) <-chan struct{} {
	return n.Node.(node.FaultyDisk).FailDisk(how)
}

func (n *wrongNode) SetClock(s clock.Setting) (seen func() bool, err error) {
	if n.fleet.timeless {
		return func() bool { return false }, nil
	}
	return n.Node.(node.ClockSetter).SetClock(s)
}

func (n *wrongNode) Stop(ctx context.Context) error   { return n.Kill(ctx) }
func (n *wrongNode) Unplug(ctx context.Context) error { return n.Node.(node.Unplugger).Unplug(ctx) }
func (n *wrongNode) Plug(ctx context.Context) error   { return n.Node.(node.Unplugger).Plug(ctx) }

// fakeTarget adapts the fake target to the wrapped nodes.
type fakeTarget struct{ *harnesstest.Fake }

func (t fakeTarget) Ready(ctx context.Context, n node.Node) error { return t.Fake.Ready(ctx, inner(n)) }

func (t fakeTarget) Status(ctx context.Context, n node.Node) (history.Status, error) {
	return t.Fake.Status(ctx, inner(n))
}

func inner(n node.Node) node.Node { return n.(*wrongNode).Node }

// The conformance suite passes a correct fleet, and names the bug of each faulty one.
func TestTheSuite(t *testing.T) {
	only := func(c ...capability.Name) *wrong { return &wrong{can: c} }
	for want, w := range map[string]*wrong{
		"":                                   {},
		"kill: a killed node has not exited": {zombie: true},
		"kill: port \"peer\" was at":         {moves: true},
		"wipe: the disk of a node that runs was wiped": {keeps: true},
		"rot: a file of a node that runs was damaged":  {sound: true},
		"power: a node that runs lost its power":       {powered: true},
		"clocks: timed out waiting until a node uses":  {timeless: true},
		"clients: a node answers although clients>n2": {shape: func(links map[node.Link]node.Impairment) map[node.Link]node.Impairment {
			return nil
		}, can: []capability.Name{capability.ClientCut, capability.NodeKill, capability.NodeUnplug}},
		"unplug: the fleet does not declare node.unplug":   only(capability.NodeKill),
		"refusals: the fleet does not declare [link.loss]": only(capability.NodeKill, capability.NodeUnplug, capability.LinkCut, capability.LinkDelay),
		"close: a node was launched after":                 {launch: true},
		"cut: timed out waiting until cut links lose": {shape: func(map[node.Link]node.Impairment) map[node.Link]node.Impairment {
			return nil
		}},
		"packets: timed out waiting until link.corrupt is no longer counted": {shape: func(links map[node.Link]node.Impairment) map[node.Link]node.Impairment {
			for l, i := range links { // healed links still corrupt packets
				i.Corrupt = 0.1
				links[l] = i
			}
			return links
		}, can: []capability.Name{capability.LinkCorrupt, capability.NodeUnplug}},
		"packets: timed out waiting until link.rate is counted": {shape: func(map[node.Link]node.Impairment) map[node.Link]node.Impairment {
			return nil
		}, can: []capability.Name{capability.LinkRate, capability.NodeUnplug}},
		"hold: timed out waiting until held links hold": {shape: func(links map[node.Link]node.Impairment) map[node.Link]node.Impairment {
			for l, i := range links { // it cuts instead
				links[l] = node.Impairment{Drop: i.Hold}
			}
			return links
		}, can: []capability.Name{capability.LinkHold, capability.NodeUnplug}},
		"hold-connection: timed out waiting until a connection is held": {shape: func(map[node.Link]node.Impairment) map[node.Link]node.Impairment {
			return nil
		}, can: []capability.Name{capability.LinkHoldConnection, capability.NodeUnplug}},
		"delay: n3>n1 should take 40ms, but took 20ms": {shape: func(links map[node.Link]node.Impairment) map[node.Link]node.Impairment {
			for l, i := range links {
				i.Delay /= 2
				links[l] = i
			}
			return links
		}},
	} {
		synctest.Test(t, func(t *testing.T) {
			err := checkFleet(t.Context(), Config{New: func() (node.Fleet, target.Target, error) {
				again := *w
				again.Fake, again.mu = harnesstest.New(harnesstest.Mistakes{}), &sync.Mutex{}
				return &again, fakeTarget{again.Fake}, nil
			}})
			if want == "" {
				require.NoError(t, err)
			} else {
				require.ErrorContains(t, err, want)
			}
		})
	}
}
