package harness_test

import (
	"context"
	"errors"
	"io"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/harness/capability"
	"github.com/sunder-dev/sunder/harness/cluster"
	"github.com/sunder-dev/sunder/harness/fault"
	"github.com/sunder-dev/sunder/harness/harnesstest"
	"github.com/sunder-dev/sunder/harness/internal/control"
	"github.com/sunder-dev/sunder/harness/node"
	"github.com/sunder-dev/sunder/harness/target"
)

// A replaced member leaves the cluster while the fault lasts, then joins again with an empty disk.
func TestReplace(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c, fake := launched(t, harnesstest.Mistakes{})
		defer c.Close()
		var reported [][]string
		c.OnMembers = func(nodes []string) { reported = append(reported, nodes) }
		in := c.NewInjection()
		require.NoError(t, in.Replace(t.Context(), "n2"))
		evidence, err := in.Evidence()
		require.NoError(t, err)
		require.JSONEq(t, `{"replaced":["n2"],"removal":"agreed to"}`, string(evidence))
		require.Equal(t, []string{"n1", "n3", "n4", "n5"}, c.Members())
		require.NoError(t, in.Heal(t.Context()))
		require.Equal(t, node.Names(5), c.Members())
		require.Equal(t, [][]string{{"n1", "n3", "n4", "n5"}, node.Names(5)}, reported)
		require.Len(t, fake.Launched(), 1)
		require.Equal(t, "n2", fake.Launched()[0].Name)
		require.Equal(t, []string{"joins"}, fake.Launched()[0].Command)
		require.NoError(t, c.Serving(t.Context()))
		require.NoError(t, in.Heal(t.Context()), "there is nothing left to heal")
	})
}

// selfPromoting is a target in which only the new member, by then the leader, can confirm its own promotion.
type selfPromoting struct {
	*harnesstest.Fake
	promoted node.Member
	by       node.Node
}

func (s *selfPromoting) PromoteMember(ctx context.Context, asked node.Node, m node.Member) error {
	if asked.Name() != m.Name {
		s.by = asked
		return errors.New("it does not lead")
	}
	s.promoted = m
	return s.Fake.PromoteMember(ctx, s.by, m)
}

// The new member is also asked about its promotion, since it may already lead. It is distinguished from the member that
// it replaced.
func TestANewMemberThatLeads(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		fake := harnesstest.New(harnesstest.Mistakes{})
		target := &selfPromoting{Fake: fake}
		c := cluster.New(target, fake, node.Names(3), func(string) {})
		defer c.Close()
		require.NoError(t, c.Launch(t.Context(), 1, func(string) io.Writer { return io.Discard }))
		require.NoError(t, c.Serving(t.Context()))
		in := c.NewInjection()
		require.NoError(t, in.Replace(t.Context(), "n2"))
		require.NoError(t, in.Heal(t.Context()))
		require.Equal(t, node.Names(3), c.Members())
		require.Equal(t, "n2", target.promoted.Name)
		require.Equal(t, 1, target.promoted.Incarnation)
	})
}

// Replace refuses a second concurrent replacement, the last member of the launched version, and any replacement that
// would leave no majority.
func TestReplaceRefusesUnsafeChanges(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		fake := harnesstest.New(harnesstest.Mistakes{})
		c := cluster.New(fake, fake, node.Names(2), func(string) {})
		defer c.Close()
		require.NoError(t, c.Launch(t.Context(), 1, func(string) io.Writer { return io.Discard }))
		in := c.NewInjection()
		require.ErrorContains(t, in.Replace(t.Context(), "n1"), "without n1 there would be 1 members, which is not a majority of 2 nodes")
		require.True(t, in.DidNothing())
	})
	synctest.Test(t, func(t *testing.T) {
		c, _ := launched(t, harnesstest.Mistakes{})
		defer c.Close()
		first, second, others := c.NewInjection(), c.NewInjection(), c.NewInjection()
		require.NoError(t, others.RunVersion(t.Context(), "v2", "n1", "n2", "n3", "n4"))
		require.ErrorContains(t, second.Replace(t.Context(), "n5"), "without n5 no member would run the version that was launched")
		require.NoError(t, first.Replace(t.Context(), "n2"))
		require.Equal(t, []string{"n2"}, c.View(t.Context()).Out)
		require.ErrorContains(t, second.Replace(t.Context(), "n3"), "[n2] is being replaced, and only one node is replaced at a time")
		require.True(t, second.DidNothing())
		for _, in := range []*fault.Injection{second, first, others} {
			require.NoError(t, in.Heal(t.Context()))
		}
		require.NoError(t, c.Serving(t.Context()))
	})
}

