package nemesis

import (
	"context"
	"io"
	"slices"
	"testing"
	"testing/synctest"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"github.com/sunder-dev/sunder/harness/cluster"
	"github.com/sunder-dev/sunder/harness/fault"
	"github.com/sunder-dev/sunder/harness/harnesstest"
	"github.com/sunder-dev/sunder/harness/node"
)

// A connection is held on links of the selected nodes, between running nodes, and at the leader if there is one.
func TestLinksOfAHeldConnection(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		r, v := aRun(t)
		f := holdConnection.New("", possible(v, rapid.SampledFrom(atMostMinority).Draw(t, "selector"))).Next(r, v)
		if f == nil {
			require.False(t, len(v.Up) == len(v.Nodes) && len(v.Nodes) > 1, "a healthy cluster has such links")
			return
		}
		require.NoError(t, Default().Deeds().Check(*f, v.Nodes))
		for _, l := range f.Deeds[0].Links {
			touches := func(nodes []string) bool { return slices.Contains(nodes, l.From) || slices.Contains(nodes, l.To) }
			require.Subset(t, v.Up, []string{l.From, l.To})
			require.True(t, touches(f.Nodes))
			require.True(t, len(v.Leaders) == 0 || touches(v.Leaders))
		}
	})
}

// withoutConnections is a fleet whose links carry no TCP.
type withoutConnections struct{ *harnesstest.Fake }

func (f withoutConnections) Traffic(ctx context.Context, links []node.Link) (map[node.Link]node.Traffic, error) {
	all, err := f.Fake.Traffic(ctx, links)
	for l, t := range all {
		t.Stalled = 0
		all[l] = t
	}
	return all, err
}

func TestWithoutAConnectionTheLinkIsHeld(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		fake, l := harnesstest.New(harnesstest.Mistakes{}), node.Link{From: "n1", To: "n2"}
		c := cluster.New(fake, withoutConnections{fake}, node.Names(3), func(string) {})
		defer c.Close()
		require.NoError(t, c.Launch(t.Context(), 1, func(string) io.Writer { return io.Discard }))
		in := c.NewInjection()
		d := fault.Action{Kind: "hold-connection", Links: []node.Link{l}}
		require.NoError(t, holdConnection.Deeds[d.Kind].Do(t.Context(), in, d))
		require.True(t, fake.State(l).Hold)
		require.NoError(t, in.Heal(t.Context()))
		require.Zero(t, fake.State(l))
	})
}
