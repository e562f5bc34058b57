package nemesis

import (
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"github.com/sunder-dev/sunder/harness/fault"
	"github.com/sunder-dev/sunder/harness/node"
	"github.com/sunder-dev/sunder/nemesis/internal/selector"
)

func possible(v fault.View, sel string) string {
	if sel == selector.Leader && len(v.Leaders) == 0 {
		return selector.One
	}
	return sel
}

func hears(v fault.View, cut []node.Link, name string) []string {
	return slices.DeleteFunc(slices.Clone(v.Nodes), func(other string) bool {
		return slices.Contains(cut, node.Link{From: other, To: name})
	})
}

func symmetric(cut []node.Link) bool {
	return !slices.ContainsFunc(cut, func(l node.Link) bool {
		return !slices.Contains(cut, node.Link{From: l.To, To: l.From})
	})
}

func TestEveryPartitionIsWellFormed(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		r, v := aRun(t)
		f := planPartition(r, v, rapid.SampledFrom(partitionVariants).Draw(t, "shape"), rapid.SampledFrom(partitionSelectors[:4]).Draw(t, "aim"))
		seen := map[node.Link]bool{}
		for _, l := range f.links {
			require.NotEqual(t, l.From, l.To)
			require.Subset(t, v.Nodes, []string{l.From, l.To})
			require.False(t, seen[l], "%v twice", l)
			seen[l] = true
		}
		require.Equal(t, f.variant != oneWay || len(f.links) == 0, symmetric(f.links))
		if f.sel == selector.Leader && len(v.Leaders) == 0 {
			require.Empty(t, f.links, "there is nobody to aim at")
		}
	})
}

// A partition by sites isolates one site (the leader's, if selected) and cuts no link within a site. Without sites
// there is no such fault.
func TestPartitionsAlongSites(t *testing.T) {
	nodes := node.Names(5)
	v := fault.View{Nodes: nodes, Up: nodes, Leaders: []string{"n4"}, Sites: [][]string{{"n1", "n2"}, {"n3", "n4"}, {"n5"}}}
	for range 100 {
		f := partition.New(bySites, selector.One).Next(aRand(), v)
		require.Contains(t, v.Sites, f.Nodes)
	}
	f := partition.New(bySites, selector.Leader).Next(aRand(), v)
	require.Equal(t, []string{"n3", "n4"}, f.Nodes)
	require.Len(t, f.Deeds[0].Links, 12)
	require.NotContains(t, f.Deeds[0].Links, node.Link{From: "n3", To: "n4"})
	v.Sites = nil
	require.Nil(t, partition.New(bySites, "").Next(aRand(), v))
	r := aRand()
	for range 100 {
		require.NotEqual(t, bySites, partition.New("", "").Next(r, v).Variant)
	}
}

func TestIsolationCutsAllLinks(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		r, v := aRun(t)
		f := planPartition(r, v, isolate, rapid.SampledFrom(partitionSelectors[:4]).Draw(t, "aim"))
		for _, n := range v.Nodes {
			if slices.Contains(f.nodes, n) {
				require.Equal(t, []string{n}, hears(v, f.links, n))
			} else {
				require.Equal(t, selector.Without(v.Nodes, f.nodes), hears(v, f.links, n))
			}
		}
	})
}

func TestHalvesAreAMinorityAndAMajority(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		r, v := aRun(t)
		sel := possible(v, rapid.SampledFrom(partitionSelectors[:4]).Draw(t, "aim"))
		f := planPartition(r, v, halves, sel)
		rest := selector.Without(v.Nodes, f.nodes)
		if len(v.Nodes) > 1 {
			require.NotEmpty(t, f.nodes)
		}
		if len(v.Nodes) > 2 && len(f.nodes) != len(rest) { // an even split has no majority
			require.Greater(t, len(rest), len(v.Nodes)/2)
		}
		for _, side := range [][]string{f.nodes, rest} {
			for _, n := range side {
				require.ElementsMatch(t, side, hears(v, f.links, n))
			}
		}
		if len(v.Leaders) > 0 && len(v.Nodes) > 1 && (sel == selector.Leader || sel == selector.Majority) {
			require.Equal(t, sel == selector.Leader, slices.Contains(f.nodes, v.Leaders[0]))
		}
	})
}

