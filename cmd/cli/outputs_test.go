package cli

import (
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/cmd/internal/child"
	"github.com/sunder-dev/sunder/cmd/internal/clitest"
	"github.com/sunder-dev/sunder/harness/history"
)

// briefSuite has one run, which ends at once.
const briefSuite = "runs: [{fleet: local, workload: register, nemesis: none, flags: {nodes: 1, time-limit: 200ms}}]"

func TestNoCommandReplacesAUsersFile(t *testing.T) {
	clitest.Parallel(t)
	suite := writeFile(t, "s.yaml", briefSuite)
	file := writeFile(t, "r.yaml", uncheckedCAS+"nemesis: none")
	for line, names := range map[string]string{
		"suite " + suite + " -o OUT":                          "summary.md junit.xml suite.json record.jsonl index.html",
		"suite " + suite + " -o OUT --resume":                 "summary.md junit.xml suite.json",
		"search -o OUT":                                       "summary.md junit.xml suite.json search.html ledger.json coverage.out",
		"score -o OUT":                                        "score.json score.html",
		"merge OUT " + t.TempDir():                            "summary.md",
		"shrink " + runWith(t, `"target":"raft"`) + " -o OUT": "reproducer.yaml issue.md",
		"repeat " + file + " --measure -o OUT":                "reproducer.yaml",
		"report OUT/mine.jsonl":                               "report.html results.json porcupine.html",
	} {
		for name := range strings.FieldsSeq(names) {
			out := filepath.Dir(writeFile(t, name, "mine"))
			require.NoError(t, os.WriteFile(filepath.Join(out, "mine.jsonl"), []byte(staleJSONL), 0o644))
			code, _, stderr := typed(t, strings.Fields(strings.ReplaceAll(line, "OUT", out))...)
			require.Equal(t, child.Usage, code, "%s with %s: %s", line, name, stderr)
			require.Equal(t, "mine", string(storedBytes(t, out, name)), "%s with %s", line, name)
		}
	}
}

func TestARunLeavesAUsersLatestAlone(t *testing.T) {
	clitest.Parallel(t)
	withFile, withLink := filepath.Dir(writeFile(t, "latest", "mine")), t.TempDir()
	require.NoError(t, os.WriteFile(filepath.Join(withLink, "notes"), []byte("mine"), 0o644))
	require.NoError(t, os.Symlink("notes", filepath.Join(withLink, "latest")))
	file := writeFile(t, "r.yaml", "{finding: linear/stale-read, fleet: local, nemesis: none, flags: {nodes: 1, time-limit: 200ms}}")
	for _, out := range []string{withFile, withLink} {
		typed(t, "run", "--fleet", "local", "--nodes", "1", "--nemesis", "none", "--time-limit", "200ms", "-o", out)
		typed(t, "repeat", file, "--tries", "1", "-o", out)
		require.Equal(t, "mine", string(storedBytes(t, out, "latest")))
	}
}

func TestExportKeepsItsInput(t *testing.T) {
	clitest.Parallel(t)
	path := writeFile(t, history.File, staleJSONL)
	before, links := storedBytes(t, path), t.TempDir()
	require.NoError(t, os.Symlink(path, filepath.Join(links, "file")))
	require.NoError(t, os.Symlink(filepath.Dir(path), filepath.Join(links, "latest")))
	for _, c := range [][2]string{
		{path, path}, {filepath.Dir(path), path}, {path, filepath.Join(links, "file")}, {filepath.Join(links, "latest"), path},
	} {
		requireExit(t, child.Usage, "export", c[0], "-o", c[1])
		require.Equal(t, before, storedBytes(t, path))
	}
	requireExit(t, child.Valid, "export", path, "-o", writeFile(t, "other.edn", "an earlier export"))
}

// The umask belongs to the process, so this test is not parallel.
func TestFilesFollowTheUmask(t *testing.T) {
	suite, out := writeFile(t, "s.yaml", briefSuite), t.TempDir()
	defer syscall.Umask(syscall.Umask(0o077))
	typed(t, "suite", suite, "-o", filepath.Join(out, "night"), "--memory", filepath.Join(out, "memory"))
	typed(t, "merge", filepath.Join(out, "merged"), filepath.Join(out, "night"))
	require.FileExists(t, filepath.Join(out, "merged", "junit.xml"))

	require.NoError(t, filepath.Walk(out, func(path string, info fs.FileInfo, err error) error {
		if err == nil && path != out && info.Mode()&fs.ModeSymlink == 0 {
			require.Zero(t, info.Mode().Perm()&0o077, path)
		}
		return err
	}))
}
