package scheduler

import (
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/harness/fault"
	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/target"
)

// stalledRun is what a simulated run of a search has done.
type stalledRun struct {
	stalls, probes int
	lastStall      map[string]time.Duration // by member
	stalled        time.Duration            // the time during which any member was stalled
}

// runWithStalls plays a search in a cluster whose faults take effect at once, except that a stall needs catchAfter.
func runWithStalls(t *testing.T, v fault.View, catchAfter time.Duration) stalledRun {
	const length = 2 * time.Minute
	run := stalledRun{lastStall: map[string]time.Duration{}}
	s, r := Search(builtIn()).(*withStalls), rand.New(rand.NewPCG(v.Seed, 1))
	v.MajorityServes = true
	v.Statuses = map[string]history.Status{"n1": {}, "n2": {}, "n3": {}}
	armed := map[int]time.Duration{}
	for id := 0; v.Elapsed < length; id++ {
		v.Left = length - v.Elapsed
		for i, f := range v.Active {
			if isWaiting(f) && v.Elapsed >= armed[f.ID]+catchAfter {
				v.Active[i].Changing = false
				v.Active[i].Since = v.Elapsed
				run.stalls++
				run.lastStall[f.Fault.Nodes[0]] = v.Elapsed
			}
		}

		m := s.Next(r, v)
		if len(m.Probe) > 0 {
			run.probes++
			require.False(t, slices.ContainsFunc(v.Active, isStall), "a stall would void the probe")
		}
		v.Active = afterHealing(v, m.Heal).Active
		if m.Start != nil {
			f := fault.Active{ID: id, Fault: *m.Start, Since: v.Elapsed}
			if isStall(f) {
				f.Changing = true
				f.Since = 0
				armed[id] = v.Elapsed
				require.Equal(t, len(v.Avoid) > 0, strings.Contains(string(m.Start.Deeds[0].With), `"outside":"raft"`))
			}
			v.Active = append(v.Active, f)
		}
		wait := max(m.Wait, time.Millisecond)
		if slices.ContainsFunc(v.Active, func(f fault.Active) bool { return isStall(f) && !f.Changing }) {
			run.stalled += wait
		}
		v.Elapsed += wait
	}
	return run
}

func TestStallsGoAlongWithASearch(t *testing.T) {
	v := searchView(3)
	v.Seed = seedFor(onDefault)
	run := runWithStalls(t, v, 200*time.Millisecond)
	require.Greater(t, run.stalls, 20)
	require.Greater(t, run.probes, 3)
	for turn := range uint64(20) {
		other := v
		other.Seed += turn * Turns
		stalled := runWithStalls(t, other, 200*time.Millisecond).stalled
		require.Less(t, stalled.Minutes()/2, 2.2*stalledShare, "about half of the run is free of them")
	}

	idle := runWithStalls(t, v, time.Hour)
	require.Greater(t, idle.probes, 3, "stalls that wait are withdrawn for a probe")

	v.Avoid = []string{target.StalledGoroutines}
	require.Positive(t, runWithStalls(t, v, 200*time.Millisecond).stalls)
}

func TestNoStallDelaysAStartWithAKnownBug(t *testing.T) {
	v := searchView(3)
	v.Seed = seedFor(onDefault)
	v.Elapsed = time.Second
	v.Statuses = nil // all members have just restarted
	arm := func() *fault.Fault {
		s := Search(builtIn()).(*withStalls)
		r := rand.New(rand.NewPCG(1, 1))
		s.inner.Next(r, v) // stalls begin when the search has chosen its focus
		return s.arm(r, v, nil)
	}
	require.NotNil(t, arm())

	v.Avoid = []string{target.SlowStart}
	require.Nil(t, arm())

	v.Statuses = map[string]history.Status{"n2": {}}
	require.Equal(t, []string{"n2"}, arm().Nodes)
}

func TestNoStallDeposesALeaderThatIsKept(t *testing.T) {
	v := searchView(3)
	v.Seed = seedFor(onMishaps)
	run := runWithStalls(t, v, 200*time.Millisecond)
	require.Positive(t, run.stalls)
	require.NotContains(t, run.lastStall, "n1")
	require.Greater(t, run.lastStall["n2"], time.Minute, "a follower is stalled among mishaps too")
}
