package clients

import (
	"context"
	"math"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/internal/control"
	"github.com/sunder-dev/sunder/harness/wait"
	"github.com/sunder-dev/sunder/harness/workload"
)

const (
	// The key of a wait changes after shortestStand to longestStand, unless a probe comes first.
	shortestStand, longestStand = 500 * time.Millisecond, 15 * time.Second
	// wakeupPatience is how long a probe waits for a notification. It exceeds the bounds of the checkers.
	wakeupPatience = 7 * time.Second
	// waiterPause is the pause after a successful call, and waiterRetry the one after any other. Few writes should be
	// indeterminate.
	waiterPause, waiterRetry = 10 * time.Millisecond, 300 * time.Millisecond
)

// A waiter keeps a watch or a blocking query open at one member, across faults and maintenance.
//
// The waits of the load are for busy keys, so they end before a fault can affect them, or the next change makes up for
// a lost notification. The key of a waiter changes only once in each wait. The workload's checker judges the calls.
type waiter struct {
	*worker
	waker    *worker
	workload workload.WaitCaller
	current  atomic.Pointer[lastingWait] // nil between waits
}

// A lastingWait is a call that is open.
type lastingWait struct {
	wake   func() // changes its key without further delay
	cancel func()
	ended  <-chan struct{}
}

// newWaiters returns a waiter at each member for each workload that has them.
func newWaiters(pool *Pool) (waiters []*waiter) {
	nodes := pool.nodeCount()
	for _, g := range pool.groups {
		if g.waitCaller == nil {
			continue
		}
		for node := range nodes {
			waiters = append(waiters, &waiter{
				worker:   newWorker(pool, g, g.clients+nodes+node, node),
				waker:    newWorker(pool, g, g.clients+2*nodes+node, node),
				workload: g.waitCaller,
			})
		}
	}
	return waiters
}

// work begins one wait after the other, until loading ends.
func (w *waiter) work(loading, running context.Context) {
	defer w.disconnect()
	defer w.waker.disconnect()
	for pause := waiterPause; wait.Sleep(loading, pause); {
		pause = waiterRetry
		if !w.dial(loading) {
			continue
		}
		call, ok := w.workload.WaitingCall(w.client, w.rand, w.turn())
		switch {
		case !ok:
			return
		case call.Lasting:
			w.stand(loading, running, call)
		case !w.attemptUnlessPaused(running, call):
			continue
		}
		if w.last.Kind == history.OK {
			pause = waiterPause
		}
	}
}

func (w *waiter) dial(ctx context.Context) bool {
	ctx, cancel := context.WithTimeout(ctx, w.pool.OpTimeout)
	defer cancel()
	return w.connect(ctx) == nil // the other clients record that a member is down
}

// stand makes a call that waits, and has its key changed after a random time.
func (w *waiter) stand(loading, running context.Context, call workload.Call) {
	var helpers sync.WaitGroup
	defer helpers.Wait()
	waiting, cancel := context.WithCancel(loading)
	defer cancel()

	spread := math.Pow(float64(longestStand)/float64(shortestStand), w.rand.Float64())
	resting, wake := context.WithTimeout(waiting, time.Duration(spread*float64(shortestStand)))
	defer wake()
	w.pool.Guard.Spawn(&helpers, "a waker", func() {
		<-resting.Done()
		w.wake(waiting, running, call)
	})
	w.pool.Guard.Spawn(&helpers, "a waiter's connection", func() {
		for wait.Sleep(waiting, control.PollInterval) {
			if w.cutOff() { // the connection may die without a sign, so its silence would prove nothing
				cancel()
			}
		}
	})

	w.current.Store(&lastingWait{wake: wake, cancel: cancel, ended: waiting.Done()})
	defer w.current.Store(nil)
	w.attempt(waiting, call)
}

func (w *waiter) cutOff() bool {
	c := w.pool.Cluster
	return !c.Reachable(w.home) || slices.Contains(c.Unplugged(), w.home)
}

// wake changes the key of a wait, and reads it at the waiter's member until that has the change or the wait has ended.
// It writes at the leader, so that a member that is cut off receives the change when it catches up.
func (w *waiter) wake(lasting, running context.Context, waiting workload.Call) {
	w.waker.last = nil
	for lasting.Err() == nil {
		call, ok := w.workload.WakingCall(waiting, w.waker.turn())
		if !ok {
			return
		}
		node := w.home
		if leader := w.pool.leader(); leader != "" && !call.ReadOnly {
			node = leader
		}
		w.waker.moveTo(node)

		pause := waiterRetry
		if w.waker.attemptUnlessPaused(running, call) && w.waker.last.Kind == history.OK {
			pause = control.PollInterval // a wait that is woken in this time needs no read
		}
		wait.Sleep(lasting, pause)
	}
}

// attemptUnlessPaused makes a call, unless a fault restricts the calls of the load. It reports whether it did.
func (w *worker) attemptUnlessPaused(ctx context.Context, call workload.Call) bool {
	gate := &w.pool.Cluster.Calls
	if gate.Only() != "" || !gate.Enter() {
		return false
	}
	defer gate.Leave()
	w.attempt(ctx, call)
	return true
}

// WakeWaiters changes the keys of the waits at some healthy members. The function await returns when those waits have
// ended. It ends one itself that stays silent for long enough to be a violation.
func (p *Pool) WakeWaiters(members []string) (await func(context.Context)) {
	var woken []*lastingWait
	for _, w := range p.waiters {
		if current := w.current.Load(); current != nil && slices.Contains(members, w.home) {
			current.wake()
			woken = append(woken, current)
		}
	}
	return func(ctx context.Context) {
		ctx, cancel := context.WithTimeout(ctx, wakeupPatience)
		defer cancel()
		for _, current := range woken {
			select {
			case <-current.ended:
			case <-ctx.Done():
				current.cancel()
			}
		}
	}
}
