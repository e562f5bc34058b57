package coordination

import (
	"slices"

	"github.com/sunder-dev/sunder/checkers/internal/excuse"
	"github.com/sunder-dev/sunder/harness/history"
)

// attribute gives an early expiry the variant of a known bug, if the history has that bug's precondition.
func (f *leaseViolation) attribute(l *grantedLease, excuses *excuse.Ledger) (attributed bool) {
	renewal := func(op history.Op) excuse.Renewal {
		if op.Return.Kind != history.OK {
			return excuse.Renewal{Node: op.Call.Node, Sent: op.Call.At, Answered: history.Never}
		}
		return excuse.Renewal{Node: op.Call.Node, Sent: op.Call.At, Answered: op.Return.At}
	}
	e := excuse.Expiry{
		Renewals: []excuse.Renewal{renewal(l.grant)}, Promise: renewal(f.ops[0]), TTL: history.Never,
		Alive: f.ops[0].Call.At, Gone: f.ops[1].Return.At,
	}
	for _, extension := range l.extends {
		e.Renewals, e.TTL = append(e.Renewals, renewal(extension.Op)), min(e.TTL, extension.ttl)
	}
	if len(l.extends) == 0 {
		return false
	}
	if f.ops[0].Call.F == "keepalive" {
		e.Renewed = e.TTL
	}
	if l.once && l.last.Call.At < e.Gone {
		e.Alive = max(e.Alive, l.last.Call.At)
	}
	rule := excuses.Explain(e)
	if rule == nil {
		return false
	}
	f.why += "; " + rule.Clause
	f.variant += "-" + rule.Variant
	f.precondition = rule.Precondition()
	return true
}

// dropStaleRefusals removes the keep-alives that a leader may have refused because it had not applied their lease's
// grant. A leader that had applied it can be wrong only by finding a lease that has ended.
func dropStaleRefusals(all []*grantedLease, excuses *excuse.Ledger) {
	for _, l := range all {
		l.refusals = slices.DeleteFunc(l.refusals, func(op history.Op) bool {
			from, to := op.Call.At, op.Return.At
			return op.Call.F == "keepalive" && excuses.Horizon(true, from, to) <= l.there &&
				excuses.Excuses(l.grant.Call.Index, op.Call.Node, from, to, excuse.Handover, excuse.NewLeader)
		})
	}
}

// dropFastRenewals removes the keep-alives that a leader may have answered before it applied their lease's revocation.
func dropFastRenewals(all []*grantedLease, excuses *excuse.Ledger) {
	for _, l := range all {
		revoked := history.Never // by then, the revocation was committed
		for _, op := range l.revokes {
			if op.Return.Kind == history.OK {
				revoked = min(revoked, op.Return.At)
			}
		}
		if len(l.gone) > 0 && !l.ranOut() {
			revoked = min(revoked, l.gone[0].Return.At)
		}
		l.extends = slices.DeleteFunc(l.extends, func(e extension) bool {
			node, sent := e.Call.Node, e.Call.At
			if e.Call.F != "keepalive" || sent <= revoked || !excuses.Covers(excuse.FastKeepAlive, node, sent, e.Return.At) {
				return false
			}
			showed := func(op history.Op) bool {
				return op.Call.Node == node && op.Return.Kind == history.OK && op.Return.At < sent
			}
			if slices.ContainsFunc(l.revokes, showed) || slices.ContainsFunc(l.gone, showed) ||
				excuses.Applied(node, sent) > revoked {
				return false
			}
			excuses.Count(excuse.FastKeepAlive, l.grant.Call.Index)
			return true
		})
	}
}
