package nemesis

import (
	"slices"
	"sync"

	"github.com/sunder-dev/sunder/harness/failpoint"
	"github.com/sunder-dev/sunder/harness/fault"
)

// pointSources finds the files and lines of the failpoints at which a fault catches goroutines. It asks each node,
// because members may run different versions. The zero value is ready to use.
type pointSources struct {
	mu     sync.Mutex
	listed map[string][]failpoint.Point // by node
	caught map[string]map[string]string // by node and failpoint
	// numbered has their numbered names, by failpoint.
	numbered map[string]string
}

// learn takes the failpoints of a node.
func (s *pointSources) learn(node string, points []failpoint.Point) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.listed == nil {
		s.listed = map[string][]failpoint.Point{}
		s.caught = map[string]map[string]string{}
		s.numbered = map[string]string{}
	}
	s.listed[node] = points
}

// add notes the failpoints at which a node was caught.
func (s *pointSources) add(node string, names ...string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, p := range s.listed[node] {
		if p.Source == "" || !slices.Contains(names, p.Name) {
			continue
		}
		if s.caught[node] == nil {
			s.caught[node] = map[string]string{}
		}
		s.caught[node][p.Name] = p.Source
		if p.Numbered != "" {
			s.numbered[p.Name] = p.Numbered
		}
	}
}

// record adds their files, lines and numbered names to the evidence.
func (s *pointSources) record(in *fault.Injection) {
	if len(s.caught) > 0 {
		in.Saw("failpoint_sources", s.caught)
	}
	if len(s.numbered) > 0 {
		in.Saw("failpoint_numbers", s.numbered)
	}
}
