package clients

import (
	"time"

	"github.com/sunder-dev/sunder/harness/workload"
)

// An easing limits the rate of a variable load, from some time on.
type easing struct {
	from time.Time
	rate float64
}

// Ease limits a variable load to a rate after a delay, until end is called. It does nothing while another call of Ease
// is in effect.
func (p *Pool) Ease(delay time.Duration, rate float64) (end func()) {
	e := &easing{from: time.Now().Add(delay), rate: rate}
	p.easing.CompareAndSwap(nil, e)
	return func() { p.easing.CompareAndSwap(e, nil) }
}

// limit returns the load that clients apply in place of l. A nil easing limits nothing.
func (e *easing) limit(l workload.Load) workload.Load {
	inEffect := e != nil && time.Now().After(e.from)
	if inEffect && (l.Rate == 0 || l.Rate > e.rate) {
		l.Rate = e.rate
	}
	return l
}
