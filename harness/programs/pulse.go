package programs

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"strconv"
	"strings"
	"sync"
	"time"
)

// pulseInterval is the time between progress messages of a build.
const pulseInterval = 10 * time.Second

// buildPatience is how long a build may print nothing. A busy machine can take minutes to link a server.
const buildPatience = 10 * time.Minute

// pulse periodically reports how many packages a build has compiled, and the go command's last line.
type pulse struct {
	w     io.Writer
	name  string
	began time.Time
	// stalled ends the build.
	stalled *time.Timer

	mu       sync.Mutex
	last     string
	packages int
	part     []byte // an unfinished line
	quit     chan struct{}
	wait     sync.WaitGroup
}

func newPulse(w io.Writer, name string) *pulse {
	p := &pulse{w: w, name: name, began: time.Now(), quit: make(chan struct{})}
	p.wait.Go(func() {
		tick := time.NewTicker(pulseInterval)
		defer tick.Stop()
		for {
			select {
			case <-p.quit:
				return
			case <-tick.C:
				p.mu.Lock()
				fmt.Fprintf(p.w, "  %s: %4.0f s, %d packages compiled; %s\n",
					p.name, time.Since(p.began).Seconds(), p.packages, strconv.Quote(p.last))
				p.mu.Unlock()
			}
		}
	})
	return p
}

// watch returns a context that ends if the build makes no progress. Call it before the first write.
func (p *pulse) watch(ctx context.Context) context.Context {
	ctx, cancel := context.WithCancelCause(ctx)
	p.stalled = time.AfterFunc(buildPatience, func() {
		cancel(fmt.Errorf("the build of %s has made no progress for %s", p.name, buildPatience))
	})
	return ctx
}

func (p *pulse) stop() {
	if p.stalled != nil {
		p.stalled.Stop()
	}
	close(p.quit)
	p.wait.Wait()
}

// Write implements [io.Writer]. A line of the go command that is a single word names a compiled package.
func (p *pulse) Write(b []byte) (int, error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.stalled != nil {
		p.stalled.Reset(buildPatience)
	}
	p.part = append(p.part, b...)
	for {
		line, rest, whole := bytes.Cut(p.part, []byte{'\n'})
		if !whole {
			return len(b), nil
		}
		p.part = rest
		p.last = strings.TrimSpace(string(line))
		if p.last != "" && !strings.ContainsAny(p.last, " :#") {
			p.packages++
		}
	}
}
