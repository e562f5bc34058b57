// Package fleettest is the conformance suite for fleets, in the manner of testing/fstest. It checks that a fleet
// implements the capabilities that it declares, refuses all others, and leaves nothing behind. It is meant for users
// who write a fleet: call [Test].
package fleettest

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/harness/capability"
	"github.com/sunder-dev/sunder/harness/clock"
	"github.com/sunder-dev/sunder/harness/cluster"
	"github.com/sunder-dev/sunder/harness/harnesstest"
	"github.com/sunder-dev/sunder/harness/node"
	"github.com/sunder-dev/sunder/harness/target"
)

// Config describes the fleet under test.
type Config struct {
	// New returns a fresh fleet, and a target that can run on it and whose members talk to each other continuously. The
	// suite closes the fleet.
	New func() (node.Fleet, target.Target, error)
	// NewForStub returns a fresh fleet whose program is the running test binary, which must call [ServeIfStub]. A
	// [node.VersionProvider] also has it as [OtherVersion], under another path. The suite runs a stub server on it, and
	// checks what that sees of disk faults, clocks, failpoints, relaunches and restored files. If NewForStub is nil,
	// these checks are skipped.
	NewForStub func() (node.Fleet, error)
	// Reuse runs all checks on one fleet from New, for fleets that are slow to set up. They end at the first failure.
	Reuse bool
}

// OtherVersion is the version to which the suite changes a node; see [Config].NewForStub.
const OtherVersion = "other"

// patience limits each wait.
const patience = 30 * time.Second

// Test runs each check as a subtest, on its own fleet unless [Config].Reuse is set. Those with the stub share one.
func Test(t *testing.T, c Config) {
	require.NoError(t, c.each(t.Context(), func(name string, run func() error) bool {
		return t.Run(name, func(t *testing.T) { require.NoError(t, run()) }) || !c.Reuse
	}))
	t.Run("effects", func(t *testing.T) {
		if c.NewForStub == nil {
			t.Skip("Config.NewForStub is not set")
		}
		require.NoError(t, c.withStubs(t.Context(), func(s *stubFleet) error {
			for _, e := range effects {
				t.Run(e.name, func(t *testing.T) {
					err := e.check(t.Context(), s)
					if errors.Is(err, errNotClaimed) {
						t.Skip(err)
					}
					require.NoError(t, err)
				})
			}
			return nil
		}))
	})
}

// checkFleet runs the checks in order, and returns the first failure.
func checkFleet(ctx context.Context, c Config) error {
	var failure error
	err := c.each(ctx, func(name string, run func() error) bool {
		if err := run(); err != nil {
			failure = fmt.Errorf("%s: %w", name, err)
		}
		return failure == nil
	})
	if err := errors.Join(failure, err); err != nil || c.NewForStub == nil {
		return err
	}
	return c.withStubs(ctx, func(s *stubFleet) error {
		for _, e := range effects {
			if err := e.check(ctx, s); err != nil && !errors.Is(err, errNotClaimed) {
				return fmt.Errorf("%s: %w", e.name, err)
			}
		}
		return nil
	})
}

type check struct {
	name   string
	run    func(ctx context.Context, u *underTest) error
	covers []capability.Name
}

var checks = []check{
	{"places", places, []capability.Name{capability.NodeAddress}},
	{"kill", kill, []capability.Name{capability.NodeKill, capability.NodeStop}},
	{"pause", pause, []capability.Name{capability.NodePause}},
	{"rot", rot, []capability.Name{capability.NodeRot}},
	{"power", power, []capability.Name{capability.NodeDisk}},
	{"clocks", clocks, []capability.Name{capability.NodeClock}},
	{"unplug", unplug, []capability.Name{capability.NodeUnplug}},
	{"cut", cut, []capability.Name{capability.LinkCut}},
	{"refuse", refuse, []capability.Name{capability.LinkRefuse}},
	{"clients", clients, []capability.Name{capability.ClientCut}},
	{"loss", loss, []capability.Name{capability.LinkLoss}},
	{"delay", delay, []capability.Name{capability.LinkDelay}},
	{"packets", packets, []capability.Name{
		capability.LinkRate, capability.LinkReorder, capability.LinkDuplicate, capability.LinkCorrupt,
	}},
	{"hold", hold, []capability.Name{capability.LinkHold}},
	{"hold-connection", holdConnection, []capability.Name{capability.LinkHoldConnection}},
	{"reset", reset, []capability.Name{capability.LinkReset}},
	{"refusals", refusals, nil},
	{"wipe", wipe, []capability.Name{capability.NodeWipe}}, // late, because a wiped member may never catch up
	{"close", closing, nil},
}

