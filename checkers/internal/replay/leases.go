package replay

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/history/mvcc"
)

// stepKind says what a call requires of a lease and does to it.
type stepKind int

const (
	stepFound      stepKind = iota // the lease exists
	stepMissing                    // it does not exist
	stepGranted                    // it does not exist, and begins
	stepRevoked                    // it exists, and ends
	stepRenewed                    // it exists, and expires later
	stepStaleRenew                 // it expires later if it exists: the node that answered may have been deposed
)

// leaseStep is an answer, or a change of keys, that involves a lease.
type leaseStep struct {
	window
	kind   stepKind
	call   *call         // its Index is -1 if the step is the deletion of the lease's keys
	expiry time.Duration // the earliest after a grant or a renewal
}

// fits reports whether a step is legal while the lease exists, or while it does not.
func (s leaseStep) fits(exists bool) bool {
	return s.kind == stepStaleRenew || exists == (s.kind != stepMissing && s.kind != stepGranted)
}

// grantedTTL returns the TTL in the answer to a grant or, if there is none, the one that was asked for.
func (c call) grantedTTL() int64 { return cmp.Or(c.Result.TTL, c.Op.Grant.TTL) }

// leaseLog holds the evidence about one lease ID. An ID can be granted again once its lease has ended.
type leaseLog struct {
	id    int64
	steps []leaseStep
	// grants and revokes are the indeterminate ones, in the order of their calls.
	grants, revokes []leaseStep
	// held are the runs of revisions in which keys were attached to the lease, in order.
	held []heldRun
}

// heldRun is a run of revisions. If deleted is set, the next revision is the end of the lease.
type heldRun struct {
	from, to int64
	deleted  bool
}

type leaseLogs map[int64]*leaseLog

func (all leaseLogs) of(id int64) *leaseLog {
	if all[id] == nil {
		all[id] = &leaseLog{id: id}
	}
	return all[id]
}

func (all leaseLogs) add(id int64, step leaseStep) {
	l := all.of(id)
	l.steps = append(l.steps, step)
}

// checkLeases returns the answers that no sequence of grants, renewals, revokes and expiries explains. It stops at the
// first such answer for each lease, unless a known bug explains it.
func (s *past) checkLeases(ctx context.Context) (found []*Finding, undecided error) {
	all := leaseLogs{}
	ended := s.logChanges(all)
	for i := range s.calls {
		s.logCall(all, &s.calls[i], ended)
	}
	for _, id := range slices.Sorted(maps.Keys(all)) {
		for again := true; again; {
			l := all[id]
			stuck, err := s.orderLease(ctx, l)
			undecided = cmp.Or(undecided, err)
			if stuck == nil {
				break
			}
			f := s.leaseFinding(id, stuck)
			if f.Variant != earlyExpiry || !s.livedOn(ctx, l, stuck.step.call) {
				promise := s.attribute(f, l, stuck)
				f.Passed = promise != nil && l.waive(promise)
			}
			if f.Precondition == "" {
				f = cmp.Or(s.fastRefusal(l, stuck), f)
			}
			found, again = append(found, f), f.Passed
		}
	}
	return found, undecided
}

// orderLease is like [searchLease], but allows the stale renewals of a leader that does not wait for its log.
func (s *past) orderLease(ctx context.Context, l *leaseLog) (*deadEnd, error) {
	for {
		stuck, err := searchLease(ctx, s.timeline, l)
		if stuck == nil || !s.antedateFastRenewals(l, stuck.step.last.at) {
			return stuck, err
		}
	}
}

// livedOn reports whether other answers contradict a call that found a lease missing, whatever its TTL was. The call
// was then wrong, and no bug that ends leases explains it.
func (s *past) livedOn(ctx context.Context, l *leaseLog, missed *call) bool {
	untimed := *l
	untimed.steps, untimed.grants = slices.Clone(l.steps), slices.Clone(l.grants)
	for _, steps := range [][]leaseStep{untimed.steps, untimed.grants} {
		for i := range steps {
			steps[i].expiry = 0
		}
	}
	stuck, _ := s.orderLease(ctx, &untimed) // if it is undecided, so is the search that follows an attribution
	if stuck == nil {
		return false
	}
	ended := stuck.state.cause
	endedMeanwhile := !stuck.state.exists && ended != nil && ended.Begin <= missed.End && missed.Begin <= ended.End
	return endedMeanwhile || stuck.step.call == missed
}

