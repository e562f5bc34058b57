package harness

import (
	"context"
	"slices"
	"sync"

	"github.com/sunder-dev/sunder/harness/history"
)

// finalCalls makes the last calls of all workloads, side by side.
func (r *run) finalCalls(ctx context.Context) {
	var wait sync.WaitGroup
	for _, g := range r.groups {
		wait.Go(func() {
			defer r.crashed("the last calls")
			r.finalCallsOf(ctx, g)
		})
	}
	wait.Wait()
}

// finalCallsOf makes a workload's last calls at every member, or by the companions that clients call, side by side. A
// call that fails is repeated for as long as the cluster may take to recover, because only data that is read at the end
// is known to be there, and only a lock that can be taken is known to be free.
func (r *run) finalCallsOf(ctx context.Context, g *clientGroup) {
	last := history.Last{Calls: []history.LastCall{}}
	if len(r.groups) > 1 {
		last.Workload = g.Name
	}
	final, ok := g.Workload.(Finalizer)
	holding, holds := g.Workload.(Holding)
	if holds && (!ok || r.cutShort()) { // what is held is given up, and a run that is to end soon waits for no locks
		last.Nothing = true
		r.note(history.FLast, last)
		return
	}
	if !ok {
		return
	}
	// A run that a finding has ended does not wait for one workload's sake.
	if s, ok := g.Workload.(Settling); ok && (len(r.groups) > 1 && r.cutShort() || !sleep(ctx, s.Settle())) {
		return
	}
	calls := final.Final(int(g.calls.Load()))
	for _, c := range calls {
		last.Calls = append(last.Calls, history.LastCall{F: c.F, Key: c.Key})
	}
	callers := g.places
	if !slices.Contains(r.cluster.Nodes(), callers[0]) { // they are companions
		callers = callers[:min(len(callers), r.Nodes)] // there are as many processes
		last.By = callers
	}
	r.note(history.FLast, last)
	patient, cancel := context.WithTimeout(ctx, r.patience())
	defer cancel()
	var wait sync.WaitGroup
	members := r.cluster.Members()
	for i, node := range callers {
		if last.By == nil && !slices.Contains(members, node) {
			continue // it need not know anything any more
		}
		w := newWorker(r, g, g.clients+i, i)
		wait.Go(func() {
			defer r.crashed("a last call")
			defer w.hangUp()
			for _, call := range calls {
				for !w.call(ctx, call) {
					if !sleep(patient, aimAgain) {
						return
					}
				}
				if holds && holding.Holds(*w.last) { // the next one wants it, too
					w.hangUp()
					w.process += w.stride()
				}
			}
		})
	}
	wait.Wait()
}
