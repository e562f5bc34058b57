package scheduler

import (
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/harness/capability"
	"github.com/sunder-dev/sunder/harness/fault"
	"github.com/sunder-dev/sunder/harness/node"
	"github.com/sunder-dev/sunder/harness/target"
)

// bystander is a scheduler that injects nothing, and remembers its unit of time.
type bystander struct {
	swarm
	unit time.Duration
}

func (b *bystander) Next(_ *rand.Rand, v fault.View) fault.Move {
	b.unit = electionTimeout(v)
	return fault.Move{Wait: time.Second}
}

// simulate lets an adaptive scheduler direct three nodes. When n2, the leader, is cut off, writes stop until n3 takes
// over. It returns the inner scheduler's unit of time, and how long each fault lasted.
func simulate(knowsLeaders bool, failover, length time.Duration) (unit time.Duration, holds []time.Duration) {
	inner := &bystander{}
	a, r, v := &adaptive{Catalogue: builtIn(), inner: inner}, aRand(), ledByN1(3)
	v.Adapt, v.Timing, v.Leaders, v.Events = true, nil, nil, map[fault.Trigger]uint64{}
	v.Can = []capability.Name{capability.LinkCut, capability.NodePause}
	if knowsLeaders {
		v.Can = append(v.Can, capability.Leader)
	}
	leader := "n2"
	for v.Elapsed = time.Second; v.Elapsed < length; {
		cut := len(v.Active) > 0 && leader == "n2" && slices.Contains(v.Active[0].Fault.Nodes, leader)
		if cut && v.Elapsed-v.Active[0].Since >= failover {
			leader, cut = "n3", false
		}
		if !cut {
			v.Events[acknowledged]++
		}
		v.Left = length - v.Elapsed
		if knowsLeaders {
			v.Leaders = []string{leader}
		}
		m := a.Next(r, v)
		if len(m.Heal) > 0 {
			holds, v.Active = append(holds, v.Elapsed-v.Active[0].Since), nil
		}
		if m.Start != nil {
			v.Active = []fault.Active{{ID: len(holds), Fault: *m.Start, Since: v.Elapsed}}
		}
		v.Elapsed += m.Wait
	}
	return inner.unit, holds
}

func TestFaultsScaleWithTheFailoverTime(t *testing.T) {
	for name, c := range map[string]struct {
		knowsLeaders           bool
		failover, length, want time.Duration
	}{
		"known leader":   {true, 3 * time.Second, 5 * time.Minute, 2 * time.Second},
		"unknown leader": {false, 3 * time.Second, 5 * time.Minute, 2 * time.Second},
		"fast":           {true, 300 * time.Millisecond, time.Minute, 200 * time.Millisecond},
		"short run":      {true, 3 * time.Second, 20 * time.Second, time.Second},
		"fixed leader":   {true, time.Hour, time.Minute, defaultElection},
		"no outage":      {false, 0, time.Minute, defaultElection},
	} {
		unit, _ := simulate(c.knowsLeaders, c.failover, c.length)
		require.InEpsilon(t, c.want, unit, 0.05, name)
	}
}

func TestLongFaultsTakeTheirShare(t *testing.T) {
	_, holds := simulate(true, time.Second, time.Hour)
	var total time.Duration
	for _, held := range holds[1:] { // the first is the measurement
		require.Greater(t, held, target.LongFault)
		require.LessOrEqual(t, held, maxLong+time.Second)
		total += held
	}
	require.InDelta(t, longShare, total.Hours(), 0.03)
}

// A leader that keeps its lease in another role's nodes is deposed only if it is cut off from them too.
func TestCutsIncludeTheNodesOfRoles(t *testing.T) {
	v := ledByN1(3)
	v.Adapt, v.Timing, v.Companions, v.Elapsed, v.Left = true, nil, []string{"etcd-1", "c1"}, time.Second, time.Hour
	v.Can = []capability.Name{capability.LinkCut, capability.Leader}
	v.Events = map[fault.Trigger]uint64{}
	a := &adaptive{Catalogue: builtIn(), inner: &bystander{}}
	var first *fault.Fault
	for ; first == nil && v.Elapsed < time.Minute; v.Elapsed += pollInterval {
		v.Events[acknowledged]++
		first = a.Next(aRand(), v).Start
	}
	for _, f := range []*fault.Fault{first, mute.fault(a.Catalogue, aRand(), v, []string{"n1"})} {
		require.Contains(t, f.Deeds[0].Links, node.Link{From: "n1", To: "etcd-1"})
		require.NotContains(t, f.Deeds[0].Links, node.Link{From: "n1", To: "c1"}, "it is a client")
	}
}
