package consistency

import (
	"bytes"
	"cmp"
	"context"
	"fmt"

	"github.com/sunder-dev/sunder/checkers/checking"
	"github.com/sunder-dev/sunder/checkers/internal/budget"
	"github.com/sunder-dev/sunder/checkers/internal/checkutil"
	"github.com/sunder-dev/sunder/checkers/internal/prose"
	"github.com/sunder-dev/sunder/harness/history"
)

// counter checks each read of a counter against bounds, as Jepsen does: it includes the adds that were acknowledged
// before it began, and at most those that were invoked before it ended. If no add is negative, it also includes what
// earlier reads have shown. Whether a value within the bounds is the sum of some adds is NP-complete, and not checked.
type counter struct {
	checking.Options
	model string // see [freshnessOf]
}

// amountCall is an add that may have taken effect, or a successful read.
type amountCall struct {
	history.Call
	amount int64
	read   bool
}

type counterCheck struct {
	audit
	budget  *budget.Budget
	fresh   *freshness
	initial int64

	reads, stale int
	moved        bool // a read differs from the initial value
}

func (k counter) Check(ctx context.Context, h *history.History) checking.Result {
	return checkutil.Limited(ctx, k.Options, h, k.check)
}

func (k counter) check(b *budget.Budget, h *history.History) checking.Result {
	initial, err := initialAmount(k.Options)
	if err != nil {
		return checking.Unknownf("%v", err)
	}
	c := &counterCheck{
		audit: newAudit(h, "counter", "Count minus acknowledged adds"), budget: b, fresh: freshnessOf(h, k.model),
		initial: *cmp.Or(initial, new(int64)),
	}
	byKey, err := c.load()
	if err != nil {
		return unreadable(h, err)
	}
	for _, calls := range byKey {
		if len(calls) > 0 && b.Step(len(calls)) {
			c.checkCounter(calls)
		}
	}
	tally, unknown := c.fresh.tally(h, "add", "counter")
	switch {
	case !c.moved:
		return c.result(checking.Unknownf("no read saw an add: use a longer run").Because(checking.TestedTooLittle))
	case unknown != nil:
		return c.result(*unknown)
	}
	r := tally.Passf("the count is within the bounds of the adds in %s", prose.Count(c.reads, "read"))
	if c.fresh.stale {
		r.Why += fmt.Sprintf(" (%s allowed)", prose.Count(c.stale, "stale read"))
	}
	return c.result(r)
}

// load returns the calls of each counter, in the order of their invocations.
func (c *counterCheck) load() ([][]amountCall, error) {
	byKey := make([][]amountCall, c.h.KeyIDs())
	var all change
	for call := range checkutil.Budgeted(c.budget, 2*checkutil.CallBytes, c.h.Calls()) {
		read, value := call.F() == "read", call.Asked()
		switch {
		case !read && call.F() != "add":
			return nil, fmt.Errorf("event %d: the checker counter has no operation %s, only add and read",
				call.Index(), prose.Quote(call.F()))
		case call.Kind() == history.Fail || read && call.Kind() != history.OK:
			continue
		case read:
			value = call.Answer()
		}
		amount, ok := amountOf(value)
		if !read {
			all = all.plus(changeBy(amount))
		}
		switch {
		case ok && inRange(all.up-all.down):
			byKey[call.KeyID()] = append(byKey[call.KeyID()], amountCall{call, amount, read})
		case read && c.fresh.run && bytes.HasPrefix(value.Text(), []byte(`"`)): // as the workload records garbage
			c.report(checking.PhantomCount, call, noCall, "found "+prose.Quote(string(value.Text())))
		default:
			return nil, fmt.Errorf("event %d has the value %s: %w", call.Index(), prose.Quote(string(value.Text())), errAmount)
		}
	}
	return byKey, nil
}

// checkCounter reports the phantom reads of a counter, and the first read that lacks an add.
func (c *counterCheck) checkCounter(calls []amountCall) {
	last := c.fresh.keys[calls[0].KeyID()].last
	var first *boundedRead
	lost := false
	for r := range boundedReads(calls, c.initial, c.h.HasTies()) {
		c.reads++
		c.moved = c.moved || r.amount != c.initial
		wrong := true
		switch {
		case r.current.has(r.amount):
			wrong = false
		case !r.ever.has(r.amount):
			c.report(checking.PhantomCount, r.Call, r.witness,
				fmt.Sprintf("found %d, but the adds so far that did not fail allow only %v", r.amount, r.ever))
		case !c.fresh.required(r.Call) || c.fresh.doubt(r.Call):
			c.stale++
			wrong = false
		default:
			first, lost = cmp.Or(first, new(r)), r.Index() == last || c.fresh.stale
		}
		c.plot(r.Call, r.amount-r.acknowledged, wrong)
	}
	if first == nil {
		return
	}
	how := fmt.Sprintf("found %d, but the calls before it require %v", first.amount, first.current)
	if lost {
		c.report(checking.LostAdd, first.Call, first.witness, how+"; the count is still wrong at the end")
		return
	}
	c.report(checking.StaleCount, first.Call, first.witness,
		how+"; if reads may be stale, use --checker counter:"+checkutil.ModelEventual)
}
