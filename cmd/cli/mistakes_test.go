package cli

import (
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/cmd/internal/child"
	"github.com/sunder-dev/sunder/reports"
)

func TestMistakesGetARemedy(t *testing.T) {
	suite := func(runs string) string { return writeFile(t, "s.yaml", "runs: "+runs) }
	for _, c := range []struct{ line, want string }{
		{"run " + suite("[{seed: 1}]"), "did you mean 'sunder suite "},
		{"run smoke", "did you mean 'sunder suite smoke'?"},
		{"run --target etcd@3.6.16", "did you mean etcd@v3.6.16?"},
		{"run --target consul@1.22.7", "did you mean consul@v1.22.7?"},
		{"run --nemesis crash", "did you mean kill?"},
		{"run --docker", "did you mean --fleet docker?"},
		{"run --duration 5s", "did you mean --time-limit?"},
		{"suite smoke --seed 0108", "octal; write 108"},
		{"test etcd", "did you mean run?"},
		{"suite " + suite("[{nodes: [3, 5]}]"), "goes under flags"},
		{"suite " + suite("[{name: a}, {name: a, seed: 2}]"), `also named "a"`},
		{"suite " + suite("[{name: a/kill}, {name: a, nemesis: [kill, pause]}]"), `test case named "a/kill"`},
		{"suite " + suite(`[{name: "a\nb"}]`), "must be one line"},
	} {
		code, _, stderr := typed(t, strings.Fields(c.line)...)
		require.Equal(t, child.Usage, code, c.line)
		require.Contains(t, stderr, c.want)
	}
}

func TestSurprisingFlagsWarn(t *testing.T) {
	for flags, want := range map[string]string{
		"--nemesis partition --nemesis kill":      `"partition" is ignored; join`,
		"--target etcd --target=consul":           `"etcd" is ignored`,
		"-o a --out b":                            `"a" is ignored`,
		"--keys 2 --keys 3":                       `"2" is ignored`,
		"--target-flag a=1,b=2 --target-flag a=3": `"a=1" is ignored`,
		"--seed 0100":                             "--seed 0100 means 64",
		"--seed 07 --check-memory 0100":           "",
		"--nodes 3 --nodes 3":                     "",
		"--target-flag a=1 --target-flag b=2":     "",
		"--bug stale-read --bug cas-unchecked":    "",
	} {
		_, _, stderr := typed(t, strings.Fields("run --dry-run "+flags)...)
		require.Contains(t, stderr, want)
		require.Equal(t, want != "", strings.Contains(stderr, "warning:"), "%s: %s", flags, stderr)
	}

	t.Setenv(child.OwnFlagsEnv, "1")
	_, _, stderr := typed(t, "run", "--dry-run", "--seed=1", "--seed=2")
	require.Empty(t, stderr, "sunder overrides flags on purpose")
}

func TestAnErrorBeginsWithItsCause(t *testing.T) {
	t.Setenv("DOCKER_HOST", "unix://"+filepath.Join(t.TempDir(), "none"))
	file := writeFile(t, "s.yaml", `
flags: {time-limit: 100ms, nodes: 1, profile: fixed}
runs: [{fleet: [docker, local], nemesis: none}]`)
	out := t.TempDir()
	requireExit(t, child.Error, "suite", file, "-o", out)

	s, err := reports.ReadSuite(out)
	require.NoError(t, err)
	require.Regexp(t, `^.{0,60}engine`, s.Outcomes[0].Why)
}
