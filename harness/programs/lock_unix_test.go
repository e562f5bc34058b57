//go:build unix

package programs

import (
	"context"
	"os"
	"path/filepath"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
)

// A second locker blocks until the lock is released or its context ends.
func TestLock(t *testing.T) {
	path := filepath.Join(t.TempDir(), "lock")
	unlock, err := lock(t.Context(), path)
	require.NoError(t, err)
	ctx, cancel := context.WithTimeout(t.Context(), 10*time.Millisecond)
	defer cancel()
	_, err = lock(ctx, path)
	require.ErrorIs(t, err, context.DeadlineExceeded)
	unlock()
	unlock, err = lock(t.Context(), path)
	require.NoError(t, err)
	unlock()
}

func TestOnlyALiveHolderIsWaitedFor(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		path := filepath.Join(t.TempDir(), "lock")
		unlock, err := lock(t.Context(), path)
		require.NoError(t, err)
		time.AfterFunc(3*lockPatience, unlock)
		unlock, err = lock(t.Context(), path)
		require.NoError(t, err)
		unlock()

		frozen, err := os.Open(path)
		require.NoError(t, err)
		defer frozen.Close()
		require.NoError(t, syscall.Flock(int(frozen.Fd()), syscall.LOCK_EX))
		_, err = lock(t.Context(), path)
		require.ErrorContains(t, err, "is stuck")
	})
}
