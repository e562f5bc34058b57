//go:build release

package cli

import (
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
	"github.com/sunder-dev/sunder/cmd/internal/reproducer"
)

// The commits of the store in testdata/cached, from 1. The next commit repairs those that do not build, crash or
// have another bug. Git
// begins in the middle, and cannot name the guilty commit without trying its parent.
const (
	commits      = 16
	brokenCommit = 8
	crashCommit  = 9
	staleCommit  = 10
	guiltyCommit = 12
)

// storeAt returns the store's main.go at a commit.
func storeAt(t *testing.T, commit int) string {
	text := string(storedBytes(t, "testdata/cached", "main.go"))
	replace := func(old, changed string) {
		require.Contains(t, text, old)
		text = strings.Replace(text, old, changed, 1)
	}
	switch {
	case commit == brokenCommit:
		replace("s.cache.invalidate(key)", "s.cache.forget(key)")
	case commit == crashCommit:
		replace("s.cache.invalidate(key)", `go func() { panic("no cache") }()`)
	case commit == staleCommit: // another bug of the same checker, which needs no fault
		replace("s.cache.invalidate(key)", "")
	case commit >= guiltyCommit: // only a restart shows that
		replace("flush(*data)", "must(os.RemoveAll(*data))\n\tmust(os.Mkdir(*data, 0o755))\n\tflush(*data)")
	}
	return fmt.Sprintf("%s\n// Revision %d.\n", text, commit)
}

func TestGitBisectFindsTheGuiltyCommit(t *testing.T) {
	clitest.Parallel(t)
	clitest.NeedTools(t, "git", "go")
	self, err := os.Executable()
	require.NoError(t, err)
	tree, out := t.TempDir(), t.TempDir()
	git := func(args ...string) string {
		cmd := exec.CommandContext(t.Context(), "git", args...)
		cmd.Dir = tree
		cmd.Env = append(os.Environ(), "GIT_CONFIG_GLOBAL="+os.DevNull, "GIT_CONFIG_NOSYSTEM=1", "LC_ALL=C")
		output, err := cmd.CombinedOutput()
		require.NoError(t, err, "%s", output)
		return string(output)
	}

	require.NoError(t, os.CopyFS(tree, os.DirFS("testdata/cached")))
	git("init", "-q")
	for commit := 1; commit <= commits; commit++ {
		require.NoError(t, os.WriteFile(filepath.Join(tree, "main.go"), []byte(storeAt(t, commit)), 0o644))
		git("add", ".")
		git("-c", "user.name=a", "-c", "user.email=a@example.com", "commit", "-qm", fmt.Sprint("revision ", commit))
	}

	args := strings.Fields("run --profile fixed --nodes 1 --clients 3 --rate 200 --min-rate 1 --seed 1")
	args = append(args, "--nemesis", "kill=200ms/500ms", "--target", filepath.Join(tree, "store.yaml"), "-o", out)
	args = append(args, "--recover-timeout", "3s") // the commit that crashes never recovers
	var red string
	withMoreTime(t, 5*time.Second, func(limit string) bool { // the tries of the shrinker inherit the limit
		code, stdout, _ := typed(t, append(args, "--time-limit", limit)...)
		red = filepath.Dir(lastLine(stdout))
		return code == child.Invalid
	})
	t.Log(requireExit(t, child.Valid, "shrink", red, "-o", filepath.Join(out, "shrunk")))
	file := filepath.Join(out, "shrunk", reproducer.File)
	t.Logf("%s", storedBytes(t, file))
	r, err := reproducer.Read(file)
	require.NoError(t, err)
	require.NotNil(t, r.Schedule, "the bug needs a fault")
	r.Flags["time-limit"] = "6s"      // the first round shows this bug, so the others only delay each clean try
	require.NoError(t, r.Write(file)) // its rate is then measured at the bad commit

	git("bisect", "start", "HEAD", fmt.Sprint("HEAD~", commits-1))
	text := git("bisect", "run", self, "repeat", file, "--bisect", "-o", filepath.Join(out, "bisect"))
	log := git("bisect", "log")
	t.Log(text, log)
	for verdict, commit := range map[string]int{"first bad commit": guiltyCommit, "good": guiltyCommit - 1} {
		require.Regexp(t, fmt.Sprintf(`(?m)^# %s: \[\w+\] revision %d$`, verdict, commit), log)
	}
	for _, commit := range []int{brokenCommit, crashCommit, staleCommit} {
		require.Regexp(t, fmt.Sprintf(`(?m)^# skip: \[\w+\] revision %d$`, commit), log)
	}
	require.Contains(t, text, "s.cache.forget undefined")
	require.Contains(t, text, "another finding, which does not count: log/panic")
}

func TestAFailpointThatHasMovedIsNoFix(t *testing.T) {
	clitest.Parallel(t)
	clitest.NeedTools(t, "go")
	file := writeFile(t, reproducer.File, `
finding: linear/stale-read
target: testdata/cached/store.yaml
flags: {nodes: 1, clients: 3, rate: 200, min-rate: 1, time-limit: 4s}
schedule:
  every: 1s
  faults:
    - at 200ms failpoint:crash:cached.cache.moved~c.mu.Lock n1 for 200ms
rate: {hits: 5, tries: 5}
`)
	stdout := requireExit(t, child.Unknown, "repeat", file, "-o", t.TempDir())
	t.Log(stdout)
	require.Contains(t, stdout, "cannot tell")
	require.Contains(t, stdout, "cached.cache.moved~c.mu.Lock")
}
