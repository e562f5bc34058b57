package coordination

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"time"

	"github.com/sunder-dev/sunder/checkers/checking"
	"github.com/sunder-dev/sunder/checkers/internal/budget"
	"github.com/sunder-dev/sunder/checkers/internal/checkutil"
	"github.com/sunder-dev/sunder/checkers/internal/excuse"
	"github.com/sunder-dev/sunder/checkers/internal/prose"
	"github.com/sunder-dev/sunder/harness/foreign"
	"github.com/sunder-dev/sunder/harness/history"
)

// lease checks keys that are attached to leases. The response to a grant or a keep-alive gives the lease's remaining
// TTL. The key
//
//   - exists for that TTL, counted from the call, unless its lease is revoked;
//   - does not come back: once it is gone, its value is not read again, and its lease cannot be kept alive;
//   - is gone once its lease is revoked and, in a healthy cluster, soon after the lease expires
//     (see [history.LeaseOver]);
//   - is held by one lease at a time.
//
// Refusals are checked too: "gone" is wrong for a lease that exists, and "taken" for a key that no lease holds.
//
// Clients measure all times on one clock. The server starts its timer between a call and its response. The checker
// assumes that reads are not stale, because a stale read can return a key that is gone.
type lease struct{ checking.Options }

func (c lease) Check(ctx context.Context, h *history.History) checking.Result {
	return checkutil.Limited(ctx, c.Options, h, c.check)
}

func (lease) check(b *budget.Budget, h *history.History) checking.Result {
	excuses := excuse.For(h)
	all, err := leasesOf(b, h)
	if odd := (phantomRead{}); errors.As(err, &odd) {
		return checkutil.WithCaveat(h, odd.invalid())
	}
	if err != nil {
		return checking.Result{Verdict: checking.Unknown, Why: err.Error()}
	}
	final, served := checkutil.FinalPhase(h.Notes())
	overdue := func(l *grantedLease) *leaseViolation {
		if !served {
			return nil
		}
		return l.overdue(final.From, excuses)
	}
	dropStaleRefusals(all, excuses)
	dropFastRenewals(all, excuses)
	keys := tenanciesOf(b, h, all)
	var found []checking.Violation
	// Refused grants come last. They are skipped if another lease of the key has a violation, which could make a
	// correct refusal look wrong.
	broken := make(map[string]bool)
	var partial checking.Reason
	for _, refused := range []bool{false, true} {
		for l := range checkutil.Budgeted(b, 0, slices.Values(all)) {
			b.Step(len(l.gone) * (len(l.extends) + len(l.revokes)))
			if refused != (l.grant.Return.Kind == history.Fail && l.there == history.Never) || refused && broken[l.key] {
				continue
			}
			find := cmp.Or(l.broken(), overdue(l), keys[l.key].contradicted(l))
			if find == nil {
				continue
			}
			known := find.early && find.attribute(l, excuses)
			violations := []*leaseViolation{find}
			// Any finding may be tolerated or accepted, and must not hide that the key came back.
			for _, later := range []*leaseViolation{l.readAfterEnd(), l.renewedAfterEnd(), l.readAfterRefusal()} {
				if later != nil && later.variant != find.variant {
					violations = append(violations, later)
				}
			}
			if !known || len(violations) > 1 { // they may hide another violation of this lease
				partial = checking.StoppedAtFinding
			}
			if known && len(violations) > 1 { // the known bug does not explain a key that comes back
				violations = violations[1:]
			}

			broken[l.key] = true
			for _, v := range violations {
				found = checkutil.Group(found, checking.Violation{Result: checkutil.WithCaveat(h, l.invalid(v)), Continued: true})
			}
		}
	}
	rest := leaseCoverage(all, excuses, len(found) == 0)
	rest.Partial = partial
	return checking.Combine(rest, found...)
}

// leaseCoverage returns the result if there is no violation: valid if some leases expired, and some were kept alive.
func leaseCoverage(all []*grantedLease, excuses *excuse.Ledger, faultless bool) checking.Result {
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
		return checking.Result{Reason: checking.TestedTooLittle,
			Why: "no lease expired, so expiry was not tested: use a longer run"}
	case kept == 0:
		return checking.Result{Reason: checking.TestedTooLittle,
			Why: "no key was read after its original TTL, so renewal was not tested: use a " +
				"longer run, or more clients (--clients)"}
	}
	tally := checking.NewTally(len(all), "lease", excuses.Take())
	if !faultless {
		return tally.Passf("%s: %d expired and %d renewed past their first TTL, with no violation besides the "+
			"tolerated ones", prose.Count(len(all), "lease"), ended, kept)
	}
	return tally.Passf("%s: %d expired, none early; %d renewed past their first TTL; no expired key reappeared",
		prose.Count(len(all), "lease"), ended, kept)
}

