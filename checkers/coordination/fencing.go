package coordination

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"github.com/sunder-dev/sunder/checkers/checking"
	"github.com/sunder-dev/sunder/checkers/internal/budget"
	"github.com/sunder-dev/sunder/checkers/internal/checkutil"
	"github.com/sunder-dev/sunder/checkers/internal/prose"
	"github.com/sunder-dev/sunder/harness/history"
)

// fencing checks that fencing tokens protect the resource that a lock guards. The resource never accepts a write with a
// lower token than one that it accepted before. No two tenures have the same token. A client that requests the lock
// after another one got it receives a higher token. Two clients may still believe that they hold the lock at the same
// time: no lease-based lock can prevent that if a client is paused (see mutex).
type fencing struct{ checking.Options }

func (c fencing) Check(ctx context.Context, h *history.History) checking.Result {
	return checkutil.Limited(ctx, c.Options, h, c.check)
}

func (fencing) check(b *budget.Budget, h *history.History) checking.Result {
	t, err := tenuresOf(b, h)
	if err != nil {
		return checking.Result{Verdict: checking.Unknown, Why: err.Error()}
	}
	r := checking.Result{Attach: checking.Attach(KindTenures, t)}
	if why, late := findStaleToken(t); why != "" {
		holder, next := t.All[late.write.Tenure], t.All[late.after.Tenure]
		r.Verdict, r.Why, r.Ops = checking.Invalid, why, []int{holder.Index, next.Index, late.after.Index, late.write.Index}
		r.Findings = []checking.Finding{t.lateFinding(h, checking.Anomaly{Name: checking.StaleToken, Why: fmt.Sprintf(
			"the resource accepted a write of %s with token %d at %s, after one with token %d", holder.who(),
			late.write.Token, prose.Seconds(late.write.At), late.after.Token)}, late)}
		return r
	}
	for _, find := range []func(Tenures) (string, Tenure, Tenure){findDuplicateToken, findLowerToken} {
		if why, first, next := find(t); why != "" {
			r.Verdict, r.Why, r.Ops = checking.Invalid, why, []int{first.Index, next.Index}
			r.Findings = []checking.Finding{tokenFinding(first, next)}
			return r
		}
	}
	switch why := t.noContention(); {
	case why != "":
		r.Why = why
		return r.Because(checking.TestedTooLittle)
	case len(t.Writes) == 0:
		r.Why = "nothing was ever written to the guarded resource, so no token was checked"
		return r.Because(checking.TestedTooLittle)
	}
	r.Verdict, r.Tally = checking.Valid, new(checking.NewTally(len(t.All), "tenure", nil))
	r.Why = fmt.Sprintf("clients held %s %s, each time with a higher token; the resource accepted %s, none with an "+
		"outdated token", prose.Count(len(t.locks()), "lock"), prose.Times(len(t.All)),
		prose.Count(len(t.Writes)-t.Refused, "write"))
	switch n := len(t.Overlaps); {
	case n > 0:
		r.Why += fmt.Sprintf("; %s a client still believed that it held a lock that another client had acquired (for up to "+
			"%s); the resource refused %s of former holders", prose.Times(n), prose.Seconds(t.longest()),
			prose.Count(t.Refused, "write"))
	case t.Refused > 0:
		r.Why += fmt.Sprintf("; it refused %s of former holders", prose.Count(t.Refused, "write"))
	default:
		r.Why += "; no former holder wrote, so no write had to be refused"
	}
	return r
}

// findStaleToken finds a write that was accepted after one with a higher token.
func findStaleToken(t Tenures) (why string, late lateWrite) {
	accepted := t.accepted()
	for _, lock := range t.locks() {
		var highest *GuardedWrite
		for _, w := range accepted[lock] {
			if highest != nil && w.Token < highest.Token {
				return fmt.Sprintf("the resource accepted a stale write: %s wrote to %s with token %d at %s, after %s had written "+
					"with token %d", t.All[w.Tenure].who(), prose.Quote(lock), w.Token, prose.Seconds(w.At),
					t.All[highest.Tenure].who(), highest.Token), lateWrite{*highest, w}
			}
			if highest == nil || w.Token > highest.Token {
				highest = &w
			}
		}
	}
	return "", late
}

// findDuplicateToken finds two tenures with the same token.
func findDuplicateToken(t Tenures) (why string, earlier, later Tenure) {
	type key struct {
		lock  string
		token uint64
	}
	seen := make(map[key]Tenure)
	for _, one := range t.All {
		k := key{one.Lock, one.Token}
		if first, ok := seen[k]; ok {
			return fmt.Sprintf("a token was given twice: %s, and so did %s from %s, so fencing cannot tell them apart",
				first.since(), one.who(), prose.Seconds(one.From)), first, one
		}
		seen[k] = one
	}
	return "", earlier, later
}

// findLowerToken finds a tenure that was requested after another one had begun, but has a lower token.
func findLowerToken(t Tenures) (why string, earlier, later Tenure) {
	byLock := make(map[string][]Tenure)
	for _, one := range t.All {
		byLock[one.Lock] = append(byLock[one.Lock], one)
	}
	for _, lock := range t.locks() {
		all := byLock[lock]
		asked := slices.SortedStableFunc(slices.Values(all), func(a, b Tenure) int { return cmp.Compare(a.Asked, b.Asked) })
		began, highest := 0, -1 // indices into all, which is sorted by start
		for _, one := range asked {
			for ; began < len(all) && all[began].From < one.Asked; began++ {
				if highest < 0 || all[began].Token > all[highest].Token {
					highest = began
				}
			}
			if highest >= 0 && one.Token < all[highest].Token {
				first := all[highest]
				return fmt.Sprintf("a later holder has a lower token: %s; %s asked for it at %s and got token %d, so the "+
						"resource refuses its writes", first.since(), one.who(), prose.Seconds(one.Asked), one.Token),
					first, one
			}
		}
	}
	return "", earlier, later
}
