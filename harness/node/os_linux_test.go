package node_test

import (
	"bufio"
	"bytes"
	"fmt"
	"os"
	"os/exec"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/harness/node"
)

// Killing a wrapper node also kills the program that it started.
func TestDieTogether(t *testing.T) {
	if os.Getenv("TEST_WRAPPER") != "" {
		cmd := exec.Command("sh", "-c", "echo pid $$; exec sleep 1000")
		cmd.Stdout = os.Stdout
		defer node.KillWithParent(cmd)()
		_ = cmd.Run()
		return
	}
	wrapper := exec.Command(os.Args[0], "-test.run=^TestDieTogether$")
	wrapper.Env = append(os.Environ(), "TEST_WRAPPER=1")
	out, err := wrapper.StdoutPipe()
	require.NoError(t, err)
	require.NoError(t, wrapper.Start())
	pid := ""
	for lines := bufio.NewScanner(out); pid == "" && lines.Scan(); {
		pid, _ = strings.CutPrefix(lines.Text(), "pid ")
	}
	require.NotEmpty(t, pid)
	require.NoError(t, wrapper.Process.Kill())
	require.Eventually(t, func() bool {
		stat, err := os.ReadFile(fmt.Sprintf("/proc/%s/stat", pid))
		return err != nil || bytes.Contains(stat, []byte(") Z ")) // an unreaped zombie
	}, 20*time.Second, time.Millisecond)
	require.Error(t, wrapper.Wait())
}
