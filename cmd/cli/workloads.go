package cli

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/pflag"

	"github.com/sunder-dev/sunder/harness"
	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/workloads"
)

// workloadOwners returns the chosen workloads, as owners of options.
func (f *runFlags) workloadOwners() (owners []owner) {
	for name := range strings.SplitSeq(f.workload, ",") {
		owners = append(owners, owner{"workload", name})
	}
	return owners
}

// newWorkloads returns the chosen workloads.
func (f *runFlags) newWorkloads(
	target string, t harness.Target, flags *pflag.FlagSet,
) (chosen []harness.NamedWorkload, err error) {
	var checkers []string
	for name := range strings.SplitSeq(f.workload, ",") {
		w, err := f.newWorkload(name, target, t, flags)
		if err != nil {
			return nil, err
		}
		chosen = append(chosen, harness.NamedWorkload{Name: name, Workload: w})
		if judged, ok := w.(harness.Judged); ok {
			checkers = append(checkers, judged.Checkers()...)
		}
	}
	if checkers == nil {
		return chosen, nil
	}
	return chosen, f.check.appliesTo(checkers)
}

// newWorkload returns a workload, without compare-and-set if the target has none and no mix was asked for.
func (f *runFlags) newWorkload(
	workload, target string, t harness.Target, flags *pflag.FlagSet,
) (harness.Workload, error) {
	if _, err := find("workload", f.Workloads, workload); err != nil {
		return nil, fmt.Errorf("--workload: %w", err)
	}
	for {
		w, err := f.options.workloads[workload](f.seed)
		if err != nil {
			return nil, fmt.Errorf("workload %s: %w", workload, err)
		}
		err = harness.Fit("workload "+workload, w.Needs(), "target "+target, harness.ClientsCan(t))
		if err == nil {
			return w, nil
		}
		lacks, mix := harness.Lacks{}, flags.Lookup("mix")
		onlyCAS := errors.As(err, &lacks) && slices.Equal(lacks.What, []harness.Capability{harness.CAS})
		if !onlyCAS || mix == nil || mix.Changed {
			return nil, fmt.Errorf("--workload: %w", err)
		}
		if err := flags.Set("mix", workloads.WithoutCAS().String()); err != nil { // after that, it is given
			return nil, err
		}
	}
}

// clientsPerWorkload is how many more clients a default run has for each workload after the first.
const clientsPerWorkload = 6

// suitableWorkloads returns those of a target's default workloads that suit the flags that were given. The first
// always does.
func (f *runFlags) suitableWorkloads(list string, flags *pflag.FlagSet) []string {
	names := strings.Split(list, ",")
	if f.schedule != "" || flags.Changed("clients") && f.clients < clientsPerWorkload*len(names) {
		return names[:1]
	}
	lanes, _ := f.Nemeses.Parse(f.nemesis, f.hold, f.rest) // an error is reported when the faults are planned
	if !slices.ContainsFunc(lanes, func(l harness.Lane) bool { return slices.Contains(l.Needs(), harness.NodeClock) }) {
		return names
	}
	// Leases and locks are safe only if clocks agree.
	return append(names[:1:1], slices.DeleteFunc(names[1:], func(name string) bool {
		newWorkload, known := f.options.workloads[name]
		if !known {
			return false
		}
		w, err := newWorkload(f.seed)
		return err == nil && (slices.Contains(w.Needs(), harness.Lease) || slices.Contains(w.Needs(), harness.Lock))
	})...)
}

// viewOf returns the part of a history that belongs to a workload, or all of it if no workload is named.
func viewOf(h *history.History, workload string) (*history.History, error) {
	if workload == "" {
		return h, nil
	}
	for _, view := range h.ByWorkload() {
		if t, _ := view.Test(); t.Workload == workload {
			return view, nil
		}
	}
	t, _ := h.Test()
	if t.Workload == "" {
		return nil, errors.New("--workload: the history does not say which workloads it has")
	}
	return nil, fmt.Errorf("--workload: the history has no workload %q; it has %q", workload, t.Workload)
}
