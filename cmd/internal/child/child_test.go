package child_test

import (
	"fmt"
	"path/filepath"
	"syscall"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/checkers/checking"
	"github.com/sunder-dev/sunder/cmd/internal/child"
	"github.com/sunder-dev/sunder/cmd/internal/clitest"
)

// Ctrl-C signals the whole process group. Each run has its own group, because the suite already forwards the signal and
// a second one would abort the run.
func TestRunsHaveAGroupOfTheirOwn(t *testing.T) {
	end, err := child.RunIn(t.Context(), clitest.Shim(t, "cut -d' ' -f5 /proc/$$/stat >&2"), t.TempDir(), nil) // pgrp, proc(5)
	require.NoError(t, err)
	require.NotEqual(t, fmt.Sprint(syscall.Getpgrp()), end.Stderr)
	require.Regexp(t, `^\d+$`, end.Stderr)
}

func TestRunInReadsTheResultsOfAKilledRun(t *testing.T) {
	dir := t.TempDir()
	program := clitest.Shim(t, `echo '{"summary":{"target":"raft","verdict":"invalid"}}' >"${5#--run-dir=}/results.json"
kill -9 $$`)

	end, err := child.RunIn(t.Context(), program, dir, nil)
	require.ErrorContains(t, err, "killed")
	require.Equal(t, filepath.Base(dir), end.Dir)
	verdict, _ := end.Says()
	require.Equal(t, checking.Invalid, verdict)
}
