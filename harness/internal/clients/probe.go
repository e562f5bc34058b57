package clients

import (
	"context"
	"errors"
	"slices"
	"sync"
	"time"

	"github.com/sunder-dev/sunder/harness/foreign"
	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/internal/features"
	"github.com/sunder-dev/sunder/harness/target"
	"github.com/sunder-dev/sunder/harness/wait"
	"github.com/sunder-dev/sunder/harness/workload"
)

const (
	// probePoll is the interval at which a probe checks whether it is over.
	probePoll = 5 * time.Millisecond
	// probeAttempts is how many calls a client generates in search of one kind.
	probeAttempts = 40
	// probeMisses is how many clients must have failed to generate a kind before a probe does without it.
	probeMisses = 2
	// probeSlack is how long, beyond the timeout of an earlier call, a question waits for a client.
	probeSlack = time.Second
	// probeQueue is how long a new question may wait for a client that is already asking its member. If all clients
	// dialed and logged in at once, the probe would overload the members that it tests.
	probeQueue = probeSlack / 2
	// maxProbeError limits the text of an error in a probe's note.
	maxProbeError = 300
)

// A probe asks healthy members for each kind of call. The workloads' own clients make the calls in between their
// others, so the checkers see them like any other, and no checker is surprised by a foreign write.
type probe struct {
	members []string

	mu   sync.Mutex
	open []*question
	// unasked counts the questions that were dropped without a call. Only the goroutine of [Pool.Probe] uses it.
	unasked int
}

// A question is one kind of call that has not been answered yet.
type question struct {
	group *clientGroup
	f     string // empty for any kind, if the workload does not list them
	node  string // empty if the answer of any member is enough
	// lenient says that a prompt error is an answer too, because it is unknown which errors the member may give.
	lenient bool
	// patience replaces the probe's if it is longer; see [target.TransientError].
	patience time.Duration

	taken       bool      // a client is making a call
	due         time.Time // of the next call
	misses      int
	calls       int
	first, last time.Time // the starts of the calls
	err         error
}

// Probe returns as soon as the members have answered each kind of call, or one kind has got no answer for the time
// patience. It reports false if ctx ends or undisturbed turns false before that. One probe runs at a time.
func (p *Pool) Probe(
	ctx context.Context, members []string, patience time.Duration, undisturbed func() bool,
) (result history.Probe, ok bool) {
	pr := &probe{members: members, open: p.questions(members, time.Now())}
	if len(pr.open) == 0 || !p.probe.CompareAndSwap(nil, pr) {
		return result, false
	}
	defer p.probe.Store(nil)

	for wait.Sleep(ctx, probePoll) {
		unanswered, over := pr.outcome(patience, p.OpTimeout+probeSlack)
		if !undisturbed() {
			break
		}
		if over {
			return history.Probe{Members: members, Unanswered: unanswered, Unasked: pr.unasked}, true
		}
	}
	return result, false
}

// questions returns what a probe asks. Workloads with companions are left out, because their clients wait for each
// other.
func (p *Pool) questions(members []string, due time.Time) (all []*question) {
	leaderOnly := features.OnlyLeaderServes(p.Cluster.Target)
	unknownErrors := target.Adapts(p.Cluster.Target)
	for _, g := range p.groups {
		if g.accompanied {
			continue
		}
		called := slices.DeleteFunc(slices.Clone(members), func(node string) bool {
			return !p.Roam && !leaderOnly && slices.Index(g.nodes, node) >= g.clients
		})
		for _, f := range kindsOf(g.Workload) {
			if leaderOnly || unknownErrors {
				all = append(all, &question{group: g, f: f, due: due})
			}
			if leaderOnly {
				continue
			}
			for _, node := range called {
				all = append(all, &question{group: g, f: f, node: node, lenient: unknownErrors, due: due})
			}
		}
	}
	return all
}

// kindsOf returns the operations of a workload that end with an answer.
func kindsOf(w workload.Workload) (kinds []string) {
	lister, ok := w.(workload.OperationLister)
	if !ok {
		return []string{""}
	}
	for _, o := range lister.Operations() {
		if !o.Lasting {
			kinds = append(kinds, o.F)
		}
	}
	return kinds
}

// outcome drops the questions that no client has taken up within grace, and reports whether the probe is over. A
// question that has failed is never dropped: it waits for a client for as long as it would for an answer.
func (pr *probe) outcome(patience, grace time.Duration) (unanswered []history.Unanswered, over bool) {
	pr.mu.Lock()
	defer pr.mu.Unlock()
	busy := map[*clientGroup]bool{}
	for _, q := range pr.open {
		busy[q.group] = busy[q.group] || q.taken
	}
	waited := func(q *question, limit time.Duration) bool { return !busy[q.group] && time.Since(q.due) > limit }
	before := len(pr.open)
	pr.open = slices.DeleteFunc(pr.open, func(q *question) bool { return q.calls == 0 && waited(q, grace) })
	pr.unasked += before - len(pr.open)

	failed := func(q *question) bool {
		limit := max(patience, q.patience)
		return q.last.Sub(q.first) >= limit || waited(q, max(limit, grace))
	}
	if !slices.ContainsFunc(pr.open, failed) {
		return nil, len(pr.open) == 0
	}
	for _, q := range pr.open {
		if q.calls > 0 {
			text := foreign.Clip(q.err.Error(), maxProbeError)
			unanswered = append(unanswered,
				history.Unanswered{Node: q.node, F: q.f, Calls: q.calls, For: q.last.Sub(q.first), Err: text})
		}
	}
	return unanswered, true
}

