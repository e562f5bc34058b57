package replay

import (
	"slices"
	"time"

	"github.com/sunder-dev/sunder/checkers/internal/excuse"
)

// attribute gives an early expiry the variant of a known bug, if the history has that bug's precondition. The call
// promise set the TTL, and the lease had ended by the time gone.
func (s *past) attribute(f *Finding, l *leaseLog, promise *Call, alive, gone time.Duration) {
	renewal := func(c *Call) excuse.Renewal { return excuse.Renewal{Node: c.Node, Sent: c.Begin, Answered: c.End} }
	e := excuse.Expiry{Promise: renewal(promise), TTL: s.ttl(s.minTTL[l.id]), Alive: alive, Gone: gone}
	for _, step := range slices.Concat(l.steps, l.grants) {
		if step.kind == stepGranted || step.kind == stepRenewed {
			e.Renewals = append(e.Renewals, renewal(step.call))
		}
	}
	switch rule := s.excuses.Explain(e); {
	case rule == excuse.ExpiryDuringRenewal:
		f.Variant = earlyDuringRenewal
		f.Why += "; the lease fell due while the keep-alive was in flight"
	case rule != nil:
		f.Variant = earlyInHandover
		f.Why += "; leadership had just changed, and a deposed leader can still renew or end leases"
	case s.endedByPredecessor(l, promise, gone):
		f.Variant = earlyAfterReuse
		f.Why += "; an earlier lease with this ID was due to expire then"
	}
}

// endedByPredecessor reports whether the lease of a grant or keep-alive, found missing at some time, replaced one with
// the same ID that was due to expire before the leader had applied the new grant. The leader revokes an expired lease
// by its ID alone, so its request may end the new lease (etcdserver/server.go, revokeExpiredLeases).
func (s *past) endedByPredecessor(l *leaseLog, c *Call, missing time.Duration) bool {
	steps := slices.Concat(l.steps, l.grants)
	var grant *Call
	for _, step := range steps {
		if step.kind == stepGranted && step.call.Begin <= c.Begin && (grant == nil || step.call.Begin > grant.Begin) {
			grant = step.call
		}
	}
	if grant == nil {
		return false
	}
	applied := missing
	for _, later := range s.calls {
		if later.current() && later.Begin > grant.End && later.End < applied && later.Node == s.excuses.LeaderAt(grant.End) {
			applied = later.End
		}
	}
	return slices.ContainsFunc(steps, func(step leaseStep) bool {
		timed := (step.kind == stepGranted || step.kind == stepRenewed) && step.expiry > step.call.Begin // not waived
		return timed && step.call.Begin < grant.Begin && excuse.PredecessorDue(step.expiry, grant.Begin, applied)
	})
}

// current reports whether a call's node had applied all that was committed before the call began.
func (c Call) current() bool { return c.ordered() && !c.serializable() }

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
func (s *past) shownBefore(c *Call, lease int64) (shown point) {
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
