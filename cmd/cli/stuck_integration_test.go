//go:build integration

package cli

import (
	"net"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/cmd/internal/child"
)

// A job ends with its budget. A run has none, and waits as long as a sleeping engine may need to wake.
func TestAStuckEngineEndsEveryCommand(t *testing.T) {
	dir, err := os.MkdirTemp("", "engine") // the path of t.TempDir may be too long for a socket
	require.NoError(t, err)
	defer os.RemoveAll(dir)
	socket := filepath.Join(dir, "docker.sock")
	engine, err := net.Listen("unix", socket) // the kernel accepts connections, and nothing answers them
	require.NoError(t, err)
	defer engine.Close()
	t.Setenv("DOCKER_HOST", "unix://"+socket)

	const short, spent = "--fleet docker --time-limit 1s", "the time budget ended before the server was ready"
	suite := writeFile(t, "s.yaml", "runs: [{workload: register, nemesis: none}]")
	var running sync.WaitGroup
	defer running.Wait()
	for _, c := range []struct {
		args   []string
		within time.Duration
		says   string
	}{
		{strings.Fields("run " + short), 45 * time.Second, "has not answered"},
		{append(strings.Fields("suite --time-budget 8s "+short), suite), 20 * time.Second, spent},
		{strings.Fields("search --time-budget 2s " + short), 20 * time.Second, spent},
		{[]string{"score", "--time-budget=2s", "--profile=swarm --fleet docker"}, 20 * time.Second, spent},
	} {
		running.Go(func() {
			t.Run(c.args[0], func(t *testing.T) {
				began := time.Now()
				code, stdout, stderr := inOwnProcess(t, append(c.args, "-o", t.TempDir())...)
				require.Equal(t, child.Error, code, "%s%s", stdout, stderr)
				require.Contains(t, strings.Join(strings.Fields(stdout+stderr), " "), c.says)
				require.Less(t, time.Since(began), c.within)
			})
		})
	}
}
