package harness_test

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/harness/fault"
	"github.com/sunder-dev/sunder/harness/harnesstest"
	"github.com/sunder-dev/sunder/nemesis"
)

// Undo functions run once each, in reverse order, even if some fail.
func TestTheHealStack(t *testing.T) {
	c, _ := launched(t, harnesstest.Mistakes{})
	defer c.Close()
	in := c.NewInjection()
	var undone []int
	for i := range 3 {
		in.OnHeal(func(context.Context) error {
			undone = append(undone, i)
			if i == 1 {
				return errors.New("it is stuck")
			}
			return nil
		})
	}
	require.ErrorContains(t, in.Heal(t.Context()), "it is stuck")
	require.NoError(t, in.Heal(t.Context()))
	require.Equal(t, []int{2, 1, 0}, undone)
}

// A fault action that reports having had no effect is recorded that way, and is not confirmed.
func TestActionsWithoutEffect(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		h, results, err := run(t, t.Context(), newTest(t, harnesstest.New(harnesstest.Mistakes{NeverPauses: true}), "pause@one"))
		require.NoError(t, err)
		for _, f := range h.Notes().Faults {
			require.True(t, f.Nothing)
			require.False(t, f.Confirmed)
		}
		require.Contains(t, results["progress"].Why, "had no confirmed effect: pause at")
		require.Contains(t, results["progress"].Why, "unable to freeze")
	})
}

// A fault with two actions counts if one of them had an effect. Each action has its own evidence.
func TestFaultWithTwoActions(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		test := newTest(t, harnesstest.New(harnesstest.Mistakes{}), "none")
		test.Deeds = nemesis.Default().Deeds()
		second := fault.Duration(time.Second)
		kill := fault.Action{Kind: "kill", Nodes: []string{"n3"}}
		test.Schedule = &fault.Schedule{Version: 1, Faults: []fault.Scheduled{
			{At: second, For: 5 * second, Fault: &fault.Fault{Family: "kill", Deeds: []fault.Action{kill}}},
			{At: 2 * second, For: second, Fault: &fault.Fault{Family: "both", Deeds: []fault.Action{
				{Kind: "pause", Nodes: []string{"n2"}}, kill,
			}}},
			{At: 10 * second, For: second, Fault: &fault.Fault{Family: "two", Deeds: []fault.Action{
				kill, {Kind: "kill", Nodes: []string{"n4"}},
			}}},
		}}
		h, _, err := run(t, t.Context(), test)
		require.NoError(t, err)
		faults := h.Notes().Faults
		require.False(t, faults[1].Nothing, "n2 was paused")
		require.False(t, faults[1].Confirmed, "and n3 was not killed by it")
		require.JSONEq(t, `{"killed":["n3"],"killed_2":["n4"]}`, string(faults[2].Evidence))
	})
}
