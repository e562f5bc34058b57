package dirlock

import (
	"context"
	"io/fs"
	"path/filepath"
	"testing"
	"testing/synctest"

	"github.com/stretchr/testify/require"
)

func TestTryExcludesOthers(t *testing.T) {
	dir := t.TempDir()
	unlock, err := Try(dir)
	require.NoError(t, err)
	_, err = Try(dir)
	require.ErrorIs(t, err, ErrHeld)

	waited := make(chan error)
	go func() { waited <- Wait(t.Context(), dir) }()
	require.NoError(t, unlock())
	require.NoError(t, <-waited)
}

func TestWaitNeedsAllSharesReleased(t *testing.T) {
	dir := t.TempDir()
	cancelled, cancel := context.WithCancel(t.Context())
	cancel()
	first, err := Share(t.Context(), dir)
	require.NoError(t, err)
	second, err := Share(t.Context(), dir)
	require.NoError(t, err)

	require.NoError(t, first())
	require.ErrorIs(t, Wait(cancelled, dir), context.Canceled)
	require.NoError(t, second())
	require.NoError(t, Wait(cancelled, dir))
}

func TestMissingDirectory(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "gone")
	_, err := Try(dir)
	require.ErrorIs(t, err, fs.ErrNotExist)
	require.NoError(t, Wait(t.Context(), dir))
}

func TestEveryWaitEnds(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		dir := t.TempDir()
		unlock, err := Try(dir)
		require.NoError(t, err)
		_, err = Lock(t.Context(), dir)
		require.ErrorIs(t, err, ErrHeld)
		_, err = Share(t.Context(), dir)
		require.ErrorIs(t, err, ErrHeld)
		require.ErrorIs(t, Wait(t.Context(), dir), ErrHeld)
		require.NoError(t, unlock())
	})
}
