package excuse

import (
	"slices"
	"sort"
	"time"

	"github.com/sunder-dev/sunder/harness/history"
)

// etcd and Consul answer keep-alives, and etcd questions for a TTL, from the memory of a member that believes it leads
// (etcdserver/v3_server.go: LeaseRenew, leaseTimeToLive; agent/consul/session_endpoint.go: Renew). Near an election
// that memory may be behind, but it is still the result of a prefix of the log. Such an answer is thus a stale read: it
// must be right for some state since the last one that the member has shown. This file finds that state.

// Horizon bounds [Handover] and [NewLeader] for a keep-alive or a question for a TTL. Every member that can have
// answered it had applied all that was committed before the returned time. That is 0 if the history shows nothing of
// one of them.
func (l *Ledger) Horizon(keepAlive bool, from, to time.Duration) time.Duration {
	if l.LeaderAt(from) == "" {
		return 0
	}
	horizon := from
	for _, r := range l.leaders() {
		if r.mayLead(from, to) {
			horizon = min(horizon, l.horizonOf(r, keepAlive, from, to))
		}
	}
	return horizon
}

// horizonOf is [Ledger.Horizon] for one leader.
func (l *Ledger) horizonOf(r reign, keepAlive bool, from, to time.Duration) time.Duration {
	if l.notes.Test.Has(history.SessionTimers) {
		// Consul's followers forward their calls, and its new leader renews before it has applied its log. Only an
		// entry of the leader's own reign shows its state.
		if at := l.Applied(AnyNode, min(from, r.replaced-margin)); at > r.won {
			return at
		}
		return 0
	}

	// A new process starts from its disk, which may be behind what the last one has shown. Any process of etcd answers a
	// forwarded question for a TTL (lease/leasehttp/http.go), but only the one that has won renews.
	started := to
	if keepAlive {
		started = r.won
	}
	at := l.Applied(r.node, from)
	if w, ok := l.Find(Restart, r.node, at, to); ok && w.To <= after(started, margin) {
		return 0
	}
	return at
}

// Applied returns the start of the last call that a node answered before some time, and for which etcd first applies
// all that was committed before the call, or 0. For [AnyNode], only grants and revocations count.
func (l *Ledger) Applied(node string, before time.Duration) time.Duration {
	if l.current == nil {
		l.current = map[string][]history.Call{}
		for c := range l.calls {
			if c.Kind() != history.OK {
				continue
			}
			if changesLease(c) {
				l.current[AnyNode] = append(l.current[AnyNode], c)
			}
			if c.Node() != AnyNode && (changesLease(c) || c.F() == "put" || c.F() == "read") {
				l.current[c.Node()] = append(l.current[c.Node()], c)
			}
		}
	}

	calls := l.current[node] // in the order of their starts
	begun := sort.Search(len(calls), func(i int) bool { return calls[i].Begin() >= before })
	for _, c := range slices.Backward(calls[:begun]) {
		if c.End() < before {
			return c.Begin()
		}
	}
	return 0
}

func changesLease(c history.Call) bool { return c.F() == "grant" || c.F() == "revoke" }
