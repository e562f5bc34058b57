package clients

import (
	"encoding/json"
	"sync"
	"sync/atomic"

	"github.com/sunder-dev/sunder/harness/internal/control"
	"github.com/sunder-dev/sunder/harness/workload"
)

// clientGroup is a workload and the state that its clients share.
type clientGroup struct {
	workload.Named
	// first is the process slot of the first client. After the clients, there is one more slot for each node, which
	// canaries and then the final calls use, and two more if it has waiters. slots counts them all.
	first, clients, slots int
	// waitCaller is the workload if it has waiters, and otherwise nil.
	waitCaller workload.WaitCaller
	// nodes are those that the clients call: the client companions if there are any, or else the members.
	nodes       []string
	accompanied bool // the workload has companions
	waits       bool // its clients wait for each other

	calls  atomic.Int64
	seen   sync.Map // key -> json.RawMessage: the value that was last seen there
	owners sync.Map // key -> string: the member that serves it, if the target is sharded
}

func newClientGroups(c Config) (groups []*clientGroup) {
	workloads, first := c.Workloads, 0
	for i, clients := range shareClients(c.Clients, len(workloads)) {
		g := &clientGroup{Named: workloads[i], first: first, clients: clients, nodes: c.Cluster.Nodes()}
		companions, waits := c.Companions(g.Workload)
		g.accompanied, g.waits = len(companions) > 0, waits
		if names := control.ClientNames(companions); len(names) > 0 {
			g.nodes = names
		}
		g.slots = clients + len(c.Cluster.Nodes())
		if waitCaller, ok := g.Workload.(workload.WaitCaller); ok && c.Waiters {
			g.waitCaller = waitCaller
			g.slots += 2 * len(c.Cluster.Nodes())
		}
		groups = append(groups, g)
		first += g.slots
	}
	return groups
}

// shareClients divides clients among workloads. The first gets half of them, and the others equal parts of the rest.
func shareClients(clients, workloads int) []int {
	shares := []int{clients}
	for range workloads - 1 {
		share := max(MinPerWorkload, clients/2/(workloads-1))
		shares[0] -= share
		shares = append(shares, share)
	}
	return shares
}

// share returns the group's part of a load on all clients of a test.
func (g *clientGroup) share(l workload.Load, allClients int) workload.Load {
	l.Rate *= float64(g.clients) / float64(allClients)
	l.Clients = (l.Clients*g.clients + allClients - 1) / allClients
	return l
}

func (g *clientGroup) lastSeen(key string) (json.RawMessage, bool) {
	v, ok := g.seen.Load(key)
	if !ok {
		return nil, false
	}
	return v.(json.RawMessage), true
}

// MinPerWorkload is how many clients each of several workloads needs, so that its calls are concurrent.
const MinPerWorkload = 2
