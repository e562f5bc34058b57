package clients

import (
	"slices"

	"github.com/sunder-dev/sunder/harness/workload"
)

// enter returns the next call, once it has entered the gate. It fails while faults allow no call of this client.
func (w *worker) enter(load workload.Load) (call workload.Call, entered bool) {
	gate := &w.pool.Cluster.Calls
	only := gate.Only()
	if only != "" && !w.group.has(only) || !gate.Enter() {
		return call, false
	}
	const tries = 20 // a client may never make that call
	for range tries {
		call = w.nextCall(load)
		if only == "" || call.F == only {
			return call, true
		}
	}
	gate.Leave()
	return call, false
}

// has reports whether the workload lists an operation.
func (g *clientGroup) has(f string) bool {
	lister, ok := g.Workload.(workload.OperationLister)
	return ok && slices.ContainsFunc(lister.Operations(), func(op workload.Operation) bool { return op.F == f })
}