func TestHalvesOfAnEvenNumber(t *testing.T) {
	sizes := map[int]int{}
	v := fault.View{Nodes: node.Names(4), Up: node.Names(4), Leaders: []string{"n1"}}
	for seed := range uint64(400) {
		sizes[len(planPartition(rand.New(rand.NewPCG(seed, 1)), v, halves, selector.Leader).nodes)]++
	}
	require.Len(t, sizes, 2)
	require.InDelta(t, 300, sizes[2], 40)
	require.InDelta(t, 100, sizes[1], 40)
}

func TestMajoritiesRing(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		r, v := aRun(t)
		f := planPartition(r, v, majoritiesRing, selector.One)
		views := map[string]bool{}
		for _, n := range v.Nodes {
			heard := hears(v, f.links, n)
			require.Greater(t, len(heard), len(v.Nodes)/2)
			views[strings.Join(heard, " ")] = true
		}
		if len(v.Nodes) > 2 {
			require.Len(t, views, len(v.Nodes), "two nodes see the same majority")
			require.NotEmpty(t, f.links)
		}
	})
}

func TestBridgesReachBothSides(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		r, v := aRun(t)
		sel := possible(v, rapid.SampledFrom(partitionSelectors[:4]).Draw(t, "aim"))
		f := planPartition(r, v, bridge, sel)
		require.Len(t, f.nodes, 1)
		require.Equal(t, v.Nodes, hears(v, f.links, f.nodes[0]))
		if sel == selector.Leader && len(v.Leaders) > 0 {
			require.Equal(t, v.Leaders[:1], f.nodes)
		}
		for _, n := range selector.Without(v.Nodes, f.nodes) {
			if len(v.Nodes) > 2 {
				require.Less(t, len(hears(v, f.links, n)), len(v.Nodes), "%s hears everybody", n)
			}
		}
	})
}

func TestOneWayCutsAreOneWay(t *testing.T) {
	deaf, mute := 0, 0
	rapid.Check(t, func(t *rapid.T) {
		r, v := aRun(t)
		f := planPartition(r, v, oneWay, rapid.SampledFrom(partitionSelectors[:4]).Draw(t, "aim"))
		for _, l := range f.links {
			require.NotContains(t, f.links, node.Link{From: l.To, To: l.From})
			require.Equal(t, slices.Contains(f.nodes, f.links[0].To), slices.Contains(f.nodes, l.To), "all deaf or all mute")
		}
		if len(f.links) > 0 {
			if slices.Contains(f.nodes, f.links[0].To) {
				deaf++
			} else {
				mute++
			}
		}
	})
	require.NotZero(t, deaf)
	require.NotZero(t, mute)
}

// A swing gives the previous minority a majority by moving as few nodes as possible. A targeted leader ends up in the
// minority, and is hit only if it had a majority.
func TestSwingGivesTheMinorityAMajority(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		r, v := aRun(t)
		first := planPartition(r, v, rapid.SampledFrom([]string{isolate, halves}).Draw(t, "first"), selector.One)
		v.Active = []fault.Active{{Fault: fault.Fault{Deeds: []fault.Action{{Kind: "cut", Links: first.links}}}}}
		sel := possible(v, rapid.SampledFrom(partitionSelectors[:4]).Draw(t, "aim"))
		f := planPartition(r, v, swing, sel)
		losers := outvoted(v)
		switch {
		case len(losers) == 0:
			require.Equal(t, len(v.Nodes) == 1, len(f.links) == 0, "it is like halves")
			return
		case sel == selector.Leader && slices.Contains(losers, v.Leaders[0]):
			require.Empty(t, f.links, "another leader is waited for")
			return
		}
		require.ElementsMatch(t, first.nodes, losers)
		winners := slices.Concat(losers, f.nodes)
		require.Len(t, winners, len(v.Nodes)/2+1)
		for _, n := range v.Nodes {
			if slices.Contains(winners, n) {
				require.ElementsMatch(t, winners, hears(v, f.links, n))
			} else {
				require.ElementsMatch(t, selector.Without(v.Nodes, winners), hears(v, f.links, n))
			}
		}
		if len(v.Leaders) > 0 && (sel == selector.Leader || sel == selector.Majority) {
			require.Equal(t, sel == selector.Majority, slices.Contains(winners, v.Leaders[0]))
		}
	})
}
