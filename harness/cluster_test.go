package harness_test

import (
	"context"
	"io"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/harness/cluster"
	"github.com/sunder-dev/sunder/harness/harnesstest"
	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/node"
)

// launched returns a fake cluster that serves.
func launched(t *testing.T, m harnesstest.Mistakes) (*cluster.Cluster, *harnesstest.Fake) {
	fake := harnesstest.New(m)
	c := cluster.New(fake, fake, node.Names(5), func(string) {})
	require.NoError(t, c.Launch(t.Context(), 1, func(string) io.Writer { return io.Discard }))
	return c, fake
}

// If a node exits at launch, the run fails immediately instead of waiting for the timeout.
func TestANodeThatEndsAtLaunchIsReported(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		fake := harnesstest.New(harnesstest.Mistakes{Exits: true, NeverServes: true})
		start := time.Now()
		_, _, err := run(t, t.Context(), newTest(t, fake, "mix"))
		require.ErrorContains(t, err, "n1 exited unexpectedly; n1 wrote nothing")
		require.Less(t, time.Since(start), 5*time.Second)
	})
}

// A node's output is escaped, so that it cannot send commands to a terminal or a CI system.
func TestLastOutputIsEscaped(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c, _ := launched(t, harnesstest.Mistakes{Exits: true, NeverServes: true})
		defer c.Close()
		c.LastWords = func(string) []string { return []string{"\x1b[31mfatal", "::stop-commands::x"} }
		err := c.Serving(t.Context())
		require.ErrorContains(t, err, "the last output of n1 was\n  | \uFFFD[31mfatal\n  | ::stop-commands::x")
	})
}

func TestViewNamesTheLeader(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c, _ := launched(t, harnesstest.Mistakes{})
		defer c.Close()
		require.NoError(t, c.Serving(t.Context()))
		require.Equal(t, []string{"n1"}, c.View(t.Context()).Leaders)
		require.NoError(t, doKill(t.Context(), c.NewInjection(), "n1"))
		v := c.View(t.Context())
		require.Equal(t, []string{"n2"}, v.Leaders)
		require.NotContains(t, v.Up, "n1")
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		require.ErrorContains(t, c.Serving(ctx), "n1 is not ready")
	})
}

// View does not wait for nodes that clients are cut off from.
func TestStrandedNodesAreNotAsked(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c, _ := launched(t, harnesstest.Mistakes{})
		defer c.Close()
		in := c.NewInjection()
		require.NoError(t, in.Impair(t.Context(), node.Impairment{Drop: true}, node.Link{From: "n2", To: history.Clients}))
		v := c.View(t.Context())
		require.Equal(t, []string{"n2"}, v.Stranded)
		require.Contains(t, v.Up, "n2")
		require.NotContains(t, v.Statuses, "n2")
		require.NoError(t, in.Heal(t.Context()))
		v = c.View(t.Context())
		require.Empty(t, v.Stranded)
		require.Contains(t, v.Statuses, "n2")
	})
}
