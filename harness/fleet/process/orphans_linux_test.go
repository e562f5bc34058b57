package process

import (
	"bufio"
	"fmt"
	"io"
	"os"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/harness/node"
)

// A daemon has neither its parent nor the node's process group.
func TestFaultsReachDaemons(t *testing.T) {
	thread := NewThread()
	defer thread.Close()
	output, log := io.Pipe()
	defer output.Close()
	script := fmt.Sprintf("(%s=0 setsid %s &); exec sleep 60", generationsEnv, os.Args[0])
	n := New(node.Spec{Name: "n1", Command: []string{"sh", "-c", script}}, nil, log, thread)
	require.NoError(t, n.Start(t.Context()))
	var daemon int
	_, err := fmt.Fscanln(bufio.NewReader(output), &daemon)
	require.NoError(t, err)
	require.Eventually(t, func() bool {
		table, _ := processes()
		return slices.Contains(daemons(table, n.mark), daemon)
	}, 20*time.Second, time.Millisecond)
	table, err := processes()
	require.NoError(t, err)
	require.Empty(t, daemons(table, markEnv+"=another"))

	require.NoError(t, n.Pause(t.Context()))
	require.Eventually(t, func() bool { is, _ := isStopped(daemon); return is }, 20*time.Second, time.Millisecond)
	require.NoError(t, n.Kill(t.Context()))
	s, err := statusOf(daemon)
	require.True(t, err != nil || !s.alive(), "it is in state %c", s.state)
}
