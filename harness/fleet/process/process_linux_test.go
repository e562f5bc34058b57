package process

import (
	"fmt"
	"io"
	"os"
	"path/filepath"
	"runtime"
	"strconv"
	"testing"

	"github.com/stretchr/testify/require"
	"golang.org/x/sys/unix"

	"github.com/sunder-dev/sunder/harness/node"
)

const blockFirstThread = "block-first-thread"

// With that argument, the test binary blocks its first thread in vfork, with a child that never ends.
func init() {
	if len(os.Args) == 2 && os.Args[1] == blockFirstThread {
		unix.Syscall(unix.SYS_CLONE, unix.CLONE_VFORK|uintptr(unix.SIGCHLD), 0, 0)
		for {
			unix.RawSyscall6(unix.SYS_PPOLL, 0, 0, 0, 0, 0, 0)
		}
	}
}

func TestPauseWhileTheFirstThreadIsBlocked(t *testing.T) {
	self, err := os.Executable()
	require.NoError(t, err)
	thread := NewThread()
	defer thread.Close()
	n := New(node.Spec{Name: "n1", Command: []string{self, blockFirstThread}}, nil, io.Discard, thread)
	require.NoError(t, n.Start(t.Context()))
	defer func() { require.NoError(t, n.Kill(t.Context())) }()
	for blocked := false; !blocked; runtime.Gosched() {
		table, err := processes()
		require.NoError(t, err)
		for _, s := range table {
			blocked = blocked || s.parent == n.Pid()
		}
	}
	stopped := func() (count, all int) {
		threads, err := filepath.Glob(fmt.Sprintf("/proc/%d/task/*", n.Pid()))
		require.NoError(t, err)
		for _, path := range threads {
			id, err := strconv.Atoi(filepath.Base(path))
			require.NoError(t, err)
			s, err := statusOf(id)
			require.NoError(t, err)
			if s.state == 'T' {
				count++
			}
		}
		return count, len(threads)
	}

	require.NoError(t, n.Pause(t.Context()))
	count, all := stopped()
	require.Equal(t, all-1, count, "all threads but the blocked one")

	require.NoError(t, n.Resume(t.Context()))
	count, _ = stopped()
	require.Zero(t, count)
}
