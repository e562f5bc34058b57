// Package clock skews the clocks of servers: each server's clock can run fast or slow, or be ahead or behind. The clock
// of the machine does not change.
//
// The controller shares a page of memory with the server's process, and writes the clock's setting there. A server that
// is written in Go is built with a modified runtime that reads the page; see [Overlay]. A server that is part of sunder
// reads the page itself; see [Own].
package clock

import (
	"fmt"
	"math"
	"os"
	"sync"
	"sync/atomic"
	"time"
	"unsafe"
)

// Env is the environment variable with the path of a process's clock page.
const Env = "SUNDER_CLOCK"

// Setting says how a clock runs. The zero value is a correct clock.
type Setting struct {
	// Rate is the speed of the clock: 2 is twice as fast as a correct clock, and 0 means 1. It also applies to the
	// monotonic clock, on which timeouts and leases depend.
	Rate float64
	// Ahead is the offset of the wall clock, and may be negative. The monotonic clock does not jump.
	Ahead time.Duration
}

// The limits of [Setting].Rate.
const (
	LeastRate = 0.1
	MostRate  = 10
)

// The 64-bit words of a page. The overlay's runtime has the same layout.
const (
	wordSequence   = iota // a seqlock: odd while the other words are written
	wordAhead             // nanoseconds
	wordRate              // in units of 1/unitRate
	wordReal              // the machine's monotonic clock when the setting began
	wordSkewed            // this clock's time at that moment
	wordGeneration        // counts the settings
	wordSeen              // the last generation that the process has read
	words
)

// unitRate is the rate of a correct clock, in fixed point.
const unitRate = 1 << 20

const pageSize = 4096

// Clock is the shared page of one server.
type Clock struct {
	setting sync.Mutex
	page    *[words]int64
	memory  []byte
	// gain is how much faster than real time the clock runs without a fault, and origin is when it was correct.
	gain   float64
	origin time.Time
}

// Create creates the page of a correct clock in a new file.
func Create(path string) (*Clock, error) {
	f, err := os.OpenFile(path, os.O_RDWR|os.O_CREATE|os.O_TRUNC, 0o600)
	if err != nil {
		return nil, err
	}
	defer f.Close() // the mapping outlives the file descriptor
	if err := f.Truncate(pageSize); err != nil {
		return nil, err
	}
	c, err := mapped(f)
	if err != nil {
		return nil, fmt.Errorf("share %s: %w", path, err)
	}
	now := monotonic()
	c.page[wordRate], c.page[wordReal], c.page[wordSkewed] = unitRate, now, now
	return c, nil
}

// Own returns the clock that this process should use, or nil if that is the machine's.
func Own() (*Clock, error) {
	path := os.Getenv(Env)
	if path == "" {
		return nil, nil //nolint:nilnil // a nil clock is correct
	}
	f, err := os.OpenFile(path, os.O_RDWR, 0)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", Env, err)
	}
	defer f.Close()
	return mapped(f)
}

func mapped(f *os.File) (*Clock, error) {
	memory, err := share(f, pageSize)
	if err != nil {
		return nil, err
	}
	return &Clock{memory: memory, page: (*[words]int64)(unsafe.Pointer(&memory[0]))}, nil
}

// Close unmaps the page, and leaves its file. The clock must not be used afterwards.
func (c *Clock) Close() error { return unshare(c.memory) }

// SetSpeed makes the clock run several times as fast, as if it had done so since origin. Clocks with the same speed and
// origin agree. A later [Setting] is relative to this speed. Call it before the process starts.
func (c *Clock) SetSpeed(times int, origin time.Time) error {
	c.gain, c.origin = float64(times-1), origin
	return c.Set(Setting{})
}

// Set changes how the clock runs. The monotonic clock continues from its current value.
func (c *Clock) Set(s Setting) error {
	rate := s.Rate
	if rate == 0 {
		rate = 1
	}
	if rate < LeastRate || rate > MostRate || math.IsNaN(rate) {
		return fmt.Errorf("the rate of a clock must be from %v to %v, got %v", LeastRate, MostRate, s.Rate)
	}
	c.setting.Lock()
	defer c.setting.Unlock()
	// Block readers first. One that still used the old rate after now could see a later time than the next reader.
	atomic.AddInt64(&c.page[wordSequence], 1)
	now := monotonic()
	skewed := skew(now, c.page[wordReal], c.page[wordSkewed], c.page[wordRate])
	atomic.StoreInt64(&c.page[wordAhead], int64(s.Ahead)+int64(c.gain*float64(time.Since(c.origin))))
	atomic.StoreInt64(&c.page[wordRate], int64(rate*(1+c.gain)*unitRate))
	atomic.StoreInt64(&c.page[wordReal], now)
	atomic.StoreInt64(&c.page[wordSkewed], skewed)
	atomic.AddInt64(&c.page[wordGeneration], 1)
	atomic.AddInt64(&c.page[wordSequence], 1)
	return nil
}

// Seen reports whether the process has read the current setting.
func (c *Clock) Seen() bool {
	return atomic.LoadInt64(&c.page[wordSeen]) == atomic.LoadInt64(&c.page[wordGeneration])
}

// Real converts a duration on this clock to real time. It marks the setting as seen, unless that has only an offset,
// which does not affect durations. A nil clock is correct.
func (c *Clock) Real(d time.Duration) time.Duration {
	if c == nil {
		return d
	}
	generation := atomic.LoadInt64(&c.page[wordGeneration])
	rate := atomic.LoadInt64(&c.page[wordRate])
	if atomic.LoadInt64(&c.page[wordAhead]) == 0 || rate != unitRate {
		atomic.StoreInt64(&c.page[wordSeen], generation)
	}
	return time.Duration(float64(d) * unitRate / float64(rate))
}

// Ticker is a ticker that follows a [Clock].
type Ticker struct {
	*time.Ticker
	clock       *Clock
	every, real time.Duration
}

// NewTicker returns a ticker with a period in the clock's time. Call [Ticker.Ticked] after each tick. The clock may be
// nil.
func (c *Clock) NewTicker(every time.Duration) *Ticker {
	real := c.Real(every)
	return &Ticker{time.NewTicker(real), c, every, real}
}

// Ticked adjusts the period to the clock's current rate.
func (t *Ticker) Ticked() {
	if real := t.clock.Real(t.every); real != t.real {
		t.real = real
		t.Reset(real)
	}
}

// skew converts the machine's time now to the time of the skewed clock. It does not overflow for decades.
func skew(now, realThen, skewedThen, rate int64) int64 {
	passed := max(0, now-realThen)
	return skewedThen + passed>>20*rate + passed&(unitRate-1)*rate>>20
}
