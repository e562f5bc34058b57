// Package fleettest is the conformance suite for fleets, in the manner of testing/fstest. It checks that a fleet
// implements the capabilities that it declares, refuses all others, and leaves nothing behind. It is meant for users
// who write a fleet: call [Test].
package fleettest

import (
	"context"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/harness"
	"github.com/sunder-dev/sunder/harness/clock"
	"github.com/sunder-dev/sunder/harness/harnesstest"
)

// Config describes the fleet under test.
type Config struct {
	// New returns a fresh fleet, and a target that can run on it and whose members talk to each other continuously. The
	// suite closes the fleet.
	New func() (harness.Fleet, harness.Target, error)
}

// patience limits each wait.
const patience = 30 * time.Second

// Test runs each check as a subtest, on its own fleet.
func Test(t *testing.T, c Config) {
	for _, check := range checks {
		t.Run(check.name, func(t *testing.T) { require.NoError(t, c.check(t.Context(), check)) })
	}
}

// Check runs the checks in order, and returns the first failure.
func Check(ctx context.Context, c Config) error {
	for _, one := range checks {
		if err := c.check(ctx, one); err != nil {
			return fmt.Errorf("%s: %w", one.name, err)
		}
	}
	return nil
}

type check struct {
	name string
	run  func(ctx context.Context, u *underTest) error
}

var checks = []check{
	{"places", places},
	{"kill", kill},
	{"pause", pause},
	{"wipe", wipe},
	{"rot", rot},
	{"power", power},
	{"clocks", clocks},
	{"unplug", unplug},
	{"cut", cut},
	{"clients", clients},
	{"loss", loss},
	{"delay", delay},
	{"packets", packets},
	{"hold", hold},
	{"hold-connection", holdConnection},
	{"refusals", refusals},
	{"close", closing},
}

// underTest is a fleet with a serving cluster of three nodes.
type underTest struct {
	fleet   harness.Fleet
	target  harness.Target
	cluster *harness.Cluster
}

func (u *underTest) can(c harness.Capability) bool { return slices.Contains(u.fleet.Can(), c) }

func (c Config) check(ctx context.Context, one check) (err error) {
	f, target, err := c.New()
	if err != nil {
		return err
	}
	u := &underTest{fleet: f, target: target}
	u.cluster = harness.NewCluster(target, f, harness.NodeNames(3), func(string) {})
	defer func() { err = errors.Join(err, u.cluster.Close()) }()
	if err := u.cluster.Launch(ctx, 1, func(string) io.Writer { return io.Discard }); err != nil {
		return err
	}
	if err := u.serves(ctx); err != nil {
		return err
	}
	return one.run(ctx, u)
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
func (u *underTest) answers(ctx context.Context, n harness.Node) bool {
	ctx, cancel := context.WithTimeout(ctx, 500*time.Millisecond)
	defer cancel()
	return u.target.Ready(ctx, n) == nil
}

// places checks the plan: every node knows all members and its own addresses. With [harness.NodeAddress], all reach a
// node at the same address.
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
			if u.can(harness.NodeAddress) && m.Addr[peer] != first.Members[i].Addr[peer] {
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
	if !u.can(harness.NodeKill) {
		return nil
	}
	if err := endAndRestart(ctx, u, harness.Node.Kill); err != nil || !u.can(harness.NodeStop) {
		return err
	}
	return endAndRestart(ctx, u, func(n harness.Node, ctx context.Context) error {
		stopper, ok := n.(harness.Stopper)
		if !ok {
			return fmt.Errorf("the fleet claims %s, but its nodes are no harness.Stopper", harness.NodeStop)
		}
		return stopper.Stop(ctx)
	})
}

func endAndRestart(ctx context.Context, u *underTest, end func(harness.Node, context.Context) error) error {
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
	if !u.can(harness.NodePause) {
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
	if !u.can(harness.NodeWipe) {
		return nil
	}
	n := u.cluster.Node("n2")
	w, ok := n.(harness.Wiper)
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
	if !u.can(harness.NodeRot) {
		return nil
	}
	n := u.cluster.Node("n2")
	files, ok := n.(harness.Rotting)
	if !ok {
		return errors.New("the fleet declares node.rot, but its nodes do not implement Rotting")
	}
	if _, err := files.Damage(harness.BitFlipped, rand.New(rand.NewPCG(1, 1))); err == nil {
		return errors.New("a file of a node that runs was damaged")
	}
	if err := n.Kill(ctx); err != nil {
		return err
	}
	what, err := files.Damage(harness.Truncated, rand.New(rand.NewPCG(1, 1)))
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
	if !u.can(harness.NodeDisk) {
		return nil
	}
	n := u.cluster.Node("n2")
	d, ok := n.(harness.Disked)
	if !ok {
		return errors.New("the fleet declares node.disk, but its nodes do not implement Disked")
	}
	if _, err := d.LoseUnsynced(nil); err == nil {
		return errors.New("a node that runs lost its power")
	}
	if err := n.Kill(ctx); err != nil {
		return err
	}
	_, err := d.LoseUnsynced(nil)
	if u.can(harness.NodeFileNames) {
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
	if !u.can(harness.NodeClock) {
		return nil
	}
	n := u.cluster.Node("n2")
	c, ok := n.(harness.Clocked)
	if !ok {
		return errors.New("the fleet declares node.clock, but its nodes do not implement Clocked")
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
	p, ok := n.(harness.Unplugger)
	if !u.can(harness.NodeUnplug) {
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
	s, ok := u.fleet.(harness.Shaper)
	if !ok {
		return nil
	}
	for _, i := range []harness.Impairment{
		{Drop: true}, {Loss: 0.5}, {Delay: time.Second}, {Jitter: time.Second}, {Rate: 1000}, {Reorder: 0.5},
		{Duplicate: 0.5}, {Corrupt: 0.5}, {Hold: true}, {HoldConnection: 1},
	} {
		if len(harness.Missing(i.Needs(), u.fleet.Can())) == 0 {
			continue
		}
		if err := shape(ctx, s, i, around()); !errors.Is(err, harness.ErrUnsupported) {
			return errors.Join(fmt.Errorf("the fleet does not declare %v, but Shape did not refuse it", i.Needs()), err)
		}
	}
	return u.grows(ctx, s, "traffic passes all links after the refusals", around(), passed)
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
