package coordination

import (
	"context"
	"fmt"

	"github.com/sunder-dev/sunder/checkers/checking"
	"github.com/sunder-dev/sunder/checkers/internal/budget"
	"github.com/sunder-dev/sunder/checkers/internal/checkutil"
	"github.com/sunder-dev/sunder/checkers/internal/prose"
	"github.com/sunder-dev/sunder/harness/history"
)

// mutex checks mutual exclusion: no two clients hold a lock, or lead, at the same time. A client holds a lock from the
// response that grants it until it calls release or learns that it lost the lock, even while it is paused or
// partitioned. Where the exact times are unknown, the shorter interval is used, so every reported overlap is real. The
// guarded resource is checked too: it must not accept a holder's write after a write of a later holder.
type mutex struct{ checking.Options }

func (c mutex) Check(ctx context.Context, h *history.History) checking.Result {
	return checkutil.Limited(ctx, c.Options, h, c.check)
}

func (mutex) check(b *budget.Budget, h *history.History) checking.Result {
	t, err := tenuresOf(b, h)
	if err != nil {
		return checking.Result{Verdict: checking.Unknown, Why: err.Error()}
	}
	r := checking.Result{Attach: checking.Attach(KindTenures, t)}
	if late, ok := t.late(); ok {
		after, by := t.All[late.after.Tenure], t.All[late.write.Tenure]
		r.Verdict, r.Ops = checking.Invalid, []int{by.Index, after.Index, late.after.Index, late.write.Index}
		r.Why = fmt.Sprintf("%s did not provide mutual exclusion: %s; %s acquired it at %s (token %d) and wrote, and then "+
			"the resource accepted a write of %s, at %s", prose.Quote(by.Lock), by.since(), after.who(),
			prose.Seconds(after.From), after.Token, by.who(), prose.Seconds(late.write.At))
		r.Findings = []checking.Finding{t.lateFinding(h, checking.Anomaly{Name: checking.DoubleHolder, Why: fmt.Sprintf(
			"%s wrote under %s at %s, after %s had acquired the lock at %s and written", by.who(), prose.Quote(by.Lock),
			prose.Seconds(late.write.At), after.who(), prose.Seconds(after.From))}, late)}
		return r
	}
	if len(t.Overlaps) > 0 {
		holder, next := t.All[t.Overlaps[0].Holder], t.All[t.Overlaps[0].Next]
		r.Verdict, r.Ops = checking.Invalid, []int{holder.Index, next.Index, holder.Last, next.Last}
		r.Why = fmt.Sprintf("two clients held %s at once: %s and %s; %s acquired it at %s (token %d)",
			prose.Quote(holder.Lock), holder.since(), holder.end(), next.who(), prose.Seconds(next.From), next.Token)
		r.Findings = []checking.Finding{overlapFinding(holder, next)}
		if more := len(t.Overlaps) - 1; more > 0 {
			r.Why += fmt.Sprintf("; that happened %s more", prose.Times(more))
		}
		return r
	}
	if why := t.noContention(); why != "" {
		r.Why = why
		return r.Because(checking.TestedTooLittle)
	}
	r.Verdict, r.Tally = checking.Valid, new(checking.NewTally(len(t.All), "tenure", nil))
	r.Why = fmt.Sprintf("clients held %s %s, and no lock was held by two at once; the resource accepted %s in the "+
		"order of their holders", prose.Count(len(t.locks()), "lock"), prose.Times(len(t.All)),
		prose.Count(len(t.Writes)-t.Refused, "write"))
	return r
}

// lateWrite is a write of a holder that was accepted after one of a later holder.
type lateWrite struct{ after, write GuardedWrite }

// late returns the first write that was accepted after a write of a later holder. Tenures are ordered by the responses
// to their acquires: with a correct lock, a holder that writes got its response before the next holder did.
func (t Tenures) late() (lateWrite, bool) {
	accepted := t.accepted()
	for _, lock := range t.locks() {
		var latest *GuardedWrite // a write of the latest tenure that has written
		for _, w := range accepted[lock] {
			if latest != nil && w.Tenure < latest.Tenure {
				return lateWrite{*latest, w}, true
			}
			if latest == nil || w.Tenure > latest.Tenure {
				latest = &w
			}
		}
	}
	return lateWrite{}, false
}