// underTest is a fleet with a serving cluster of three nodes.
type underTest struct {
	fleet   node.Fleet
	target  target.Target
	cluster *cluster.Cluster
}

func (u *underTest) can(c capability.Name) bool { return slices.Contains(u.fleet.Can(), c) }

// each passes the checks to visit, until that returns false. It returns only the errors of a reused fleet itself.
func (c Config) each(ctx context.Context, visit func(name string, run func() error) bool) error {
	all := func(run func(check) error) {
		for _, one := range checks {
			if !visit(one.name, func() error { return run(one) }) {
				return
			}
		}
	}
	if !c.Reuse {
		all(func(one check) error { return c.withCluster(ctx, one.run) })
		return nil
	}
	return c.withCluster(ctx, func(ctx context.Context, u *underTest) error {
		all(func(one check) error { return cmp.Or(u.serves(ctx), one.run(ctx, u)) })
		return nil
	})
}

// withCluster launches a cluster on a new fleet, and closes it after use.
func (c Config) withCluster(ctx context.Context, use func(context.Context, *underTest) error) (err error) {
	f, target, err := c.New()
	if err != nil {
		return err
	}
	u := &underTest{fleet: f, target: target}
	u.cluster = cluster.New(target, f, node.Names(3), func(string) {})
	defer func() { err = errors.Join(err, u.cluster.Close()) }()
	if err := u.cluster.Launch(ctx, 1, func(string) io.Writer { return io.Discard }); err != nil {
		return err
	}
	if err := u.serves(ctx); err != nil {
		return err
	}
	return use(ctx, u)
}

// serves waits until all members serve.
func (u *underTest) serves(ctx context.Context) error {
	return harnesstest.Eventually(ctx, patience, "all members serve", func() bool {
		return !slices.ContainsFunc(
			u.cluster.Nodes(),
			func(name string) bool { return !u.answers(ctx, u.cluster.Node(name)) },
		)
	})
}

// answers says whether a node answers within a moment.
func (u *underTest) answers(ctx context.Context, n node.Node) bool {
	ctx, cancel := context.WithTimeout(ctx, 500*time.Millisecond)
	defer cancel()
	return u.target.Ready(ctx, n) == nil
}

// places checks the plan: every node knows all members and its own addresses. With [capability.NodeAddress], all reach
// a node at the same address.
func places(_ context.Context, u *underTest) error {
	first := u.fleet.Placement("n1")
	for _, name := range u.cluster.Nodes() {
		p := u.fleet.Placement(name)
		if p.Node != name || p.DataDir == "" || len(p.Members) != 3 {
			return fmt.Errorf("the placement of %s is %+v", name, p)
		}
		for i, m := range p.Members {
			if m.Name != u.cluster.Nodes()[i] {
				return fmt.Errorf("%s sees the members in another order: %+v", name, p.Members)
			}
			peer := u.target.Ports()[0]
			if m.Addr[peer] == "" {
				return fmt.Errorf("%s does not know where %s is", name, m.Name)
			}
			if u.can(capability.NodeAddress) && m.Addr[peer] != first.Members[i].Addr[peer] {
				return fmt.Errorf("%s sees %s at %s, and n1 at %s", name, m.Name, m.Addr[peer], first.Members[i].Addr[peer])
			}
			for _, port := range u.target.Ports() {
				if m.Name == name && m.Addr[port] == "" {
					return fmt.Errorf("%s does not know its own port %q", name, port)
				}
			}
		}
	}
	return nil
}

// kill kills a node and restarts it at the same addresses.
func kill(ctx context.Context, u *underTest) error {
	if !u.can(capability.NodeKill) {
		return nil
	}
	if err := endAndRestart(ctx, u, node.Node.Kill); err != nil || !u.can(capability.NodeStop) {
		return err
	}
	return endAndRestart(ctx, u, func(n node.Node, ctx context.Context) error {
		stopper, ok := n.(node.Stopper)
		if !ok {
			return fmt.Errorf("the fleet claims %s, but its nodes are no node.Stopper", capability.NodeStop)
		}
		return stopper.Stop(ctx)
	})
}

