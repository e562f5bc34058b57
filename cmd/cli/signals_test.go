//go:build integration

package cli

import (
	"bytes"
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/cmd/internal/child"
	"github.com/sunder-dev/sunder/cmd/internal/clitest"
	"github.com/sunder-dev/sunder/cmd/internal/dirlock"
	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/reports"
)

// allowHangUps keeps children from inheriting the nohup of this test, by installing a handler.
func allowHangUps(t *testing.T) {
	hangUps := make(chan os.Signal, 1)
	signal.Notify(hangUps, syscall.SIGHUP)
	t.Cleanup(func() { signal.Stop(hangUps) })
}

// A child ends in order if the pipe to its parent closes, or if it is signalled as GNU timeout does it.
func TestAChildEndsInOrder(t *testing.T) {
	for _, c := range []struct{ fleet, end string }{{"local", "orphaned"}, {"netns", "orphaned"}, {"netns", "timeout"}} {
		t.Run(c.fleet+" "+c.end, func(t *testing.T) {
			if c.fleet == "netns" {
				needNamespaces(t)
			}
			clitest.Parallel(t)
			dir := t.TempDir()
			args := []string{"run", "--quiet", "--out", filepath.Dir(dir), "--run-dir=" + dir, "--fleet", c.fleet}
			args = append(args, strings.Fields("--profile fixed --nodes 1 --nemesis none --rate 200 --time-limit 10m")...)
			cmd := exec.CommandContext(t.Context(), os.Args[0], args...)
			cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
			toParent, err := cmd.StdoutPipe()
			require.NoError(t, err)
			require.NoError(t, cmd.Start())
			require.Eventually(t, func() bool {
				text, _ := os.ReadFile(filepath.Join(dir, history.File)) // it appears with the run
				return bytes.Contains(text, []byte(`"kind":"ok"`))
			}, time.Minute, 20*time.Millisecond)
			_, err = dirlock.Try(dir)
			require.ErrorIs(t, err, dirlock.ErrHeld)

			if c.end == "orphaned" {
				require.NoError(t, toParent.Close())
			} else {
				require.NoError(t, syscall.Kill(cmd.Process.Pid, syscall.SIGTERM))
				require.NoError(t, syscall.Kill(-cmd.Process.Pid, syscall.SIGTERM))
			}
			require.NoError(t, dirlock.Wait(t.Context(), dir))

			summary, err := reports.ReadSummary(dir)
			require.NoError(t, err)
			require.NotContains(t, summary.Command, "--run-dir")
			require.FileExists(t, filepath.Join(dir, reports.HTMLFile))
			require.NoFileExists(t, filepath.Join(dir, "..", "index.html"))
			require.Error(t, cmd.Wait())
			require.Equal(t, child.Interrupted, cmd.ProcessState.ExitCode())
		})
	}
}

func TestALostTerminalEndsARunInOrder(t *testing.T) {
	for name, c := range map[string]struct {
		launcher, limit string
		signal          syscall.Signal // if 0, the output is closed
		want            int
	}{
		"hang-up":             {"env", "10m", syscall.SIGHUP, child.Interrupted},
		"closed output":       {"env", "10m", 0, child.Interrupted},
		"nohup":               {"nohup", "4s", syscall.SIGHUP, child.Valid},
		"another broken pipe": {"env", "4s", syscall.SIGPIPE, child.Valid},
	} {
		t.Run(name, func(t *testing.T) {
			clitest.Parallel(t)
			if c.signal == syscall.SIGHUP && c.want == child.Interrupted {
				allowHangUps(t)
			}
			out := t.TempDir()
			flags := strings.Fields("--profile fixed --nodes 1 --nemesis none --rate 200 --min-rate 1 --time-limit " + c.limit)
			cmd := exec.CommandContext(t.Context(), c.launcher, append([]string{os.Args[0], "run", "-o", out}, flags...)...)
			output, err := cmd.StderrPipe()
			require.NoError(t, err)
			require.NoError(t, cmd.Start())
			require.Eventually(t, func() bool {
				text, _ := os.ReadFile(filepath.Join(out, "latest", history.File)) // it appears with the run
				return bytes.Contains(text, []byte(`"kind":"ok"`))
			}, time.Minute, 20*time.Millisecond)
			if c.signal == 0 {
				require.NoError(t, output.Close())
			} else {
				require.NoError(t, cmd.Process.Signal(c.signal))
				require.NoError(t, cmd.Process.Signal(c.signal))
			}
			err = cmd.Wait()
			require.Equal(t, c.want, cmd.ProcessState.ExitCode(), "%v", err)
			require.FileExists(t, filepath.Join(out, "latest", reports.HTMLFile))
		})
	}
}
