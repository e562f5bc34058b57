//go:build unix

package process

import (
	"bufio"
	"fmt"
	"io"
	"os"
	"os/exec"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/harness/node"
)

// generationsEnv tells the test binary how many generations of descendants to start, each in a session of its own, as
// the backends of PostgreSQL are. The last one prints its process ID.
const generationsEnv = "PROCESS_TEST_GENERATIONS"

func init() {
	switch left := os.Getenv(generationsEnv); left {
	case "":
		return
	case "0":
		fmt.Println(os.Getpid())
		<-time.After(time.Minute)
	default:
		child := exec.Command(os.Args[0])
		child.Env = append(os.Environ(), fmt.Sprintf("%s=%c", generationsEnv, left[0]-1))
		child.Stdout, child.SysProcAttr = os.Stdout, &syscall.SysProcAttr{Setsid: true}
		_ = child.Run()
	}
	os.Exit(0)
}

func TestFaultsReachDescendantsInOtherSessions(t *testing.T) {
	thread := NewThread()
	defer thread.Close()
	output, log := io.Pipe()
	defer output.Close()
	n := New(node.Spec{Name: "n1", Command: []string{os.Args[0]}, Env: []string{generationsEnv + "=2"}}, nil, log, thread)
	require.NoError(t, n.Start(t.Context()))
	var grandchild int
	_, err := fmt.Fscanln(bufio.NewReader(output), &grandchild)
	require.NoError(t, err)
	stopped := func() bool {
		is, err := isStopped(grandchild)
		require.NoError(t, err)
		return is
	}

	require.NoError(t, n.Pause(t.Context()))
	require.Eventually(t, stopped, 20*time.Second, time.Millisecond)
	require.NoError(t, n.Resume(t.Context()))
	require.False(t, stopped())
	require.NoError(t, n.Kill(t.Context()))
	all, err := processes()
	require.NoError(t, err)
	for _, p := range all {
		require.False(t, p.pid == grandchild && p.alive(), "it is in state %c", p.state)
	}
}
