package cli

import (
	"os"
	"path/filepath"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/cmd/internal/child"
	"github.com/sunder-dev/sunder/reports"
	"github.com/sunder-dev/sunder/reports/index"
)

// leave writes one part of a suite, with a single run, and returns its directory.
func leave(t *testing.T, part, parts int, status reports.Status) string {
	dir := t.TempDir()
	require.NoError(t, os.Mkdir(filepath.Join(dir, "run"), 0o755))
	require.NoError(t, os.WriteFile(filepath.Join(dir, "run", "note"), []byte(status), 0o644))
	s := reports.Suite{Name: "night", Part: part, Parts: parts, Started: time.Date(2026, 11, 22, part, 0, 0, 0, time.UTC)}
	s.Outcomes = append(s.Outcomes, reports.Outcome{Name: string(status), Status: status, Dir: "run"})
	require.NoError(t, index.WriteSuite(dir, s))
	return dir
}

// A merge loses no part and no run, and overwrites nothing.
func TestMergeLosesNothing(t *testing.T) {
	t.Setenv("GITHUB_ACTIONS", "")
	failed, passed, also := leave(t, 1, 3, reports.Failed), leave(t, 2, 3, reports.Passed), leave(t, 3, 3, reports.Passed)
	out := filepath.Join(t.TempDir(), "out")
	code, stdout, _ := typed(t, "merge", out, failed, passed, also)
	require.Equal(t, child.Invalid, code)
	require.Contains(t, stdout, "night: 2 passed, 1 failed, 0 unknown, 0 errors, 0 not run")
	s, err := reports.ReadSuite(out)
	require.NoError(t, err)
	for _, o := range s.Outcomes { // the parts' runs had the same name
		note, err := os.ReadFile(filepath.Join(out, o.Dir, "note"))
		require.NoError(t, err)
		require.Equal(t, o.Name, string(note))
	}

	for _, args := range [][]string{{failed, passed, also}, {out, passed, also}} { // the output directory already exists
		code, _, stderr := typed(t, append([]string{"merge"}, args...)...)
		require.Equal(t, child.Usage, code)
		require.Contains(t, stderr, "is not empty; the first argument")
	}
	code, stdout, _ = typed(t, "merge", filepath.Join(t.TempDir(), "x"), passed, also)
	require.Equal(t, child.Error, code, "a part is missing")
	require.Contains(t, stdout, "part 1 of night")

	dead := t.TempDir() // a part that wrote nothing
	code, stdout, _ = typed(t, "merge", filepath.Join(t.TempDir(), "x"), leave(t, 0, 0, reports.Passed), dead)
	require.Equal(t, child.Error, code)
	require.Contains(t, stdout, "the suite left nothing: ")

	code, _, stderr := typed(t, "merge", filepath.Join(t.TempDir(), "x"), passed, passed)
	require.Equal(t, child.Usage, code)
	require.Contains(t, stderr, "are the same part of night")

	code, _, stderr = typed(t, "merge", filepath.Join(t.TempDir(), "x"), leave(t, 1, 2, reports.Passed), leave(t, 3, 3, reports.Passed))
	require.Equal(t, child.Usage, code)
	require.Contains(t, stderr, "into 2 and 3 parts, so their runs overlap")

	// A file that cannot be copied, such as a pipe, does not affect the verdict.
	odd := leave(t, 0, 0, reports.Failed)
	require.NoError(t, syscall.Mkfifo(filepath.Join(odd, "run", "pipe"), 0o644))
	require.NoError(t, os.Symlink("nowhere", filepath.Join(odd, "run", "a-link")))
	out = filepath.Join(t.TempDir(), "x")
	code, stdout, _ = typed(t, "merge", out, odd)
	require.Equal(t, child.Invalid, code)
	require.Contains(t, stdout, "0 passed, 1 failed, 0 unknown, 0 errors")
	link, err := os.Readlink(filepath.Join(out, "run", "a-link"))
	require.NoError(t, err)
	require.Equal(t, "nowhere", link)

	// An archiver that follows links turns latest into a copy of a run.
	followed := leave(t, 0, 0, reports.Passed)
	require.NoError(t, os.CopyFS(filepath.Join(followed, "latest"), os.DirFS(filepath.Join(followed, "run"))))
	out = filepath.Join(t.TempDir(), "x")
	code, _, _ = typed(t, "merge", out, followed)
	require.Equal(t, child.Valid, code)
	require.DirExists(t, filepath.Join(out, "run"))
	require.NoDirExists(t, filepath.Join(out, "latest"))

	spoiled := leave(t, 0, 0, "crashed")
	code, stdout, _ = typed(t, "merge", filepath.Join(t.TempDir(), "x"), spoiled)
	require.Equal(t, child.Error, code)
	require.Contains(t, stdout, `has the unknown status "crashed"`)
}

func TestMergeRefusesToWriteIntoAPart(t *testing.T) {
	part := leave(t, 0, 0, reports.Passed)
	out, memory := filepath.Join(part, "merged"), filepath.Join(t.TempDir(), "memory")
	code, _, stderr := typed(t, "merge", out, part, "--memory", memory)
	require.Equal(t, child.Usage, code)
	require.Contains(t, stderr, "must not contain each other")
	require.NoDirExists(t, out)
	require.Contains(t, string(storedBytes(t, memory, reports.IndexFile)), "must not contain each other")
}