// grantedLease is a lease, with the operations on its key in the order of their invocations.
type grantedLease struct {
	key   string
	value uint64
	grant history.Op
	ttl   time.Duration // as first granted
	// extends are the grant and the successful keep-alives, each with the TTL that it returned.
	extends []extension
	revokes []history.Op // that may have taken effect
	// refusals are the keep-alives and revokes that were refused because the lease was gone.
	refusals []history.Op
	// first is the earliest call to complete among those that found the lease. The field there is its completion time.
	there time.Duration
	first history.Op
	// last is the last-invoked read that returned the lease's value. once reports whether there is such a read.
	last history.Op
	once bool
	// gone are the reads that showed the lease to be gone: they began after it was first seen, and returned null or
	// another lease's value. A read is omitted as redundant if it began after the first of them ended and after the
	// lease could have expired.
	gone []history.Op
	// indeterminate is set if a grant or keep-alive is indeterminate.
	indeterminate bool
}

// extension is a call that resets the remaining time of a lease to ttl.
type extension struct {
	history.Op
	ttl time.Duration
}

// until returns the earliest time at which the lease may expire after this extension.
func (e extension) until() time.Duration { return e.Call.At + e.ttl }

// leasesOf returns the leases of a history in the order of their grants.
func leasesOf(b *budget.Budget, h *history.History) ([]*grantedLease, error) {
	byValue := make(map[uint64]*grantedLease)
	var all []*grantedLease
	for op := range checkutil.Budgeted(b, 0, h.Ops()) {
		if op.Call.F != "grant" && op.Call.F != "keepalive" && op.Call.F != "revoke" {
			continue
		}
		b.Reserve(checkutil.OpBytes)
		value, err := strconv.ParseUint(string(op.Call.Value), 10, 64)
		if err != nil {
			return nil, fmt.Errorf("event %d: the value of %s is not a number", op.Call.Index, op.Call.F)
		}
		l := byValue[value]
		switch {
		case op.Call.F == "grant" && l != nil:
			return nil, fmt.Errorf("event %d: lease %d is granted twice", op.Call.Index, value)
		case op.Call.F == "grant":
			l = &grantedLease{key: op.Call.Key, value: value, grant: op, there: history.Never}
			b.Reserve(2 * checkutil.OpBytes)
			byValue[value] = l
			all = append(all, l)
		case l == nil || l.key != op.Call.Key:
			return nil, fmt.Errorf("event %d: lease %d was never requested for key %s",
				op.Call.Index, value, prose.Quote(op.Call.Key))
		}
		switch {
		case op.Return.Kind == history.Fail:
			if op.Return.Err == history.Gone && op.Call.F != "grant" {
				l.refusals = append(l.refusals, op)
			}
		case op.Call.F == "revoke":
			l.revokes = append(l.revokes, op)
			if op.Return.Kind == history.OK {
				l.foundBy(op)
			}
		case op.Return.Kind == history.Info:
			l.indeterminate = true
		case op.Return.Kind == history.OK:
			decoded, err := history.Strictly[struct {
				Lease uint64 `json:"lease"`
				TTL   int64  `json:"ttl_ms"`
			}](op.Return.Value, "lease", "ttl_ms")
			const maxTTL = int64(history.Never/time.Millisecond) / 2
			if err == nil && (decoded.Lease != value || decoded.TTL < 0 || decoded.TTL > maxTTL) {
				err = fmt.Errorf("unexpected lease %d with a TTL of %d ms", decoded.Lease, decoded.TTL)
			}
			if err != nil {
				return nil, fmt.Errorf("event %d: the answer to %s: %w", op.Return.Index, op.Call.F, err)
			}
			e := extension{op, time.Duration(decoded.TTL) * time.Millisecond}
			if op.Call.F == "grant" {
				l.ttl = e.ttl
			}
			l.extends = append(l.extends, e)
			l.foundBy(op)
		}
	}
	return all, assignReads(b, h, all, byValue)
}

func (l *grantedLease) foundBy(op history.Op) {
	if op.Return.At < l.there {
		l.there, l.first = op.Return.At, op
	}
}

