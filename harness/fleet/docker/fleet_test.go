//go:build unix && integration

package docker

import (
	"context"
	"io"
	"net/netip"
	"os"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/docker/docker/api/types/filters"
	"github.com/docker/docker/api/types/network"
	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/harness/fleet/fleettest"
	"github.com/sunder-dev/sunder/harness/internal/nodeagent"
	"github.com/sunder-dev/sunder/harness/node"
	"github.com/sunder-dev/sunder/harness/target"
	"github.com/sunder-dev/sunder/targets/raft"
	"github.com/sunder-dev/sunder/workloads"
)

// anEngine connects to the engine, or skips the test where there is none. In CI there must be one.
func anEngine(t testing.TB) *Engine {
	engine, err := Connect(t.Context())
	if err != nil {
		if os.Getenv("CI") == "true" {
			t.Fatalf("CI must have a container engine: %v", err)
		}
		t.Skipf("no container engine: %v", err)
	}
	return engine
}

// ownImage builds sunder's image once for all tests.
var ownImage = sync.OnceValues(func() (string, error) {
	ctx := context.Background()
	engine, err := Connect(ctx)
	if err != nil {
		return "", err
	}
	defer engine.Close()
	return engine.OwnImage(ctx, "(test)", io.Discard)
})

// pods is a docker fleet of nodes of the built-in Raft.
type pods struct {
	*Fleet
	t      testing.TB
	target raft.Target
	nodes  map[string]node.Node
	logs   map[string]*fleettest.Output
}

func newPods(t testing.TB, n int, change func(*Engine)) *pods {
	engine := anEngine(t)
	image, err := ownImage()
	require.NoError(t, err)
	if change != nil {
		change(engine)
	}
	p := &pods{
		Fleet: New(engine, Config{Name: t.Name(), Agent: image, Image: image}), t: t,
		target: raft.Target{Program: agentProgram}, nodes: map[string]node.Node{}, logs: map[string]*fleettest.Output{},
	}
	t.Cleanup(func() { require.NoError(t, p.Close()) })
	require.NoError(t, p.Plan(t.Context(), node.Names(n), p.target.Ports()))
	return p
}

// launch starts all nodes and waits until they agree on a leader.
func (p *pods) launch() {
	for _, name := range p.order {
		p.logs[name] = &fleettest.Output{}
		node, err := p.Launch(p.t.Context(), p.target.Spec(p.Placement(name)), p.logs[name])
		require.NoError(p.t, err)
		p.nodes[name] = node
	}
	for _, name := range p.order {
		p.eventually(func() bool { return p.leader(name) != "" }, "%s knows a leader", name)
	}
}

func (p *pods) eventually(ok func() bool, format string, args ...any) {
	p.t.Helper()
	require.Eventuallyf(p.t, ok, 30*time.Second, 10*time.Millisecond, format, args...)
}

// leader returns the leader according to one node.
func (p *pods) leader(name string) string {
	ctx, cancel := context.WithTimeout(p.t.Context(), time.Second)
	defer cancel()
	s, err := p.target.Status(ctx, p.nodes[name])
	if err != nil {
		return ""
	}
	return s.Leader
}

func (p *pods) cut(links ...node.Link) {
	p.impair(node.Impairment{Drop: true}, links...)
}

func (p *pods) impair(i node.Impairment, links ...node.Link) {
	states := map[node.Link]node.Impairment{}
	for _, l := range links {
		states[l] = i
	}
	require.NoError(p.t, p.Shape(p.t.Context(), states))
}

// sends sends n probes over a link, and returns the change in the link's counters.
func (p *pods) sends(l node.Link, n int) (passed, dropped uint64) {
	p.t.Helper()
	before, err := p.Traffic(p.t.Context(), []node.Link{l})
	require.NoError(p.t, err)
	for range n {
		require.NoError(p.t, p.Probe(p.t.Context(), []node.Link{l}))
	}
	after, err := p.Traffic(p.t.Context(), []node.Link{l})
	require.NoError(p.t, err)
	return after[l].Passed - before[l].Passed, after[l].Dropped - before[l].Dropped
}

