package harness

import (
	"fmt"
	"slices"

	"github.com/sunder-dev/sunder/harness/capability"
	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/node"
	"github.com/sunder-dev/sunder/harness/target"
)

// plannedFailovers returns the failovers of a test whose only source of faults guarantees them.
func (t *Test) plannedFailovers() []history.PlannedFailover {
	oneStream := len(t.Lanes) == 1 && t.Schedule == nil && t.Interactive == nil
	if !oneStream || !t.Lanes[0].Failovers {
		return nil
	}
	return []history.PlannedFailover{
		{Kind: history.LeaderPartition, Obstacle: t.failoverObstacle(capability.LinkCut)},
		{Kind: history.LeaderCrash, Obstacle: t.failoverObstacle(capability.NodeKill)},
	}
}

// failoverObstacle says what rules out a failover whose fault needs a capability, or returns "".
func (t *Test) failoverObstacle(need capability.Name) string {
	switch {
	case t.Nodes < 3:
		return "it needs three nodes"
	case t.lack(need) != "":
		return t.lack(need)
	case t.TimeLimit < history.FailoverTimeLimit:
		return fmt.Sprintf("it is guaranteed only with a time limit of %v or more", history.FailoverTimeLimit)
	}
	return ""
}

// lack says why faults cannot use a capability of fleets, or returns "".
func (t *Test) lack(need capability.Name) string {
	switch can := t.Fleet.Can(); {
	case !slices.Contains(can, need):
		return fmt.Sprintf("the fleet lacks %s", need)
	case !slices.Contains(target.CapabilitiesOn(can, t.Target), need):
		return fmt.Sprintf("the target excludes %s", need)
	}
	return ""
}

func (t *Test) ruledOut() []history.RuledOut {
	if f, ok := t.Fleet.(node.LimitedFleet); ok {
		return f.RuledOut()
	}
	return nil
}

// optionalLeftOut returns the optional faults that the test lacks a capability for, unless the fleet says why itself.
func (t *Test) optionalLeftOut() (all []history.RuledOut) {
	for _, l := range t.Lanes {
		need := l.Optional.Need
		explained := slices.ContainsFunc(t.ruledOut(), func(r history.RuledOut) bool {
			return slices.Contains(r.Capabilities, string(need))
		})
		if need != "" && !explained && t.lack(need) != "" {
			all = append(all, history.RuledOut{
				Faults: l.Optional.Faults, Capabilities: []string{string(need)}, Why: t.lack(need), ByChoice: true,
			})
		}
	}
	return all
}

// withCause adds to the error about a missing capability why the fleet lacks it.
func (t *Test) withCause(err error) error {
	demanded := func(name string) bool { return t.demands(capability.Name(name)) }
	for _, r := range t.ruledOut() {
		if err != nil && slices.ContainsFunc(r.Capabilities, demanded) {
			err = fmt.Errorf("%w: %s", err, r.Why)
		}
	}
	return err
}
