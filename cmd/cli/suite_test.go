package cli

import (
	"encoding/json"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	sunder "github.com/sunder-dev/sunder"
	"github.com/sunder-dev/sunder/cmd/internal/child"
	"github.com/sunder-dev/sunder/cmd/internal/clitest"
	"github.com/sunder-dev/sunder/cmd/internal/console"
	"github.com/sunder-dev/sunder/reports"
	"github.com/sunder-dev/sunder/reports/index"
)

// The built-in suites contain only valid runs, and the bugs suite has every bug's reproduction command.
func TestEmbeddedSuites(t *testing.T) {
	require.ElementsMatch(t, []string{"containers", "smoke", "nightly", "gallery", "deep", "bugs", "pairwise", "track-record"}, app{Catalogue: Default()}.suiteNames())
	for _, name := range (app{Catalogue: Default()}).suiteNames() {
		s, err := app{Catalogue: Default()}.readSuite(name)
		require.NoError(t, err)
		require.NotEmpty(t, s.About)
		require.NotEmpty(t, s.TestCases)
	}
	s, err := app{Catalogue: Default()}.readSuite("bugs")
	require.NoError(t, err)
	var planted []string
	for _, c := range s.TestCases {
		require.Equal(t, reports.ExpectInvalid, c.Expect)
		planted = append(planted, c.Flags["bug"])
	}
	var named []string
	for _, b := range (app{Catalogue: Default()}).targets().Reproducible() {
		named = append(named, b.Name)
	}
	require.ElementsMatch(t, named, planted)
}

// A suite reports its outcomes in every output format, and a missed bug counts as a failure.
func TestSuite(t *testing.T) {
	t.Setenv("GITHUB_ACTIONS", "true")
	summary := filepath.Join(t.TempDir(), "summary.md")
	t.Setenv("GITHUB_STEP_SUMMARY", summary)
	file := writeFile(t, "mine.yaml", `
flags: {time-limit: 3s, rate: 300, min-rate: 1, nodes: 3, hold: 400ms, rest: 300ms}
runs:
  - nemesis: none
    flags: {bug: cas-unchecked, keys: 1, fail-fast: true, time-limit: 1m}
    expect: invalid
  - nemesis: none
    expect: invalid
  - nemesis: none
    flags: {target-flag: election-timeout=1m, launch-timeout: 1s}
`)
	above := t.TempDir()
	require.NoError(t, index.Write(above))
	out := filepath.Join(above, "out")
	code, stdout, stderr := typed(t, "suite", file, "-o", out, "--jobs", "3")
	require.Equal(t, child.Invalid, code, "%s%s", stdout, stderr)
	require.Contains(t, stdout, "mine: 1 passed, 1 failed, 0 unknown, 1 errors, 0 not run")
	require.Contains(t, stdout, "a violation was expected, and none was found")
	pages, err := filepath.Glob(filepath.Join(out, "*", "report.html"))
	require.NoError(t, err)
	var titles []string
	for _, path := range pages {
		text, err := os.ReadFile(path)
		require.NoError(t, err)
		_, title, _ := strings.Cut(string(text), "<title>")
		title, _, _ = strings.Cut(title, " · ")
		titles = append(titles, title)
	}
	require.Subset(t, titles, []string{"FOUND AS EXPECTED", "VALID, NOT AS EXPECTED"})
	require.Equal(t, filepath.Join(out, "index.html"), lastLine(stdout))
	require.Contains(t, stderr, "::error title=raft/auto/(default)/none seed 1::failed: a violation was expected")
	for _, path := range []string{summary, filepath.Join(out, "summary.md")} {
		text, err := os.ReadFile(path)
		require.NoError(t, err)
		require.Contains(t, string(text), "## ❌ mine: failed")
	}
	junit, err := os.ReadFile(filepath.Join(out, "junit.xml"))
	require.NoError(t, err)
	require.Contains(t, string(junit), `tests="3" failures="1" errors="1"`)
	for _, dir := range []string{out, above} {
		index, err := os.ReadFile(filepath.Join(dir, "index.html"))
		require.NoError(t, err)
		require.Contains(t, string(index), "did not pass")
	}
	s, err := reports.ReadSuite(out)
	require.NoError(t, err)
	require.Equal(t, reports.Passed, s.Outcomes[0].Status)
	require.Contains(t, stderr, s.Outcomes[0].Name, "the progress names each run")
	require.FileExists(t, filepath.Join(out, s.Outcomes[0].Dir, "report.html"))
	require.Contains(t, s.Outcomes[2].Why, "does not serve")

	// It refuses to overwrite earlier results.
	code, _, stderr = typed(t, "suite", file, "-o", out)
	require.Equal(t, child.Usage, code)
	require.Contains(t, stderr, "already contains a suite")

	// Merging a single part preserves its outcomes.
	merged := filepath.Join(t.TempDir(), "merged")
	code, stdout, stderr = typed(t, "merge", merged, out)
	require.Equal(t, child.Invalid, code, "%s%s", stdout, stderr)
	require.Contains(t, stdout, "mine: 1 passed, 1 failed, 0 unknown, 1 errors")
	require.FileExists(t, filepath.Join(merged, s.Outcomes[0].Dir, "report.html"))
}

