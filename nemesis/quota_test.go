package nemesis

import (
	"io"
	"testing"
	"testing/synctest"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/harness/cluster"
	"github.com/sunder-dev/sunder/harness/fault"
	"github.com/sunder-dev/sunder/harness/harnesstest"
	"github.com/sunder-dev/sunder/harness/node"
)

// Clearing alarms counts the confirmed requests, and leaves the alarm of another fault raised.
func TestClearAlarms(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		fleet := harnesstest.New(harnesstest.Mistakes{})
		c := cluster.New(fleet, fleet, node.Names(3), func(string) {})
		require.NoError(t, c.Launch(t.Context(), 1, func(string) io.Writer { return io.Discard }))
		clearing := fault.Action{Kind: "clear-alarms", Nodes: []string{"n2"}, With: []byte(`{"times":3}`)}
		require.NoError(t, raiseQuotaAlarm(t.Context(), c.NewInjection(), clearing.Nodes, noSettings{}))

		in := c.NewInjection()
		require.NoError(t, clearAlarms.Do(t.Context(), in, clearing))
		evidence, err := in.Evidence()
		require.NoError(t, err)
		require.JSONEq(t, `{"cleared":3}`, string(evidence))
		require.True(t, fleet.ReadOnly())

		require.NoError(t, c.Node("n2").Pause(t.Context()))
		in = c.NewInjection()
		require.Error(t, clearAlarms.Do(t.Context(), in, clearing))
		require.True(t, in.DidNothing())
		require.NoError(t, c.Close())
	})
}
