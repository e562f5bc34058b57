// Package panics keeps a panic in a target, a fleet or a workload from leaving faults and nodes behind.
package panics

import (
	"context"
	"fmt"
	"runtime/debug"
	"sync"
	"sync/atomic"

	"golang.org/x/sync/errgroup"
)

// Guard turns a panic in any goroutine of a run into the end of that run, so that faults are healed and nodes are
// stopped as usual.
type Guard struct {
	abort context.CancelCauseFunc
	first atomic.Pointer[error]
}

// NewGuard returns a guard that ends a run with abort.
func NewGuard(abort context.CancelCauseFunc) *Guard { return &Guard{abort: abort} }

// Err returns the first panic, or nil.
func (g *Guard) Err() error {
	if err := g.first.Load(); err != nil {
		return *err
	}
	return nil
}

// Catch ends the run if the goroutine panics. It must be deferred directly.
func (g *Guard) Catch(who string) {
	if p := recover(); p != nil {
		err := panicError(who, p)
		g.first.CompareAndSwap(nil, &err)
		g.abort(err)
	}
}

// Spawn runs f in a guarded goroutine of wg.
func (g *Guard) Spawn(wg *sync.WaitGroup, who string, f func()) {
	wg.Go(func() {
		defer g.Catch(who)
		f()
	})
}

// Background runs loop in a guarded goroutine. The function stop cancels the loop's context and waits for the loop to
// return. It may be called more than once.
func (g *Guard) Background(who string, loop func(context.Context)) (stop func()) {
	ctx, cancel := context.WithCancel(context.Background())
	var wg sync.WaitGroup
	g.Spawn(&wg, who, func() { loop(ctx) })
	return func() { cancel(); wg.Wait() }
}

// Group calls a target or a fleet concurrently. Wait raises the panic of a call again, so that it reaches a guarded
// goroutine instead of ending the program.
type Group struct {
	group errgroup.Group
	crash atomic.Pointer[string]
}

// Go starts a call.
func (g *Group) Go(call func() error) {
	g.group.Go(func() error {
		defer func() {
			if p := recover(); p != nil {
				crash := fmt.Sprintf("%v\n%s", p, debug.Stack())
				g.crash.CompareAndSwap(nil, &crash)
			}
		}()
		return call()
	})
}

// Wait returns the first error, once all calls have returned.
func (g *Group) Wait() error {
	err := g.group.Wait()
	if crash := g.crash.Load(); crash != nil {
		panic(*crash)
	}
	return err
}

// AsError turns a panic into *err. It must be deferred directly.
func AsError(who string, err *error) {
	if p := recover(); p != nil {
		*err = panicError(who, p)
	}
}

func panicError(who string, p any) error {
	return fmt.Errorf("%s crashed: %v\n%s", who, p, debug.Stack())
}

// Collect calls ask for each node concurrently. It returns the successful answers, and the first error.
func Collect[T any](names []string, ask func(name string) (T, error)) (map[string]T, error) {
	var mu sync.Mutex
	answers := make(map[string]T, len(names))
	var group Group
	for _, name := range names {
		group.Go(func() error {
			answer, err := ask(name)
			if err == nil {
				mu.Lock()
				defer mu.Unlock()
				answers[name] = answer
			}
			return err
		})
	}
	err := group.Wait()
	return answers, err
}
