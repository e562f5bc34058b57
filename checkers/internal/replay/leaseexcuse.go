package replay

import (
	"fmt"
	"slices"
	"time"

	"github.com/sunder-dev/sunder/checkers/internal/excuse"
	"github.com/sunder-dev/sunder/harness/history"
)

// asStaleRead reports whether a leader that is behind may have answered a call from its memory. If so, it returns the
// call as if it had begun at the oldest state that such a leader can have had.
func (s *past) asStaleRead(c call) (_ call, stale bool) {
	fromMemory := c.Op.KeepAlive != nil || c.Op.TimeToLive != nil
	answered := c.Kind == history.OK || c.refused(history.NoLease, history.Gone)
	if !fromMemory || !answered || !s.excuses.Excuses(c.Index, c.Node, c.Begin, c.End, excuse.Handover) {
		return c, false
	}
	c.Begin = s.excuses.Horizon(c.Op.KeepAlive != nil, c.Begin, c.End)
	return c, true
}

// explain returns the rule of the known bug that can have ended a lease between two times, although a call had promised
// more, or nil.
func (s *past) explain(l *leaseLog, promise *call, alive, gone time.Duration) *excuse.Rule {
	renewal := func(c *call) excuse.Renewal { return excuse.Renewal{Node: c.Node, Sent: c.Begin, Answered: c.End} }
	e := excuse.Expiry{Promise: renewal(promise), TTL: s.ttl(s.minTTL[l.id]), Alive: alive, Gone: gone}
	if promise.Op.KeepAlive != nil {
		e.Renewed = s.ttl(promise.Result.TTL)
	}
	for _, step := range slices.Concat(l.steps, l.grants) {
		if step.kind == stepGranted || step.kind == stepRenewed {
			e.Renewals = append(e.Renewals, renewal(step.call))
		}
	}
	return s.excuses.Explain(e)
}

// attribute gives the finding of a dead end the variant of a known bug, if the history has that bug's precondition. It
// then returns the call whose promise was broken.
func (s *past) attribute(f *Finding, l *leaseLog, stuck *deadEnd) (promise *call) {
	var rule *excuse.Rule
	step, gone := stuck.step, stuck.step.last.at
	switch {
	case f.Variant == earlyExpiry:
		promise = stuck.state.cause
		rule = s.explain(l, promise, stuck.state.at, gone)
	case step.kind == stepRenewed && !stuck.state.exists && step.expiry > step.call.Begin:
		// The longest order may have the expiry first. If the keep-alive cannot precede it, waiving does not help, and the
		// next search is stuck here again.
		promise = step.call
		if rule = s.explain(l, promise, promise.Begin, promise.End); rule != excuse.ExpiryDuringRenewal {
			return nil
		}
	default:
		return nil
	}
	if rule == nil && s.endedByPredecessor(l, promise, gone) {
		rule = excuse.ReusedLeaseID
	}
	if rule == nil {
		return nil
	}
	f.Variant = earlyExpiry + "-" + rule.Variant
	f.Why += "; " + rule.Clause
	f.Precondition = rule.Precondition()
	return promise
}

// endedByPredecessor reports whether the lease of a grant or keep-alive, found missing at some time, replaced one with
// the same ID that was due to expire before the leader had applied the new grant. The leader revokes an expired lease
// by its ID alone, so its request may end the new lease (etcdserver/server.go, revokeExpiredLeases).
func (s *past) endedByPredecessor(l *leaseLog, c *call, missing time.Duration) bool {
	latest, ok := l.lastGrant(c)
	if !ok {
		return false
	}
	grant := latest.call
	applied := missing
	for _, later := range s.calls {
		if later.current() && later.Begin > grant.End && later.End < applied && later.Node == s.excuses.LeaderAt(grant.End) {
			applied = later.End
		}
	}
	return len(l.dueBefore(grant, applied)) > 0
}

// lastGrant returns the last grant that began no later than a call.
func (l *leaseLog) lastGrant(c *call) (grant leaseStep, ok bool) {
	for _, step := range slices.Concat(l.steps, l.grants) {
		if step.kind == stepGranted && step.call.Begin <= c.Begin && (!ok || step.call.Begin > grant.call.Begin) {
			grant, ok = step, true
		}
	}
	return grant, ok
}

