//go:build integration && linux

package envtest

import (
	"os"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/cmd/internal/clitest"
)

// releaseTier returns a clone with .ci/release-tier, and a function that runs a script there. Its make only prints the
// step, and fails if that is $FAILING.
func releaseTier(t *testing.T) func(script string) (steps []string, err error) {
	clitest.NeedTools(t, "bash", "git")
	r := newHostedRunner(t)
	r.env = []string{"SEEDS="} // the test may run within the tier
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

func TestTheReleaseTierResumes(t *testing.T) {
	t.Parallel()
	const all = "examples release-tests race-all bugs soak"
	const commit = "git add .; git -c user.name=a -c user.email=a@example.com -c commit.gpgsign=false commit -qm a;"
	run := releaseTier(t)
	for _, c := range []struct {
		before, steps string
		fails         bool
	}{
		{"FAILING=bugs", all, true},
		{"", "bugs", false},
		{"", "", false},
		{"SEEDS=5", all, false},
		{"mkdir manual; echo word >manual/page.md; echo word >README.md;", "", false},
		{"touch new.go;", all, false},
		{commit, "", false},
		{"mv new.go new_test.go; ln -s missing link;", all, false},
		{"", "", false},
		{"echo 'nodes: 1' >manual/example.yaml;", all, false},
	} {
		steps, err := run(c.before + " .ci/release-tier")
		require.Equal(t, c.fails, err != nil, "%s: %v", c.before, err)
		require.Equal(t, c.steps, strings.Join(steps, " "), c.before)
	}
}

func TestTheMakefileHasEveryTargetThatCIRuns(t *testing.T) {
	t.Parallel()
	clitest.NeedTools(t, "make")
	targets, err := releaseTier(t)(".ci/release-tier")
	require.NoError(t, err)
	nightly := regexp.MustCompile(`target: \[(test-release.*)\]`).FindSubmatch(storedBytes(t, root, ".github/workflows/nightly.yml"))
	targets = append(targets, strings.Split(string(nightly[1]), ", ")...)
	help := clitest.Shell(t, "make -s -C %s help", root)
	for _, name := range targets {
		require.Regexp(t, "(?m)^"+name+" ", help)
	}
}
