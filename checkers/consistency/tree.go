package consistency

import (
	"context"
	"encoding/json"
	"fmt"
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
		coverage := treeCoverage{succeeded: make(map[verbUse]bool)}
		var err error
		if found, err = treeViolations(b, h, excuses, &coverage); err != nil {
			return checking.Result{Verdict: checking.Unknown, Why: err.Error()}
		}
		r := coverage.result(excuses)
		if coverage.sawParents {
			r.AnsweredRightly = []string{"tree/" + prose.Slug(checking.IndexRegression) + "/" + afterParentDelete}
		}
		return r
	})
	return checking.Combine(rest, found...)
}

// treeViolations returns the first violation of each kind, wrong answers first. It decodes one tree at a time, because
// decoded calls take twice the memory of the history.
func treeViolations(
	b *budget.Budget, h *history.History, excuses *excuse.Ledger, coverage *treeCoverage,
) ([]checking.Violation, error) {
	// The model asks about the time up to the end of a call, so that time stands for the call in the count.
	steady := func(from, to time.Duration) bool {
		rule, leader := excuse.NodeFault, excuses.LeaderAt(from)
		if leader == "" {
			rule = excuse.AnyFault
		}
		return !excuses.Excuses(-int(to), leader, from, to, rule, excuse.NearElection)
	}
	var wrong, regressions []checking.Violation
	roots, trees := treesOf(b, h)
	grouped := b.Used()
	for _, root := range roots {
		b.Release(b.Used() - grouped) // the previous tree
		calls, err := decodeTree(b, trees[root], excuses)
		if err != nil {
			return nil, err
		}
		if len(calls) == 0 || !b.Step(0) {
			continue
		}
		coverage.add(calls)

		v := coverage.check(b, calls, steady)
		if !b.Step(0) {
			break
		}
		if v != nil {
			wrong = checkutil.Group(wrong,
				checking.Violation{Result: checkutil.WithCaveat(h, wrongTreeAnswer(h, root, len(calls), v))})
			continue
		}
		for _, proof := range treecheck.Regressions(calls) {
			regressions = checkutil.Group(regressions, checking.Violation{Result: indexWentBack(h, root, len(calls), proof),
				Continued: true})
		}
	}
	return append(wrong, regressions...), nil
}

// afterParentDelete is the variant of a listing that overlooks the recursive delete of a shorter prefix.
const afterParentDelete = "after-parent-delete"

// check checks a tree. Until one needs a listing that takes account of the delete of a shorter prefix, it first assumes
// that none does.
func (t *treeCoverage) check(b *budget.Budget, calls []*treecheck.Call, steady treecheck.Steady) *treecheck.Violation {
	assume := func(overlooks bool) *treecheck.Violation {
		for _, call := range calls {
			call.OverlooksParents = overlooks
		}
		return treecheck.Check(b, calls, steady)
	}
	if !t.sawParents && assume(true) == nil {
		return nil
	}
	v := assume(false)
	t.sawParents = t.sawParents || v == nil && b.Step(0)
	return v
}

// treesOf returns the roots of the trees in the order of their first calls, and the calls on each.
func treesOf(b *budget.Budget, h *history.History) (roots []string, trees map[string][]history.Call) {
	trees = make(map[string][]history.Call)
	for op := range checkutil.Budgeted(b, checkutil.CallBytes, h.Calls()) {
		if !slices.Contains([]string{kvtree.FRead, kvtree.FWait, kvtree.FWrite, kvtree.FTxn, kvtree.FSession}, op.F()) {
			continue
		}
		root := kvtree.Root(op.Key())
		if trees[root] == nil {
			roots = append(roots, root)
		}
		trees[root] = append(trees[root], op)
	}
	return roots, trees
}

// decodeTree returns those calls on a tree that were answered or may have had an effect.
func decodeTree(b *budget.Budget, ops []history.Call, excuses *excuse.Ledger) (calls []*treecheck.Call, err error) {
	last := make(map[int]*treecheck.Call) // by process
	for op := range checkutil.Budgeted(b, checkutil.CallBytes, slices.Values(ops)) {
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
		calls = append(calls, c)
		if before := last[op.Process()]; before != nil && before.End == c.Begin {
			c.Previous = before
		}
		last[op.Process()] = c
		c.IgnoreIndex = c.Answer == nil || excuses.TombstonesGone(c.ID, calls[0].Begin, c.End)
		requireWakeup(excuses, c, op.Node())
	}
	return calls, nil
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
func requireWakeup(excuses *excuse.Ledger, c *treecheck.Call, node string) {
	patience := time.Duration(c.Request.Patience) * time.Millisecond
	if c.Request.After == 0 || patience <= maxWakeupDelay || c.End-c.Begin < patience ||
		c.Answer.Index > c.Request.After ||
		excuses.Excuses(c.ID, node, c.Begin, c.End, excuse.RecentFault, excuse.NearElection, excuse.BusyMachine) {
		return
	}
	c.Begin += patience - maxWakeupDelay
	c.IgnoreIndex = c.IgnoreIndex || len(c.Answer.Entries)+len(c.Answer.Keys) == 0
}

// verbUse is a verb, alone or in a transaction.
type verbUse struct {
	verb kvtree.Verb
	txn  bool
}

// treeCoverage counts what the calls on trees have tested.
type treeCoverage struct {
	trees, answers, refusals, blocking int
	wrote, read                        bool
	sawParents                         bool // see [treeCoverage.check]
	succeeded                          map[verbUse]bool
}

// add counts the calls on one tree.
func (t *treeCoverage) add(calls []*treecheck.Call) {
	t.trees++
	for _, c := range calls {
		if c.Answer == nil {
			continue
		}
		t.answers++
		if c.Answer.Refused() {
			t.refusals++
			continue
		}
		if c.Request.After > 0 {
			t.blocking++
		}
		t.wrote = t.wrote || c.Request.Writes()
		t.read = t.read || len(c.Answer.Entries) > 0
		for _, op := range c.Request.Ops {
			t.succeeded[verbUse{op.Verb, c.Request.Txn}] = true
		}
	}
}

// result is the result if there is no violation. It says which verbs have succeeded.
func (t *treeCoverage) result(excuses *excuse.Ledger) checking.Result {
	if !t.wrote || !t.read {
		return checking.Result{Reason: checking.TestedTooLittle,
			Why: "no key of a tree was both written and read: use --workload tree, or a " +
				"longer run"}
	}
	verbs := func(all []kvtree.Verb, txn bool) string {
		var did, never []string
		for _, v := range all {
			if t.succeeded[verbUse{v, txn}] {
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
	return checking.NewTally(t.answers, "answer", excuses.Take()).Passf(
		"%s in %s are linearizable (%d refused, %d to blocking queries); %s succeeded alone, and %s in transactions",
		prose.Count(t.answers, "answer"), prose.Count(t.trees, "tree"), t.refusals, t.blocking,
		verbs(kvtree.SingleVerbs(), false), verbs(kvtree.TxnVerbs(), true))
}