// dueBefore returns the grants and keep-alives before a grant whose TTL ran out shortly before it, or by some time.
func (l *leaseLog) dueBefore(grant *call, by time.Duration) []leaseStep {
	return slices.DeleteFunc(slices.Concat(l.steps, l.grants), func(step leaseStep) bool {
		timed := (step.kind == stepGranted || step.kind == stepRenewed) && step.expiry > step.call.Begin // not waived
		return !timed || step.call.Begin >= grant.Begin || !excuse.PredecessorDue(step.expiry, grant.Begin, by)
	})
}

// fastRefusal returns the finding of [excuse.FastRefusal] if a dead end comes from such a keep-alive, or nil. The
// keep-alive then counts as a stale read of the leader's own state, so that the search can go on.
func (s *past) fastRefusal(l *leaseLog, stuck *deadEnd) *Finding {
	for i := range l.steps {
		step := &l.steps[i]
		c := step.call
		blamed := c == stuck.step.call || c == stuck.state.cause
		if !blamed || step.kind != stepMissing || c.Op.KeepAlive == nil || step.first.at < c.Begin ||
			!s.excuses.Covers(excuse.FastKeepAlive, c.Node, c.Begin, c.End) {
			continue
		}
		grant, granted := l.lastGrant(c)
		shown := s.shownBefore(c, l.id)
		if !granted || grant.call.Node == c.Node || !shown.within(grant.last) {
			continue
		}

		// The leader still has an expired lease unless it has renewed it, or has shown a state after its end.
		mayRemain := func(old leaseStep) bool {
			return !slices.ContainsFunc(l.steps, func(later leaseStep) bool {
				renewed := later.kind == stepRenewed && later.call.Begin < grant.call.Begin && later.expiry > c.End
				ended := later.kind == stepRevoked || later.kind == stepMissing
				applied := later.last.at < shown.at || later.last.slot < shown.slot
				return later.first.at > old.call.Begin && (renewed || ended && applied)
			})
		}
		if stale := s.state(shown); stale.at < c.Begin && slices.ContainsFunc(l.dueBefore(grant.call, c.End), mayRemain) {
			step.first = stale
			rule := excuse.FastRefusal
			return &Finding{
				Variant: rule.Variant, Precondition: rule.Precondition(), Calls: proof(*grant.call, *c), Passed: true,
				Why: fmt.Sprintf("%s, but lease %d had been granted at %s, and still existed; %s",
					answered(*c), l.id, seconds(grant.call.Begin), rule.Clause),
			}
		}
	}
	return nil
}

// current reports whether a call's node had applied all that was committed before the call began.
func (c call) current() bool { return c.ordered() && !c.serializable() }

// antedateFastRenewals lets a keep-alive at the leader take effect before its call began, if the lease had ended by
// then and the leader had not shown that yet. The keep-alive is then a stale read of the leader's own state. It reports
// whether there was such a keep-alive up to some time.
func (s *past) antedateFastRenewals(l *leaseLog, until time.Duration) (antedated bool) {
	for i := len(l.steps) - 1; i >= 0; i-- {
		step := &l.steps[i]
		c := step.call
		if step.kind != stepRenewed || c.Begin > until || step.first.at < c.Begin ||
			!s.excuses.Covers(excuse.FastKeepAlive, c.Node, c.Begin, c.End) {
			continue
		}
		shown := s.shownBefore(c, l.id)
		if slices.ContainsFunc(l.steps, func(end leaseStep) bool {
			return (end.kind == stepRevoked || end.kind == stepMissing) && shown.within(end.last) && end.last.at < c.Begin
		}) {
			step.first = s.state(shown)
			s.excuses.Count(excuse.FastKeepAlive, c.Index)
			return step.first.at < c.Begin
		}
	}
	return false
}

// shownBefore returns the point that a call's node had certainly reached, for one lease, when the call began.
func (s *past) shownBefore(c *call, lease int64) (shown point) {
	for i := range s.calls {
		earlier := &s.calls[i]
		if earlier.Node != c.Node || earlier.End >= c.Begin || !earlier.ordered() {
			continue
		}
		shown.slot = max(shown.slot, stateSlot(earlier.Revision))
		switch {
		case earlier.Op.Revoke != nil && earlier.Op.Revoke.ID == lease:
			shown.at = max(shown.at, earlier.End+1)
		case earlier.current():
			shown.at = max(shown.at, earlier.Begin)
		}
	}
	return shown
}