// A membership change needs a quorum. The member is removed and re-added once there is one, at the latest when all
// faults are healed, in any order.
func TestReplacedWithoutAQuorum(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c, fake := launched(t, harnesstest.Mistakes{})
		defer c.Close()
		kill, replaced := c.NewInjection(), c.NewInjection()
		require.NoError(t, doKill(t.Context(), kill, "n1"))
		require.NoError(t, doKill(t.Context(), kill, "n3", "n4"))
		require.NoError(t, replaced.Replace(t.Context(), "n2"))
		evidence, err := replaced.Evidence()
		require.NoError(t, err)
		require.Contains(t, string(evidence), `"removal":"indeterminate`)
		require.Len(t, c.Members(), 5)
		require.NoError(t, replaced.Heal(t.Context()), "it is left for later")
		require.NoError(t, kill.Heal(t.Context()))
		require.Empty(t, fake.Launched())
		require.NoError(t, c.Revive(t.Context()))
		require.Len(t, fake.Launched(), 1)
		require.Len(t, c.Members(), 5)
		require.NoError(t, c.Serving(t.Context()))
	})
	synctest.Test(t, func(t *testing.T) { // the quorum never returns
		c, _ := launched(t, harnesstest.Mistakes{NoRecovery: true})
		defer c.Close()
		kill, replaced := c.NewInjection(), c.NewInjection()
		require.NoError(t, replaced.Replace(t.Context(), "n2"))
		require.NoError(t, doKill(t.Context(), kill, "n1", "n3"))
		require.NoError(t, kill.Heal(t.Context()))
		require.NoError(t, replaced.Heal(t.Context()))
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()
		require.NoError(t, c.Revive(ctx), "this is not for the run to mend")
		require.ErrorContains(t, c.Serving(ctx), "the cluster does not serve: n2 cannot be added: there is no quorum")
	})
}

// A new member that exits because a lagging peer rejected it is restarted, and that exit is not reported. A later exit
// is.
func TestANewMemberThatIsTurnedAway(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		fake := harnesstest.New(harnesstest.Mistakes{TurnedAway: 2})
		var ended []string
		c := cluster.New(fake, fake, node.Names(5), func(n string) { ended = append(ended, n) })
		defer c.Close()
		require.NoError(t, c.Launch(t.Context(), 1, func(string) io.Writer { return io.Discard }))
		in := c.NewInjection()
		require.NoError(t, in.Replace(t.Context(), "n2"))
		require.NoError(t, in.Heal(t.Context()))
		require.NoError(t, c.Serving(t.Context()))
		require.Len(t, c.Members(), 5)
		require.Empty(t, ended)
		require.NoError(t, c.Node("n2").Kill(t.Context())) // not by a fault
		synctest.Wait()
		require.Equal(t, []string{"n2"}, ended)
	})
}

// A replaced node that another fault also holds down rejoins when that fault is healed.
func TestReplacedAndKilled(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c, fake := launched(t, harnesstest.Mistakes{})
		defer c.Close()
		kill, replaced := c.NewInjection(), c.NewInjection()
		require.NoError(t, replaced.Replace(t.Context(), "n2"))
		require.ErrorContains(t, doKill(t.Context(), kill, "n2"), "[n2] were all down already")
		require.NoError(t, replaced.Heal(t.Context()))
		require.Empty(t, fake.Launched())
		require.NoError(t, kill.Heal(t.Context()))
		require.Len(t, fake.Launched(), 1)
		require.Len(t, c.Members(), 5)
	})
}

