package consistency

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/sunder-dev/sunder/checkers/checking"
	"github.com/sunder-dev/sunder/checkers/internal/budget"
	"github.com/sunder-dev/sunder/checkers/internal/checkutil"
	"github.com/sunder-dev/sunder/checkers/internal/excuse"
	"github.com/sunder-dev/sunder/checkers/internal/prose"
	"github.com/sunder-dev/sunder/harness/history"
)

// eventual checks eventual consistency without lost writes. Reads may be stale, but return only values that were
// written. Once writes and faults have ended for the recovery time, all members return the same value of each key, and
// that value does not precede an acknowledged write.
//
// Such a store may order writes at different nodes in any way, even if they do not overlap in time, as Lamport clocks
// do. A value therefore precedes a write only if it is the initial one, if the write is a compare-and-set that
// expected it, or if the node of the write had returned or acknowledged it before, and has not restarted since.
type eventual struct{ checking.Options }

func (e eventual) Check(ctx context.Context, h *history.History) checking.Result {
	return checkutil.Limited(ctx, e.Options, h, e.check)
}

func (e eventual) check(b *budget.Budget, h *history.History) checking.Result {
	a, err := accessesOf(b, h, e.Initial)
	if err != nil {
		return checking.Unknownf("%v", err)
	}
	if _, violation := a.effective(); violation != nil {
		return *violation
	}
	notes := h.Notes()
	settled, bound := settledAt(a), excuse.RecoverWithin(notes)
	byKey := make([][]int, h.KeyIDs())
	for i, c := range a.all {
		if c.Kind() == history.OK {
			byKey[c.KeyID()] = append(byKey[c.KeyID()], i)
		}
	}
	excuses := excuse.For(h)
	var diverged *checking.Result
	keys, writes, unread := 0, 0, 0
	for _, calls := range byKey {
		n := slices.IndexFunc(calls, func(i int) bool { return a.all[i].Begin() >= settled })
		if n < 0 {
			unread += a.writes(calls)
			continue
		}
		final, first := calls[n:], a.all[calls[n]]
		if other := slices.IndexFunc(final, func(i int) bool { return a.all[i].saw != first.saw }); other >= 0 {
			if second := a.all[final[other]]; diverged == nil {
				diverged = new(a.violation(checking.NoConvergence,
					fmt.Sprintf("more than %s after the last write and the last heal, "+
						"%s returned %s for %s, and %s returned %s", bound, prose.Quote(first.Node()), a.text(first.saw),
						prose.Key(first.Key()), prose.Quote(second.Node()), a.text(second.saw)), final[0], final[other]))
			}
			continue
		}
		if proof := lostWrite(b, a, calls[:n], first.saw, excuses); proof != nil {
			lost := a.all[proof[len(proof)-1]]
			return a.violation(checking.LostWrite,
				fmt.Sprintf("%s acknowledged %s for %s at %s, but all final reads returned %s, "+
					"which precedes it", prose.Quote(lost.Node()), a.text(lost.wrote), prose.Key(lost.Key()),
					prose.Seconds(lost.End()), a.text(first.saw)), append(proof, final[0])...)
		}
		keys++
		writes += a.writes(calls[:n])
	}
	switch doubt := checkutil.NoCPU(h, settled-bound); {
	case diverged != nil && doubt != "":
		return checking.Unknownf("%s, but %s", diverged.Why, doubt).Because(checking.TestedTooLittle)
	case diverged != nil:
		return *diverged
	case writes == 0:
		return checking.Unknownf("no key with an acknowledged write was read once writes and faults had ended for %s "+
			"(--recover-timeout), so lost writes would not have been noticed", bound).Because(checking.TestedTooLittle)
	}
	r := checking.NewTally(writes, "acknowledged write", excuses.Take()).Passf(
		"the final reads of %s agree, and none of their %s was lost", prose.Count(keys, "key"),
		prose.Count(writes, "acknowledged write"))
	if unread > 0 {
		r.Why += fmt.Sprintf("; %d more went to keys outside the sample of the final reads", unread)
	}
	return r
}

// writes counts the writes among some accesses.
func (a *accesses) writes(calls []int) (n int) {
	for _, i := range calls {
		if a.all[i].wrote != none {
			n++
		}
	}
	return n
}

// settledAt returns the time by which the members must have converged, or [history.Never].
func settledAt(a *accesses) time.Duration {
	notes := a.h.Notes()
	var quiet time.Duration
	for _, f := range notes.Faults {
		quiet = max(quiet, f.Healed)
	}
	for _, c := range a.all {
		switch {
		case c.wrote == none:
		case c.End() == history.Never:
			quiet = max(quiet, c.Begin())
		default:
			quiet = max(quiet, c.End())
		}
	}
	bound := excuse.RecoverWithin(notes)
	return min(quiet, history.Never-bound) + bound
}

// lostWrite looks among the successful calls on a key for a write that the key's final version precedes. It returns
// that write, after the call that proves the order if one is needed, or nil.
func lostWrite(b *budget.Budget, a *accesses, calls []int, final int, excuses *excuse.Ledger) []int {
	known := map[string][]int{} // by node: the calls that returned or acknowledged the final version
	for _, i := range calls {
		switch c := a.all[i]; {
		case c.last() == final:
			known[c.Node()] = append(known[c.Node()], i)
		case c.wrote == none:
		case a.versions[final].value == "" || c.saw == final:
			return []int{i}
		default:
			for _, j := range slices.Backward(known[c.Node()]) {
				before := a.all[j]
				if b.Step(1) && !before.Precedes(c.Call) {
					continue
				}
				if excuses.Excuses(c.Index(), c.Node(), before.Begin(), c.End(), excuse.Restart) {
					break
				}
				return []int{j, i}
			}
		}
	}
	return nil
}
