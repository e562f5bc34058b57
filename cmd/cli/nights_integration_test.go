//go:build integration

package cli

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/cmd/internal/child"
	"github.com/sunder-dev/sunder/cmd/internal/tracking"
	"github.com/sunder-dev/sunder/reports"
)

func TestASuiteNamesItsFindingsAndPrintsOnlyChanges(t *testing.T) {
	skipWithoutPython(t)
	dir := t.TempDir()
	require.NoError(t, os.CopyFS(dir, os.DirFS(nightsData)))
	t.Chdir(dir)
	t.Setenv("GITHUB_ACTIONS", "")
	write := func(name, text string) { require.NoError(t, os.WriteFile(name, []byte(text), 0o644)) }
	require.NoError(t, os.Mkdir("ci", 0o755))
	write("ci/s.yaml", "findings: findings.yaml\n"+string(storedBytes(t, "nightly.yaml")))
	write("ci/findings.yaml", "findings:\n")
	write("plan", "phantom phantom phantom")
	night := func(out string, flags ...string) string {
		args := []string{"suite", "ci/s.yaml", "-o", out, "--memory", "memory", "--repeat-budget", "0s", "--only-changes"}
		code, stdout, stderr := typed(t, append(args, flags...)...)
		return fmt.Sprintf("%d\n%s%s", code, stdout, stderr)
	}

	printed := night("first", "--only", "seed 1")
	require.Regexp(t, `(?s)^1\n.*\nopen: Phantom in store\n.*State: new; .*Signatures: linear/phantom-value\n.*\nmemory/index.html\n`, printed)
	require.NotContains(t, printed, "[1/1]")
	require.Equal(t, "1\n", night("second", "--only", "seed 1"), "nothing has changed")

	line := regexp.MustCompile(`  - \{.*ticket.*`).FindString(string(storedBytes(t, "second", reports.SummaryFile)))
	write("ci/findings.yaml", "findings:\n"+strings.Replace(line, "NAME OR URL", "OPS-1", 1))
	require.Regexp(t, "^0\n", night("shard", "--shard", "1/2"))
	code, stdout, stderr := typed(t, "merge", "merged", "shard")
	require.Equal(t, child.Error, code, "the other shard is missing: %s%s", stdout, stderr)
	require.Equal(t, reports.StateAccepted, findingsOf(t, "merged")["store"].State)

	write("empty.yaml", "findings:\n")
	code, _, _ = typed(t, "merge", "--pass-despite", "empty.yaml", "replaced", "shard")
	require.Equal(t, child.Invalid, code, "the flag replaces the suite's file")

	write("plan", "phantom")
	code, _, _ = typed(t, "suite", "nightly.yaml", "-o", "other", "--only", "seed 1")
	require.Equal(t, child.Invalid, code)
	code, _, _ = typed(t, "merge", "both", "shard", "other")
	require.Equal(t, child.Invalid, code, "the tickets of one suite do not apply to another")
}

// A release whose entries had the defaults "register" and "mix" wrote the memory. The copy lacks its pages, and has
// DIR for the suite's directory.
func TestAMemoryFollowsTheNewNameOfATestCase(t *testing.T) {
	skipWithoutPython(t)
	dir := t.TempDir()
	require.NoError(t, os.CopyFS(dir, os.DirFS(filepath.Join(nightsData, "renamed"))))
	for _, name := range []string{"store.py", "store.yaml"} {
		require.NoError(t, os.WriteFile(filepath.Join(dir, name), storedBytes(t, nightsData, name), 0o644))
	}
	t.Chdir(dir)
	t.Setenv("XDG_CONFIG_HOME", t.TempDir()) // that release has noted no trusted settings
	const former, current = "store.yaml/local/register/mix", "store.yaml/local/(default)/(default)"
	stored := strings.ReplaceAll(string(storedBytes(t, "memory", "memory.json")), "DIR/", dir+"/")
	require.Contains(t, stored, former)
	require.NoError(t, os.WriteFile("memory/memory.json", []byte(stored), 0o644))

	// Only the repeats meet the bug.
	require.NoError(t, os.WriteFile("plan", []byte("ok "+strings.Repeat("phantom ", 50)), 0o644))
	code, stdout, stderr := typed(t, "suite", "s.yaml", "-o", "night", "--memory", "memory", "--repeat-budget", "10s")
	require.Equal(t, child.Invalid, code, "%s%s", stdout, stderr)

	finding := findingsOf(t, "night")["store"]
	require.Equal(t, reports.StateOngoing, finding.State)

	var remembered struct {
		Rows   []struct{ Sources []tracking.Source }
		Nights []struct{ Cases map[string]reports.Status }
	}
	require.NoError(t, json.Unmarshal(storedBytes(t, "memory", "memory.json"), &remembered))
	require.Equal(t, map[string]reports.Status{current: reports.Failed}, remembered.Nights[0].Cases)
	sources := remembered.Rows[0].Sources
	require.Len(t, sources, 1)
	require.Equal(t, current, sources[0].Class)
	require.Positive(t, sources[0].RepeatHits)
}