// Replace is unsupported if the target cannot change its membership.
func TestReplaceUnsupported(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		fake := harnesstest.New(harnesstest.Mistakes{})
		c := cluster.New(harnesstest.Leaderless{Fake: fake}, fake, node.Names(3), func(string) {})
		require.ErrorIs(t, c.NewInjection().Replace(t.Context(), "n1"), capability.ErrUnsupported)
	})
}

// removing is a target that notes for each request to remove a member whether that member still runs.
type removing struct {
	*harnesstest.Fake
	agrees  bool // to the removal of a running member
	running []bool
}

func (r *removing) RemoveMember(ctx context.Context, asked node.Node, m node.Member) error {
	err := r.Fake.RemoveMember(ctx, asked, m)
	running := err != nil && strings.HasSuffix(err.Error(), "serves")
	if r.running = append(r.running, running); running && r.agrees {
		return nil
	}
	return err
}

// A running member is killed after its removal, or if that is refused. In both cases it is then replaced.
func TestReplaceRunning(t *testing.T) {
	for _, agrees := range []bool{true, false} {
		synctest.Test(t, func(t *testing.T) {
			target := &removing{Fake: harnesstest.New(harnesstest.Mistakes{}), agrees: agrees}
			c := cluster.New(target, target.Fake, node.Names(3), func(n string) { t.Errorf("%s ended unexpectedly", n) })
			defer c.Close()
			require.NoError(t, c.Launch(t.Context(), 1, func(string) io.Writer { return io.Discard }))
			in := c.NewInjection()
			require.NoError(t, in.ReplaceRunning(t.Context(), "n1"))
			require.True(t, target.running[0])
			require.False(t, target.running[len(target.running)-1])
			require.Equal(t, agrees, len(target.running) == 2, "a refused request is repeated")
			require.Equal(t, []string{"n2", "n3"}, c.Members())
			require.NoError(t, in.Heal(t.Context()))
			require.Equal(t, node.Names(3), c.Members())
		})
	}
}

// numbered is a target whose members log their IDs. A joining member logs joinsAs.
type numbered struct {
	*harnesstest.Fake
	joinsAs string
	// wiped says for each start of a joining member whether its disk was empty.
	wiped []bool
	disk  node.Wiper
}

func (*numbered) Alias(line []byte) (string, bool) {
	return strings.CutPrefix(string(line), "my ID is ")
}

func (n *numbered) Spec(p node.Placement) node.Spec {
	if p.Joins && !p.Restarts {
		bytes, err := n.disk.Wipe(context.Background())
		n.wiped = append(n.wiped, bytes == 0 && err == nil)
		n.Print(p.Node, "my ID is "+n.joinsAs)
	}
	return n.Fake.Spec(p)
}

// A joining member that exits keeps its disk, unless it has taken the ID of its predecessor.
func TestANewMemberWithTheOldID(t *testing.T) {
	for _, id := range []string{"old", "new"} {
		synctest.Test(t, func(t *testing.T) {
			target := &numbered{Fake: harnesstest.New(harnesstest.Mistakes{TurnedAway: 1}), joinsAs: id}
			c := cluster.New(target, target.Fake, node.Names(3), func(string) {})
			defer c.Close()
			require.NoError(t, c.Launch(t.Context(), 1, func(string) io.Writer { return io.Discard }))
			target.disk = c.Node("n2").(node.Wiper)
			target.Print("n2", "my ID is old")
			in := c.NewInjection()
			require.NoError(t, in.Replace(t.Context(), "n2"))
			require.NoError(t, in.Heal(t.Context()))
			require.Equal(t, []bool{true, id == "old"}, target.wiped)
			require.Equal(t, node.Names(3), c.Members())
		})
	}
}

