package clients

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/internal/features"
	"github.com/sunder-dev/sunder/harness/internal/observe"
	"github.com/sunder-dev/sunder/harness/target"
	"github.com/sunder-dev/sunder/harness/wait"
	"github.com/sunder-dev/sunder/harness/workload"
)

// finalRetry is the pause before a final call is repeated.
const finalRetry = 50 * time.Millisecond

// FinalCalls makes the final calls of a run; see [workload.Finalizer].
type FinalCalls struct {
	Pool *Pool
	// Patience is how long failed calls are repeated. The calls must succeed, because only a final read proves that
	// data survived, and only an acquisition proves that a lock is free.
	Patience time.Duration
	// Hurried says that a finding has ended the load, so that the run does not wait for locks or leases.
	Hurried bool
	// Recovered says that every member was ready after the last heal.
	Recovered bool
}

// Run makes the final calls of all workloads concurrently.
func (f FinalCalls) Run(ctx context.Context) {
	var wg sync.WaitGroup
	for _, g := range f.Pool.groups {
		f.Pool.Guard.Spawn(&wg, "the final calls", func() { f.runGroup(ctx, g) })
	}
	wg.Wait()
}

// runGroup makes one workload's final calls at every member, or through its client companions, concurrently. If
// only the leader or the owner of a key serves, it makes them once.
func (f FinalCalls) runGroup(ctx context.Context, g *clientGroup) {
	several, cluster := len(f.Pool.groups) > 1, f.Pool.Cluster
	plan := history.Last{Calls: []history.LastCall{}}
	if several {
		plan.Workload = g.Name
	}
	finalizer, ok := g.Workload.(workload.Finalizer)
	if _, holds := g.Workload.(workload.HolderReporter); holds && (!ok || f.Hurried) {
		plan.Nothing = true
		f.Pool.Record.Note(history.FLast, observe.Encode(plan))
		return
	}
	if !ok {
		return
	}
	calls, first := finalizer.Final(int(g.calls.Load())), newWorker(f.Pool, g, g.clients, 0)
	defer first.disconnect()
	if s, ok := g.Workload.(workload.Settler); ok && (several && f.Hurried || !settle(ctx, s, first, calls)) {
		return
	}
	for _, c := range calls {
		plan.Calls = append(plan.Calls, history.LastCall{F: c.F, Key: c.Key})
	}
	nodes := g.nodes
	if !slices.Contains(cluster.Nodes(), nodes[0]) { // they are companions
		nodes = nodes[:min(len(nodes), f.Pool.nodeCount())] // there is one process slot for each member
		plan.By = nodes
	}
	plan.AnyMember = plan.By == nil && (features.OnlyLeaderServes(cluster.Target) || features.ServesByKey(cluster.Target))
	f.Pool.Record.Note(history.FLast, observe.Encode(plan))
	retrying, cancel := context.WithTimeout(ctx, f.Patience)
	defer cancel()
	if plan.AnyMember {
		first.disconnect()
		callAtAny(ctx, retrying, first, calls)
		if f.Recovered && !f.Hurried && len(calls) > 0 && calls[0].ReadOnly {
			f.probeMembers(ctx, first, calls[0])
		}
		return
	}
	var wg sync.WaitGroup
	for i, node := range nodes {
		if plan.By != nil || slices.Contains(cluster.Members(), node) {
			w := first
			if i > 0 {
				w = newWorker(f.Pool, g, g.clients+i, i)
			}
			f.Pool.Guard.Spawn(&wg, "a final call", func() { callAll(ctx, retrying, w, calls) })
		}
	}
	wg.Wait()
}

// FinalReadsAt returns a function that repeats the final reads at a member of a target file, because they may have been
// answered from another member's state. After an error, the next call goes on with the read that failed.
func (p *Pool) FinalReadsAt(member string) func(context.Context) error {
	i := slices.IndexFunc(p.groups, func(g *clientGroup) bool { _, ok := g.Workload.(workload.Sampler); return ok })
	if i < 0 || !target.Adapts(p.Cluster.Target) {
		return func(context.Context) error { return nil }
	}
	g, slot := p.groups[i], slices.Index(p.groups[i].nodes, member)
	w := newWorker(p, g, g.clients+slot, slot)
	reads := g.Workload.(workload.Sampler).Final(int(g.calls.Load()))
	return func(ctx context.Context) error {
		defer w.disconnect()
		for ; len(reads) > 0; reads = reads[1:] {
			if err := w.attempt(ctx, reads[0]).Err; err != nil {
				return err
			}
		}
		return nil
	}
}

// MissedFinalCall reports whether a final call was given up.
func (p *Pool) MissedFinalCall() bool { return p.missedFinal.Load() }

