package harness_test

import (
	"context"
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/checkers/checking"
	"github.com/sunder-dev/sunder/harness/fault"
	"github.com/sunder-dev/sunder/harness/harnesstest"
	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/node"
)

// A node or link under two faults recovers only when both are healed.
func TestFaultsMayOverlap(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c, fake := launched(t, harnesstest.Mistakes{})
		defer c.Close()
		ctx := t.Context()
		l := node.Link{From: "n1", To: "n2"}
		first, second := c.NewInjection(), c.NewInjection()
		require.NoError(t, doCut(ctx, first, l))
		require.NoError(t, doCut(ctx, second, l, node.Link{From: "n3", To: "n2"}))
		require.NoError(t, first.Heal(ctx))
		require.True(t, fake.Cut(l))
		require.NoError(t, second.Heal(ctx))
		require.False(t, fake.Cut(l))

		kill, pause := c.NewInjection(), c.NewInjection()
		require.NoError(t, doPause(ctx, pause, "n1"))
		require.NoError(t, doKill(ctx, kill, "n1", "n2"))
		require.Equal(t, []string{"n3", "n4", "n5"}, c.View(ctx).Up)
		require.NoError(t, kill.Heal(ctx))
		require.Equal(t, []string{"n2", "n3", "n4", "n5"}, c.View(ctx).Up, "n1 is started, and stands still as before")
		require.NoError(t, pause.Heal(ctx))
		require.Equal(t, node.Names(5), c.View(ctx).Up)
	})
}

// A heal's repair runs even if another fault keeps the node down.
func TestARepairIsNotForgotten(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c, _ := launched(t, harnesstest.Mistakes{})
		defer c.Close()
		repaired := 0
		broken := node.State{
			Name: "broken", Ends: true, Repairs: true,
			Enter: func(ctx context.Context, n node.Node) error { return n.Kill(ctx) },
			Leave: func(ctx context.Context, n node.Node) error { repaired++; return n.Start(ctx) },
		}
		for range 2 {
			damage, kill := c.NewInjection(), c.NewInjection()
			require.NoError(t, damage.Hold(t.Context(), broken, "n1"))
			require.ErrorContains(t, doKill(t.Context(), kill, "n1"), "down already")
			require.NoError(t, damage.Heal(t.Context()))
			require.NotContains(t, c.View(t.Context()).Up, "n1")
			require.NoError(t, kill.Heal(t.Context()))
			require.Contains(t, c.View(t.Context()).Up, "n1")
		}
		require.Equal(t, 2, repaired)
	})
}

// A kill or pause has no effect if all its nodes are already down.
func TestFaultOnDownNodesHasNoEffect(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c, _ := launched(t, harnesstest.Mistakes{})
		defer c.Close()
		require.NoError(t, doKill(t.Context(), c.NewInjection(), "n1"))
		in := c.NewInjection()
		require.NoError(t, doKill(t.Context(), in, "n1", "n2"))
		evidence, err := in.Evidence()
		require.NoError(t, err)
		require.JSONEq(t, `{"killed":["n2"],"already_down":["n1"]}`, string(evidence))
		require.ErrorContains(t, doKill(t.Context(), c.NewInjection(), "n1", "n2"), "were all down already")
		require.ErrorContains(t, doPause(t.Context(), c.NewInjection(), "n1"), "were all down already")
	})
}

// A node that two faults unplug is plugged in when both are healed. An unplugged node counts as down, and cuts of its
// links are neither confirmed nor refuted.
func TestUnplug(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c, fake := launched(t, harnesstest.Mistakes{})
		defer c.Close()
		first, second := c.NewInjection(), c.NewInjection()
		require.NoError(t, doUnplug(t.Context(), first, "n1", "n2"))
		require.ErrorContains(t, doUnplug(t.Context(), second, "n2"), "all down already")
		require.ElementsMatch(t, []string{"n1", "n2"}, fake.Unplugged())
		require.Equal(t, []string{"n3", "n4", "n5"}, c.View(t.Context()).Up)
		require.ErrorContains(t, doCut(t.Context(), c.NewInjection(), node.Link{From: "n3", To: "n1"}), "no node sends on these links")
		require.NoError(t, first.Heal(t.Context()))
		require.Equal(t, []string{"n2"}, fake.Unplugged())
		require.NoError(t, second.Heal(t.Context()))
		require.Empty(t, fake.Unplugged())
	})
}

// A panic in a fault action heals and ends the run, without crashing the program.
func TestPanicInAnActionEndsTheRun(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		fake := harnesstest.New(harnesstest.Mistakes{})
		test := newTest(t, fake, "none")
		test.Deeds = fault.ActionKinds{"crash": {
			About: "crash", Impact: func(fault.Action) (history.Impact, error) { return history.Impact{}, nil },
			Do: func(ctx context.Context, in *fault.Injection, d fault.Action) error {
				return in.Hold(ctx, node.State{
					Name: "crashed", Enter: func(context.Context, node.Node) error { panic("it was not meant to be") },
					Leave: func(context.Context, node.Node) error { return nil },
				}, "n1")
			},
		}}
		test.Schedule = &fault.Schedule{Version: 1, Faults: []fault.Scheduled{{
			At: fault.Duration(time.Second), For: fault.Duration(time.Second),
			Fault: &fault.Fault{Family: "crash", Deeds: []fault.Action{{Kind: "crash"}}},
		}}}
		h, results, err := run(t, t.Context(), test)
		require.NoError(t, err, "the fault is not confirmed")
		require.Contains(t, h.Notes().Faults[0].Err, "the fault action crashed: it was not meant to be")
		require.Equal(t, checking.Unknown, results["progress"].Verdict)
		require.True(t, fake.Closed)
	})
}

// A fault counts if it affects at least one of its nodes.
func TestAFaultActsOnSomeOfItsNodes(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c, _ := launched(t, harnesstest.Mistakes{})
		defer c.Close()
		slow := node.State{
			Name: "slow", Serves: true, Leave: func(context.Context, node.Node) error { return nil },
			Enter: func(_ context.Context, n node.Node) error {
				if n.Name() == "n1" {
					return fmt.Errorf("n1 writes nothing: %w", node.ErrNoEffect)
				}
				return nil
			},
		}
		in := c.NewInjection()
		require.NoError(t, in.Hold(t.Context(), slow, "n1", "n2"))
		evidence, err := in.Evidence()
		require.NoError(t, err)
		require.JSONEq(t, `{"slow":["n2"],"nothing_done":["n1"]}`, string(evidence))
		require.NoError(t, in.Heal(t.Context()))

		in = c.NewInjection()
		require.ErrorContains(t, in.Hold(t.Context(), slow, "n1"), "n1 writes nothing")
		require.True(t, in.DidNothing())
		require.NoError(t, in.Heal(t.Context()))
	})
}
