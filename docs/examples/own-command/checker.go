package main

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/sunder-dev/sunder/checkers/checking"
	"github.com/sunder-dev/sunder/harness/history"
)

// sums is the checker. A sum must include every increment acknowledged before the read began. It may include only those
// that began before the read ended and did not definitely fail.
type sums struct{}

func (sums) Check(_ context.Context, h *history.History) checking.Result {
	var acknowledged, asked []time.Duration // sorted times
	for c := range h.Calls() {
		if c.F() != "add" || c.Kind() == history.Fail {
			continue
		}
		asked = append(asked, c.Begin())
		if c.Kind() == history.OK {
			acknowledged = append(acknowledged, c.End())
		}
	}
	slices.Sort(acknowledged)
	slices.Sort(asked)
	before := func(all []time.Duration, at time.Duration) int {
		n, _ := slices.BinarySearch(all, at)
		return n
	}
	checked := 0
	for c := range h.Calls() {
		if c.F() != "sum" || c.Kind() != history.OK {
			continue
		}
		said, ok := c.Answer().Numeral()
		if !ok {
			return checking.Unknownf("event %d: the sum is not a number", c.Index())
		}
		n := int(said)
		least, most := before(acknowledged, c.Begin()), before(asked, c.End())
		if n < least || n > most {
			return checking.Result{Verdict: checking.Invalid, Ops: []int{c.Index()}, Why: fmt.Sprintf(
				"at %.3f s, the sum was %d at %s, and from %d to %d is right", c.End().Seconds(), n, c.Node(), least, most)}
		}
		checked++
	}
	if checked == 0 || len(acknowledged) == 0 {
		return checking.Unknownf("no sum or no increment succeeded: a longer run may help")
	}
	return checking.NewTally(checked, "sum", nil).Passf("%d sums have all of %d increments", checked, len(acknowledged))
}