// Ctrl-C signals the whole process group. The current run is still checked and reported, and earlier outcomes are kept.
func TestAnInterruptedSuite(t *testing.T) {
	clitest.Parallel(t)
	file := writeFile(t, "mine.yaml", `
flags: {time-limit: 60s, rate: 300}
runs:
  - nemesis: none
    seed: [1, 2]
`)
	out := filepath.Join(t.TempDir(), "out")
	cmd := exec.CommandContext(t.Context(), os.Args[0], "suite", file, "-o", out)
	cmd.Env = append(os.Environ(), "GITHUB_ACTIONS=")
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	require.NoError(t, cmd.Start())
	require.Eventually(t, func() bool {
		found, err := filepath.Glob(filepath.Join(out, "*", "history.jsonl"))
		require.NoError(t, err)
		for _, path := range found {
			text, err := os.ReadFile(path)
			require.NoError(t, err)
			if strings.Count(string(text), `"kind":"ok"`) > 50 {
				return true
			}
		}
		return false
	}, time.Minute, 20*time.Millisecond)
	s, err := reports.ReadSuite(out)
	require.NoError(t, err, "there is one while it runs")
	require.Equal(t, 2, s.Count(reports.NotRun))

	require.NoError(t, syscall.Kill(-cmd.Process.Pid, syscall.SIGINT))
	require.Error(t, cmd.Wait())
	require.Equal(t, child.Interrupted, cmd.ProcessState.ExitCode())
	s, err = reports.ReadSuite(out)
	require.NoError(t, err)
	require.Equal(t, 2, s.Count(reports.NotRun))
	require.Equal(t, "the suite was interrupted", s.Outcomes[0].Why)
	require.FileExists(t, filepath.Join(out, s.Outcomes[0].Dir, "report.html"))
	require.FileExists(t, filepath.Join(out, "junit.xml"))
}

// Runs that start at the same time get separate directories.
func TestRunDirectories(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "runs", "x")
	for _, want := range []string{dir, dir + "-2", dir + "-3"} {
		got, err := sunder.MakeDir(dir)
		require.NoError(t, err)
		require.Equal(t, want, got)
	}
	// A run that cannot launch leaves no directory.
	out := t.TempDir()
	t.Setenv("DOCKER_HOST", "unix:///nowhere")
	code, _, _ := typed(t, "run", "--target", "etcd", "--fleet", "docker", "-o", out)
	require.Equal(t, child.Error, code)
	entries, err := os.ReadDir(out)
	require.NoError(t, err)
	require.Empty(t, entries)
}

func TestOneLine(t *testing.T) {
	require.Equal(t, "x ::error::injected [31m y", console.OneLine("x\n::error::injected\r\n\x1b[31m\u0085y\u2028"))
}