// FinalWrites writes to the keys in use, and to a sample of the retired ones, because a store may refuse only some
// keys. It returns an error for the first write that no member answers within patience. Nothing reads these writes, so
// the history does not have them.
func (p *Pool) FinalWrites(ctx context.Context, patience time.Duration) error {
	for _, g := range p.groups {
		writer, ok := g.Workload.(workload.FinalWriter)
		if !ok {
			continue
		}
		reads := writer.Final
		if s, ok := writer.(workload.Sampler); ok {
			reads = s.SampleReads
		}

		w := newWorker(p, g, g.clients, 0)
		defer w.disconnect()
		for _, read := range reads(int(g.calls.Load())) {
			write := writer.WriteAfter(read)
			if err := w.insist(ctx, write, patience); err != nil {
				return fmt.Errorf("no member accepted a final %s of %s in %v: %w",
					write.F, cmp.Or(write.Key, string(write.Value)), patience, err)
			}
		}
	}
	return nil
}

// insist makes a call at one node after another until it is answered, without recording it.
func (w *worker) insist(ctx context.Context, call workload.Call, patience time.Duration) error {
	nodes, end := w.group.nodes, time.Now().Add(patience)
	for tries := 1; ; tries++ {
		calling, cancel := context.WithTimeout(ctx, max(w.pool.OpTimeout, patience/10)) // slowness is no refusal
		err := w.connect(calling)
		if err == nil {
			_, err = w.group.Invoke(calling, w.client, call)
		}
		cancel()
		if _, refused := errors.AsType[target.Refusal](err); err == nil || refused {
			return nil
		}

		w.disconnect()
		w.node = nodes[(slices.Index(nodes, w.node)+1)%len(nodes)]
		if triedAll := tries%len(nodes) == 0; triedAll && (time.Now().After(end) || !wait.Sleep(ctx, finalRetry)) {
			return err
		}
	}
}

// settle waits for as long as a workload asks, or until all that it waits for has expired. It reports whether the run
// goes on.
func settle(ctx context.Context, s workload.Settler, w *worker, reads []workload.Call) bool {
	waiting, cancel := context.WithTimeout(ctx, s.Settle())
	defer cancel()
	if e, ok := s.(workload.Expirer); ok {
		for len(reads) > 0 && w.call(ctx, reads[0]) { // if the member fails, only time can tell
			if e.Expired(*w.last) {
				reads = reads[1:]
			} else if !wait.Sleep(waiting, 2*finalRetry) {
				break
			}
		}
		if len(reads) == 0 {
			return true
		}
	}
	<-waiting.Done()
	return ctx.Err() == nil
}

// probeMembers repeats a read at every member until it answers or refuses. Where only the leader serves, nothing else
// would show that a follower hangs. first is the worker of the first member's process slot.
func (f FinalCalls) probeMembers(ctx context.Context, first *worker, read workload.Call) {
	var wg sync.WaitGroup
	for i, node := range first.group.nodes {
		if !slices.Contains(f.Pool.Cluster.Members(), node) {
			continue
		}
		w := first
		if i > 0 {
			w = newWorker(f.Pool, first.group, first.group.clients+i, i)
		}
		w.moveTo(node)
		f.Pool.Guard.Spawn(&wg, "a final call", func() {
			defer w.disconnect()
			// The extra timeout ensures that the recorded calls span the whole patience.
			for end := time.Now().Add(f.Patience + f.Pool.OpTimeout); ctx.Err() == nil && time.Now().Before(end); {
				began := time.Now()
				if w.call(ctx, read) || time.Since(began) < f.Pool.OpTimeout/2 {
					return
				}
			}
		})
	}
	wg.Wait()
}

// callAll makes calls in order, and repeats each until it is answered or retrying ends.
func callAll(ctx, retrying context.Context, w *worker, calls []workload.Call) {
	defer w.disconnect()
	for _, call := range calls {
		for !w.call(ctx, call) {
			if !wait.Sleep(retrying, finalRetry) {
				w.pool.missedFinal.Store(true)
				return
			}
		}
		// release it for the other nodes' calls
		if h, ok := w.group.Workload.(workload.HolderReporter); ok && h.Holds(*w.last) {
			w.disconnect()
			w.process += w.pool.stride()
		}
	}
}

// callAtAny makes calls in order, beginning at the leader or at the owner of the key. It repeats each at the next
// member until one answers or retrying ends. It follows one redirect from each, because members may name each other.
func callAtAny(ctx, retrying context.Context, w *worker, calls []workload.Call) {
	defer w.disconnect()
	members := w.pool.Cluster.Members()
	at := max(0, slices.Index(members, w.pool.leader()))
	for _, call := range calls {
		if owner, known := w.group.owner(call.Key); known {
			at = max(0, slices.Index(members, owner))
		}
		for !callVia(ctx, w, members[at], call) {
			if !wait.Sleep(retrying, finalRetry) {
				w.pool.missedFinal.Store(true)
				return
			}
			at = (at + 1) % len(members)
		}
	}
}

// callVia makes a call at a member, and repeats it at the one that this redirects to.
func callVia(ctx context.Context, w *worker, member string, call workload.Call) (answered bool) {
	w.moveTo(member)
	answered = w.call(ctx, call)
	if to, redirected := w.redirect(); redirected {
		w.moveTo(to)
		answered = w.call(ctx, call)
	}
	return answered
}
