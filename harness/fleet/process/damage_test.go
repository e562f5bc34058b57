//go:build unix

package process

import (
	"bytes"
	"io"
	"math/rand/v2"
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/harness/node"
)

// Damage hits only the written part of a stopped node's files, and can be undone.
func TestDamage(t *testing.T) {
	thread := NewThread()
	defer thread.Close()
	dir := filepath.Join(t.TempDir(), "n1")
	require.NoError(t, os.MkdirAll(filepath.Join(dir, "wal"), 0o755))
	log := filepath.Join(dir, "wal", "0.wal")
	whole := append(bytes.Repeat([]byte{7}, 3*pageSize), make([]byte, 100*pageSize)...) // mostly preallocated
	n := New(node.Spec{Name: "n1", Command: []string{"sleep", "600"}, DataDir: dir}, nil, io.Discard, thread)
	_, err := n.Damage(node.BitFlipped, rand.New(rand.NewPCG(1, 1)))
	require.ErrorIs(t, err, errNoFiles)
	require.NoError(t, os.WriteFile(log, whole, 0o600))
	for seed := range uint64(20) {
		for how, differ := range map[node.Damage]func(now []byte) bool{
			node.BitFlipped: func(now []byte) bool { return len(now) == len(whole) && different(now, whole) == 1 },
			node.PageZeroed: func(now []byte) bool { return len(now) == len(whole) && different(now, whole) == pageSize },
			node.Truncated:  func(now []byte) bool { return len(now) >= 2*pageSize && len(now) < 3*pageSize },
		} {
			what, err := n.Damage(how, rand.New(rand.NewPCG(seed, 1)))
			require.NoError(t, err)
			require.Contains(t, what, "wal/0.wal: ")
			now, err := os.ReadFile(log)
			require.NoError(t, err)
			require.True(t, differ(now), "%s: %s", how, what)
			require.NoError(t, n.Restore())
			now, err = os.ReadFile(log)
			require.NoError(t, err)
			require.Equal(t, whole, now)
		}
	}
	_, err = n.Damage(node.Truncated, rand.New(rand.NewPCG(1, 1)))
	require.NoError(t, err)
	require.NoError(t, n.Accept())
	now, err := os.ReadFile(log)
	require.NoError(t, err)
	require.Less(t, len(now), len(whole))
	require.NoDirExists(t, n.copies())
	require.NoError(t, n.Start(t.Context()))
	_, err = n.Damage(node.BitFlipped, rand.New(rand.NewPCG(1, 1)))
	require.ErrorContains(t, err, "a running node")
	require.NoError(t, n.Kill(t.Context()))
}

// different counts the bytes that differ.
func different(a, b []byte) (n int) {
	for i := range a {
		if a[i] != b[i] {
			n++
		}
	}
	return n
}
