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

	"github.com/sunder-dev/sunder/cmd/child"
	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/reports"
)

// allowHangUps keeps children from inheriting the nohup of this test, by installing a handler.
func allowHangUps(t *testing.T) {
	hangUps := make(chan os.Signal, 1)
	signal.Notify(hangUps, syscall.SIGHUP)
	t.Cleanup(func() { signal.Stop(hangUps) })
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
			t.Parallel()
			if c.signal == syscall.SIGHUP && c.want == child.Interrupted {
				allowHangUps(t)
			}
			out := t.TempDir()
			flags := strings.Fields("--profile fixed --nodes 1 --nemesis none --rate 200 --time-limit " + c.limit)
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
