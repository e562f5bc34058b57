package scheduler

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/harness/capability"
	"github.com/sunder-dev/sunder/harness/fault"
	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/target"
)

// Whatever a run is playing, the fault of a trigger follows soon after the run has begun to aim at it.
func TestATriggerIsProvokedSoon(t *testing.T) {
	const from, soon = time.Minute, 15 * time.Second
	for trigger, want := range map[string]struct {
		family, role string
		times        int
	}{
		target.LostName + "*.db":   {"power", follower, 1},
		target.StalledGoroutines:   {"freeze", oldLeader, 1},
		target.RepeatedTransfers:   {"move-leader", leader, 3},
		history.FollowerDiskErrors: {"disk-error", follower, 1},
	} {
		w, r, v := &player{swarm: newSwarm(builtIn())}, aRand(), ledByN1(3)
		v.Can = append(v.Can, capability.NodeFileNames)
		v.LogKept, v.Left, v.Avoid = 10, time.Hour, []string{trigger}
		times := 0
		for id := 0; v.Elapsed < from+soon; id++ {
			if v.Elapsed >= from {
				v.Avoid, v.Provoke = nil, []string{trigger}
			}
			v.Events = map[fault.Trigger]uint64{acknowledged: 2000 * uint64(id)}
			m := w.Next(r, v)
			v.Active = afterHealing(v, m.Heal).Active
			if f := m.Start; f != nil {
				v.Active = append(v.Active, fault.Active{ID: id, Fault: *f, Since: v.Elapsed})
				if v.Provoke != nil && f.Family == want.family && f.Selector == want.role {
					times++
				}
			}
			v.Elapsed += min(m.Wait, time.Second)
		}
		require.GreaterOrEqual(t, times, want.times, trigger)
		require.Equal(t, []string{trigger}, w.provoked, "it is planned once")
	}
}

func TestRequiredFailoversMakeRoomForDeferredTriggers(t *testing.T) {
	for defers, want := range map[bool]time.Duration{false: latestDue, true: latestDue / 8} {
		v := ledByN1(3)
		v.Left, v.Defers, v.Failovers = time.Minute, defers, []history.FailureKind{history.LeaderPartition}
		var q requiredFailovers
		q.plan(aRand(), v, false, true)
		require.Equal(t, want, q.pending[len(q.pending)-1].due)
	}
}

func TestAProvocationWaitsForTheRequiredFailovers(t *testing.T) {
	w, v := &player{swarm: newSwarm(builtIn())}, ledByN1(3)
	v.Left, v.Provoke, v.Failovers = time.Minute, []string{target.StalledGoroutines}, []history.FailureKind{history.LeaderCrash}
	w.Next(aRand(), v)
	require.Len(t, w.provocations, 1)
	require.Less(t, w.required.pending[0].due, latestDue/8)

	w.required.pending = nil
	w.Next(aRand(), v)
	require.Empty(t, w.provocations)
}

func TestASearchWithANarrowFocusKeepsToIt(t *testing.T) {
	v := ledByN1(3)
	v.Provoke = []string{target.StalledGoroutines}
	for focus, want := range map[focus]int{defaultRun: 1, onDefault: 1, onMishaps: 0, onRareScenarios: 0} {
		w := &player{swarm: newSwarm(builtIn()), focus: focus}
		w.planProvocations(aRand(), v)
		require.Len(t, w.provocations, want)
	}
}
