package etcd

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/harness/history"
)

// recordedWAL returns the log of a single member that was started and killed twice.
func recordedWAL(t testing.TB) []byte {
	wal, err := os.ReadFile("testdata/v3.7.5.wal")
	require.NoError(t, err)
	return wal
}

func TestStored(t *testing.T) {
	dataDir, target := t.TempDir(), &Target{}
	s, err := target.Stored(t.Context(), dataDir)
	require.NoError(t, err)
	require.Zero(t, s, "a member that has not started")

	dir := filepath.Join(dataDir, "etcd", "member", "wal")
	require.NoError(t, os.MkdirAll(dir, 0o755))
	for _, name := range []string{"0000000000000000-0000000000000000.wal", "0.tmp"} {
		require.NoError(t, os.WriteFile(filepath.Join(dir, name), recordedWAL(t), 0o644))
	}
	s, err = target.Stored(t.Context(), dataDir)
	require.NoError(t, err)
	const id = "bdae9bbc11dd390d"
	require.Equal(t, []history.HardState{
		{}, {Term: 1}, {Term: 2, Voted: true, For: id}, {Term: 3, Voted: true, For: id},
	}, s.States)
	next := uint64(1)
	for i, e := range s.Entries {
		require.Equal(t, []uint64{uint64(i + 1), next}, []uint64{e.Term, e.First})
		next += uint64(e.Len())
	}
	require.Len(t, s.Entries, 3)
}

// A reading has the segments after the last gap. It begins with the empty state only if it has the first segment.
func TestStoredSegments(t *testing.T) {
	for _, c := range []struct {
		sequence []int
		read     int
		first    uint64 // the term of the first state
	}{
		{[]int{0, 1, 2}, 3, 0}, {[]int{9, 10, 11}, 3, 1}, {[]int{0, 15, 16}, 2, 1},
	} {
		dataDir := t.TempDir()
		dir := filepath.Join(dataDir, "etcd", "member", "wal")
		require.NoError(t, os.MkdirAll(dir, 0o755))
		for _, n := range c.sequence {
			require.NoError(t, os.WriteFile(filepath.Join(dir, fmt.Sprintf("%016x-%016x.wal", n, n)), recordedWAL(t), 0o644))
		}
		s, err := (&Target{}).Stored(t.Context(), dataDir)
		require.NoError(t, err)
		require.Len(t, s.Entries, 3*c.read, c.sequence)
		require.Equal(t, c.first, s.States[0].Term, c.sequence)
	}
}

// Whichever byte a crash has lost, the reader returns only states and entries that were written.
func TestTornWALIsAPrefix(t *testing.T) {
	wal := recordedWAL(t)
	var whole history.Stored
	require.NoError(t, readSegment(bytes.NewReader(wal), &whole))
	for at := range wal {
		zeroed := slices.Clone(wal)
		clear(zeroed[at:min(at+8, len(wal))])
		for _, torn := range [][]byte{wal[:at], zeroed} {
			var s history.Stored
			require.NoError(t, readSegment(bytes.NewReader(torn), &s))
			require.Subset(t, whole.States, s.States)
			for i, e := range s.Entries {
				require.Equal(t, whole.Entries[i].Slice(0, e.Len()), e)
			}
		}
	}
}

func FuzzReadSegment(f *testing.F) {
	f.Add(recordedWAL(f))
	f.Fuzz(func(t *testing.T, wal []byte) {
		var s history.Stored
		_ = readSegment(bytes.NewReader(wal), &s)
		require.LessOrEqual(t, len(s.States)+len(s.Entries), len(wal)/8)
	})
}
