package scheduler

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/harness/fault"
)

func promising(n int) fault.View {
	v := tappedView(n)
	v.MajorityServes = true
	return v
}

func TestEveryScenarioEndsWithAProbeOfAll(t *testing.T) {
	for _, c := range candidates(Catalogue{}, ledByN1(3), defaultRun) {
		_, probes := performProbing(t, c.scenario, 1, promising(3), true)
		require.Equal(t, promising(3).Nodes, probes[len(probes)-1])
		_, probes = performProbing(t, c.scenario, 1, ledByN1(3), true)
		require.Empty(t, probes, "the target makes no promise")
	}
}

func TestAScenarioThatIsCutShortProbesAMajority(t *testing.T) {
	for n := minNodes; n <= 7; n++ {
		all := candidates(builtIn(), tappedView(n), defaultRun)
		sizes := map[int]int{}
		for _, c := range append(all, candidate{row: row{scenario: splitVote}}) {
			for seed := range uint64(10) {
				_, probes := performProbing(t, cutShort(c.scenario), seed, promising(n), seed%4 > 0)
				sizes[len(probes[0])]++
			}
		}
		for size := range n {
			require.Equal(t, size > n/2, sizes[size] > 0, "%d of %d members", size, n)
		}
		require.Less(t, sizes[n], sizes[n/2+1], "a minority is seldom impossible")
	}
}

func TestAnOverdueElectionIsNotCuredByAHeal(t *testing.T) {
	_, probes := performProbing(t, staleLeader, 1, promising(3), false)
	require.Equal(t, [][]string{{"n2", "n3"}, {"n1", "n2", "n3"}}, probes)
}

func TestHardElectionsLeaveABareMajority(t *testing.T) {
	for _, s := range []scenario{slowSplitVote, unevenTerms} {
		for seed := range uint64(10) {
			_, probes := performProbing(t, s, seed, promising(5), true)
			require.Len(t, probes[0], 3)
			require.NotContains(t, probes[0], "n1")
		}
	}
}
