package clitest

import (
	"path"
	"sync"
	"testing"
)

var (
	// machine is shared by the tests that call [Parallel]. A test that must run alone holds it exclusively.
	machine sync.RWMutex

	unlocksMu sync.Mutex
	unlocks   = map[string]func(){} // by the name of the test that holds machine
)

// Parallel is t.Parallel for a test that keeps processors busy, because it starts clusters or builds programs.
// It lets [RetryStarved] wait until no such test is running.
func Parallel(t *testing.T) {
	releaseMachine(t) // its parent will only wait for its subtests
	t.Parallel()
	holdMachine(t, machine.RLocker())
}

// holdMachine takes one of the locks of machine until the test ends.
func holdMachine(t testing.TB, lock sync.Locker) {
	releaseMachine(t)
	lock.Lock()
	unlock := sync.OnceFunc(lock.Unlock)
	t.Cleanup(unlock)

	unlocksMu.Lock()
	defer unlocksMu.Unlock()
	unlocks[t.Name()] = unlock
}

// releaseMachine releases what a test and its ancestors hold.
func releaseMachine(t testing.TB) {
	unlocksMu.Lock()
	defer unlocksMu.Unlock()
	for name := t.Name(); name != "."; name = path.Dir(name) {
		if unlock, ok := unlocks[name]; ok {
			unlock()
		}
	}
}
