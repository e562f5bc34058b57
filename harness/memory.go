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
	// late is closed once two thirds of the limit are reached, and full once all of it is.
	late, full chan struct{}
}

func newMemoryGauge(limit uint64) *memoryGauge {
	return &memoryGauge{limit: limit, late: make(chan struct{}), full: make(chan struct{})}
}

// count adds an event. The history's log calls it for one event at a time.
func (g *memoryGauge) count(e history.Event) {
	before := g.needed
	g.needed += bytesPerEvent + bytesPerValueByte*uint64(len(e.Value))
	reaches := func(mark uint64) bool { return before < mark && mark <= g.needed } // never the mark 0 of no limit
	if reaches(g.limit / 3 * 2) {
		close(g.late)
	}
	if reaches(g.limit) {
		close(g.full)
	}
}
