// Package checktest builds histories and runs checkers, for the tests of the packages under checkers.
package checktest

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"go.uber.org/goleak"

	"github.com/sunder-dev/sunder/checkers/checking"
	"github.com/sunder-dev/sunder/harness/history"
)

// registry and liveChecker stand for checkers.Registry and checkers.Live. Package checkers imports the packages under
// test, so only their external test files can import it.
type registry interface {
	Find(name string) (checking.Entry, string, error)
	Run(ctx context.Context, h *history.History, names []string, o checking.Options) ([]checking.Result, error)
}

type liveChecker interface {
	See(history.Event)
	Findings() <-chan history.Finding
	Stop()
}

var (
	// BuiltIn returns the built-in checkers. [Main] sets it.
	BuiltIn func() registry
	watch   func(names []string) liveChecker
)

// Main runs the tests of a package, and fails if they leak a goroutine. builtIn is checkers.Default.
func Main[L liveChecker, R interface {
	registry
	Watch([]string, checking.Options) L
}](m *testing.M, builtIn func() R) {
	BuiltIn = func() registry { return builtIn() }
	watch = func(names []string) liveChecker { return builtIn().Watch(names, checking.Options{}) }
	goleak.VerifyTestMain(m)
}

// CheckLive returns the findings of live checking, with a pass after every event.
func CheckLive(t *testing.T, h *history.History, names ...string) (found []history.Finding) {
	synctest.Test(t, func(*testing.T) {
		live := watch(names)
		for i := range h.Len() {
			live.See(h.Event(i))
			time.Sleep(time.Second) // of the fake clock
		}
		live.Stop()
		for f := range live.Findings() {
			found = append(found, f)
		}
	})
	return found
}
