package nemesis

import (
	"encoding/json"
	"math/rand/v2"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"github.com/sunder-dev/sunder/harness/capability"
	"github.com/sunder-dev/sunder/harness/fault"
	"github.com/sunder-dev/sunder/harness/node"
	"github.com/sunder-dev/sunder/nemesis/internal/selector"
)

func TestCanAct(t *testing.T) {
	for spec, fewest := range map[string]int{"partition": 2, "kill": 1, "pause@leader": 1, "mix": 1, "partition:bridge": 3, "partition:majorities-ring": 3, "kill@majority": 1} {
		streams, err := Default().Parse(spec, time.Second, time.Second)
		require.NoError(t, err)
		for n := 1; n <= 5; n++ {
			require.Equal(t, n >= fewest, fault.CanAct(streams[0].Nemesis, fault.Layout{Nodes: node.Names(n)}), "%s on %d", spec, n)
		}
	}
}

func TestTargetSelectionIsPure(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		_, v := aRun(t)
		seed := rapid.Uint64().Draw(t, "again")
		streams, err := Default().Parse("partition,kill,pause", time.Second, 0)
		require.NoError(t, err)
		first := streams[0].Nemesis.Next(rand.New(rand.NewPCG(seed, 1)), v)
		second := streams[0].Nemesis.Next(rand.New(rand.NewPCG(seed, 1)), v)
		require.Equal(t, first, second)
		if first != nil {
			_, err = json.Marshal(first)
			require.NoError(t, err)
		}
	})
}

func TestMixCoversAllVariantsAndSelectors(t *testing.T) {
	nodes := node.Names(5)
	v := fault.View{Nodes: nodes, Up: nodes, Leaders: nodes[:1], Sites: [][]string{nodes[:3], nodes[3:]}}
	r := rand.New(rand.NewPCG(1, 1))
	streams, err := Default().Parse("mix", time.Second, time.Second)
	require.NoError(t, err)
	seen := map[string]int{}
	off := isolated(nodes, "n4")
	for i := range 1000 {
		v.Active = nil
		if i%2 == 0 {
			v.Active = []fault.Active{{Fault: off}}
		}
		f := streams[0].Nemesis.Next(r, v)
		seen[f.Variant]++
		seen[f.Family+" "+f.Selector]++
	}
	for _, variant := range partitionVariants {
		require.NotZero(t, seen[variant], variant)
	}
	for _, sel := range anyNodes {
		require.NotZero(t, seen["kill "+sel], sel)
		require.NotZero(t, seen["pause "+sel], sel)
	}
}

// isolated is a partition that cuts off one node.
func isolated(nodes []string, node string) fault.Fault {
	links := selector.Around(fault.View{Nodes: nodes}, []string{node})
	return fault.Fault{Family: "partition", Nodes: []string{node}, Deeds: []fault.Action{{Kind: "cut", Links: links}}}
}

func TestParse(t *testing.T) {
	streams, err := Default().Parse("partition:halves@leader+kill@one,pause=100ms/0s", 2*time.Second, time.Second)
	require.NoError(t, err)
	require.Len(t, streams, 2)
	require.Equal(t, 2*time.Second, streams[0].Hold)
	require.Equal(t, time.Second, streams[0].Rest)
	require.Equal(t, "kill@one,pause", streams[1].Name)
	require.Equal(t, 100*time.Millisecond, streams[1].Hold)
	require.Zero(t, streams[1].Rest)

	streams, err = Default().Parse("none", time.Second, time.Second)
	require.NoError(t, err)
	require.Empty(t, streams)

	streams, err = Default().Parse("kill=500ms/1s/leader-elected+pause=1s/0s/write-acknowledged/300ms", time.Second, time.Second)
	require.NoError(t, err)
	require.Equal(t, "leader-elected", streams[0].When.String())
	require.Equal(t, "write-acknowledged/300ms", streams[1].When.String())

	for spec, needs := range map[string][]capability.Name{
		"kill": {capability.NodeKill}, "kill,unplug": {capability.NodeKill, capability.NodeUnplug}, "loss:half": {capability.LinkLoss},
		"unplug,mix": {capability.NodeUnplug, capability.LinkCut, capability.NodeKill, capability.NodePause},
		"mix":        {capability.LinkCut, capability.NodeKill, capability.NodePause},
	} {
		streams, err := Default().Parse(spec, time.Second, time.Second)
		require.NoError(t, err)
		require.ElementsMatch(t, needs, streams[0].Needs(), spec)
	}

	for spec, want := range map[string]string{
		"":                       "no nemesis is named",
		"earthquake":             `unknown nemesis "earthquake"; choose from ` + strings.Join(Default().Names(), ", "),
		"partition:square":       `partition has no variant "square"; choose from isolate`,
		"partition@nobody":       `partition has no target selector "nobody"`,
		"kill:halves":            "kill has no variant to choose",
		"kill=1s":                `timing "1s" is not of the form hold/rest`,
		"kill=1s/1s/soon":        `trigger "soon": unknown event`,
		"kill=1s/1s,pause=1s/1s": "a stream has one timing",
		"kill=1s/1s,pause":       "a stream has one timing",
		"kill=often/seldom":      "is not of the form hold/rest",
	} {
		_, err := Default().Parse(spec, time.Second, time.Second)
		require.ErrorContains(t, err, want, spec)
	}
}

func TestSchedulerSpecs(t *testing.T) {
	for spec, want := range map[string]string{
		"watch:fast": `random-faults has no variant "fast"`, "swarm=1s/1s": "swarm chooses its own timing",
		"watch,kill": "random-faults is a scheduler", "random-faults@leader": "random-faults is a scheduler",
	} {
		_, err := Default().Parse(spec, time.Second, time.Second)
		require.ErrorContains(t, err, want)
	}
	streams, err := Default().Parse("watch+kill@n1", time.Second, time.Second)
	require.NoError(t, err)
	require.Len(t, streams, 2)
}

func TestSchedulersChooseOnlySafeFamilies(t *testing.T) {
	for name, f := range Default() {
		_, offered := Default().catalogue().Families[name]
		require.Equal(t, !f.Unsafe && !f.Explicit, offered, name)
	}
}

// Every family makes faults only of actions that it has registered, with settings that they accept.
func TestFamiliesMakeValidFaults(t *testing.T) {
	families, nodes := Default(), node.Names(5)
	v := fault.View{
		Nodes: nodes, Up: nodes, Leaders: nodes[:1], Sites: [][]string{nodes[:3], nodes[3:]},
		OtherVersions: []string{"v2"}, Companions: []string{"c1"}, Holders: []string{"c1"},
	}
	for _, name := range families.Names() {
		streams, err := families.Parse(name, time.Second, time.Second)
		require.NoError(t, err, name)
		r, made := rand.New(rand.NewPCG(1, 1)), 0
		for range 100 {
			if f := streams[0].Nemesis.Next(r, v); f != nil {
				require.NoError(t, streams[0].Deeds.Check(*f, append(node.Names(5), "c1")), name)
				made++
			}
		}
		require.Positive(t, made, name)
	}
}
