package checkers

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/sunder-dev/sunder/checkers/internal/budget"
	"github.com/sunder-dev/sunder/checkers/internal/handover"
	"github.com/sunder-dev/sunder/harness/foreign"
	"github.com/sunder-dev/sunder/harness/history"
)

// lease checks keys that are set under leases. Each answer to a grant or a keep-alive says how long the lease lasts
// from then on. The key
//
//   - exists for that time, counted from the call, unless its lease was revoked;
//   - does not come back: once it was gone, its value is not read again, and its lease cannot be kept alive;
//   - is gone once its lease was revoked and, in a cluster that is whole and serves, soon after the lease has run out
//     (see [history.LeaseOver]);
//   - is held by one lease at a time.
//
// A refusal is an answer too: "gone" must not be said of a lease that exists, nor "taken" of a key that no lease holds.
//
// All times are measured by the clients, on one clock: a client makes its call before the server begins to count, and
// has the answer after that. The checker relies on reads that are not stale: a stale read can show a key that is
// gone.
type lease struct{ Options }

// Check implements [Checker].
func (c lease) Check(ctx context.Context, h *history.History) Result {
	return c.limited(ctx, h, c.check)
}

func (lease) check(b *budget.Budget, h *history.History) Result {
	handovers := handover.Of(h.Notes())
	all, err := leasesOf(b, h, handovers)
	if odd := (thinAir{}); errors.As(err, &odd) {
		return caveated(h, odd.invalid())
	}
	if err != nil {
		return Result{Verdict: Unknown, Why: err.Error()}
	}
	final, served := h.Notes().Phase(history.PhaseFinal)
	overdue := func(l *granted) *finding {
		if !served {
			return nil
		}
		return l.overdue(final.From)
	}
	retries := sync.OnceValue(func() handover.Periods { return handover.Retries(h.Notes()) })
	keys := tenanciesOf(b, h, all)
	var found []violation
	// A refused grant is judged last, and only if no lease of its key is broken, which can make it look wrong.
	broken := make(map[string]bool)
	for _, refused := range []bool{false, true} {
		for l := range budgeted(b, 0, slices.Values(all)) {
			b.Step(len(l.gone) * (len(l.extends) + len(l.revokes)))
			if refused != (l.grant.Return.Kind == history.Fail && l.there == history.Never) || refused && broken[l.key] {
				continue
			}
			find := cmp.Or(l.broken(), overdue(l), keys[l.key].contradicted(l))
			if find == nil {
				continue
			}
			if find.early && handovers.Overlap(find.ops[0].Call.At, find.ops[1].Return.At) {
				find.why += "; " + handover.EarlyExpiry
				find.variant += "-in-handover"
				if t, _ := h.Test(); strings.HasPrefix(t.Target, "etcd@") {
					find.why += handover.EtcdIssue
				}
			} else if t, _ := h.Test(); find.early && strings.HasPrefix(t.Target, "consul@") {
				find.attributeToConsul(l, retries())
			}
			broken[l.key] = true
			found = grouped(found, violation{caveated(h, l.invalid(find)), true})
		}
	}
	return combined(exercised(all), found...)
}

// exercised is the result of leases without violations: valid if some ran out, and some were kept alive.
func exercised(all []*granted) Result {
	ended, kept := 0, 0
	for _, l := range all {
		if l.ranOut() {
			ended++
		}
		if l.outlived() {
			kept++
		}
	}
	switch {
	case ended == 0:
		return Result{Verdict: Unknown, Why: "no lease was seen to run out, so that nothing is known of when they do: " +
			"use a longer run"}
	case kept == 0:
		return Result{Verdict: Unknown, Why: "no key was read later than its lease would have run out if nobody had kept " +
			"it alive: use a longer run, or more clients (--clients)"}
	}
	return Result{Verdict: Valid, Why: fmt.Sprintf("%s: %d ran out unrevoked, and none before its time; %d were kept "+
		"alive beyond their first; none came back", count(len(all), "lease"), ended, kept)}
}

