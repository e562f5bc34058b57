package harness

import "github.com/sunder-dev/sunder/harness/history"

// These estimate the memory that a check needs, for the history and its most expensive checker together. They fit the
// measurements of package checkbench, from registers to etcd's key-value API.
const (
	bytesPerEvent     = 100
	bytesPerValueByte = 4
)

// memoryGauge estimates the memory that checking a growing history will take.
type memoryGauge struct {
	limit, needed uint64
	full          chan struct{} // closed once the limit is reached
}

func newMemoryGauge(limit uint64) *memoryGauge {
	return &memoryGauge{limit: limit, full: make(chan struct{})}
}

// count adds an event. The history's log calls it for one event at a time.
func (g *memoryGauge) count(e history.Event) {
	if g.needed >= g.limit { // also if there is no limit
		return
	}
	g.needed += bytesPerEvent + bytesPerValueByte*uint64(len(e.Value))
	if g.needed >= g.limit {
		close(g.full)
	}
}
