// Package features asks a target for optional features, and supplies the default if it lacks them.
package features

import (
	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/target"
)

// Timing returns nil if the timing is unknown.
func Timing(t target.Target) *history.Timing {
	if timed, ok := t.(target.TimingReporter); ok {
		return new(timed.Timing())
	}
	return nil
}

// OnlyLeaderServes reports whether followers may refuse calls.
func OnlyLeaderServes(t target.Target) bool {
	l, ok := t.(target.LeaderServed)
	return ok && l.OnlyLeaderServes()
}

// MajorityServes reports whether a healthy majority must serve.
func MajorityServes(t target.Target) bool {
	m, ok := t.(target.MajorityServer)
	return ok && m.MajorityServes()
}

// ServesByKey reports whether each member may serve only some keys.
func ServesByKey(t target.Target) bool {
	s, ok := t.(target.Sharded)
	return ok && s.ServesByKey()
}

// WritesShowLeader reports whether acknowledged writes are the only sign of who leads.
func WritesShowLeader(t target.Target) bool {
	_, logs := t.(target.ClaimParser)
	_, reports := t.(target.StatusReporter)
	return OnlyLeaderServes(t) && !logs && !reports
}

// Promise returns "" if the target does not state a promise.
func Promise(t target.Target) string {
	if p, ok := t.(target.ConsistencyReporter); ok {
		return p.Promise()
	}
	return ""
}

// WeakPromise reports whether a target promises less than linearizability.
func WeakPromise(t target.Target) bool { return Promise(t) != "" && Promise(t) != target.Linearizable }