// assignReads assigns to each lease the reads that returned its value, or showed that it was gone.
func assignReads(b *budget.Budget, h *history.History, all []*grantedLease, byValue map[uint64]*grantedLease) error {
	open := make(map[string][]*grantedLease) // by key: leases that were seen, and that later reads may still concern
	opened := make(map[*grantedLease]bool)
	watch := func(l *grantedLease) {
		if !opened[l] {
			opened[l], open[l.key] = true, append(open[l.key], l)
		}
	}
	coming := slices.SortedFunc(slices.Values(all), func(a, b *grantedLease) int { return cmp.Compare(a.there, b.there) })
	for op := range checkutil.Budgeted(b, 0, h.Ops()) {
		if op.Call.F != "read" || op.Return.Kind != history.OK {
			continue
		}
		value, err := strconv.ParseUint(string(op.Return.Value), 10, 64)
		if err != nil && string(op.Return.Value) != "null" {
			return phantomRead{op}
		}
		found := byValue[value]
		if err == nil && (found == nil || found.key != op.Call.Key || found.grant.Call.At > op.Return.At) {
			return phantomRead{op}
		}
		for ; len(coming) > 0 && (opened[coming[0]] || coming[0].there < op.Call.At); coming = coming[1:] {
			watch(coming[0])
		}
		b.Step(len(open[op.Call.Key]))
		if err == nil {
			watch(found)
			found.foundBy(op)
			found.last, found.once = op, true // reads are in the order of their invocations
		}
		open[op.Call.Key] = slices.DeleteFunc(open[op.Call.Key], func(l *grantedLease) bool {
			if err == nil && l == found || op.Call.At <= l.there {
				return false
			}
			if len(l.gone) > 0 && op.Call.At > max(l.gone[0].Return.At, l.latest()) {
				return true
			}
			b.Reserve(checkutil.OpBytes)
			l.gone = append(l.gone, op)
			return false
		})
	}
	for _, l := range all {
		slices.SortFunc(l.gone, func(a, b history.Op) int { return cmp.Compare(a.Return.Index, b.Return.Index) })
	}
	return nil
}

// latest returns the time until which the lease is guaranteed to last.
func (l *grantedLease) latest() (at time.Duration) {
	for _, e := range l.extends {
		at = max(at, e.until())
	}
	return at
}

// revoked returns the first revoke that was invoked by the given time.
func (l *grantedLease) revoked(by time.Duration) (history.Op, bool) {
	for _, op := range l.revokes {
		if op.Call.At <= by {
			return op, true
		}
	}
	return history.Op{}, false
}

// leaseViolation is a violation of a lease: a sentence, and the calls that prove it, with the culprit last.
type leaseViolation struct {
	variant string // see [checking.Finding]
	why     string
	ops     []history.Op
	// early marks an expiry before the TTL was over. ops are then the call that set the TTL, and the evidence.
	early bool
	// precondition is that of the known bug that can explain it, if any.
	precondition history.Precondition
}

// broken looks for safety violations, which no state of the cluster excuses.
func (l *grantedLease) broken() *leaseViolation {
	if l.grant.Return.Kind == history.Fail && l.once {
		return &leaseViolation{variant: "refused-grant-applied", why: fmt.Sprintf(
			"was set although the call was refused at %s: its value was read at %s",
			prose.Seconds(l.grant.Return.At), prose.Seconds(l.last.Return.At)), ops: []history.Op{l.grant, l.last}}
	}
	for _, op := range l.gone { // sorted by completion, so the first is the strongest evidence
		if _, ok := l.revoked(op.Return.At); ok {
			break
		}
		for _, e := range slices.Backward(l.extends) {
			if e.Call.At < op.Return.At && e.until() > op.Return.At {
				return &leaseViolation{variant: "early-expiry", why: fmt.Sprintf(
					"expired early: %s at %s gave its lease %s, but at %s it was "+
						"gone, %s too early", e.Call.F, prose.Seconds(e.Call.At), prose.Seconds(e.ttl), prose.Seconds(op.Return.At),
					prose.Seconds(e.until()-op.Return.At)), ops: []history.Op{e.Op, op}, early: true}
			}
		}
	}
	return cmp.Or(l.readAfterEnd(), l.renewedAfterEnd())
}

// renewedAfterEnd looks for a keep-alive that began after the lease was gone, and succeeded.
func (l *grantedLease) renewedAfterEnd() *leaseViolation {
	for _, e := range l.extends {
		if len(l.gone) > 0 && e.Call.At > l.gone[0].Return.At {
			return &leaseViolation{variant: "renewed-after-end", why: fmt.Sprintf(
				"was kept alive after it was gone: at %s it was gone, and the keep-alive of %s succeeded",
				prose.Seconds(l.gone[0].Return.At), prose.Seconds(e.Call.At)), ops: []history.Op{l.gone[0], e.Op}}
		}
	}
	return nil
}

