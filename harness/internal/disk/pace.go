package disk

import (
	"errors"
	"sync"
	"time"
)

// pace delays syncs.
type pace struct {
	mu      sync.Mutex
	by      time.Duration
	changed chan struct{} // closed when by changes
	felt    chan struct{} // closed when a sync begins to wait
}

func newPace() pace { return pace{changed: make(chan struct{}), felt: make(chan struct{})} }

// set changes the delay. It also applies to syncs that are already waiting.
func (p *pace) set(by time.Duration) (felt <-chan struct{}) {
	p.mu.Lock()
	defer p.mu.Unlock()
	close(p.changed)
	p.by, p.changed, p.felt = by, make(chan struct{}), make(chan struct{})
	return p.felt
}

// errDying ends a sync early, because a killed process cannot exit before its sync returns.
var errDying = errors.New("the process is ending")

// killCheckInterval is how often a delayed sync checks whether its process was killed.
const killCheckInterval = 10 * time.Millisecond

// wait delays a sync, unless its process is killed.
func (p *pace) wait(dying func() bool) error {
	began := time.Now()
	for {
		p.mu.Lock()
		left, changed := p.by-time.Since(began), p.changed
		if left > 0 {
			select {
			case <-p.felt:
			default:
				close(p.felt)
			}
		}
		p.mu.Unlock()
		if left <= 0 {
			return nil
		}
		if dying() {
			return errDying
		}
		timer := time.NewTimer(min(left, killCheckInterval))
		select {
		case <-timer.C:
		case <-changed:
		}
		timer.Stop()
	}
}
