package cli

import (
	"context"
	"io"
	"time"

	"github.com/sunder-dev/sunder/cmd/internal/cmdline"
	"github.com/sunder-dev/sunder/cmd/internal/dirlock"
	"github.com/sunder-dev/sunder/harness/wait"
)

// parentPoll is how often a child looks whether its parent is alive.
const parentPoll = 50 * time.Millisecond

// asChild calls run while it holds a lock of dir. The context of run ends when the parent dies, which shows in stdout,
// a pipe that only the parent reads. The lock is shared, because a fleet's sandbox runs the same command again.
func asChild(ctx context.Context, dir string, stdout io.Writer, run func(context.Context) error) error {
	unlock, err := dirlock.Share(ctx, dir)
	if err != nil {
		return err
	}
	defer func() { _ = unlock() }() // the process is about to exit

	// If the parent died before the lock was taken, its successor may have found the directory free.
	if cmdline.IsClosed(stdout) {
		return context.Canceled
	}

	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	go func() {
		for wait.Sleep(ctx, parentPoll) {
			if cmdline.IsClosed(stdout) {
				cancel()
			}
		}
	}()
	return run(ctx)
}
