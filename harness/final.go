package harness

import (
	"context"
	"slices"
	"sync"
	"time"

	"github.com/sunder-dev/sunder/harness/history"
)

// finalCalls makes the final calls of a run; see [Finalizer].
type finalCalls struct {
	env    *clientEnv
	record recorder
	guard  *panicGuard
	// patience is how long failed calls are repeated. The calls must succeed, because only a final read proves that
	// data survived, and only an acquisition proves that a lock is free.
	patience time.Duration
	// hurried says that a finding has ended the load, so that the run does not wait for locks or leases.
	hurried bool
	// recovered says that every member was ready after the last heal.
	recovered bool
}

// run makes the final calls of all workloads concurrently.
func (f finalCalls) run(ctx context.Context) {
	var wait sync.WaitGroup
	for _, g := range f.env.groups {
		f.guard.spawn(&wait, "the final calls", func() { f.runGroup(ctx, g) })
	}
	wait.Wait()
}

// runGroup makes one workload's final calls at every member, or through its client companions, concurrently. If
// only the leader serves, it makes them once.
func (f finalCalls) runGroup(ctx context.Context, g *clientGroup) {
	several, cluster := len(f.env.groups) > 1, f.env.cluster
	plan := history.Last{Calls: []history.LastCall{}}
	if several {
		plan.Workload = g.Name
	}
	finalizer, ok := g.Workload.(Finalizer)
	if _, holds := g.Workload.(Holding); holds && (!ok || f.hurried) {
		plan.Nothing = true
		f.record.note(history.FLast, encode(plan))
		return
	}
	if !ok {
		return
	}
	if s, ok := g.Workload.(Settling); ok && (several && f.hurried || !sleep(ctx, s.Settle())) {
		return
	}
	calls := finalizer.Final(int(g.calls.Load()))
	for _, c := range calls {
		plan.Calls = append(plan.Calls, history.LastCall{F: c.F, Key: c.Key})
	}
	nodes := g.nodes
	if !slices.Contains(cluster.Nodes(), nodes[0]) { // they are companions
		nodes = nodes[:min(len(nodes), f.env.test.Nodes)] // there is one process slot for each member
		plan.By = nodes
	}
	plan.AnyMember = plan.By == nil && onlyLeaderServes(f.env.test.Target)
	f.record.note(history.FLast, encode(plan))
	retrying, cancel := context.WithTimeout(ctx, f.patience)
	defer cancel()
	if plan.AnyMember {
		first := newWorker(f.env, g, g.clients, 0)
		callAtAny(ctx, retrying, first, calls)
		if f.recovered && !f.hurried && len(calls) > 0 && calls[0].ReadOnly {
			f.probeMembers(ctx, first, calls[0])
		}
		return
	}
	var wait sync.WaitGroup
	for i, node := range nodes {
		if plan.By != nil || slices.Contains(cluster.Members(), node) {
			w := newWorker(f.env, g, g.clients+i, i)
			f.guard.spawn(&wait, "a final call", func() { callAll(ctx, retrying, w, calls) })
		}
	}
	wait.Wait()
}

// probeMembers repeats a read at every member until it answers or refuses. Where only the leader serves, nothing else
// would show that a follower hangs. first is the worker of the first member's process slot.
func (f finalCalls) probeMembers(ctx context.Context, first *worker, read Call) {
	var wait sync.WaitGroup
	for i, node := range first.group.nodes {
		if !slices.Contains(f.env.cluster.Members(), node) {
			continue
		}
		w := first
		if i > 0 {
			w = newWorker(f.env, first.group, first.group.clients+i, i)
		}
		w.moveTo(node)
		f.guard.spawn(&wait, "a final call", func() {
			defer w.disconnect()
			// The extra timeout ensures that the recorded calls span the whole patience.
			for end := time.Now().Add(f.patience + f.env.test.OpTimeout); ctx.Err() == nil && time.Now().Before(end); {
				began := time.Now()
				if w.call(ctx, read) || time.Since(began) < f.env.test.OpTimeout/2 {
					return
				}
			}
		})
	}
	wait.Wait()
}

// callAll makes calls in order, and repeats each until it is answered or retrying ends.
func callAll(ctx, retrying context.Context, w *worker, calls []Call) {
	defer w.disconnect()
	for _, call := range calls {
		for !w.call(ctx, call) {
			if !sleep(retrying, retryInterval) {
				return
			}
		}
		if h, ok := w.group.Workload.(Holding); ok && h.Holds(*w.last) { // release it for the other nodes' calls
			w.disconnect()
			w.process += w.env.stride()
		}
	}
}

// callAtAny makes calls in order, beginning at the leader. It repeats each at the next member until one answers or
// retrying ends.
func callAtAny(ctx, retrying context.Context, w *worker, calls []Call) {
	defer w.disconnect()
	members := w.env.cluster.Members()
	leader, _ := w.env.leader()
	at := max(0, slices.Index(members, leader))
	for _, call := range calls {
		for w.node = members[at]; !w.call(ctx, call); w.node = members[at] {
			if !sleep(retrying, retryInterval) {
				return
			}
			w.disconnect()
			at = (at + 1) % len(members)
		}
	}
}
