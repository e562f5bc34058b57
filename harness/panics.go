package harness

import (
	"context"
	"fmt"
	"runtime/debug"
	"sync"
	"sync/atomic"

	"golang.org/x/sync/errgroup"
)

// panicGuard turns a panic in any goroutine of a run into the end of that run, so that faults are healed and nodes are
// stopped as usual.
type panicGuard struct {
	abort context.CancelCauseFunc
	first atomic.Pointer[error]
}

// catch must be deferred directly.
func (g *panicGuard) catch(who string) {
	if p := recover(); p != nil {
		err := panicError(who, p)
		g.first.CompareAndSwap(nil, &err)
		g.abort(err)
	}
}

// spawn runs f in a guarded goroutine of wait.
func (g *panicGuard) spawn(wait *sync.WaitGroup, who string, f func()) {
	wait.Go(func() {
		defer g.catch(who)
		f()
	})
}

// background runs loop in a guarded goroutine. The function stop cancels the loop's context and waits for the loop to
// return. It may be called more than once.
func (g *panicGuard) background(who string, loop func(context.Context)) (stop func()) {
	ctx, cancel := context.WithCancel(context.Background())
	var wait sync.WaitGroup
	g.spawn(&wait, who, func() { loop(ctx) })
	return func() { cancel(); wait.Wait() }
}

// callGroup calls a target or a fleet concurrently. Wait raises the panic of a call again, so that it reaches a guarded
// goroutine instead of ending the program.
type callGroup struct {
	group errgroup.Group
	crash atomic.Pointer[string]
}

func (g *callGroup) Go(call func() error) {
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
func (g *callGroup) Wait() error {
	err := g.group.Wait()
	if crash := g.crash.Load(); crash != nil {
		panic(*crash)
	}
	return err
}

// panicAsError turns a panic into *err. It must be deferred directly.
func panicAsError(who string, err *error) {
	if p := recover(); p != nil {
		*err = panicError(who, p)
	}
}

func panicError(who string, p any) error {
	return fmt.Errorf("%s crashed: %v\n%s", who, p, debug.Stack())
}