func TestCutIsOneWay(t *testing.T) {
	t.Parallel()
	p := newPods(t, 3, nil) // no nodes, so probes are the only traffic
	there, back := node.Link{From: "n1", To: "n2"}, node.Link{From: "n2", To: "n1"}
	elsewhere := node.Link{From: "n1", To: "n3"}
	p.cut(there)
	for range 3 {
		passed, dropped := p.sends(there, 1)
		require.Zero(t, passed)
		require.Positive(t, dropped)
		for _, l := range []node.Link{back, elsewhere} {
			passed, dropped = p.sends(l, 1)
			require.Positive(t, passed, l)
			require.Zero(t, dropped, l)
		}
	}
	p.impair(node.Impairment{}, there)
	passed, dropped := p.sends(there, 1)
	require.Positive(t, passed)
	require.Zero(t, dropped)
}

func TestLossDropsItsShare(t *testing.T) {
	t.Parallel()
	p := newPods(t, 2, nil)
	l := node.Link{From: "n1", To: "n2"}
	p.impair(node.Impairment{Loss: 0.3}, l)
	passed, dropped := p.sends(l, 400)
	share := float64(dropped) / float64(passed+dropped)
	require.InDelta(t, 0.3, share, 0.12, "five standard deviations")
}

// A cut silently affects established connections as well as new ones. After a kill and a restart, the links are still
// cut and the node has its address and data.
func TestAKilledNodeComesBackAsItWas(t *testing.T) {
	t.Parallel()
	p := newPods(t, 3, nil)
	p.launch()
	victim := p.leader("n1")
	client, err := p.target.Dial(t.Context(), p.nodes[victim])
	require.NoError(t, err)
	_, err = client.(kvClient).Write(t.Context(), "k", "1")
	require.NoError(t, err)
	require.NoError(t, client.Close())

	var links []node.Link
	for _, other := range p.order {
		if other != victim {
			links = append(links, node.Link{From: victim, To: other}.Both()...)
		}
	}
	p.cut(links...)
	p.eventually(func() bool {
		for _, other := range p.order {
			if other != victim && (p.leader(other) == victim || p.leader(other) == "") {
				return false
			}
		}
		return true
	}, "the others elect another one")

	n := p.nodes[victim].(*dockerNode)
	exited := n.Exited()
	require.NoError(t, n.Kill(t.Context()))
	<-exited
	require.NoError(t, n.Kill(t.Context()), "the dead are dead")
	require.NoError(t, n.Start(t.Context()))
	require.NoError(t, n.Start(t.Context()), "the living live")
	p.eventually(func() bool { _, err := p.target.Status(t.Context(), n); return err == nil }, "it answers at its address")
	for _, l := range links {
		passed, dropped := p.sends(l, 1)
		require.Zero(t, passed, "%v is cut still", l)
		require.Positive(t, dropped)
	}
	require.Empty(t, p.leader(victim))
	p.impair(node.Impairment{}, links...)
	p.eventually(func() bool { return p.leader(victim) != "" }, "it is one of them again")
	client, err = p.target.Dial(t.Context(), n)
	require.NoError(t, err)
	defer client.Close()
	value, _, err := client.(kvClient).Read(t.Context(), "k")
	require.NoError(t, err)
	require.Equal(t, "1", *value)
	require.Equal(t, 2, strings.Count(p.logs[victim].String(), `"serving"`))
}

