package scheduler

import (
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/harness/capability"
	"github.com/sunder-dev/sunder/harness/fault"
	"github.com/sunder-dev/sunder/harness/history"
)

// An electingCluster exists only as a view. It replaces a leader that has been down or cut off for two timeouts.
type electingCluster struct {
	election    time.Duration
	leaderless  bool
	unconfirmed int           // how many of the required faults have no effect
	noElections time.Duration // until when the leader is never replaced
	service     bool          // it is a user's service that can change its members
}

// run plays 28 seconds of faults. It returns when each required fault that led to a failover began, by family,
// and when the partition of a follower and a replacement did.
func (c electingCluster) run(t *testing.T, seed uint64) map[string]time.Duration {
	w := &player{swarm: newSwarm(builtIn())}
	r := rand.New(rand.NewPCG(seed, 1))
	v := ledByN1(3 + int(seed%3))
	v.Timing = &history.Timing{Election: c.election}
	v.LogKept = 100
	v.Lease = 2 * time.Second
	v.Failovers = []history.FailureKind{history.LeaderPartition, history.LeaderCrash}
	if c.service {
		v.Adapt = true
		v.LogKept = 0 // otherwise the follower would go on to lead
	}
	if c.leaderless {
		v.Can = capability.Missing(v.Can, []capability.Name{capability.Leader})
	}

	completed := map[string]time.Duration{}
	required := map[int]string{}
	lead := "n1"
	var writes uint64
	var heard time.Duration
	var rushed string
	for id := 0; v.Elapsed < 28*time.Second; id++ {
		var impact history.Impact
		for _, f := range v.Active {
			if !f.Unconfirmed {
				impact = impact.And(w.swarm.impact(f.Fault.Deeds...))
			}
		}
		down := func(n string) bool { return slices.Contains(impact.Down, n) }
		v.Up = slices.DeleteFunc(slices.Clone(v.Nodes), down)
		able := slices.DeleteFunc(slices.Clone(v.Up), func(n string) bool { return impact.CutOff(n, v.Nodes) })
		if slices.Contains(able, lead) {
			heard = v.Elapsed
			writes++
		} else if len(able) > len(v.Nodes)/2 && v.Elapsed > max(heard+2*c.election, c.noElections) {
			lead = able[0]
		}

		v.Leaders = nil
		if !c.leaderless && !down(lead) {
			v.Leaders = []string{lead}
		}
		v.Statuses = map[string]history.Status{}
		for _, n := range v.Up {
			v.Statuses[n] = history.Status{}
		}
		v.Events = map[fault.Trigger]uint64{acknowledged: writes}
		v.Left = 28*time.Second - v.Elapsed

		m := w.Next(r, v)
		for _, f := range v.Active {
			if required[f.ID] != "" && slices.Contains(m.Heal, f.ID) && !f.Unconfirmed &&
				(c.leaderless || f.Fault.Nodes[0] != lead || f.Fault.Family == "replace" || f.Fault.Family == "power") {
				require.NotContains(t, completed, required[f.ID], "once is enough")
				completed[required[f.ID]] = f.Since
			}
		}
		v = afterHealing(v, m.Heal)
		if m.Rush != "" {
			rushed = m.Rush
		}
		if m.Start != nil {
			f := fault.Active{ID: id, Fault: *m.Start, Since: v.Elapsed}
			if w.playing != nil && w.candidate == nil {
				require.Empty(t, v.Active)
				required[id] = f.Fault.Family
				switch w.required.current.role {
				case follower:
					required[id] = follower
					require.True(t, c.leaderless || f.Fault.Nodes[0] != lead)
				case all:
					require.ElementsMatch(t, v.Nodes, f.Fault.Nodes)
				case leader:
					require.True(t, c.leaderless || f.Fault.Nodes[0] == lead && rushed == lead)
				}
				f.Unconfirmed = len(required) <= c.unconfirmed
			}
			v.Active = append(v.Active, f)
		}
		v.Elapsed += min(m.Wait, 100*time.Millisecond)
	}
	return completed
}

func TestEverySeedHasBothFailoversAPowerFailureAndAFollowerPartition(t *testing.T) {
	for name, c := range map[string]electingCluster{
		"fast":        {election: 100 * time.Millisecond},
		"medium":      {election: 400 * time.Millisecond},
		"slow":        {election: time.Second},
		"very slow":   {election: 2 * time.Second},
		"leaderless":  {election: defaultElection, leaderless: true},
		"unconfirmed": {election: 300 * time.Millisecond, unconfirmed: 3},
		"no election": {election: 150 * time.Millisecond, noElections: 15 * time.Second},
	} {
		t.Run(name, func(t *testing.T) {
			crashFirst := map[bool]bool{}
			for seed := range uint64(15) {
				began := c.run(t, seed)
				require.Len(t, began, 4, "seed %d", seed)
				require.Contains(t, began, "power", "seed %d", seed)
				crashFirst[began["kill"] < began["partition"]] = true
			}
			require.Len(t, crashFirst, 2, "the seed decides the order")
		})
	}
}

func TestEverySeedReplacesAMemberOfAService(t *testing.T) {
	for _, election := range []time.Duration{100 * time.Millisecond, 400 * time.Millisecond, time.Second} {
		for seed := range uint64(15) {
			began := electingCluster{election: election, service: true}.run(t, seed)
			require.Contains(t, began, "replace", "seed %d", seed)
			require.Len(t, began, 5, "seed %d", seed)
		}
	}
}

func TestOnlyDefaultRunsOfAServiceMustReplaceAMember(t *testing.T) {
	for name, change := range map[string]func(*player, *fault.View){
		"a search":          func(w *player, _ *fault.View) { w.focus = onDefault },
		"a built-in server": func(_ *player, v *fault.View) { v.Adapt = false },
		"two members":       func(_ *player, v *fault.View) { v.Nodes = v.Nodes[:2] },
		"no such requests": func(_ *player, v *fault.View) {
			v.Can = capability.Missing(v.Can, []capability.Name{capability.ReplaceMember})
		},
	} {
		w := &player{swarm: newSwarm(builtIn())}
		v := ledByN1(3)
		v.Adapt = true
		require.True(t, w.mustReplace(v))
		change(w, &v)
		require.False(t, w.mustReplace(v), name)
	}
}
