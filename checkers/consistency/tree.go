package consistency

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/sunder-dev/sunder/checkers/checking"
	"github.com/sunder-dev/sunder/checkers/internal/budget"
	"github.com/sunder-dev/sunder/checkers/internal/checkutil"
	"github.com/sunder-dev/sunder/checkers/internal/excuse"
	"github.com/sunder-dev/sunder/checkers/internal/prose"
	"github.com/sunder-dev/sunder/checkers/internal/treecheck"
	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/history/kvtree"
)

// tree checks that the calls on each tree of keys are linearizable, refusals included; see package kvtree.
type tree struct{ checking.Options }

// Check implements [checking.Checker]. The violations that it has found count even if a later tree exceeds the limits.
func (c tree) Check(ctx context.Context, h *history.History) checking.Result {
	var found []checking.Violation
	rest := checkutil.Limited(ctx, c.Options, h, func(b *budget.Budget, h *history.History) checking.Result {
		excuses := excuse.For(h)
		trees, err := treesOf(b, h, excuses)
		if err != nil {
			return checking.Result{Verdict: checking.Unknown, Why: err.Error()}
		}
		found = treeViolations(b, h, trees, excuses)
		return treeCoverage(trees, excuses)
	})
	return checking.Combine(rest, found...)
}

// treeViolations returns the first violation of each kind, wrong answers first.
func treeViolations(
	b *budget.Budget, h *history.History, trees map[string][]*treecheck.Call, excuses *excuse.Ledger,
) []checking.Violation {
	// The model asks about the time up to the end of a call, so that time stands for the call in the count.
	steady := func(from, to time.Duration) bool {
		return !excuses.Excuses(-int(to), excuse.AnyNode, from, to, excuse.AnyFault, excuse.NearElection)
	}
	var wrong, regressions []checking.Violation
	roots := slices.SortedFunc(maps.Keys(trees), func(a, b string) int { return trees[a][0].ID - trees[b][0].ID })
	for _, root := range roots {
		calls := trees[root]
		v := treecheck.Check(b, calls, steady)
		if !b.Step(0) {
			break
		}
		if v != nil {
			wrong = checkutil.Group(wrong,
				checking.Violation{Result: checkutil.WithCaveat(h, wrongTreeAnswer(h, root, len(calls), v))})
		} else if proof := treecheck.Regression(calls); proof != nil {
			regressions = checkutil.Group(regressions, checking.Violation{Result: indexWentBack(h, root, len(calls), proof),
				Continued: true})
		}
	}
	return append(wrong, regressions...)
}

// treesOf returns the calls that were answered or may have had an effect, by the root of their tree.
func treesOf(b *budget.Budget, h *history.History, excuses *excuse.Ledger) (map[string][]*treecheck.Call, error) {
	trees := make(map[string][]*treecheck.Call)
	type client struct {
		root    string
		process int
	}
	last := make(map[client]*treecheck.Call)
	for op := range checkutil.Budgeted(b, checkutil.CallBytes, h.Calls()) {
		if !slices.Contains([]string{kvtree.FRead, kvtree.FWait, kvtree.FWrite, kvtree.FTxn, kvtree.FSession}, op.F()) {
			continue
		}
		asked, answered := op.Asked().Text(), op.Answer().Text()
		b.Reserve(3 * (len(asked) + len(answered))) // as structs
		c := &treecheck.Call{ID: op.Index(), Begin: op.Begin(), End: op.End()}
		if json.Unmarshal(asked, &c.Request) != nil || !wellFormed(c.Request) {
			return nil, fmt.Errorf("event %d is not a valid request of the workload tree", op.Index())
		}
		switch {
		case op.Kind() == history.OK || op.Kind() == history.Fail && op.Err() == history.Conflict:
			if json.Unmarshal(answered, &c.Answer) != nil || c.Answer == nil ||
				c.Answer.Refused() != (op.Kind() == history.Fail) {
				return nil, fmt.Errorf("the call at event %d has no valid answer", op.Index())
			}
		case op.Kind() == history.Fail || !c.Request.Writes() || c.Request.Ops[0].Verb == kvtree.CreateSession:
			continue // it had no effect, or made a session whose ID no client knows
		}
		root := kvtree.Root(op.Key())
		trees[root] = append(trees[root], c)
		caller := client{root, op.Process()}
		if before := last[caller]; before != nil && before.End == c.Begin {
			c.Previous = before
		}
		last[caller] = c
		c.IgnoreIndex = c.Answer == nil || excuses.TombstonesGone(c.ID, c.End-trees[root][0].Begin)
		requireWakeup(excuses, c)
	}
	return trees, nil
}