func TestPauseInAContainer(t *testing.T) {
	t.Parallel()
	p := newPods(t, 1, nil)
	p.launch()
	n := p.nodes["n1"].(*dockerNode)
	require.NoError(t, n.Pause(t.Context()))
	ctx, cancel := context.WithTimeout(t.Context(), 300*time.Millisecond)
	defer cancel()
	_, err := p.target.Status(ctx, n)
	require.ErrorIs(t, err, context.DeadlineExceeded, "the kernel connects, and nobody answers")
	require.NoError(t, n.Resume(t.Context()))
	_, err = p.target.Status(t.Context(), n)
	require.NoError(t, err)

	require.NoError(t, n.Pause(t.Context()))
	require.NoError(t, n.Kill(t.Context()), "a paused process dies too")
	require.NoError(t, n.Resume(t.Context()))
	require.Error(t, n.Pause(t.Context()), "the dead cannot be paused")
}

// A node that is plugged in again keeps its address, and cuts made in the meantime apply.
func TestUnplugAndPlug(t *testing.T) {
	t.Parallel()
	p := newPods(t, 3, nil)
	p.launch()
	n := p.nodes["n1"].(*dockerNode)
	cut, whole := node.Link{From: "n2", To: "n1"}, node.Link{From: "n3", To: "n1"}
	require.NoError(t, n.Unplug(t.Context()))
	ctx, cancel := context.WithTimeout(t.Context(), 300*time.Millisecond)
	defer cancel()
	_, err := p.target.Status(ctx, n)
	require.Error(t, err)
	p.cut(cut)
	passed, dropped := p.sends(whole, 1)
	require.Zero(t, passed+dropped, "what is unplugged receives nothing")

	// A node can start while unplugged, and be plugged in later.
	require.NoError(t, n.Kill(t.Context()))
	require.NoError(t, n.Start(t.Context()))
	require.NoError(t, n.Plug(t.Context()))
	passed, dropped = p.sends(cut, 1)
	require.Zero(t, passed)
	require.Positive(t, dropped)
	passed, _ = p.sends(whole, 1)
	require.Positive(t, passed)
	p.impair(node.Impairment{}, cut)
	p.eventually(func() bool { return p.leader("n1") != "" }, "it is one of them again")
	require.NoError(t, n.Plug(t.Context()), "what is plugged is plugged")
}

// The log has the output of each process once, as soon as that has exited.
func TestLogsAreWholeOverRestarts(t *testing.T) {
	t.Parallel()
	p := newPods(t, 1, nil)
	p.launch()
	n := p.nodes["n1"].(*dockerNode)
	for range 4 {
		require.NoError(t, n.Kill(t.Context()))
		require.NoError(t, n.Start(t.Context()))
		p.eventually(func() bool { return p.leader("n1") != "" }, "it leads again")
	}
	require.NoError(t, n.Kill(t.Context()))
	require.Equal(t, 5, strings.Count(p.logs["n1"].String(), `"serving"`))
	require.Equal(t, 5, strings.Count(p.logs["n1"].String(), "became leader"))
}

func TestAnAgentRefusesStrangersAndStaleRequests(t *testing.T) {
	t.Parallel()
	p := newPods(t, 2, nil)
	conn, stranger := p.pods["n1"].conn, netip.MustParseAddr("127.0.0.2")
	_, err := nodeagent.Call[map[netip.Addr]int64](t.Context(), conn, "Container.Probe",
		map[netip.Addr]uint64{stranger: 1})
	require.ErrorContains(t, err, "127.0.0.2 is not a peer")

	l := node.Link{From: "n2", To: "n1"}
	p.impair(node.Impairment{}, l)
	p.cut(l)
	err = nodeagent.Do(t.Context(), conn, "Container.Shape", nodeagent.Links{Number: 1})
	require.ErrorContains(t, err, "request 1 arrived after request 2")
	passed, _ := p.sends(l, 1)
	require.Zero(t, passed)
}

// forwardPorts makes the fleet treat an engine like one in a virtual machine.
func forwardPorts(e *Engine) { e.info.KernelVersion = "of-a-virtual-machine" }

