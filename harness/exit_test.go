package harness_test

import (
	"context"
	"io"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/checkers/checking"
	"github.com/sunder-dev/sunder/harness/cluster"
	"github.com/sunder-dev/sunder/harness/harnesstest"
	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/node"
	"github.com/sunder-dev/sunder/harness/wait"
)

// lateFleet delays reports of node exits, as a busy machine does.
type lateFleet struct {
	*harnesstest.Fake
	time chan struct{}
}

func (f lateFleet) Launch(ctx context.Context, s node.Spec, logs io.Writer) (node.Node, error) {
	n, err := f.Fake.Launch(ctx, s, logs)
	return lateNode{n, f.time}, err
}

func (f lateFleet) Status(ctx context.Context, n node.Node) (history.Status, error) {
	return f.Fake.Status(ctx, n.(lateNode).Node)
}

type lateNode struct {
	node.Node
	time chan struct{}
}

func (n lateNode) Exited() <-chan struct{} {
	inner, late := n.Node.Exited(), make(chan struct{})
	go func() {
		<-inner
		<-n.time
		close(late)
	}()
	return late
}

// The exit of a node that was killed and restarted is expected, however late it is noticed. A later spontaneous exit is
// still reported.
func TestKillIsNotAnUnexpectedExit(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var exits []string
		fleet := lateFleet{harnesstest.New(harnesstest.Mistakes{}), make(chan struct{})}
		c := cluster.New(fleet, fleet, node.Names(3), func(node string) { exits = append(exits, node) })
		require.NoError(t, c.Launch(t.Context(), 1, func(string) io.Writer { return io.Discard }))
		in := c.NewInjection()
		require.NoError(t, doKill(t.Context(), in, "n2"))
		require.NoError(t, in.Heal(t.Context()))
		close(fleet.time)
		synctest.Wait()
		require.Empty(t, exits)
		require.Equal(t, node.Names(3), c.View(t.Context()).Up)

		require.NoError(t, c.Node("n2").Kill(t.Context())) // bypasses the injection, so it counts as unexpected
		synctest.Wait()
		require.Equal(t, []string{"n2"}, exits)
		require.Equal(t, []string{"n1", "n3"}, c.View(t.Context()).Up)
		require.NoError(t, c.Close())
		synctest.Wait()
		require.Equal(t, []string{"n2"}, exits)
	})
}

// A member that serves for a moment after each start, and then exits, has not recovered.
func TestAMemberThatIsBrieflyReady(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		fake := harnesstest.New(harnesstest.Mistakes{})
		test := newTest(t, fake, "none")
		test.Target = shortLived{fake, t.Context(), new(sync.Once)}
		_, results, err := run(t, t.Context(), test)
		require.NoError(t, err)
		require.Contains(t, results["recovery"].Why, "n1 cannot restart")
	})
}

// A replacement waits for the vote of a member that cannot start. That must not keep the run from starting it again.
func TestAMemberThatCannotRestartDuringAReplacement(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		test := newTest(t, harnesstest.New(harnesstest.Mistakes{NoRestart: true}), "kill@n1=1s/1s+replace@n2=1s/3s")
		test.Nodes = 3
		_, results, err := run(t, t.Context(), test)
		require.NoError(t, err)
		require.Equal(t, checking.Invalid, results["recovery"].Verdict, results["recovery"].Why)
		require.Contains(t, results["recovery"].Why, "n1 cannot restart")
	})
}

// shortLived ends each process of n1 soon after its start, until ctx ends.
type shortLived struct {
	*harnesstest.Fake
	ctx  context.Context
	once *sync.Once
}

func (s shortLived) Ready(ctx context.Context, n node.Node) error {
	if n.Name() == "n1" {
		s.once.Do(func() {
			go func() {
				for wait.Sleep(s.ctx, 333*time.Millisecond) {
					_ = n.Kill(s.ctx)
				}
			}()
		})
	}
	return s.Fake.Ready(ctx, n)
}
