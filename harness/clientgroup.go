package harness

import (
	"errors"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/sunder-dev/sunder/harness/history"
)

// NamedWorkload is one of several workloads of a test; see [Test].Workloads.
type NamedWorkload struct {
	Name string
	Workload
}

// AllWorkloads returns the test's Workloads, or else its one Workload, if it has any.
func (t *Test) AllWorkloads() []NamedWorkload {
	if len(t.Workloads) > 0 || t.Workload == nil {
		return t.Workloads
	}
	return []NamedWorkload{{t.About.Workload, t.Workload}}
}

// workloadThatIs returns the first workload of a test that implements T.
func workloadThatIs[T any](t *Test) (found T, ok bool) {
	for _, w := range t.AllWorkloads() {
		if found, ok = w.Workload.(T); ok {
			break
		}
	}
	return found, ok
}

// workloadNeeds returns what the workloads of a test need of the target.
func (t *Test) workloadNeeds() (needs []Capability) {
	for _, w := range t.AllWorkloads() {
		needs = append(needs, w.Needs()...)
	}
	return needs
}

// leastClients is how many clients each of several workloads needs, so that its calls are concurrent.
const leastClients = 2

// validateWorkloads checks that the Workloads of a test can run side by side.
func (t *Test) validateWorkloads() error {
	if len(t.Workloads) == 0 {
		return nil
	}
	if t.Workload != nil {
		return errors.New("a test has either Workload or Workloads, not both")
	}
	var names, accompanied []string
	for _, w := range t.Workloads {
		if w.Name == "" || w.Workload == nil {
			return errors.New("each of several workloads needs a name and a workload")
		}
		if slices.Contains(names, w.Name) {
			return fmt.Errorf("workload %s is listed twice", w.Name)
		}
		names = append(names, w.Name)
		if _, ok := w.Workload.(Accompanied); ok {
			accompanied = append(accompanied, w.Name)
		}
	}
	if len(accompanied) > 1 {
		return fmt.Errorf("workloads %s and %s both start client processes, and a test can have only one such workload",
			accompanied[0], accompanied[1])
	}
	if need := leastClients * len(names); t.Clients < need {
		return fmt.Errorf("%d workloads need at least %d clients, got %d", len(names), need, t.Clients)
	}
	return nil
}

// shareClients divides clients among workloads. The first gets half of them, and the others equal parts of the rest.
func shareClients(clients, workloads int) []int {
	shares := []int{clients}
	for range workloads - 1 {
		share := max(leastClients, clients/2/(workloads-1))
		shares[0] -= share
		shares = append(shares, share)
	}
	return shares
}

// clientGroup is a workload and the state that its clients share.
type clientGroup struct {
	NamedWorkload
	// first is the process slot of its first client. After its clients come slots for a canary at each node.
	first, clients int
	// places are the nodes that its clients call: the companions that are clients, if it has any, or else the members.
	places     []string
	companions bool

	calls atomic.Int64
	seen  sync.Map // key -> json.RawMessage: the value that was last seen there
}

func newClientGroups(t *Test) (groups []*clientGroup) {
	workloads, first := t.AllWorkloads(), 0
	for i, clients := range shareClients(t.Clients, len(workloads)) {
		g := &clientGroup{NamedWorkload: workloads[i], first: first, clients: clients, places: NodeNames(t.Nodes)}
		if a, ok := g.Workload.(Accompanied); ok {
			companions := a.Companions(t)
			if g.companions = len(companions) > 0; len(clientNames(companions)) > 0 {
				g.places = clientNames(companions)
			}
		}
		groups, first = append(groups, g), first+clients+t.Nodes
	}
	return groups
}

// share returns the group's part of a load on all clients of a test.
func (g *clientGroup) share(l Load, allClients int) Load {
	l.Rate *= float64(g.clients) / float64(allClients)
	l.Clients = (l.Clients*g.clients + allClients - 1) / allClients
	return l
}

// describeWorkloads adds the workloads of a run to its description.
func (r *run) describeWorkloads(about *history.Test) {
	add := func(list *[]string, name string) {
		if !slices.Contains(*list, name) {
			*list = append(*list, name)
		}
	}
	for _, g := range r.groups {
		own := history.Workload{Name: g.Name, Slots: g.clients + r.Nodes}
		if judged, ok := g.Workload.(Judged); ok {
			own.Checkers = judged.Checkers()
		}
		if w, ok := g.Workload.(Operator); ok {
			for _, o := range w.Operations() {
				add(&own.Operations, o.F)
				add(&about.Operations, o.F)
				if o.ReadOnly {
					add(&about.Reads, o.F)
				}
				if o.Lasting {
					add(&about.Lasting, o.F)
				}
			}
		}
		if len(r.groups) > 1 {
			about.Workloads = append(about.Workloads, own)
		}
	}
}