// If containers are not directly reachable, their ports are published on loopback.
func TestPublishedPorts(t *testing.T) {
	t.Parallel()
	p := newPods(t, 3, forwardPorts)
	p.launch()
	require.True(t, strings.HasPrefix(p.nodes["n1"].Addr("client"), "127.0.0.1:"))
	p.cut(node.Link{From: "n1", To: "n2"})
	_, dropped := p.sends(node.Link{From: "n1", To: "n2"}, 1)
	require.Positive(t, dropped)
}

// left counts a run's containers, networks and volumes.
func (p *pods) left(e *Engine, lease string) int {
	t, err := e.resources(context.Background(), filters.Arg("label", labelLease+"="+lease))
	require.NoError(p.t, err)
	return len(t.containers) + len(t.networks) + len(t.volumes)
}

func TestCloseRemovesEverything(t *testing.T) {
	t.Parallel()
	p := newPods(t, 2, nil)
	p.launch()
	other := anEngine(t)
	defer other.Close()
	lease, path := p.lease.run, p.lease.file.Name()
	const containers, networks, volumes = 2 + 1, 1, 2*2 + 1 // with the probe and the volume that it fills
	require.Equal(t, containers+networks+volumes, p.left(other, lease))
	require.NoError(t, p.nodes["n1"].Pause(t.Context()))
	require.NoError(t, p.nodes["n2"].(*dockerNode).Unplug(t.Context()))
	require.NoError(t, p.Close())
	require.NoError(t, p.Close())
	require.Zero(t, p.left(other, lease))
	require.NoFileExists(t, path)
}

// Clean removes the resources of dead runs only.
func TestCleanRemovesWhatDeadRunsLeft(t *testing.T) {
	live, dead := newPods(t, 1, nil), newPods(t, 1, nil)
	live.launch()
	dead.launch()
	other := anEngine(t)
	defer other.Close()
	path := dead.lease.file.Name()
	require.NoError(t, dead.lease.file.Close(), "as when its controller dies")
	all, err := other.clean(t.Context(), false)
	require.NoError(t, err)
	removed, kept := 0, 0
	for _, c := range all {
		if c.Run == t.Name() && c.Kept == "" {
			require.Equal(t, Cleaned{Run: t.Name(), Containers: 2, Networks: 1, Volumes: 3}, c)
			removed++
		} else if c.Run == t.Name() {
			require.Equal(t, "it is running", c.Kept)
			kept++
		}
	}
	require.Equal(t, 1, removed)
	require.Equal(t, 1, kept)
	require.Zero(t, dead.left(other, dead.lease.run))
	require.NotEmpty(t, live.leader("n1"), "the other one has not noticed")
	dead.lease.file, err = os.Create(path) // so that it can be closed like any other
	require.NoError(t, err)
}

func TestARunOfAnotherMachineIsLeftAlone(t *testing.T) {
	t.Parallel()
	require.Contains(t, found{name: "r", place: "elsewhere"}.alive("abcdefgh"), "it may still be running: it was started from")
	here, err := leasePlace()
	require.NoError(t, err)
	require.Empty(t, found{name: "r", place: here}.alive("abcdefgh"))
	// Labels are untrusted input.
	for _, bad := range []string{"", "place", "../../x", "/etc/passwd", "ABCDEFGH"} {
		require.Contains(t, found{name: "r", place: here}.alive(bad), "is not the name of a run")
	}
}

func TestTheNetworkIsInternal(t *testing.T) {
	p := newPods(t, 1, nil)
	if !p.engine.direct() || p.engine.podman {
		t.Skip("this engine needs a network with a gateway")
	}
	made, err := p.engine.client.NetworkInspect(t.Context(), p.network, network.InspectOptions{})
	require.NoError(t, err)
	require.True(t, made.Internal)
	p.launch() // the controller still reaches the node
}

// kvClient is a client of the built-in Raft.
type kvClient interface {
	target.Client
	workloads.KV
}