// take returns a question for a client, or nil. New questions go first, so that stuck ones cannot occupy all clients,
// and then those that have waited longest.
func (pr *probe) take(w *worker) (next *question) {
	pr.mu.Lock()
	defer pr.mu.Unlock()
	now := time.Now()
	attended := pr.attended(w.group)
	for _, q := range pr.open {
		if q.group != w.group || q.taken || q.due.After(now) || !w.mayCall(q.node, pr.members) {
			continue
		}
		queued := q.calls == 0 && now.Sub(q.due) < probeQueue && slices.Contains(attended, q.node)
		if queued && q.node != w.node {
			continue
		}
		sparesDialing := next != nil && q.due.Equal(next.due) && q.node == w.node
		if next == nil || q.due.Before(next.due) || sparesDialing {
			next = q
		}
	}
	if next != nil {
		next.taken = true
	}
	return next
}

// attended returns the members that the clients of a group are asking now.
func (pr *probe) attended(g *clientGroup) (nodes []string) {
	for _, q := range pr.open {
		if q.group == g && q.taken && q.node != "" {
			nodes = append(nodes, q.node)
		}
	}
	return nodes
}

// miss returns a question for which a client had no call.
func (pr *probe) miss(q *question) {
	pr.mu.Lock()
	defer pr.mu.Unlock()
	q.taken = false
	q.misses++
	if q.calls == 0 && q.misses >= probeMisses {
		pr.close(q)
	}
}

// settle enters the outcome of a call. A question that is still open is asked again after a pause.
func (pr *probe) settle(q *question, began time.Time, err error, timing *history.Timing) {
	pr.mu.Lock()
	defer pr.mu.Unlock()
	if err == nil {
		pr.close(q)
		return
	}
	if q.calls == 0 {
		q.first = began
	}
	q.taken = false
	q.due = time.Now().Add(backOff(q.calls, timing))
	q.calls++
	q.last = began
	q.err = err

	if transient, ok := errors.AsType[target.TransientError](err); ok {
		for _, other := range pr.open {
			if other.node == q.node { // its other calls may time out instead
				other.patience = max(other.patience, transient.RecoversWithin())
			}
		}
	}
}

func (pr *probe) close(q *question) {
	pr.open = slices.DeleteFunc(pr.open, func(other *question) bool { return other == q })
}

// mayCall reports whether a client may ask a node, or some member if the node is empty. One that must stay at its node
// does.
func (w *worker) mayCall(node string, members []string) bool {
	if w.pool.Roam || features.OnlyLeaderServes(w.pool.Cluster.Target) {
		return true
	}
	return node == w.home || node == "" && slices.Contains(members, w.home)
}

// joinProbe makes one call for the current probe. It reports false if it made none.
func (w *worker) joinProbe(ctx context.Context) bool {
	pr := w.pool.probe.Load()
	if pr == nil || !w.pool.Cluster.Calls.Enter() {
		return false
	}
	defer w.pool.Cluster.Calls.Leave()
	q := pr.take(w)
	if q == nil {
		return false
	}
	call, ok := w.callOfKind(q.f)
	if !ok {
		pr.miss(q)
		return false
	}

	// The timeout grows, so that a member that is only slow gets to answer.
	began := time.Now()
	call.Timeout = w.pool.OpTimeout
	if q.calls > 0 {
		call.Timeout = max(call.Timeout, began.Sub(q.first)/3)
	}
	w.moveTo(w.nodeFor(q, pr.members))
	answered := w.call(ctx, call)
	err := w.last.Err
	if answered || q.lenient && time.Since(began) < call.Timeout/2 {
		err = nil
	}
	pr.settle(q, began, err, features.Timing(w.pool.Cluster.Target))
	return true
}

// nodeFor returns the member at which a client asks a question.
func (w *worker) nodeFor(q *question, members []string) string {
	switch leader := w.pool.leader(); {
	case q.node != "":
		return q.node
	case !w.pool.Roam && !features.OnlyLeaderServes(w.pool.Cluster.Target):
		return w.home
	case slices.Contains(members, leader) && q.calls%2 == 0: // the known leader may be out of date
		return leader
	}
	return members[w.rand.IntN(len(members))]
}

// callOfKind returns the client's next call, if the workload can make it one of the given kind. It passes over calls
// with their own timeout, which wait for something.
func (w *worker) callOfKind(f string) (workload.Call, bool) {
	turn := w.turn()
	if caller, ok := w.group.Workload.(workload.ProbeCaller); ok {
		return caller.ProbeCall(w.rand, turn, f), true
	}
	for range probeAttempts {
		call := w.group.Next(w.rand, turn)
		if (f == "" || call.F == f) && !call.Lasting && call.Timeout == 0 {
			return call, true
		}
	}
	return workload.Call{}, false
}

// Overdue returns the first answer of the workloads; see [workload.OverdueReporter].
func (p *Pool) Overdue(leaderSince, asOf time.Time) (overdue *history.Unfinished, seen time.Time) {
	for _, g := range p.groups {
		if w, ok := g.Workload.(workload.OverdueReporter); ok && overdue == nil {
			overdue, seen = w.Overdue(leaderSince, asOf)
		}
	}
	return overdue, seen
}
