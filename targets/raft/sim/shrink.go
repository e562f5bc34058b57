package sim

import (
	"cmp"
	"context"

	"github.com/sunder-dev/sunder/checkers/ddmin"
)

// Shrink minimizes a failing run. It looks for options under which the seed violates the same property with fewer
// nodes, a reliable network, and a minimal set of faults and calls. It returns them with the smaller run's violation,
// which is nil if the seed passes under o.
func Shrink(ctx context.Context, seed uint64, o Options) (Options, *Violation) {
	first := Run(seed, o)
	if first == nil {
		return o, nil
	}
	breaks := func(o Options) bool {
		v := Run(seed, o)
		return v != nil && v.Property == first.Property
	}
	o.Nodes = cmp.Or(o.Nodes, defaultNodes)
	smaller := o
	smaller.Steps = simulate(seed, o).now // a smaller cluster gets only as many steps as the failing run took
	for smaller.Nodes = 1; smaller.Nodes < o.Nodes; smaller.Nodes++ {
		if breaks(smaller) {
			o = smaller
			break
		}
	}
	smaller = o
	smaller.Reliable = true
	if breaks(smaller) {
		o = smaller
	}
	// Omitting an event does not change the others, so their numbers are stable.
	w := simulate(seed, o)
	o.Steps = max(w.now, 1)
	without := func(keep []int) Options {
		few := o
		few.Without = make(map[int]bool)
		for i := range w.events {
			few.Without[i+1] = true
		}
		for _, i := range keep {
			delete(few.Without, i+1)
		}
		return few
	}
	o = without(ddmin.Minimize(ctx, w.events, func(keep []int) bool { return breaks(without(keep)) }))
	o.Trace = true
	return o, Run(seed, o)
}