// Runs that do not fit the time budget are skipped, and make the suite unknown.
func TestSuiteBudget(t *testing.T) {
	t.Setenv("GITHUB_ACTIONS", "")
	out := filepath.Join(t.TempDir(), "out")
	code, stdout, _ := typed(t, "suite", "smoke", "--only", "/local/", "--time-budget", "1s", "-o", out, "--format", "json")
	require.Equal(t, child.Unknown, code)
	var s reports.Suite
	require.NoError(t, json.Unmarshal([]byte(stdout), &s))
	require.Equal(t, len(s.Outcomes), s.Count(reports.NotRun))

	for want, args := range map[string][]string{
		"the built-in suites are bugs, containers, deep, gallery, nightly, pairwise, smoke, track-record": {"suite", "dayly"}, "--shard must be i/n": {"suite", "smoke", "--shard", "3/2"},
		"no test matches": {"suite", "smoke", "--only", "mysql"}, "--jobs must be at least 1": {"suite", "smoke", "--jobs", "0"},
		"mine.yaml:2:13: sunder run has no flag --bugg": {"suite", writeFile(t, "mine.yaml", "flags:\n  bugg:     x\nruns: [{seed: 1}]")},
		"unknown target \"mysql\"":                      {"suite", writeFile(t, "mine.yaml", "runs: [{target: mysql}]")},
		"use text or json":                              {"suite", "smoke", "--format", "xml"},
		"does not exist":                                {"merge", t.TempDir() + "/x", t.TempDir() + "/nowhere"},
		"--time-budget must not be negative":            {"suite", "smoke", "--time-budget", "-5s"},
	} {
		code, _, stderr := typed(t, args...)
		require.Equal(t, child.Usage, code, "%v: %s", args, stderr)
		require.Contains(t, strings.ReplaceAll(stderr, "\n", " "), want)
	}
	code, stdout, _ = typed(t, "suite", "smoke", "--list", "--seed", "41", "--only", "stale-read")
	require.Equal(t, child.Valid, code)
	require.Equal(t, "invalid  raft/local/(default)/none bug=stale-read time-limit=5s seed 42\n", stdout)
}

func TestANightKeepsTheSeedOfAReproducer(t *testing.T) {
	const reproducer = "version: 1\nfinding: linear/stale-read\ntarget: raft\nfleet: local\nnemesis: kill\n"
	for name, tt := range map[string]struct{ inFile, inEntry, want string }{
		"its own seed":     {"seed: 7", "", "r seed 7\n"},
		"the entry's seed": {"seed: 7", ", seed: 2", "r seed 102\n"},
		"no seed":          {"", "", "r seed 101\n"},
	} {
		t.Run(name, func(t *testing.T) {
			entry := fmt.Sprintf("{name: r, reproducer: %q%s}", writeFile(t, "r.yaml", reproducer+tt.inFile), tt.inEntry)
			file := writeFile(t, "s.yaml", "runs: ["+entry+"]")
			require.Contains(t, requireExit(t, child.Valid, "suite", file, "--list", "--seed", "100"), tt.want)
		})
	}
}

func TestTheFleetOfASuite(t *testing.T) {
	t.Setenv("GITHUB_ACTIONS", "")
	t.Chdir(t.TempDir())
	file := writeFile(t, "s.yaml", "fleet: docker\nruns: [{seed: 1}, {fleet: local, flags: {time-limit: 9s}}]")
	require.Equal(t, "valid    raft/docker/(default)/(default) seed 1\nvalid    raft/local/(default)/(default) time-limit=9s seed 1\n",
		requireExit(t, child.Valid, "suite", file, "--list"))

	stdout := requireExit(t, child.Unknown, "suite", file, "--fleet", "local", "--time-limit", "7s", "--time-budget", "1s")
	require.Contains(t, stdout, "--fleet=local --seed=1 --time-limit=7s")
	require.Contains(t, stdout, " 1 not run")
	requireExit(t, child.Usage, "suite", file, "--fleet", "cloud")
}

func TestASuiteInContainersStopsWithoutAnEngine(t *testing.T) {
	t.Setenv("GITHUB_ACTIONS", "")
	t.Setenv("DOCKER_HOST", "unix://"+filepath.Join(t.TempDir(), "none"))
	stdout := requireExit(t, child.Error, "suite", "containers", "-o", t.TempDir())
	require.Contains(t, stdout, "Start Docker")
	require.Contains(t, stdout, "1 errors, 9 not run")
}

func TestABuiltInTargetIsPreparedForContainers(t *testing.T) {
	t.Setenv("DOCKER_HOST", "unix://"+filepath.Join(t.TempDir(), "none.sock"))
	a := app{Catalogue: Default()}
	require.NoError(t, a.prepare(t.Context(), []string{"--target", "raft"}, io.Discard))
	err := a.prepare(t.Context(), []string{"--target", "raft", "--fleet", "docker"}, io.Discard)
	require.ErrorContains(t, err, "none.sock")
}
