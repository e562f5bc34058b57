//go:build integration && linux

package cli

import (
	"os"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// nightlyTier returns a clone with .ci/nightly, and a function that runs a script there. Its make only prints the
// step, and fails if that is $FAILING.
func nightlyTier(t *testing.T) func(script string) (steps []string, err error) {
	needTools(t, "bash", "git")
	r := newHostedRunner(t)
	require.NoError(t, os.CopyFS(r.path(".ci"), os.DirFS(root+"/.ci")))
	r.program("make", `echo "made $1"; [ "$1" != "$FAILING" ]`)
	r.run(step{Run: "git init -q; echo runs >.gitignore; git add .; git -c user.name=a -c user.email=a@example.com -c commit.gpgsign=false commit -qm a"})
	return func(script string) (steps []string, err error) {
		out, err := r.try(step{Run: script})
		for _, m := range regexp.MustCompile(`(?m)^made (.*)`).FindAllStringSubmatch(out, -1) {
			steps = append(steps, m[1])
		}
		return steps, err
	}
}

func TestNightlyTierResumes(t *testing.T) {
	t.Parallel()
	run := nightlyTier(t)
	for _, c := range []struct {
		script, steps string
		fails         bool
	}{
		{".ci/nightly oracles typo", "", true},
		{"FAILING=agree .ci/nightly oracles", "sim agree mutations", true},
		{".ci/nightly oracles", "agree", false},
		{".ci/nightly oracles", "", false},
		{"SEED=77 .ci/nightly oracles", "sim agree mutations", false},
		{"touch new.go; .ci/nightly oracles", "sim agree mutations", false},
		{"mv new.go new_test.go; ln -s missing link; .ci/nightly oracles", "sim agree mutations", false},
		{".ci/nightly oracles", "", false},
		{"echo dist >>.gitignore; .ci/nightly oracles", "sim agree mutations", false},
	} {
		steps, err := run(c.script)
		require.Equal(t, c.fails, err != nil, "%s: %v", c.script, err)
		require.Equal(t, c.steps, strings.Join(steps, " "), c.script)
	}
}

func TestTheWorkflowRunsEveryNightlyStep(t *testing.T) {
	t.Parallel()
	run := nightlyTier(t)
	parts := regexp.MustCompile(`part: \[(.*)\]`).FindSubmatch(storedBytes(t, root, ".github/workflows/nightly.yml"))
	steps, err := run(".ci/nightly " + strings.ReplaceAll(string(parts[1]), ",", ""))
	require.NoError(t, err)
	for _, name := range steps {
		require.Contains(t, string(storedBytes(t, root, "Makefile")), "\n"+name+":")
	}
	left, err := run(".ci/nightly")
	require.NoError(t, err)
	require.Empty(t, left)
}
