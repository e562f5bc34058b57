package harness

import (
	"fmt"
	"slices"
	"time"

	"github.com/sunder-dev/sunder/harness/history"
)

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

// validate checks the sites against the size of the cluster, and against its timing if that is known.
func (s Sites) validate(nodes int, timing *history.Timing) error {
	if len(s.Sizes) == 0 {
		return nil
	}
	total := 0
	for _, size := range s.Sizes {
		if total += size; size < 1 {
			return fmt.Errorf("a site needs at least one node, got %d", size)
		}
	}
	if total != nodes || len(s.Sizes) < 2 {
		return fmt.Errorf("there must be two or more sites with %d nodes in total, got %v", nodes, s.Sizes)
	}
	if s.Apart < 0 {
		return fmt.Errorf("the latency between sites must not be negative, got %v", s.Apart)
	}
	if timing != nil && timing.Election > 0 && timing.Heartbeat+2*s.Apart > timing.Election {
		return fmt.Errorf("sites that are %v apart could not keep a leader: the round trip and the heartbeat interval of %v "+
			"exceed the election timeout of %v", s.Apart, timing.Heartbeat, timing.Election)
	}
	return nil
}

// linksBetween returns the links between nodes of different sites.
func (s Sites) linksBetween(nodes []string) (links []Link) {
	sites := s.Of(nodes)
	for i, site := range sites {
		for _, n := range site {
			for _, other := range slices.Concat(sites[i+1:]...) {
				links = append(links, Link{From: n, To: other}.Both()...)
			}
		}
	}
	return links
}
