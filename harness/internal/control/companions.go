package control

import (
	"maps"
	"slices"
	"sync"

	"github.com/sunder-dev/sunder/harness/internal/lists"
	"github.com/sunder-dev/sunder/harness/target"
	"github.com/sunder-dev/sunder/harness/workload"
)

// RoleCompanions returns the nodes of a target's roles.
func RoleCompanions(t target.Target) (all []workload.Companion) {
	if w, ok := t.(target.RoleProvider); ok {
		for _, r := range w.Roles() {
			for _, name := range r.NodeNames() {
				all = append(all, workload.Companion{Name: name, Spec: r.Spec, Ready: r.Ready})
			}
		}
	}
	return all
}

// ExposedNames returns the names of the companions that faults can hit: clients, and the nodes of roles. The services
// that clients use in addition to the cluster are not under test.
func ExposedNames(t target.Target, list []workload.Companion) []string {
	return append(ClientNames(list), CompanionNames(RoleCompanions(t))...)
}

// CompanionNames returns the names of companions.
func CompanionNames(list []workload.Companion) (names []string) {
	for _, c := range list {
		names = append(names, c.Name)
	}
	return names
}

// ClientNames returns the names of the companions that are clients.
func ClientNames(list []workload.Companion) []string {
	return CompanionNames(lists.Filter(list, func(c workload.Companion) bool { return c.Dial != nil }))
}

// holderSet tracks which nodes' clients hold a lock; see [workload.HolderReporter].
type holderSet struct {
	mu    sync.Mutex
	nodes map[int]string // by the client's slot
}

// Set records whether the client in a slot, which calls node, holds a lock.
func (h *holderSet) Set(slot int, node string, holds bool) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if holds {
		h.nodes[slot] = node
	} else {
		delete(h.nodes, slot)
	}
}

func (h *holderSet) sorted() []string {
	h.mu.Lock()
	defer h.mu.Unlock()
	return slices.Compact(slices.Sorted(maps.Values(h.nodes)))
}
