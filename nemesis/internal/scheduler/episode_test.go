package scheduler

import (
	"math/rand/v2"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/harness/fault"
	"github.com/sunder-dev/sunder/harness/history"
)

// Durations scale with the election timeout. With a long timeout, much shorter faults and rests also occur.
func TestDirectorsScale(t *testing.T) {
	mean := func(unit time.Duration) (sum float64) {
		for seed := range uint64(50) {
			s := newSwarm(builtIn())
			e := s.newEpisode(rand.New(rand.NewPCG(seed, 1)), fault.View{Can: everything(), Timing: &history.Timing{Election: unit}})
			if !e.single { // it is not sparse
				sum += (e.holds["kill"] + e.rest).Seconds()
			}
		}
		return sum
	}
	require.InDelta(t, 2, mean(100*time.Millisecond)/mean(50*time.Millisecond), 0.01)
	require.Greater(t, mean(4*time.Second), 1.5*mean(time.Second))
	require.Less(t, mean(4*time.Second), 3.5*mean(time.Second))
}

// For any election timeout, some episodes have only single short faults, without slow links or rare families.
func TestSparseEpisodes(t *testing.T) {
	sparse := 0
	for seed := range uint64(300) {
		s := newSwarm(builtIn())
		e := s.newEpisode(rand.New(rand.NewPCG(seed, 1)), fault.View{Can: everything(), Timing: &history.Timing{Election: 10 * time.Second}})
		if !e.single {
			continue
		}
		sparse++
		require.Equal(t, 1, e.maxFaults)
		require.Zero(t, e.slow)
		require.Empty(t, e.rare)
		for _, hold := range e.holds {
			require.Less(t, hold, time.Second)
		}
	}
	require.InDelta(t, 150, sparse, 40)
}