// waive ignores the TTL that one grant or keep-alive promised. It reports whether the call had promised one.
func (l *leaseLog) waive(c *call) (waived bool) {
	for _, steps := range [][]leaseStep{l.steps, l.grants} {
		for i := range steps {
			if step := &steps[i]; step.call == c && step.expiry > c.Begin {
				step.expiry, waived = c.Begin, true
			}
		}
	}
	return waived
}

// logChanges adds the evidence from changes of keys. It returns, by revision, the lease whose end caused it.
func (s *past) logChanges(all leaseLogs) (ended map[int64]int64) {
	ended = map[int64]int64{}
	attached, keys := map[string]int64{}, map[int64]int{} // the lease of each key; the number of keys of each lease
	detach := func(key string, revision int64) {
		id, ok := attached[key]
		if !ok {
			return
		}
		delete(attached, key)
		keys[id]--
		if keys[id] == 0 {
			run := &all[id].held[len(all[id].held)-1]
			run.to, run.deleted = revision-1, ended[revision] == id
		}
	}
	for _, c := range s.changes {
		step := leaseStep{window: s.in(call{End: history.Never}, changeSlot(c.Revision)), kind: stepFound, call: c.By}
		if a, ambiguous := s.ambiguityOf(c); ambiguous {
			for key := range attached {
				if a.all || slices.Contains(a.keys, key) {
					detach(key, c.Revision)
				}
			}
			continue
		}
		if c.By.Index < 0 && c.By.Op.Revoke != nil {
			id := c.By.Op.Revoke.ID
			ended[c.Revision] = id
			if keys[id] == 0 { // an ambiguous change hides when its keys were attached
				l := all.of(id)
				l.held = append(l.held, heldRun{from: c.Revision - 1, to: c.Revision - 1, deleted: true})
			}
			all.add(id, step)
			step.kind = stepMissing
			all.add(id, step)
		}
		for _, e := range c.Events {
			detach(e.Key, c.Revision)
			if e.Lease == 0 {
				continue
			}
			if keys[e.Lease] == 0 {
				l := all.of(e.Lease)
				l.held = append(l.held, heldRun{from: c.Revision, to: s.last})
				all.add(e.Lease, step)
			}
			attached[e.Key] = e.Lease
			keys[e.Lease]++
		}
	}
	return ended
}

// logCall adds the evidence from a call.
func (s *past) logCall(all leaseLogs, c *call, ended map[int64]int64) {
	if c.Op.Range != nil || c.Op.Watch != nil || c.Op.Grant != nil && c.Op.Grant.ID == 0 {
		return
	}
	step := leaseStep{call: c}
	if c.ordered() {
		step.window = s.in(*c, stateSlot(c.Revision))
	} else {
		step.window = s.during(*c)
	}
	own := step.window
	read, stale := s.asStaleRead(*c)
	if stale {
		step.window = s.during(read)
	}
	switch ok := c.Kind == history.OK; {
	case c.refused(history.NoLease, history.Gone):
		if ids := leasesNeeded(c.attempted()); len(ids) == 1 {
			step.kind = stepMissing
			all.add(ids[0], step)
		}
	case c.Op.Grant != nil && c.refused(history.Taken):
		all.add(c.Op.Grant.ID, step)
	case c.Kind == history.Fail:
	case c.Op.Grant != nil:
		step.kind, step.expiry = stepGranted, s.expiry(*c, c.grantedTTL())
		if l := all.of(c.Op.Grant.ID); ok {
			l.steps = append(l.steps, step)
		} else {
			l.grants = append(l.grants, step)
		}
	case c.Op.Revoke != nil && ok:
		step.kind = stepRevoked
		if ended[c.Revision] == c.Op.Revoke.ID {
			step.first.slot = changeSlot(c.Revision)
		}
		all.add(c.Op.Revoke.ID, step)
	case c.Op.Revoke != nil:
		l := all.of(c.Op.Revoke.ID)
		l.revokes = append(l.revokes, step)
	case c.Op.KeepAlive != nil && ok:
		id := c.Op.KeepAlive.ID
		renewal := leaseStep{window: own, kind: stepRenewed, call: c, expiry: s.expiry(*c, c.Result.TTL)}
		if stale { // the answer may be about an earlier lease with this ID and a longer TTL
			all.add(id, step)
			renewal.kind, renewal.expiry = stepStaleRenew, s.expiry(*c, min(c.Result.TTL, s.minTTL[id]))
		}
		all.add(id, renewal)
	case c.Op.TimeToLive != nil && ok:
		all.add(c.Op.TimeToLive.ID, step)
	case c.ordered():
		eachExecuted(*c.Op, *c.Result, func(op mvcc.Op, _ mvcc.Result) {
			if op.Put != nil && op.Put.Lease != 0 {
				step.window = s.in(*c, changeSlot(c.Revision))
				all.add(op.Put.Lease, step)
			}
		})
	}
}

