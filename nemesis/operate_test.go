package nemesis

import (
	"context"
	"errors"
	"io"
	"sync/atomic"
	"testing"
	"testing/synctest"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/harness/capability"
	"github.com/sunder-dev/sunder/harness/cluster"
	"github.com/sunder-dev/sunder/harness/fault"
	"github.com/sunder-dev/sunder/harness/harnesstest"
	"github.com/sunder-dev/sunder/harness/node"
	"github.com/sunder-dev/sunder/harness/target"
)

// An operation that no node acknowledged is not confirmed, whether it was refused or unanswered.
func TestUnacknowledgedOperations(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		fake := harnesstest.New(harnesstest.Mistakes{})
		c := cluster.New(fake, fake, node.Names(3), func(string) {})
		require.NoError(t, c.Launch(t.Context(), 1, func(string) io.Writer { return io.Discard }))
		defer func() { require.NoError(t, c.Close()) }()
		require.NoError(t, c.Node("n3").Pause(t.Context()))
		for says, d := range map[string]fault.Action{
			"refused: it does not lead": {Kind: "move-leader", Nodes: []string{"n2"}},
			"in doubt: ":                {Kind: "snapshot", Nodes: []string{"n3"}},
		} {
			in := c.NewInjection()
			require.ErrorContains(t, Default().Deeds()[d.Kind].Do(t.Context(), in, d), says)
			require.True(t, in.DidNothing())
		}
		in, d := c.NewInjection(), fault.Action{Kind: "snapshot", Nodes: []string{"n3", "n1"}}
		require.NoError(t, Default().Deeds()[d.Kind].Do(t.Context(), in, d), "n1 did it")
		require.False(t, in.DidNothing())
	})
}

// gatherer is a target that answers no request until it has a whole backlog, and then refuses some.
type gatherer struct {
	*harnesstest.Fake
	requests *atomic.Int64
	complete chan struct{}
	refused  int64
}

func (g gatherer) Operate(context.Context, node.Node, capability.Name) error {
	n := g.requests.Add(1)
	if n == backlogSize {
		close(g.complete)
	}
	<-g.complete
	if n <= g.refused {
		return target.ErrNotApplied
	}
	return context.DeadlineExceeded
}

func TestABacklogIsSentAtOnce(t *testing.T) {
	for refused, confirmed := range map[int64]bool{0: true, backlogSize - 1: true, backlogSize: false} {
		synctest.Test(t, func(t *testing.T) {
			fake := harnesstest.New(harnesstest.Mistakes{})
			system := gatherer{fake, new(atomic.Int64), make(chan struct{}), refused}
			c := cluster.New(system, fake, node.Names(3), func(string) {})
			require.NoError(t, c.Launch(t.Context(), 1, func(string) io.Writer { return io.Discard }))
			defer func() { require.NoError(t, c.Close()) }()

			d := fault.Action{Kind: "backlog", Nodes: []string{"n1"}}
			err := Default().Deeds()[d.Kind].Do(t.Context(), c.NewInjection(), d)
			require.Equal(t, confirmed, err == nil, "%d refused: %v", refused, err)
		})
	}
}

// failingMover is a target whose transfers begin and time out.
type failingMover struct {
	*harnesstest.Fake
	receiver *string
}

func (m failingMover) MoveLeaderTo(_ context.Context, _ node.Node, to node.Member) error {
	*m.receiver = to.Name
	return errors.New("leadership transfer timeout")
}

func TestATransferThatBeganAndFailedWasTried(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		mover := failingMover{harnesstest.New(harnesstest.Mistakes{}), new("")}
		c := cluster.New(mover, mover.Fake, node.Names(3), func(string) {})
		require.NoError(t, c.Launch(t.Context(), 1, func(string) io.Writer { return io.Discard }))
		defer func() { require.NoError(t, c.Close()) }()
		in, d := c.NewInjection(), fault.Action{Kind: "move-leader", Nodes: []string{"n1"}, With: []byte(`{"to":"n3"}`)}
		require.NoError(t, Default().Deeds()[d.Kind].Do(t.Context(), in, d))
		require.Equal(t, "n3", *mover.receiver)
		require.False(t, in.DidNothing())

		in, d.With = c.NewInjection(), []byte(`{"to":"n9"}`)
		require.ErrorContains(t, Default().Deeds()[d.Kind].Do(t.Context(), in, d), "not a member")
	})
}

// crashingMover is a target whose leader is killed during a transfer.
type crashingMover struct{ *harnesstest.Fake }

func (crashingMover) MoveLeaderTo(ctx context.Context, leader node.Node, _ node.Member) error {
	return errors.Join(leader.Kill(ctx), io.ErrUnexpectedEOF)
}

func TestAnOperationThatACrashInterruptsWasTried(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		fake := harnesstest.New(harnesstest.Mistakes{})
		c := cluster.New(crashingMover{fake}, fake, node.Names(3), func(string) {})
		require.NoError(t, c.Launch(t.Context(), 1, func(string) io.Writer { return io.Discard }))
		defer func() { require.NoError(t, c.Close()) }()
		d := fault.Action{Kind: "move-leader", Nodes: []string{"n1"}, With: []byte(`{"to":"n3"}`)}
		require.NoError(t, Default().Deeds()[d.Kind].Do(t.Context(), c.NewInjection(), d))
		require.ErrorContains(t, Default().Deeds()[d.Kind].Do(t.Context(), c.NewInjection(), d), "in doubt", "it was down")
	})
}
