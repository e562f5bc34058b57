package harness_test

import (
	"context"
	"io"
	"testing"
	"testing/synctest"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/harness/cluster"
	"github.com/sunder-dev/sunder/harness/harnesstest"
	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/node"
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
