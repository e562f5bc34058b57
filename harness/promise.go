package harness

import (
	"fmt"
	"slices"

	"github.com/sunder-dev/sunder/harness/capability"
	"github.com/sunder-dev/sunder/harness/internal/features"
	"github.com/sunder-dev/sunder/harness/target"
	"github.com/sunder-dev/sunder/harness/workload"
)

// PromisedWorkloads returns the test's workloads in the form that tests the target's promise. It returns an error if
// one of them would demand more than that. For sets, banks and counters, About.ConsistencyModel overrides the promise.
func (t *Test) PromisedWorkloads() ([]workload.Named, error) {
	all := slices.Clone(t.AllWorkloads())
	for i, named := range all {
		promise := t.promiseFor(named.Workload)
		if promise == "" || promise == target.Linearizable {
			continue
		}
		var relaxed workload.Workload
		if w, ok := named.Workload.(workload.Relaxable); ok {
			relaxed = w.ForPromise(promise, t.RecoverTimeout)
		}
		if w, ok := named.Workload.(workload.Transactional); ok && w.Isolates() && promise != target.Sequential &&
			promise != target.Eventual {
			relaxed = named.Workload
		}
		if relaxed == nil {
			return nil, fmt.Errorf("workload %s cannot test a target whose promise is %s", named.Name, promise)
		}
		all[i].Workload = relaxed
	}
	return all, nil
}

// promiseFor returns the promise that a workload's checkers will hold the target to, or "" if it states none.
func (t *Test) promiseFor(w workload.Workload) string {
	promise := features.Promise(t.Target)
	if promise != "" && t.About.ConsistencyModel != "" && slices.ContainsFunc(w.Needs(), func(c capability.Name) bool {
		return c == capability.Set || c == capability.Bank || c == capability.Counter
	}) {
		return t.About.ConsistencyModel
	}
	return promise
}

// fittedWorkloads returns the test's workloads in the form that suits the target's capabilities.
func (t *Test) fittedWorkloads() []workload.Named {
	all := slices.Clone(t.AllWorkloads())
	firstRangeTaken := false
	for i, named := range all {
		if w, ok := named.Workload.(workload.RangeSharer); ok {
			if firstRangeTaken {
				w.UseSecondRange()
			}
			firstRangeTaken = true
		}
		if w, ok := named.Workload.(workload.TargetFitter); ok {
			all[i].Workload = w.ForTarget(t.Target.Can())
		}
	}
	return all
}