// granted is a lease, and what clients did to its key, in the order of their calls.
type granted struct {
	key   string
	value uint64
	grant history.Op
	ttl   time.Duration // the first one
	// extends are the grant and all keep-alives that succeeded; the times that their answers gave are beside them.
	extends []extension
	revokes []history.Op // that may have happened
	// refusals are the keep-alives and revokes that were told that the lease is gone.
	refusals []history.Op
	// there is when the first call that found the lease ended, and first is that call.
	there time.Duration
	first history.Op
	// last is the read that found the lease's value and was called last, and once whether there was one.
	last history.Op
	once bool
	// gone are the reads that began after the value was there, and found nothing or the value of another lease. Reads
	// that add nothing are left out: those that began after the first such read had ended and the lease could be
	// over.
	gone []history.Op
	// doubt says that nobody knows whether, and when, the lease was granted or kept alive once more.
	doubt bool
}

// extension is a call after which a lease has so much time again.
type extension struct {
	history.Op
	ttl time.Duration
}

// until is the earliest time at which the lease can run out after it.
func (e extension) until() time.Duration { return e.Call.At + e.ttl }

// leasesOf reads the leases of a history, by when they were asked for.
func leasesOf(b *budget.Budget, h *history.History, handovers handover.Periods) ([]*granted, error) {
	byValue := make(map[uint64]*granted)
	var all []*granted
	for op := range budgeted(b, 0, h.Ops()) {
		if op.Call.F != "grant" && op.Call.F != "keepalive" && op.Call.F != "revoke" {
			continue
		}
		b.Reserve(opBytes)
		value, err := strconv.ParseUint(string(op.Call.Value), 10, 64)
		if err != nil {
			return nil, fmt.Errorf("event %d: %s of what is no number", op.Call.Index, op.Call.F)
		}
		l := byValue[value]
		switch {
		case op.Call.F == "grant" && l != nil:
			return nil, fmt.Errorf("event %d: the lease of %d is asked for twice", op.Call.Index, value)
		case op.Call.F == "grant":
			l = &granted{key: op.Call.Key, value: value, grant: op, there: history.Never}
			b.Reserve(2 * opBytes)
			byValue[value] = l
			all = append(all, l)
		case l == nil || l.key != op.Call.Key:
			return nil, fmt.Errorf("event %d: nobody has asked for a lease of %d under %s", op.Call.Index, value,
				quoted(op.Call.Key))
		}
		switch {
		case op.Return.Kind == history.Fail:
			stale := op.Call.F == "keepalive" && handovers.Overlap(op.Call.At, op.Return.At)
			if op.Return.Err == history.Gone && op.Call.F != "grant" && !stale {
				l.refusals = append(l.refusals, op)
			}
		case op.Call.F == "revoke":
			if l.revokes = append(l.revokes, op); op.Return.Kind == history.OK {
				l.foundBy(op)
			}
		case op.Return.Kind == history.Info:
			l.doubt = true
		case op.Return.Kind == history.OK:
			said, err := history.Strictly[struct {
				Lease uint64 `json:"lease"`
				TTL   int64  `json:"ttl_ms"`
			}](op.Return.Value, "lease", "ttl_ms")
			if err == nil && (said.Lease != value || said.TTL < 0 || said.TTL > int64(history.Never/time.Millisecond)/2) {
				err = fmt.Errorf("it is of the lease of %d, and gives it %d ms", said.Lease, said.TTL)
			}
			if err != nil {
				return nil, fmt.Errorf("event %d: the answer to %s: %w", op.Return.Index, op.Call.F, err)
			}
			e := extension{op, time.Duration(said.TTL) * time.Millisecond}
			if op.Call.F == "grant" {
				l.ttl = e.ttl
			}
			l.extends = append(l.extends, e)
			l.foundBy(op)
		}
	}
	return all, look(b, h, all, byValue)
}

// foundBy notes a call that found the lease.
func (l *granted) foundBy(op history.Op) {
	if op.Return.At < l.there {
		l.there, l.first = op.Return.At, op
	}
}

