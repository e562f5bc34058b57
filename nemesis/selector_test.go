package nemesis

import (
	"math/rand/v2"
	"testing"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"github.com/sunder-dev/sunder/harness/fault"
	"github.com/sunder-dev/sunder/harness/node"
	"github.com/sunder-dev/sunder/nemesis/internal/selector"
)

func aRun(t *rapid.T) (*rand.Rand, fault.View) {
	nodes := node.Names(rapid.IntRange(1, 9).Draw(t, "nodes"))
	v := fault.View{Nodes: nodes, Up: nodes}
	if n := rapid.IntRange(0, len(nodes)-1).Draw(t, "first site"); n > 0 {
		v.Sites = [][]string{nodes[:n], nodes[n:]}
	}
	if n := rapid.IntRange(0, 2).Draw(t, "leaders"); n > 0 {
		v.Leaders = rapid.Permutation(nodes).Draw(t, "order")[:min(n, len(nodes))]
	}
	return rand.New(rand.NewPCG(rapid.Uint64().Draw(t, "seed"), 0)), v
}

func TestTargetsHaveTheirSize(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		r, v := aRun(t)
		n := len(v.Nodes)
		for sel, want := range map[string]int{selector.One: 1, selector.Leader: min(1, len(v.Leaders)), selector.Minority: max(1, (n-1)/2), selector.Majority: n/2 + 1, selector.All: n} {
			hit := selector.Nodes(r, v, sel)
			require.Len(t, hit, want, sel)
			require.Subset(t, v.Nodes, hit)
		}
		if len(v.Leaders) > 0 {
			require.Equal(t, v.Leaders[:1], selector.Nodes(r, v, selector.Leader))
		}
	})
}

func aRand() *rand.Rand { return rand.New(rand.NewPCG(1, 1)) }

// Lock holders can be targeted by the faults that make sense for a node outside the cluster.
func TestHolderSelector(t *testing.T) {
	nodes := node.Names(3)
	v := fault.View{Nodes: nodes, Up: nodes, Companions: []string{"c1", "c2", "guard"}}
	r := aRand()
	for _, spec := range []string{"kill@holder", "pause@holder", "unplug@holder", "partition@holder", "delay:long@holder", "partition:one-way@holder"} {
		streams, err := Default().Parse(spec, 1, 1)
		require.NoError(t, err)
		require.Nil(t, streams[0].Nemesis.Next(r, v), "nobody holds anything")
		v.Holders = []string{"c2"}
		for range 20 {
			f := streams[0].Nemesis.Next(r, v)
			require.Equal(t, []string{"c2"}, f.Nodes, spec)
			require.Equal(t, selector.Holder, f.Selector)
			require.NoError(t, Default().Deeds().Check(*f, append(node.Names(3), "c2")))
			require.Error(t, Default().Deeds().Check(*f, nodes), "c2 is not there")
			for _, l := range f.Deeds[0].Links {
				require.Contains(t, nodes, map[bool]string{true: l.To, false: l.From}[l.From == "c2"], "the guard can be reached")
			}
		}
		v.Holders = nil
		require.False(t, fault.CanAct(streams[0].Nemesis, fault.Layout{Nodes: nodes}))
		require.True(t, fault.CanAct(streams[0].Nemesis, fault.Layout{Nodes: nodes, Companions: []string{"c1"}}))
	}
	streams, err := Default().Parse("partition:halves@holder", 1, 1)
	require.NoError(t, err)
	require.False(t, fault.CanAct(streams[0].Nemesis, fault.Layout{Nodes: nodes, Companions: []string{"c1"}}))
	streams, err = Default().Parse("pause@c1:n2", 1, 1)
	require.NoError(t, err)
	require.Equal(t, []string{"n2", "c1"}, streams[0].Nemesis.Next(r, v).Nodes)

	// Without holders the selector is never chosen; with holders it sometimes is.
	streams, err = Default().Parse("mix", 1, 1)
	require.NoError(t, err)
	v.Holders = []string{"c1"}
	hit := 0
	for range 300 {
		if f := streams[0].Nemesis.Next(r, v); f != nil && f.Selector == selector.Holder {
			hit++
		}
	}
	require.Greater(t, hit, 10)
}

// A selector may list nodes by name, if they all exist.
func TestSelectorsMayNameNodes(t *testing.T) {
	v := fault.View{Nodes: node.Names(3), Up: node.Names(3)}
	require.Equal(t, []string{"n1", "n3"}, selector.Nodes(aRand(), v, "n3:n1"))
	require.Empty(t, selector.Nodes(aRand(), v, "n1:n7"), "some of them are not there")
	for _, variant := range []string{"bridge@n1:n2", "majorities-ring@n1"} {
		streams, err := Default().Parse("partition:"+variant, 1, 1)
		require.NoError(t, err)
		require.False(t, fault.CanAct(streams[0].Nemesis, fault.Layout{Nodes: v.Nodes}), variant)
	}
	for _, sel := range []string{"", "one", "n", "n0", "n1:", "n1,n2", "node1"} {
		require.Nil(t, selector.Named(sel), sel)
	}
	streams, err := Default().Parse("partition:halves@n2+kill@n1:n2", 1, 1)
	require.NoError(t, err)
	require.Equal(t, []string{"n2"}, streams[0].Nemesis.Next(aRand(), v).Nodes)
	require.False(t, fault.CanAct(streams[0].Nemesis, fault.Layout{Nodes: []string{"n1"}}), "there is no n2")
}

func TestRoleSelectors(t *testing.T) {
	nodes, store := node.Names(3), []string{"store-1", "store-2", "store-3"}
	v := fault.View{Nodes: nodes, Up: nodes, Companions: append([]string{"c1", "cache-1"}, store...)}
	for spec, want := range map[string]int{
		"kill@store.one": 1, "pause@store.majority": 2, "partition:isolate@store.all": 3, "delay:long@store-1:store-3": 2,
	} {
		streams, err := Default().Parse(spec, 1, 1)
		require.NoError(t, err)
		f := streams[0].Nemesis.Next(aRand(), v)
		require.Len(t, f.Nodes, want, spec)
		require.Subset(t, store, f.Nodes)
		if links := f.Deeds[0].Links; links != nil {
			require.Subset(t, links, []node.Link{{From: "n1", To: "store-1"}, {From: "store-1", To: "cache-1"}})
			require.NotContains(t, links, node.Link{From: "c1", To: "store-1"})
		}
		require.Nil(t, streams[0].Nemesis.Next(aRand(), fault.View{Nodes: nodes, Up: nodes}), "there is no such role")
	}
	for spec, want := range map[string]string{
		"kill@store.leader": `the role store has no target selector "leader"; choose from one, minority, majority, all`,
		"power@store.one":   "power applies only to members",
		"power@store-1":     "power applies only to members",
	} {
		_, err := Default().Parse(spec, 1, 1)
		require.ErrorContains(t, err, want)
	}
}