// relay is a target that logs its changes of members, or not, and whose removals may do nothing or fail.
type relay struct {
	*harnesstest.Fake
	logs, removes, refuses bool
	replays                bool // it answers a removal by logging an old one, and the addition that followed
	outputs                map[string]io.Writer
}

func (r *relay) Launch(ctx context.Context, spec node.Spec, output io.Writer) (node.Node, error) {
	if r.logs {
		_, _ = io.WriteString(output, "+\n")
	}
	if spec.Name == "n1" {
		r.outputs[spec.Name] = output
	}
	return r.Fake.Launch(ctx, spec, output)
}

func (*relay) MembersAfter(line []byte, before int) (int, bool) {
	change := map[string]int{"+": 1, "-": -1}[strings.TrimSpace(string(line))]
	return before + change, change != 0
}

func (r *relay) RemoveMember(ctx context.Context, asked node.Node, m node.Member) error {
	switch {
	case r.refuses:
		return errors.New("there is no leader")
	case r.replays:
		_, _ = io.WriteString(r.outputs["n1"], "-\n+\n")
		return nil
	case !r.removes:
		return nil
	case r.logs:
		_, _ = io.WriteString(r.outputs["n1"], "-\n")
	}
	return r.Fake.RemoveMember(ctx, asked, m)
}

func (r *relay) AddMember(ctx context.Context, asked node.Node, m node.Member) error {
	if !r.removes {
		return errors.New("it is a member already")
	}
	return r.Fake.AddMember(ctx, asked, m)
}

func TestADiskIsErasedOnlyAfterARemoval(t *testing.T) {
	for name, c := range map[string]struct {
		target                     relay
		acknowledged, erased, done bool
	}{
		"logged":         {relay{logs: true, removes: true}, false, true, true},
		"no log":         {relay{removes: true}, true, true, true},
		"without effect": {relay{logs: true}, true, false, true},
		"an old removal": {relay{logs: true, replays: true}, true, false, true},
		"refused":        {relay{logs: true, refuses: true}, true, false, true},
	} {
		synctest.Test(t, func(t *testing.T) {
			target := &c.target
			target.Fake = harnesstest.New(harnesstest.Mistakes{})
			target.outputs = map[string]io.Writer{}
			nodes := control.NewCluster(target, target, node.Names(3), func(string) { t.Error("a node exited") })
			nodes.OnMembers = func([]string) {}
			defer nodes.Close()
			require.NoError(t, nodes.Plan(t.Context(), 1))
			require.NoError(t, nodes.Launch(t.Context(), func(string) io.Writer { return io.Discard }))
			in := nodes.NewInjection()
			require.NoError(t, in.Replace(t.Context(), "n2"))
			outcome, err := in.Summary()
			require.NoError(t, err)
			require.Equal(t, c.acknowledged, outcome.Acknowledged, name)

			require.NoError(t, in.Heal(t.Context()))
			require.NoError(t, target.Ready(t.Context(), nodes.Node("n2")), "%s: the others may need its vote", name)
			ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
			defer cancel()
			require.NoError(t, nodes.Revive(ctx))
			require.Equal(t, c.erased, len(target.Launched()) > 0, name)
			require.Equal(t, c.done, len(nodes.Replaced()) == 0, name)
			require.Equal(t, c.done, nodes.Serving(ctx) == nil, name)
		})
	}
}

// launchRelay launches three nodes of a target that is built on r.
func launchRelay(t *testing.T, r *relay, system target.Target) *control.Cluster {
	r.Fake = harnesstest.New(harnesstest.Mistakes{})
	r.outputs = map[string]io.Writer{}
	nodes := control.NewCluster(system, r, node.Names(3), func(string) { t.Error("a node exited") })
	nodes.OnMembers = func([]string) {}
	t.Cleanup(func() { nodes.Close() })
	require.NoError(t, nodes.Plan(t.Context(), 1))
	require.NoError(t, nodes.Launch(t.Context(), func(string) io.Writer { return io.Discard }))
	return nodes
}