// look assigns to each lease the reads that found its value, or found it gone.
func look(b *budget.Budget, h *history.History, all []*granted, byValue map[uint64]*granted) error {
	open := make(map[string][]*granted) // by key: those that were there, and of which more is to be known
	opened := make(map[*granted]bool)
	watch := func(l *granted) {
		if !opened[l] {
			opened[l], open[l.key] = true, append(open[l.key], l)
		}
	}
	coming := slices.SortedFunc(slices.Values(all), func(a, b *granted) int { return cmp.Compare(a.there, b.there) })
	for op := range budgeted(b, 0, h.Ops()) {
		if op.Call.F != "read" || op.Return.Kind != history.OK {
			continue
		}
		value, err := strconv.ParseUint(string(op.Return.Value), 10, 64)
		if err != nil && string(op.Return.Value) != "null" {
			return thinAir{op}
		}
		found := byValue[value]
		if err == nil && (found == nil || found.key != op.Call.Key || found.grant.Call.At > op.Return.At) {
			return thinAir{op}
		}
		for ; len(coming) > 0 && (opened[coming[0]] || coming[0].there < op.Call.At); coming = coming[1:] {
			watch(coming[0])
		}
		b.Step(len(open[op.Call.Key]))
		if err == nil {
			watch(found)
			found.foundBy(op)
			found.last, found.once = op, true // they come by their calls
		}
		open[op.Call.Key] = slices.DeleteFunc(open[op.Call.Key], func(l *granted) bool {
			if err == nil && l == found || op.Call.At <= l.there {
				return false
			}
			if len(l.gone) > 0 && op.Call.At > max(l.gone[0].Return.At, l.latest()) {
				return true
			}
			b.Reserve(opBytes)
			l.gone = append(l.gone, op)
			return false
		})
	}
	for _, l := range all {
		slices.SortFunc(l.gone, func(a, b history.Op) int { return cmp.Compare(a.Return.Index, b.Return.Index) })
	}
	return nil
}

// latest is the last time by which the lease may not be over.
func (l *granted) latest() (at time.Duration) {
	for _, e := range l.extends {
		at = max(at, e.until())
	}
	return at
}

// revoked returns the first call by which the lease may have been revoked at a time.
func (l *granted) revoked(by time.Duration) (history.Op, bool) {
	for _, op := range l.revokes {
		if op.Call.At <= by {
			return op, true
		}
	}
	return history.Op{}, false
}

// finding is what is wrong with a lease: a sentence, and the calls that show it, the impossible one last.
type finding struct {
	variant string // see [Finding]
	why     string
	ops     []history.Op
	// early says that the lease ended before its TTL was over: ops are the call that promised it, and the evidence.
	early bool
}

// broken looks for what cannot be, whatever state the cluster is in.
func (l *granted) broken() *finding {
	if l.grant.Return.Kind == history.Fail && l.once {
		return &finding{variant: "refused-grant-applied", why: fmt.Sprintf(
			"was set although that was refused at %s: its value was read at %s",
			seconds(l.grant.Return.At), seconds(l.last.Return.At)), ops: []history.Op{l.grant, l.last}}
	}
	for _, op := range l.gone { // by their ends: the first says most
		if _, ok := l.revoked(op.Return.At); ok {
			break
		}
		for _, e := range slices.Backward(l.extends) {
			if e.Call.At < op.Return.At && e.until() > op.Return.At {
				return &finding{variant: "early-expiry", why: fmt.Sprintf(
					"was gone before its lease had run out: %s at %s gave it %s, and at %s it was "+
						"gone, %s too early", e.Call.F, seconds(e.Call.At), seconds(e.ttl), seconds(op.Return.At),
					seconds(e.until()-op.Return.At)), ops: []history.Op{e.Op, op}, early: true}
			}
		}
	}
	if len(l.gone) > 0 {
		first := l.gone[0]
		if l.once && l.last.Call.At > first.Return.At {
			return &finding{variant: "came-back", why: fmt.Sprintf(
				"came back: at %s it was gone, and at %s its value was read again",
				seconds(first.Return.At), seconds(l.last.Return.At)), ops: []history.Op{first, l.last}}
		}
		for _, e := range l.extends {
			if e.Call.At > first.Return.At {
				return &finding{variant: "renewed-after-end", why: fmt.Sprintf(
					"was kept alive after it was gone: at %s it was gone, and the keep-alive of %s "+
						"succeeded", seconds(first.Return.At), seconds(e.Call.At)), ops: []history.Op{first, e.Op}}
			}
		}
	}
	for _, r := range l.revokes {
		if r.Return.Kind != history.OK {
			continue
		}
		if l.once && l.last.Call.At > r.Return.At {
			return &finding{variant: "outlived-revoke", why: fmt.Sprintf(
				"outlived its lease, which was revoked at %s: its value was read at %s",
				seconds(r.Return.At), seconds(l.last.Return.At)), ops: []history.Op{r, l.last}}
		}
	}
	return nil
}

