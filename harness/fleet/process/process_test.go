//go:build unix

package process

import (
	"bytes"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"go.uber.org/goleak"

	"github.com/sunder-dev/sunder/harness/node"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

// A paused node is verifiably stopped and can be killed. A dead node cannot be paused.
func TestPauseResumeKill(t *testing.T) {
	thread := NewThread()
	defer thread.Close()
	n := New(node.Spec{Name: "n1", Command: []string{"sleep", "600"}}, nil, io.Discard, thread)
	require.Zero(t, n.Pid())
	require.NoError(t, n.Start(t.Context()))
	require.NoError(t, n.Pause(t.Context()))
	stopped, err := isStopped(n.Pid())
	require.NoError(t, err)
	require.True(t, stopped)
	require.NoError(t, n.Resume(t.Context()))
	stopped, err = isStopped(n.Pid())
	require.NoError(t, err)
	require.False(t, stopped)
	require.NoError(t, n.Pause(t.Context()))
	exited := n.Exited()
	require.NoError(t, n.Kill(t.Context()), "a paused process dies too")
	<-exited
	require.NoError(t, n.Resume(t.Context()))
	require.ErrorIs(t, n.Pause(t.Context()), errNoProcess, "the dead cannot be paused")
}

// When a node's program exits, its children are killed.
func TestNothingIsLeftBehind(t *testing.T) {
	thread := NewThread()
	defer thread.Close()
	file := filepath.Join(t.TempDir(), "pid")
	n := New(node.Spec{
		Name: "n1", Command: []string{"sh", "-c", "sleep 600 >/dev/null 2>&1 & echo $! >" + file},
	}, nil, io.Discard, thread)
	require.NoError(t, n.Start(t.Context()))
	<-n.Exited()
	text, err := os.ReadFile(file)
	require.NoError(t, err)
	pid, err := strconv.Atoi(strings.TrimSpace(string(text)))
	require.NoError(t, err)
	require.Eventually(t, func() bool {
		stat, err := os.ReadFile(fmt.Sprintf("/proc/%d/stat", pid))
		return syscall.Kill(pid, 0) != nil || err == nil && bytes.Contains(stat, []byte(") Z ")) // an unreaped zombie
	}, 20*time.Second, time.Millisecond)
}

// The files in a node's spec are written before every start.
func TestFiles(t *testing.T) {
	thread := NewThread()
	defer thread.Close()
	dir := t.TempDir()
	n := New(node.Spec{
		Name: "n1", Command: []string{"sleep", "600"}, DataDir: dir, Files: map[string]string{"etc/conf": "port 1"},
	}, nil, io.Discard, thread)
	for range 2 {
		require.NoError(t, n.Start(t.Context()))
		text, err := os.ReadFile(filepath.Join(dir, "etc", "conf"))
		require.NoError(t, err)
		require.Equal(t, "port 1", string(text))
		require.NoError(t, n.Kill(t.Context()))
		_, err = n.Wipe(t.Context())
		require.NoError(t, err)
	}
}

// Wipe erases a stopped node's data, and refuses to touch a running node's.
func TestWipe(t *testing.T) {
	thread := NewThread()
	defer thread.Close()
	dir := t.TempDir()
	require.NoError(t, os.MkdirAll(filepath.Join(dir, "a", "b"), 0o755))
	require.NoError(t, os.WriteFile(filepath.Join(dir, "a", "b", "c"), []byte("four"), 0o600))
	n := New(node.Spec{Name: "n1", Command: []string{"sleep", "600"}, DataDir: dir}, nil, io.Discard, thread)
	require.NoError(t, n.Start(t.Context()))
	_, err := n.Wipe(t.Context())
	require.ErrorContains(t, err, "a running node")
	require.NoError(t, n.Kill(t.Context()))
	bytes, err := n.Wipe(t.Context())
	require.NoError(t, err)
	require.EqualValues(t, 4, bytes)
	left, err := os.ReadDir(dir)
	require.NoError(t, err)
	require.Empty(t, left)
}
