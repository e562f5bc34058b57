package doctor

import (
	"context"
	"slices"
	"strings"

	"github.com/sunder-dev/sunder/harness/capability"
	"github.com/sunder-dev/sunder/nemesis"
)

// basicFaults depend on the target file: on the arguments of a restart, the addresses and the processes. If only other
// faults break a system, the cause is probably in the system.
var basicFaults = []string{"kill", "partition", "pause"}

// tryFaults tries each family that a default run may choose, until the cluster does not recover from one.
func (t *Trial) tryFaults(ctx context.Context) error {
	v, err := t.Test.Interactive.View()
	if err != nil {
		return err
	}
	if slices.Contains(v.Can, capability.Leader) {
		t.Report(t.findLeader(ctx))
	}
	others := slices.DeleteFunc(t.Families.Names(), func(name string) bool { return slices.Contains(basicFaults, name) })
	for _, name := range slices.Concat(basicFaults, others) {
		f, ok := t.Families[name]
		if !ok || f.Unsafe || f.Explicit || len(capability.Missing(f.Needs(), v.Can)) > 0 {
			continue
		}
		s, recovered, err := t.tryFault(ctx, name, f)
		if err != nil || ctx.Err() != nil {
			return err
		}
		t.Report(s)
		if !recovered {
			break
		}
	}
	return nil
}

// findLeader checks that faults can select the leader.
func (t *Trial) findLeader(ctx context.Context) Step {
	return retry(ctx, callPatience, func() Step {
		if v, err := t.Test.Interactive.View(); err == nil && len(v.Leaders) > 0 {
			return Step{What: "leader", Understood: v.Leaders[0]}
		}
		return Step{What: "leader", Understood: "none", Problem: "expected a leader; check the fields status and claim"}
	})
}

// tryFault injects a fault, heals it, and waits until the cluster serves again.
func (t *Trial) tryFault(ctx context.Context, name string, f nemesis.Family) (s Step, recovered bool, err error) {
	selector := ""
	if slices.Contains(f.Selectors, "one") {
		selector = "one"
	}
	stream, err := t.Families.Pick(name, selector)
	if err != nil {
		return s, false, err
	}
	asked, unfit := t.Test.Interactive.Inject(stream, 0)
	if unfit != nil {
		//nolint:nilerr // the step reports it
		return Step{What: name, Understood: "not tried: " + unfit.Error(), Skipped: true}, true, nil
	}
	if _, err := t.Test.Interactive.Heal(); err != nil {
		return s, false, err
	}
	if s, unfinished := t.unfinishedReplacement(ctx); unfinished {
		return s, false, nil
	}
	s = retry(ctx, t.Test.RecoverTimeout, func() Step { return t.serves(ctx) })
	s.What = strings.TrimSpace(asked.Fault.Name() + " " + strings.Join(asked.Fault.Nodes, " "))
	switch {
	case s.Problem != "":
		s.Problem = "the cluster did not recover within " + t.Test.RecoverTimeout.String() + " (--timeout)"
		s.Bug = !slices.Contains(basicFaults, name)
		if s.Bug {
			s.Problem += " from this fault (" + f.About + "), or from a delayed effect of the one before it"
		} else {
			s.Problem += "; check the node logs, and the arguments of a restart"
		}
		return s, false, nil
	case asked.Unseen != nil:
		//nolint:nilerr // the step reports it
		return Step{What: s.What, Understood: "no effect was seen: " + asked.Unseen.Error(), Skipped: true}, true, nil
	case asked.Acknowledged:
		return Step{What: s.What, Understood: "acknowledged; the cluster still serves"}, true, nil
	}
	return Step{What: s.What, Understood: "confirmed and healed; the cluster serves again"}, true, nil
}

// serves checks that all members are ready, and that one accepts a write.
func (t *Trial) serves(ctx context.Context) Step {
	for _, n := range t.nodes {
		var s Step
		asking, cancel := t.traced(ctx, &s)
		err := t.Test.Target.Ready(asking, n)
		cancel()
		if err != nil {
			s.Understood, s.Problem = n.Name()+" is not ready: "+err.Error(), "expected it to be ready"
			return s
		}
	}
	return t.writeAnywhere(ctx, t.kinds()[0], &written{})
}