// readAfterEnd looks for a read of the lease's value after it was gone or revoked.
func (l *grantedLease) readAfterEnd() *leaseViolation {
	if len(l.gone) > 0 && l.once && l.last.Call.At > l.gone[0].Return.At {
		return &leaseViolation{variant: "came-back", why: fmt.Sprintf(
			"came back: at %s it was gone, and at %s its value was read again",
			prose.Seconds(l.gone[0].Return.At), prose.Seconds(l.last.Return.At)), ops: []history.Op{l.gone[0], l.last}}
	}
	for _, r := range l.revokes {
		if r.Return.Kind != history.OK {
			continue
		}
		if l.once && l.last.Call.At > r.Return.At {
			return &leaseViolation{variant: "outlived-revoke", why: fmt.Sprintf(
				"outlived its lease, which was revoked at %s: its value was read at %s",
				prose.Seconds(r.Return.At), prose.Seconds(l.last.Return.At)), ops: []history.Op{r, l.last}}
		}
	}
	return nil
}

// readAfterRefusal looks for a read of the lease's value after a call was refused because the lease was gone.
func (l *grantedLease) readAfterRefusal() *leaseViolation {
	for _, op := range l.refusals {
		if l.once && op.Call.At > l.there && l.last.Call.At > op.Return.At {
			return wronglyGone(op, l.last)
		}
	}
	return nil
}

// wronglyGone is the violation of a refusal that a later call contradicts.
func wronglyGone(refusal, later history.Op) *leaseViolation {
	return &leaseViolation{variant: "wrongly-gone", why: fmt.Sprintf(
		"was reported gone while it existed: the %s at %s was refused, and the %s of %s found the lease",
		refusal.Call.F, prose.Seconds(refusal.Return.At), later.Call.F, prose.Seconds(later.Call.At)),
		ops: []history.Op{refusal, later}}
}

// overdue looks for a read that found the key too long after its lease should have expired. The timer starts once the
// cluster serves again and the last extension has completed. If an extension is indeterminate, overdue finds nothing,
// because that call may take effect at any time.
func (l *grantedLease) overdue(served time.Duration, excuses *excuse.Ledger) *leaseViolation {
	if l.indeterminate || len(l.extends) == 0 {
		return nil
	}
	ttl, since := l.ttl, served
	shown := []history.Op{l.grant}
	for _, e := range l.extends {
		ttl = max(ttl, e.ttl)
		since = max(since, e.Return.At)
		if e.Call.Index > shown[0].Call.Index {
			shown[0] = e.Op
		}
	}
	if op, limit := l.last, history.LeaseOver(ttl); l.once && op.Call.At > since+limit &&
		!excuses.RestartedTimer(l.grant.Call.Index, since, op.Call.At, limit) {
		return &leaseViolation{variant: "never-expired", why: fmt.Sprintf(
			"did not expire: its lease of %s was last renewed at %s, the cluster served from %s on, and its value was still "+
				"read at %s", prose.Seconds(ttl), prose.Seconds(shown[0].Call.At), prose.Seconds(served),
			prose.Seconds(op.Return.At)), ops: append(shown, op)}
	}
	return nil
}

// ranOut reports whether the key was seen to be gone without a revoke.
func (l *grantedLease) ranOut() bool {
	if len(l.gone) == 0 {
		return false
	}
	_, revoked := l.revoked(l.gone[0].Return.At)
	return !revoked
}

// outlived reports whether the key was read after its initial TTL was over.
func (l *grantedLease) outlived() bool {
	return l.ttl > 0 && l.once && l.last.Call.At > l.grant.Return.At+l.ttl
}

// phantomRead is a read of a value that no grant on that key had requested by then.
type phantomRead struct{ history.Op }

func (o phantomRead) Error() string {
	return fmt.Sprintf("%s holds %s at %s, a value for which no lease had been requested",
		prose.Key(o.Call.Key), prose.Quote(string(o.Return.Value)), prose.Seconds(o.Return.At))
}

func (o phantomRead) invalid() checking.Result {
	t := checking.Timeline{Key: foreign.Clip(o.Call.Key, prose.MaxText),
		About: "which read a value that was never written", Whole: 1}
	t.Add(o.Op, prose.Quote(prose.Operation(o.Op)))
	return t.Result(checking.PhantomValue, "", o.Error())
}

func (l *grantedLease) invalid(f *leaseViolation) checking.Result {
	t := checking.Timeline{
		Key: foreign.Clip(l.key, prose.MaxText), About: "how its lease was broken",
		Whole: 1 + len(l.extends) + len(l.revokes) + len(l.gone),
	}
	if f.ops[0].Call.Index != l.grant.Call.Index {
		t.Add(l.grant, prose.Quote(prose.Operation(l.grant)))
	}
	for _, op := range f.ops {
		t.Add(op, prose.Quote(prose.Operation(op)))
	}
	r := t.Result(checking.BrokenLease, f.variant, fmt.Sprintf("%s (value %d) %s", prose.Key(l.key), l.value, f.why))
	r.Findings[0].Precondition = f.precondition
	return r
}
