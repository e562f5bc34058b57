//go:build linux && release

package envtest

import (
	"crypto/sha256"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"testing"

	"github.com/stretchr/testify/require"
)

// The archive of a tagged commit has a checksum, completions, and a binary that knows its version and needs no source
// tree. Only this machine's platform is built.
func TestReleaseArchive(t *testing.T) {
	run := func(dir string, command ...string) string {
		cmd := exec.CommandContext(t.Context(), command[0], command[1:]...)
		cmd.Dir = dir
		out, err := cmd.CombinedOutput()
		require.NoError(t, err, "%v: %s", command, out)
		return string(out)
	}
	clone, dist, empty := t.TempDir(), t.TempDir(), t.TempDir()
	// The release tier records this test as passed for the working tree, which may differ from HEAD.
	const copyTree = `git ls-files -z --cached --others --exclude-standard | tar -c --null --ignore-failed-read -T - | tar -xC "$0"`
	run(root, "sh", "-c", copyTree, clone)
	run(clone, "git", "init", "--quiet")
	run(clone, "git", "add", "--force", ".")
	run(clone, "git", "-c", "user.name=a", "-c", "user.email=a@example.com", "-c", "commit.gpgsign=false", "commit", "-qm", "a")
	run(clone, "git", "tag", "v0.99.0")
	require.NoError(t, os.WriteFile(filepath.Join(clone, "sunder.go"), []byte("an uncommitted change"), 0o644))
	run(clone, ".ci/release", dist, runtime.GOOS+"/"+runtime.GOARCH)

	name := "sunder_v0.99.0_" + runtime.GOOS + "_" + runtime.GOARCH
	sum := sha256.Sum256(storedBytes(t, dist, name+".tar.gz"))
	require.Equal(t, fmt.Sprintf("%x  %s.tar.gz\n", sum, name), string(storedBytes(t, dist, "sunder_v0.99.0_checksums.txt")))
	run(dist, "tar", "-xzf", name+".tar.gz")
	for _, file := range []string{"sunder.bash", "_sunder", "sunder.fish"} {
		require.Contains(t, string(storedBytes(t, dist, name, "completions", file)), "__complete")
	}
	require.FileExists(t, filepath.Join(dist, name, "docs", "start", "install.md"))

	program := filepath.Join(dist, name, "sunder")
	require.Regexp(t, `^sunder v0\.99\.0 [0-9a-f]{40} `, run(empty, program, "version"))
	run(empty, program, "run", "--profile", "fixed", "--nodes", "3", "--nemesis", "none", "--time-limit", "3s", "--min-rate", "1")
}
