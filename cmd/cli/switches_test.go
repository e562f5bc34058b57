//go:build linux && (integration || release)

package cli

import (
	"bytes"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/cmd/internal/child"
	"github.com/sunder-dev/sunder/harness/history"
)

// victims are the command lines of the processes that a run over ssh depends on.
var victims = map[string]string{
	"controller": `^\S+ run --profile`, "connection": `^ssh .* agent stdio`, "agent": `^\S+ agent stdio`,
}

// loseControl starts a run with constant faults on the lab's hosts, and sends a signal to one of its processes at a
// random moment of the load. The hosts must return to their previous state, and the run must not blame the target.
func loseControl(t *testing.T, hosts, victim string, signal syscall.Signal, r *rand.Rand) {
	before, out := firewalls(t), t.TempDir()
	var output bytes.Buffer
	run := exec.CommandContext(t.Context(), os.Args[0], "run", "--profile", "fixed", "-o", out, "--hosts", hosts,
		"--time-limit", "10m", "--rate", "100", "--nemesis", "partition=700ms/100ms+pause=900ms/100ms")
	run.Stdout, run.Stderr = &output, &output
	require.NoError(t, run.Start())
	exited := make(chan error, 1)
	go func() { exited <- run.Wait() }()
	dir := filepath.Join(out, "latest")
	calls := 1 + r.IntN(200)
	require.Eventually(t, func() bool {
		text, _ := os.ReadFile(filepath.Join(dir, history.File)) // it appears with the run
		_, sinceFault, _ := bytes.Cut(text, []byte(`"process":-1,"kind":"invoke"`))
		return bytes.Count(sinceFault, []byte(`"kind":"invoke"`)) > calls || len(exited) > 0
	}, time.Minute, 20*time.Millisecond, "the run injects faults")
	ids := processes(t, victims[victim])
	if len(ids) == 0 {
		t.Fatal(<-exited, output.String())
	}
	id := ids[r.IntN(len(ids))]
	require.NoError(t, syscall.Kill(id, signal))
	began := time.Now()

	require.Eventually(t, func() bool {
		data, _ := filepath.Glob(filepath.Join(filepath.Dir(hosts), "home", ".cache", "sunder", "remote", "data-*"))
		return len(data) == 0 && len(processes(t, `^\S+ (raftd|agent) `)) == 0 && firewalls(t) == before
	}, 20*time.Second, 100*time.Millisecond, "no node, agent, data or rule of the run is left")
	t.Logf("%s, %s: the hosts were clean after %s", victim, signal, time.Since(began).Round(100*time.Millisecond))

	if err := run.Process.Signal(syscall.SIGCONT); err != nil {
		require.ErrorIs(t, err, os.ErrProcessDone)
	}
	require.Error(t, <-exited)
	switch {
	case victim == "controller" && signal == syscall.SIGHUP:
		require.Equal(t, child.Interrupted, run.ProcessState.ExitCode(), output.String())
	case victim != "controller" || signal != syscall.SIGKILL:
		require.Equal(t, child.Error, run.ProcessState.ExitCode(), output.String())
	}
	code, stdout, stderr := typed(t, "check", dir)
	require.Equal(t, child.Unknown, code, stdout+stderr)
	require.NotRegexp(t, `linear +invalid`, stdout)
	requireAnonymous(t, out, hosts)
}
