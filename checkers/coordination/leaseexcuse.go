package coordination

import (
	"slices"
	"sort"
	"time"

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

// dropFastRenewals removes the keep-alives that a leader may have answered before it applied their lease's revocation.
func dropFastRenewals(h *history.History, all []*grantedLease, excuses *excuse.Ledger) {
	var current map[string][]history.Call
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
			if current == nil {
				current = upToDateAnswers(h)
			}
			showed := func(op history.Op) bool {
				return op.Call.Node == node && op.Return.Kind == history.OK && op.Return.At < sent
			}
			if slices.ContainsFunc(l.revokes, showed) || slices.ContainsFunc(l.gone, showed) ||
				answeredWithin(current[node], revoked, sent) {
				return false
			}
			excuses.Count(excuse.FastKeepAlive, l.grant.Call.Index)
			return true
		})
	}
}

// upToDateAnswers returns, by node, the successful calls for which it had to apply all that was committed before them.
func upToDateAnswers(h *history.History) map[string][]history.Call {
	byNode := map[string][]history.Call{}
	for c := range h.Calls() {
		if c.Kind() == history.OK && c.F() != "keepalive" {
			byNode[c.Node()] = append(byNode[c.Node()], c)
		}
	}
	return byNode
}

// answeredWithin reports whether one of the calls, which are sorted by their start, lies between two times.
func answeredWithin(calls []history.Call, from, to time.Duration) bool {
	for _, c := range calls[sort.Search(len(calls), func(i int) bool { return calls[i].Begin() > from }):] {
		if c.Begin() >= to || c.End() < to {
			return c.End() < to
		}
	}
	return false
}