// eachExecuted visits the operations that a transaction carried out, at any depth, or else the operation itself.
func eachExecuted(op mvcc.Op, r mvcc.Result, visit func(mvcc.Op, mvcc.Result)) {
	if op.Txn == nil {
		visit(op, r)
		return
	}
	ops := branch(op.Txn, r)
	for i, inner := range ops[:min(len(ops), len(r.All))] {
		eachExecuted(inner, r.All[i], visit)
	}
}

func branch(t *mvcc.Txn, r mvcc.Result) []mvcc.Op {
	if r.Succeeded {
		return t.Then
	}
	return t.Else
}

// leaseFinding describes the step at which the longest legal order of a lease's steps ends.
func (s *past) leaseFinding(id int64, stuck *deadEnd) *Finding {
	step, state := stuck.step, stuck.state
	culprit, what := *step.call, answered(*step.call)
	if culprit.Kind != history.OK && culprit.Kind != history.Fail { // no answer reported the change itself
		revision := step.first.slot.revision()
		what = fmt.Sprintf("revision %d attached a key to lease %d", revision, id)
		if culprit.Index < 0 {
			what = fmt.Sprintf("revision %d deleted the keys of lease %d", revision, id)
		}
		culprit = s.firstToShow(revision)
		if culprit.ordered() {
			what += " by " + seconds(culprit.End)
		}
	}
	f := &Finding{Variant: wrongLeaseState, Calls: proof(culprit)}
	if state.cause != nil && state.cause.Index >= 0 && state.cause.Index != culprit.Index {
		f.Calls = proof(*state.cause, culprit)
	}
	switch {
	case !state.exists && state.cause == nil:
		f.Why = fmt.Sprintf("%s, but lease %d had not been granted", what, id)
	case !state.exists && state.cause.Index < 0:
		f.Why = fmt.Sprintf("%s, but lease %d had ended, and its keys had been deleted", what, id)
	case !state.exists:
		f.Why = fmt.Sprintf("%s, but lease %d had ended: %s", what, id, answered(*state.cause))
	case state.expiry > step.last.at:
		f.Why = fmt.Sprintf("lease %d ended or was reported missing %s early: %s, but \"%s\" of %s made it last until %s, "+
			"and no revoke explains it", id, seconds(state.expiry-step.last.at), what, state.cause.Op,
			seconds(state.cause.Begin), seconds(state.expiry))
		f.Variant = earlyExpiry
	default:
		f.Why = fmt.Sprintf("%s, but lease %d still existed: keys remained attached to it, or later calls found it",
			what, id)
	}
	return f
}

// firstToShow returns the first answer at or after a revision or, failing that, a watch that received it.
func (s *past) firstToShow(revision int64) (shown call) {
	shown = call{Op: noCall.Op, Result: noResult}
	for _, c := range s.calls {
		if c.ordered() && c.Revision >= revision && c.End == s.firstShown[revision] {
			return c
		}
		if c.Result.Watched != nil && slices.ContainsFunc(c.Result.Watched.Batches, func(b mvcc.Batch) bool {
			return slices.ContainsFunc(b.Events, func(e mvcc.Event) bool { return e.Mod >= revision })
		}) {
			shown = c
		}
	}
	return shown
}
