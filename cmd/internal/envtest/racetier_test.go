//go:build integration && linux

package envtest

import (
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/cmd/internal/clitest"
)

func TestTheRaceTierSurvivesTimersAndFindsRaces(t *testing.T) {
	t.Parallel()
	clitest.NeedTools(t, "bash", "gcc")
	module := t.TempDir()
	require.NoError(t, os.CopyFS(module, os.DirFS("testdata/racetier")))
	require.NoError(t, os.CopyFS(filepath.Join(module, ".ci"), os.DirFS(root+"/.ci")))
	race := func(test string) (string, error) {
		script := filepath.Join(module, ".ci", "race")
		out, err := exec.CommandContext(t.Context(), script, "./...", "-count=5", "-v", "-run", test).CombinedOutput()
		return string(out), err
	}

	out, err := race("TestExpiredTimers")
	require.NoError(t, err, out)
	require.Contains(t, out, "--- PASS: TestExpiredTimers")

	for _, test := range []string{"TestRaceInABubble", "TestRaceInRealTime"} {
		out, err := race(test)
		require.Error(t, err, out)
		require.Contains(t, out, "WARNING: DATA RACE")
		require.Contains(t, out, "--- FAIL: "+test)
	}
}
