// Package dirlock locks directories between processes. The kernel releases a lock however its process ends. On a file
// system without locks, every directory appears to be free. Every wait has a deadline, and then returns [ErrHeld].
package dirlock

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"syscall"
	"time"

	"github.com/sunder-dev/sunder/harness/wait"
)

// ErrHeld means that a directory is already locked.
var ErrHeld = errors.New("the directory is in use")

// retryAfter is the pause between attempts. A blocking flock could not be cancelled.
const retryAfter = 20 * time.Millisecond

// patience limits a wait whose context has no deadline. It outlasts the end of a run that has lost its job.
const patience = 5 * time.Minute

// Try takes the exclusive lock of dir, or returns [ErrHeld].
func Try(dir string) (unlock func() error, err error) { return try(dir, syscall.LOCK_EX) }

// Lock takes the exclusive lock of dir, and waits while another process holds a lock.
func Lock(ctx context.Context, dir string) (unlock func() error, err error) {
	return acquire(ctx, dir, syscall.LOCK_EX)
}

// Share takes a lock of dir that several processes may hold together. It waits while the exclusive lock is held.
func Share(ctx context.Context, dir string) (unlock func() error, err error) {
	return acquire(ctx, dir, syscall.LOCK_SH)
}

// Wait waits until no process holds a lock of dir. A directory that does not exist is free.
func Wait(ctx context.Context, dir string) error {
	unlock, err := Lock(ctx, dir)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		return err
	}
	return unlock()
}

func acquire(ctx context.Context, dir string, mode int) (unlock func() error, err error) {
	if _, limited := ctx.Deadline(); !limited {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, patience)
		defer cancel()
	}
	for {
		unlock, err := try(dir, mode)
		if !errors.Is(err, ErrHeld) {
			return unlock, err
		}
		if !wait.Sleep(ctx, retryAfter) {
			return nil, fmt.Errorf("%w: %w", err, ctx.Err())
		}
	}
}

func try(dir string, mode int) (unlock func() error, err error) {
	f, err := os.Open(dir)
	if err != nil {
		return nil, err
	}

	switch err := syscall.Flock(int(f.Fd()), mode|syscall.LOCK_NB); {
	case errors.Is(err, syscall.EWOULDBLOCK):
		return nil, errors.Join(fmt.Errorf("%s: %w", dir, ErrHeld), f.Close())
	case err != nil: // file systems without locks differ in their errors
		return f.Close, nil //nolint:nilerr // the directory appears to be free
	}

	// Closing is not enough: a child process has a copy of the descriptor between its fork and its exec.
	return func() error { return errors.Join(syscall.Flock(int(f.Fd()), syscall.LOCK_UN), f.Close()) }, nil
}
