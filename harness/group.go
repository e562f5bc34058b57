package harness

import (
	"fmt"
	"runtime/debug"
	"sync/atomic"

	"golang.org/x/sync/errgroup"
)

// callGroup calls a target or a fleet concurrently. A panic in one call is raised again by Wait, so that it reaches a
// goroutine that ends the run in order, instead of ending the program.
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

// panicAsError is deferred in a function that returns *err, and turns its panic into that error.
func panicAsError(who string, err *error) {
	if p := recover(); p != nil {
		*err = fmt.Errorf("%s crashed: %v\n%s", who, p, debug.Stack())
	}
}