func endAndRestart(ctx context.Context, u *underTest, end func(node.Node, context.Context) error) error {
	n := u.cluster.Node("n2")
	var before []string
	for _, port := range u.target.Ports() {
		before = append(before, n.Addr(port))
	}
	exited := n.Exited()
	if err := end(n, ctx); err != nil {
		return err
	}
	select {
	case <-exited:
	default:
		return errors.New("a killed node has not exited")
	}
	if u.answers(ctx, n) {
		return errors.New("a killed node answers")
	}
	if err := n.Kill(ctx); err != nil {
		return fmt.Errorf("kill a node that is down: %w", err)
	}
	if err := n.Start(ctx); err != nil {
		return err
	}
	for i, port := range u.target.Ports() {
		if n.Addr(port) != before[i] {
			return fmt.Errorf("port %q was at %s, and is at %s after a restart", port, before[i], n.Addr(port))
		}
	}
	select {
	case <-n.Exited():
		return errors.New("a node that was started again has exited")
	default:
	}
	return u.serves(ctx)
}

// pause checks that a paused node does not answer, and serves after it is resumed.
func pause(ctx context.Context, u *underTest) error {
	if !u.can(capability.NodePause) {
		return nil
	}
	n := u.cluster.Node("n2")
	if err := n.Pause(ctx); err != nil {
		return err
	}
	if u.answers(ctx, n) {
		return errors.New("a paused node answers")
	}
	if err := n.Resume(ctx); err != nil {
		return err
	}
	if err := u.serves(ctx); err != nil {
		return err
	}
	// A paused node can be killed, and is not paused after its restart.
	if err := errors.Join(n.Pause(ctx), n.Kill(ctx), n.Start(ctx)); err != nil {
		return err
	}
	return u.serves(ctx)
}

// wipe checks that a disk can be wiped, but only while its node is down.
func wipe(ctx context.Context, u *underTest) error {
	if !u.can(capability.NodeWipe) {
		return nil
	}
	n := u.cluster.Node("n2")
	w, ok := n.(node.Wiper)
	if !ok {
		return errors.New("the fleet declares node.wipe, but its nodes do not implement Wiper")
	}
	if _, err := w.Wipe(ctx); err == nil {
		return errors.New("the disk of a node that runs was wiped")
	}
	if err := n.Kill(ctx); err != nil {
		return err
	}
	first, err := w.Wipe(ctx)
	if err != nil || first == 0 {
		return errors.Join(fmt.Errorf("%d bytes were wiped", first), err)
	}
	if again, err := w.Wipe(ctx); err != nil || again != 0 {
		return errors.Join(fmt.Errorf("%d bytes were left", again), err)
	}
	if err := n.Start(ctx); err != nil {
		return err
	}
	return u.serves(ctx)
}

// rot damages a file of a killed node, which serves again once the file is restored.
func rot(ctx context.Context, u *underTest) error {
	if !u.can(capability.NodeRot) {
		return nil
	}
	n := u.cluster.Node("n2")
	files, ok := n.(node.Corruptible)
	if !ok {
		return errors.New("the fleet declares node.rot, but its nodes do not implement Corruptible")
	}
	if _, err := files.Damage(node.BitFlipped, rand.New(rand.NewPCG(1, 1))); err == nil {
		return errors.New("a file of a node that runs was damaged")
	}
	if err := n.Kill(ctx); err != nil {
		return err
	}
	what, err := files.Damage(node.Truncated, rand.New(rand.NewPCG(1, 1)))
	if err != nil || what == "" {
		return errors.Join(fmt.Errorf("the damage is described as %q", what), err)
	}
	if err := errors.Join(files.Restore(), n.Start(ctx)); err != nil {
		return err
	}
	return u.serves(ctx)
}

