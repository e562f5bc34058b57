package sunder

import (
	"slices"

	"github.com/sunder-dev/sunder/harness"
	"github.com/sunder-dev/sunder/harness/fault"
	"github.com/sunder-dev/sunder/harness/target"
	"github.com/sunder-dev/sunder/harness/workload"
)

// adaptiveMinRate replaces [variableLoadMinRate] for a [target.Adaptive] target, whose load may be very light.
const adaptiveMinRate = 1

// prepareLongFaults records that a test may have long faults, and lets its workloads read often enough to see a write
// that is repeated after one.
func prepareLongFaults(t *harness.Test) {
	directed := slices.ContainsFunc(t.Lanes, func(l fault.Stream) bool { return l.Direct != nil })
	t.About.LongFaults = directed && target.Adapts(t.Target)
	if !t.About.LongFaults {
		return
	}
	if w, ok := t.Workload.(workload.ReadBooster); ok {
		t.Workload = w.ReadingMore()
	}
	t.Workloads = slices.Clone(t.Workloads)
	for i, named := range t.Workloads {
		if w, ok := named.Workload.(workload.ReadBooster); ok {
			t.Workloads[i].Workload = w.ReadingMore()
		}
	}
}
