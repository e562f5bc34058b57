package node

import "time"

// Sites divides the nodes into data centres. Apart is the one-way latency between two sites, in addition to any fault.
// Clients are near all nodes.
type Sites struct {
	Sizes []int // the number of nodes at each site, in order; nil is one site
	Apart time.Duration
}

// Of returns the nodes of each site, or nil if there is only one.
func (s Sites) Of(nodes []string) (sites [][]string) {
	for _, size := range s.Sizes {
		size = min(size, len(nodes))
		sites = append(sites, nodes[:size:size])
		nodes = nodes[size:]
	}
	return sites
}