// power checks that a node loses unsynced data only while it is down, and then restarts.
func power(ctx context.Context, u *underTest) error {
	if !u.can(capability.NodeDisk) {
		return nil
	}
	n := u.cluster.Node("n2")
	d, ok := n.(node.FaultyDisk)
	if !ok {
		return errors.New("the fleet declares node.disk, but its nodes do not implement FaultyDisk")
	}
	if _, err := d.LoseUnsynced(nil); err == nil {
		return errors.New("a node that runs lost its power")
	}
	if err := n.Kill(ctx); err != nil {
		return err
	}
	_, err := d.LoseUnsynced(nil)
	if u.can(capability.NodeFileNames) {
		_, lost := d.LoseNames()
		err = errors.Join(err, lost)
	}
	if err = errors.Join(err, n.Start(ctx)); err != nil {
		return err
	}
	return u.serves(ctx)
}

// clocks checks that a node's process notices a change of its clock, also after a restart.
func clocks(ctx context.Context, u *underTest) error {
	if !u.can(capability.NodeClock) {
		return nil
	}
	n := u.cluster.Node("n2")
	c, ok := n.(node.ClockSetter)
	if !ok {
		return errors.New("the fleet declares node.clock, but its nodes do not implement ClockSetter")
	}
	for range 2 {
		for _, s := range []clock.Setting{{Rate: 2}, {}} {
			seen, err := c.SetClock(s)
			if err != nil {
				return err
			}
			if err := harnesstest.Eventually(ctx, patience, "a node uses its clock", seen); err != nil {
				return err
			}
		}
		if err := errors.Join(n.Kill(ctx), n.Start(ctx)); err != nil {
			return err
		}
	}
	return u.serves(ctx)
}

// unplug checks that an unplugged node does not answer, and that only a fleet with the capability implements it.
func unplug(ctx context.Context, u *underTest) error {
	n := u.cluster.Node("n2")
	p, ok := n.(node.Unplugger)
	if !u.can(capability.NodeUnplug) {
		if ok {
			return errors.New("the fleet does not declare node.unplug, but its nodes implement Unplugger")
		}
		return nil
	}
	if !ok {
		return errors.New("the fleet declares node.unplug, but its nodes do not implement Unplugger")
	}
	if err := p.Unplug(ctx); err != nil {
		return err
	}
	if u.answers(ctx, n) {
		return errors.New("an unplugged node answers")
	}
	if err := p.Plug(ctx); err != nil {
		return err
	}
	return u.serves(ctx)
}

// refusals checks that the fleet refuses impairments that it does not declare, and that the links stay healthy.
func refusals(ctx context.Context, u *underTest) error {
	s, ok := u.fleet.(node.Shaper)
	if !ok {
		return nil
	}
	for _, i := range []node.Impairment{
		{Drop: true}, {Loss: 0.5}, {Delay: time.Second}, {Jitter: time.Second}, {Rate: 1000}, {Reorder: 0.5},
		{Duplicate: 0.5}, {Corrupt: 0.5}, {Hold: true}, {HoldConnection: 1}, {ResetConnection: 1},
		{Drop: true, Refuse: true},
	} {
		if len(capability.Missing(i.Needs(), u.fleet.Can())) == 0 {
			continue
		}
		if err := shape(ctx, s, i, around()); !errors.Is(err, capability.ErrUnsupported) {
			return errors.Join(fmt.Errorf("the fleet does not declare %v, but Shape did not refuse it", i.Needs()), err)
		}
	}
	err := u.grows(ctx, s, "traffic passes all links after the refusals", around(), passed)
	if errors.Is(err, capability.ErrUnsupported) && !u.can(capability.LinkCut) { // it has no counters either
		return u.serves(ctx)
	}
	return err
}

// closing checks that Close stops all nodes, and that none can be launched afterwards.
func closing(ctx context.Context, u *underTest) error {
	var exits []<-chan struct{}
	for _, name := range u.cluster.Nodes() {
		exits = append(exits, u.cluster.Node(name).Exited())
	}
	if err := u.cluster.Close(); err != nil {
		return err
	}
	for i, exited := range exits {
		select {
		case <-exited:
		default:
			return fmt.Errorf("%s runs after the fleet was closed", u.cluster.Nodes()[i])
		}
	}
	if _, err := u.fleet.Launch(ctx, u.target.Spec(u.fleet.Placement("n1")), io.Discard); err == nil {
		return errors.New("a node was launched after the fleet was closed")
	}
	return u.cluster.Close()
}
