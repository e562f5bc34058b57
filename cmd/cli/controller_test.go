package cli

import (
	"bytes"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/cmd/internal/child"
	"github.com/sunder-dev/sunder/cmd/internal/clitest"
	"github.com/sunder-dev/sunder/cmd/internal/input"
	"github.com/sunder-dev/sunder/harness/history"
)

// controller is a run in progress in a separate process.
type controller struct {
	cmd    *exec.Cmd
	dir    string
	stdout *bytes.Buffer
	stderr *bytes.Buffer
}

// faultsOfAController is how long a controller's faults would last. Tests end the run before that.
const faultsOfAController = 5 * time.Minute

// startController starts a run and waits until it has load and two faults.
func startController(t *testing.T, more ...string) *controller {
	schedule := writeFile(t, "faults.yaml", fmt.Sprintf("faults:\n  - at 1s isolate n1 for %[1]s\n  - at 1500ms pause n1 for %[1]s\n", faultsOfAController))
	out := t.TempDir()
	c := &controller{stdout: &bytes.Buffer{}, stderr: &bytes.Buffer{}}
	c.cmd = exec.Command(os.Args[0], append([]string{"run", "--profile", "fixed", "-o", out, "--time-limit", "10m", "--rate", "400", "--seed", "1", "--schedule", schedule}, more...)...)
	c.cmd.Stdout, c.cmd.Stderr = c.stdout, c.stderr
	require.NoError(t, c.cmd.Start())
	t.Cleanup(func() { _ = c.cmd.Process.Kill() })
	require.Eventually(t, func() bool {
		history, err := os.ReadFile(filepath.Join(out, "latest", history.File))
		c.dir, _ = filepath.EvalSymlinks(filepath.Join(out, "latest"))
		return err == nil && bytes.Count(history, []byte(`"kind":"ok"`)) > 100 && bytes.Count(history, []byte(`"process":-1,"kind":"ok"`)) == 2
	}, 60*time.Second, 20*time.Millisecond, "load and both faults are under way")
	return c
}

// nodes returns the command lines of the run's nodes that are alive.
func (c *controller) nodes(t *testing.T) []string {
	return slices.DeleteFunc(commandLines(t), func(line string) bool {
		return !strings.Contains(line, "raftd") || !strings.Contains(line, filepath.Dir(c.dir))
	})
}

// commandLines returns the command lines of all processes. A minimal Linux has no ps.
func commandLines(t *testing.T) (lines []string) {
	if runtime.GOOS != "linux" {
		out, err := exec.Command("ps", "-ewwo", "args").Output()
		require.NoError(t, err)
		return strings.Split(string(out), "\n")
	}
	paths, err := filepath.Glob("/proc/[0-9]*/cmdline")
	require.NoError(t, err)
	for _, path := range paths {
		if line, err := os.ReadFile(path); err == nil { // the process may have ended
			lines = append(lines, string(line))
		}
	}
	return lines
}

// A killed controller leaves no node running, and its history can still be checked.
func TestAKilledController(t *testing.T) {
	clitest.Parallel(t)
	c := startController(t)
	require.Len(t, c.nodes(t), 5)
	require.NoError(t, c.cmd.Process.Kill())
	_ = c.cmd.Wait()
	require.Eventually(t, func() bool { return len(c.nodes(t)) == 0 }, time.Minute, 10*time.Millisecond)
	code, stdout, _ := typed(t, "check", c.dir, "--verbose")
	require.Equal(t, child.Unknown, code, stdout)
	require.Regexp(t, `linear +valid`, stdout)
	require.Regexp(t, `progress +unknown`, stdout)
}

// Ctrl-C heals the faults, then saves and checks the partial history.
func TestAnInterruptedController(t *testing.T) {
	clitest.Parallel(t)
	c := startController(t)
	require.NoError(t, c.cmd.Process.Signal(syscall.SIGINT))
	err := c.cmd.Wait()
	var exit *exec.ExitError
	require.ErrorAs(t, err, &exit)
	require.Equal(t, child.Interrupted, exit.ExitCode(), c.stdout)
	require.Empty(t, c.nodes(t))
	require.FileExists(t, lastLine(c.stdout.String()))
	h, _, err := input.Open(c.dir, input.Auto, os.Stderr)
	require.NoError(t, err)
	require.NoError(t, h.Notes().Err())
	for _, f := range h.Notes().Faults {
		require.NotEqual(t, history.Never, f.Healed, "%s is healed", f.F)
		require.Less(t, f.Healing-f.Began, faultsOfAController, "%s did not run its course", f.F)
	}
}

// A second signal exits immediately, with a message about leftovers.
func TestASecondInterrupt(t *testing.T) {
	clitest.Parallel(t)
	c := startController(t)
	require.NoError(t, c.cmd.Process.Signal(syscall.SIGINT))
	require.NoError(t, c.cmd.Process.Signal(syscall.SIGTERM))
	var exit *exec.ExitError
	require.ErrorAs(t, c.cmd.Wait(), &exit)
	require.Equal(t, child.Interrupted, exit.ExitCode())
	require.Contains(t, c.stderr.String(), "'sunder clean' removes them")
	require.Eventually(t, func() bool { return len(c.nodes(t)) == 0 }, time.Minute, 10*time.Millisecond)
	code, stdout, _ := typed(t, "check", c.dir)
	require.Equal(t, child.Unknown, code, stdout)
}
