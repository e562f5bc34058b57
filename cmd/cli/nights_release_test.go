//go:build release

package cli

import (
	"bytes"
	"cmp"
	"encoding/json"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/cmd/internal/child"
	"github.com/sunder-dev/sunder/cmd/internal/clitest"
	"github.com/sunder-dev/sunder/reports"
)

var recordNights = flag.Bool("record-nights", false, "write the missing records in "+nightsData)

// The guide's script runs ten nights of a real store, and then some with mishaps and with etcd. With -artifacts, the
// page of each morning is kept.
func TestTenNights(t *testing.T) {
	clitest.Parallel(t)
	clitest.NeedTools(t, "python3")
	needNamespaces(t, "etcd", "etcd@v3.6.16")
	dir := t.TempDir()
	require.NoError(t, os.CopyFS(dir, os.DirFS(nightsData)))
	self, err := os.Executable()
	require.NoError(t, err)
	require.NoError(t, os.Symlink(self, filepath.Join(dir, "sunder")))
	memory := filepath.Join(dir, "results", "memory")

	for i, n := range tenNights {
		t.Log("night", i+1, n.about)
		n.play(t, dir, 100*(i+1))
		morning := filepath.Join(t.ArtifactDir(), fmt.Sprintf("%02d.html", i+1))
		require.NoError(t, os.WriteFile(morning, storedBytes(t, memory, reports.IndexFile), 0o644))

		out, err := filepath.EvalSymlinks(filepath.Join(dir, "results", "latest"))
		require.NoError(t, err)
		n.requireMorning(t, out, memory)
		if n.broken {
			continue
		}

		s, err := reports.ReadSuite(out)
		require.NoError(t, err)
		require.Equal(t, !n.killed, s.Done)
		for _, f := range s.Findings {
			require.FileExists(t, filepath.Join(out, f.Dir, reports.HTMLFile))
		}
		if _, err := os.Stat(recordedNight(i)); err != nil && *recordNights && !n.unrecorded {
			recordNight(t, out, dir, recordedNight(i))
		}
	}
}

// play runs the script in a directory, and checks its exit code and the number of its runs.
func (n playedNight) play(t *testing.T, dir string, seed int) {
	plan := filepath.Join(dir, "plan")
	require.NoError(t, os.WriteFile(plan, []byte(strings.TrimSpace(n.cases+" "+n.repeats)), 0o644))

	budget := "59s" // with a minute, the night would make reproducers, whose tries are not in the plan
	if len(strings.Fields(n.repeats)) == 1 {
		budget = "2s" // the load of a clean run lasts a second, so only one fits
	}
	if n.suite != "" && n.code == child.Valid {
		budget = "5m"
	}
	args := []string{"nightly.yaml", "results", "--repeat-budget", budget}
	if n.tickets != "" {
		args = append(args, "--pass-despite", n.tickets)
	}
	if n.lostCache {
		require.NoError(t, os.RemoveAll(filepath.Join(dir, "results", "memory")))
	}
	suite := storedBytes(t, nightsData, cmp.Or(n.suite, "nightly.yaml"))
	if n.broken {
		suite = bytes.Replace(suite, []byte("time-limit"), []byte("time-limt"), 1)
	}
	require.NoError(t, os.WriteFile(filepath.Join(dir, "nightly.yaml"), suite, 0o644))

	target := storedBytes(t, nightsData, "store.yaml")
	if n.engineDown { // the other nights save the time that containers take
		target = append(bytes.ReplaceAll(target, []byte("{{.Dir}}"), nil), "image: store\n"...)
		args = append(args, "--fleet", "docker")
	}
	require.NoError(t, os.WriteFile(filepath.Join(dir, "store.yaml"), target, 0o644))

	script, err := filepath.Abs(nightlyScript)
	require.NoError(t, err)
	var output bytes.Buffer
	cmd := exec.CommandContext(t.Context(), script, args...)
	cmd.Dir = dir
	cmd.Env = append(os.Environ(), "PATH="+dir+":"+os.Getenv("PATH"), fmt.Sprint("SEED=", seed),
		"DOCKER_HOST=unix://"+filepath.Join(dir, "docker.sock"), "GITHUB_ACTIONS=", "CI=true")
	cmd.Stdout = &output
	cmd.Stderr = &output
	require.NoError(t, cmd.Start())

	allBegun := func() bool {
		rest, err := os.ReadFile(plan)
		return err == nil && len(rest) == 0
	}
	if n.killed {
		require.Eventually(t, allBegun, time.Minute, 10*time.Millisecond)
		require.NoError(t, cmd.Process.Kill())
		require.ErrorContains(t, cmd.Wait(), "killed")
		return
	}

	err = cmd.Wait()
	t.Log(output.String())
	require.Equal(t, n.code, cmd.ProcessState.ExitCode(), err)
	require.True(t, allBegun(), "there were fewer runs than planned")
	if n.suite == "" {
		require.Equal(t, len(strings.Fields(n.repeats)), strings.Count(output.String(), "\nrepeat of "))
	}
}

// recordNight copies the record in out, without what it knew of earlier nights, and without the working directory.
func recordNight(t *testing.T, out, workDir, to string) {
	requireExit(t, child.Valid, "report", out) // it ends the last attempt of a killed night

	var kept bytes.Buffer
	for line := range bytes.Lines(storedBytes(t, out, reports.RecordFile)) {
		var entry map[string]json.RawMessage
		require.NoError(t, json.Unmarshal(bytes.ReplaceAll(line, []byte(workDir), nil), &entry))
		if entry["background"] != nil {
			entry["background"] = []byte("{}")
		}
		require.NoError(t, json.NewEncoder(&kept).Encode(entry))
	}
	require.NoError(t, os.MkdirAll(to, 0o755))
	require.NoError(t, os.WriteFile(filepath.Join(to, reports.RecordFile), kept.Bytes(), 0o644))
}