func wellFormed(r kvtree.Request) bool {
	verbs := kvtree.SingleVerbs()
	if r.Txn {
		verbs = kvtree.TxnVerbs()
	}
	return (len(r.Ops) == 1 || r.Txn && len(r.Ops) > 1) && (r.After == 0 || !r.Txn && !r.Writes()) &&
		!slices.ContainsFunc(r.Ops, func(op kvtree.Op) bool { return !slices.Contains(verbs, op.Verb) })
}

// requireWakeup shortens the interval of a blocking query that timed out while there was no fault: its answer must
// still have been current shortly before the timeout. The index of the whole store is exempt, as it wakes no query.
func requireWakeup(excuses *excuse.Ledger, c *treecheck.Call) {
	patience := time.Duration(c.Request.Patience) * time.Millisecond
	if c.Request.After == 0 || patience <= maxWakeupDelay || c.End-c.Begin < patience ||
		c.Answer.Index > c.Request.After ||
		excuses.Excuses(c.ID, excuse.AnyNode, c.Begin, c.End, excuse.RecentFault, excuse.NearElection, excuse.BusyMachine) {
		return
	}
	c.Begin += patience - maxWakeupDelay
	c.IgnoreIndex = c.IgnoreIndex || len(c.Answer.Entries)+len(c.Answer.Keys) == 0
}

// treeCoverage is the result if there is no violation. It says which verbs have succeeded.
func treeCoverage(trees map[string][]*treecheck.Call, excuses *excuse.Ledger) checking.Result {
	type use struct {
		verb kvtree.Verb
		txn  bool
	}
	succeeded := make(map[use]bool)
	var answers, refusals, blocking int
	var wrote, read bool
	for _, calls := range trees {
		for _, c := range calls {
			if c.Answer == nil {
				continue
			}
			answers++
			if c.Answer.Refused() {
				refusals++
				continue
			}
			if c.Request.After > 0 {
				blocking++
			}
			wrote, read = wrote || c.Request.Writes(), read || len(c.Answer.Entries) > 0
			for _, op := range c.Request.Ops {
				succeeded[use{op.Verb, c.Request.Txn}] = true
			}
		}
	}
	if !wrote || !read {
		return checking.Result{Reason: checking.TestedTooLittle,
			Why: "no key of a tree was both written and read: use --workload tree, or a " +
				"longer run"}
	}
	verbs := func(all []kvtree.Verb, txn bool) string {
		var did, never []string
		for _, v := range all {
			if succeeded[use{v, txn}] {
				did = append(did, string(v))
			} else {
				never = append(never, string(v))
			}
		}
		switch {
		case never == nil:
			return fmt.Sprintf("all %d verbs", len(all))
		case did == nil:
			return "no verb"
		case len(did) <= len(never):
			return "only " + prose.List(did)
		}
		return "all verbs but " + prose.List(never)
	}
	return checking.NewTally(answers, "answer", excuses.Take()).Passf(
		"%s in %s are linearizable (%d refused, %d to blocking queries); %s succeeded alone, and %s in transactions",
		prose.Count(answers, "answer"), prose.Count(len(trees), "tree"), refusals, blocking,
		verbs(kvtree.SingleVerbs(), false), verbs(kvtree.TxnVerbs(), true))
}
