//go:build unix

package programs

import (
	"context"
	"errors"
	"fmt"
	"os"
	"sync"
	"syscall"
	"time"

	"github.com/sunder-dev/sunder/harness/wait"
)

// lockPatience is how long the holder of a lock may show no sign of life. Its build has a deadline of its own.
const lockPatience = time.Minute

// lock locks a file, and waits while a live process has it locked. The kernel unlocks the files of processes that end,
// and a holder that is not frozen keeps changing the file's time.
func lock(ctx context.Context, path string) (unlock func(), err error) {
	f, err := os.OpenFile(path, os.O_CREATE|os.O_RDWR, 0o600)
	if err != nil {
		return nil, err
	}
	var touched time.Time
	for alive := time.Now(); ; {
		err = syscall.Flock(int(f.Fd()), syscall.LOCK_EX|syscall.LOCK_NB)
		if err == nil {
			return hold(f), nil
		}
		if !errors.Is(err, syscall.EWOULDBLOCK) {
			return nil, errors.Join(err, f.Close())
		}

		if info, err := f.Stat(); err == nil && !info.ModTime().Equal(touched) {
			touched = info.ModTime()
			alive = time.Now()
		}
		if time.Since(alive) > lockPatience {
			return nil, errors.Join(fmt.Errorf("the process that holds %s is stuck", path), f.Close())
		}
		if !wait.Sleep(ctx, 100*time.Millisecond) {
			return nil, errors.Join(ctx.Err(), f.Close())
		}
	}
}

// hold keeps changing the time of a locked file, until unlock closes it.
func hold(f *os.File) (unlock func()) {
	ctx, cancel := context.WithCancel(context.Background())
	var touching sync.WaitGroup
	touching.Go(func() {
		for wait.Sleep(ctx, pulseInterval) {
			_ = os.Chtimes(f.Name(), time.Time{}, time.Now()) // at worst, a waiting process gives up
		}
	})
	return func() {
		cancel()
		touching.Wait()
		f.Close()
	}
}