// overdue looks for a read that found the key too long after its lease should have run out. The time counts from when
// the cluster served again and the last call that extended the lease had been answered. If the outcome of such a call
// is in doubt, overdue finds nothing, because the call may extend the lease at any time.
func (l *granted) overdue(served time.Duration) *finding {
	if l.doubt || len(l.extends) == 0 {
		return nil
	}
	ttl, over := l.ttl, served
	shown := []history.Op{l.grant}
	for _, e := range l.extends {
		ttl = max(ttl, e.ttl)
		if over = max(over, e.Return.At); e.Call.Index > shown[0].Call.Index {
			shown[0] = e.Op
		}
	}
	over += history.LeaseOver(ttl)
	if op := l.last; l.once && op.Call.At > over {
		return &finding{variant: "never-expired", why: fmt.Sprintf(
			"did not run out: its lease of %s was kept alive last at %s, the cluster "+
				"served from %s on, and its value was read at %s", seconds(ttl), seconds(shown[0].Call.At), seconds(served),
			seconds(op.Return.At)), ops: append(shown, op)}
	}
	return nil
}

// ranOut reports whether the key was seen to be gone without a revoke.
func (l *granted) ranOut() bool {
	if len(l.gone) == 0 {
		return false
	}
	_, revoked := l.revoked(l.gone[0].Return.At)
	return !revoked
}

// outlived reports whether the key was there later than its lease would have run out at first.
func (l *granted) outlived() bool {
	return l.ttl > 0 && l.once && l.last.Call.At > l.grant.Return.At+l.ttl
}

// thinAir is a read that found a value for which nobody had asked for a lease under that key by then.
type thinAir struct{ history.Op }

// Error implements error.
func (o thinAir) Error() string {
	return fmt.Sprintf("%s holds %s at %s, for which nobody had asked for a lease", named(o.Call.Key),
		quoted(string(o.Return.Value)), seconds(o.Return.At))
}

func (o thinAir) invalid() Result {
	op := newTimelineOp(o.Op, quoted(describe(o.Op)))
	op.Culprit = true
	t := Timeline{Key: foreign.Clip(o.Call.Key, maxText), About: "which found what is not there", Whole: 1, Ops: []TimelineOp{op}}
	return Result{
		Verdict: Invalid, Why: o.Error(), Ops: []int{o.Call.Index}, Attach: attach(KindTimeline, t),
		Findings: []Finding{t.finding(Anomaly{Name: PhantomValue, Why: o.Error()})},
	}
}

// invalid is the result that something is wrong with a lease.
func (l *granted) invalid(f *finding) Result {
	t := Timeline{
		Key: foreign.Clip(l.key, maxText), About: "how its lease was broken",
		Whole: 1 + len(l.extends) + len(l.revokes) + len(l.gone),
	}
	r := Result{Verdict: Invalid, Why: fmt.Sprintf("%s (value %d) %s", named(l.key), l.value, f.why)}
	ops := f.ops
	if f.ops[0].Call.Index != l.grant.Call.Index {
		ops = append([]history.Op{l.grant}, ops...)
	}
	for i, op := range ops {
		o := newTimelineOp(op, quoted(describe(op)))
		o.Culprit = i == len(ops)-1
		t.Ops = append(t.Ops, o)
		r.Ops = append(r.Ops, op.Call.Index)
	}
	slices.SortFunc(t.Ops, byIndex)
	r.Findings = []Finding{t.finding(Anomaly{Name: BrokenLease, Why: r.Why})}
	r.Findings[0].Variant = f.variant
	r.Attach = attach(KindTimeline, t)
	return r
}