// replaceAndRevive replaces n2, calls meanwhile before the heal, and ends like a run.
func replaceAndRevive(t *testing.T, nodes *control.Cluster, meanwhile func()) {
	in := nodes.NewInjection()
	require.NoError(t, in.Replace(t.Context(), "n2"))
	meanwhile()
	require.NoError(t, in.Heal(t.Context()))
	ctx, cancel := context.WithTimeout(t.Context(), 30*time.Second)
	defer cancel()
	require.NoError(t, nodes.Revive(ctx))
}

func TestAReplayedRemovalIsNoEvidence(t *testing.T) {
	for _, replayed := range []bool{true, false} {
		synctest.Test(t, func(t *testing.T) {
			system := &relay{logs: true, removes: true}
			nodes := launchRelay(t, system, system)
			replaceAndRevive(t, nodes, func() {})

			system.removes = !replayed
			if replayed {
				_, _ = io.WriteString(system.outputs["n1"], "+\n")
				time.AfterFunc(100*time.Millisecond, func() { _, _ = io.WriteString(system.outputs["n1"], "-\n") })
				time.AfterFunc(300*time.Millisecond, func() { _, _ = io.WriteString(system.outputs["n1"], "+\n") })
			}
			replaceAndRevive(t, nodes, func() { require.Equal(t, replayed, len(nodes.Members()) == 3) })
			require.Equal(t, replayed, len(system.Launched()) == 1, "the disk is kept")
			require.Empty(t, nodes.Replaced())
		})
	}
}

func (*relay) ReplaysChanges() bool { return true }

// promising is a relay whose members all vote.
type promising struct{ *relay }

func (promising) MajorityServes() bool { return true }

// A cluster rightly refuses to remove its only voter. It has more if it promises so, or once a member has been added.
func TestARefusedRemoval(t *testing.T) {
	for name, c := range map[string]struct{ promised, second, kept bool }{
		"perhaps the only voter": {kept: true},
		"all vote":               {promised: true},
		"after a replacement":    {second: true},
	} {
		synctest.Test(t, func(t *testing.T) {
			r := &relay{logs: true, removes: true}
			var system target.Target = r
			if c.promised {
				system = promising{r}
			}
			nodes := launchRelay(t, r, system)
			if c.second {
				replaceAndRevive(t, nodes, func() {})
			}
			r.refuses = true
			replaceAndRevive(t, nodes, func() {})
			require.Equal(t, c.kept, nodes.Ready(t.Context()) == nil, name)
			require.Equal(t, c.second, len(r.Launched()) > 0, name)
		})
	}
}

// oneVoter is a relay that commits an addition only once the new member has run for some time.
type oneVoter struct {
	*relay
	catchUp time.Duration
	started time.Time
}

func (o *oneVoter) Spec(p node.Placement) node.Spec {
	if p.Joins {
		o.started = time.Now()
	}
	return o.relay.Spec(p)
}

func (o *oneVoter) AddMember(ctx context.Context, asked node.Node, m node.Member) error {
	if o.started.IsZero() {
		return errors.Join(o.relay.AddMember(ctx, asked, m), errors.New("it is not committed"))
	}
	if time.Since(o.started) < o.catchUp {
		return errors.New("there is no quorum")
	}
	return nil
}

func TestAnAdditionThatNeedsTheNewMember(t *testing.T) {
	for _, catchUp := range []time.Duration{time.Second, 20 * time.Second} { // the second outlasts the heal
		synctest.Test(t, func(t *testing.T) {
			system := &oneVoter{relay: &relay{logs: true, removes: true}, catchUp: catchUp}
			nodes := launchRelay(t, system.relay, system)
			replaceAndRevive(t, nodes, func() {})
			require.NoError(t, nodes.Ready(t.Context()))
			require.Len(t, system.Launched(), 1, "it may have voted, so it does not start over")
		})
	}
}
