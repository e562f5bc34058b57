package cli

import (
	"bytes"
	"encoding/json"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/checkers/checking"
	"github.com/sunder-dev/sunder/cmd/internal/child"
	"github.com/sunder-dev/sunder/cmd/internal/clitest"
	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/reports"
)

func TestARunOfTheCorrectRaft(t *testing.T) {
	clitest.Parallel(t)
	stdout, stderr := live(t, child.Valid, short(t)...)
	require.Contains(t, stdout, "VALID  raft/register/mix seed 1")
	require.True(t, strings.HasPrefix(stderr, "Testing raft on 5 nodes (fleet local) for 5s with seed 1.\n"), stderr)
	require.Contains(t, stdout, "\nrepeat: sunder run --fleet local --hold 400ms --profile fixed --rate 400 --rest 600ms --time-limit 5s --seed 1\n")

	report := lastLine(stdout)
	dir := filepath.Dir(report)
	for _, name := range []string{"report.html", "results.json", "test.json", "history.jsonl.zst", "logs/n5.log"} {
		require.FileExists(t, filepath.Join(dir, name))
	}
	require.NoDirExists(t, filepath.Join(dir, "data"), "a valid run needs no nodes' data")
	require.FileExists(t, filepath.Join(filepath.Dir(dir), reports.IndexFile))
	latest, err := os.Readlink(filepath.Join(filepath.Dir(dir), "latest"))
	require.NoError(t, err)
	require.Equal(t, filepath.Base(dir), latest)

	// Checking the saved history gives the same results as the run. Only report asks Porcupine again.
	judged, _, _ := strings.Cut(stdout, "VALID")
	code, again, _ := typed(t, "check", dir)
	require.Equal(t, child.Valid, code)
	porcupine := regexp.MustCompile(`; Porcupine confirmed \d+ of \d+ (register )?keys`)
	require.Regexp(t, porcupine, judged)
	require.Contains(t, again, porcupine.ReplaceAllString(judged, ""))
	require.NoError(t, os.Remove(report))
	code, again, _ = typed(t, "report", dir)
	require.Equal(t, child.Valid, code)
	require.Regexp(t, porcupine, again)
	require.Equal(t, report, lastLine(again))
	require.FileExists(t, report)
}

// Headlines and files call the default nemesis random-faults, even if its former name was typed.
func TestTheDefaultNemesisHasAPlainName(t *testing.T) {
	clitest.Parallel(t)
	_, stdout, stderr := typed(t, "run", "-o", t.TempDir(), "--profile=fixed", "--nodes=3", "--rate=100", "--seed=1",
		"--nemesis=watch", "--time-limit=1s") // any verdict will do
	require.Contains(t, stderr, "Nemesis: random-faults.")
	require.Contains(t, stdout, "raft/register/random-faults seed 1")
	dir := filepath.Dir(lastLine(stdout))
	require.Contains(t, string(storedBytes(t, dir, "report.html")), "register · random-faults")
	require.Contains(t, string(storedBytes(t, dir, "..", reports.IndexFile)), ">random-faults<")
	require.Contains(t, dir, "-register-random-faults-1")
	for _, file := range []string{history.TestFile, history.ScheduleFile, reports.ResultsFile} {
		text, _ := os.ReadFile(filepath.Join(dir, file)) // so short a run may have no schedule
		require.NotRegexp(t, `"(nemesis|lane)": *"watch"|--nemesis watch`, string(text), file)
	}
	require.Regexp(t, `"nemesis": *"random-faults"`, string(storedBytes(t, dir, history.TestFile)))
	_, _, stderr = typed(t, "run", "--nemesis", "random-faults,kill")
	require.Contains(t, stderr, "is a scheduler")
}

// A violation in a live run is found and drawn in the report. Neither bug needs a race: an isolated node serves stale
// reads, and most compare-and-sets should fail.
func TestPlantedBugsAreFound(t *testing.T) {
	clitest.Parallel(t)
	for bug, args := range map[string][]string{
		"stale-read":    untilStale.run(t, staleReads, "isolate leader"),
		"cas-unchecked": short(t, "--nemesis", "none"),
	} {
		t.Run(bug, func(t *testing.T) {
			clitest.Parallel(t)
			stdout, _ := untilFound(t, append(args, "--bug", bug)...)
			require.Regexp(t, notLinearizable, stdout)
			require.Contains(t, stdout, "INVALID")
			require.Contains(t, stdout, "\n    ! ", "the text picture")
			page, err := os.ReadFile(lastLine(stdout))
			require.NoError(t, err)
			require.Contains(t, string(page), "✓ FOUND AS EXPECTED")
			require.Contains(t, string(page), `class="op culprit"`, "the drawn picture")
			code, _, _ := typed(t, "check", filepath.Dir(lastLine(stdout)))
			require.Equal(t, child.Invalid, code)
			require.DirExists(t, filepath.Join(filepath.Dir(lastLine(stdout)), "data"), "evidence")
		})
	}
}

// With --format json, standard output is exactly one JSON document.
func TestRunJSONOutput(t *testing.T) {
	clitest.Parallel(t)
	out := t.TempDir()
	stdout, stderr := untilFound(t, short(t, "--format", "json", "--bug", "cas-unchecked", "--nemesis", "none", "-o", out)...)
	var got struct {
		Dir     string
		Verdict checking.Verdict
		Summary reports.Summary
		Results []checking.Result
	}
	d := json.NewDecoder(strings.NewReader(stdout))
	require.NoError(t, d.Decode(&got))
	require.False(t, d.More())
	require.Equal(t, checking.Invalid, got.Verdict)
	require.Equal(t, "cas-unchecked", got.Summary.Bug)
	require.FileExists(t, filepath.Join(got.Dir, "report.html"))
	require.NotContains(t, got.Summary.Command, "--format")
	require.Contains(t, stderr, "INVALID  raft/register/none seed 1")

	// The index is regenerated along with a report, and on its own.
	index := filepath.Join(out, "index.html")
	for _, of := range []string{"", got.Dir, out} {
		if of != "" {
			require.NoError(t, os.WriteFile(index, []byte(`<meta name="generator" content="sunder">`), 0o644))
			_, stdout, stderr = typed(t, "report", of)
			require.FileExists(t, lastLine(stdout), stderr)
		}
		page, err := os.ReadFile(index)
		require.NoError(t, err)
		require.Contains(t, string(page), "E 1 expected or known violation", "the bug was planted")
	}
}

// A single node is a valid cluster, although there is no other node to compare its state with.
func TestOneNode(t *testing.T) {
	clitest.Parallel(t)
	// Nothing succeeds during its faults, so the time between them must outlast a restart.
	alone := timetable{hold: 300 * time.Millisecond, rest: 2500 * time.Millisecond, tail: 2 * time.Second}
	stdout, _ := live(t, child.Valid, alone.run(t, "--nodes 1 --verbose", "kill n1", "pause n1")...)
	require.NotRegexp(t, `(?m)^state `, stdout)
}

// A mix of only compare-and-sets still initializes its keys, so that some succeed.
func TestCompareAndSetsAlone(t *testing.T) {
	clitest.Parallel(t)
	stdout, _ := live(t, child.Valid, short(t, "--mix", "cas=1", "--nemesis", "none", "--time-limit", "3s", "-v")...)
	require.Regexp(t, `stats +valid +cas [1-9]\d+ ok`, stdout)
}

// A missed planted bug shows in the exit code, the summary and the index, along with its reproduction command.
func TestAMissedBug(t *testing.T) {
	clitest.Parallel(t)
	out := t.TempDir()
	code, stdout, stderr := typed(t, short(t, "--bug", "forget-vote", "--nemesis", "none", "--time-limit", "2s", "--min-rate", "5", "-o", out)...)
	require.Equal(t, child.Unknown, code, "%s%s", stdout, stderr)
	require.Contains(t, stdout, "the planted bug forget-vote was not found: this run is made to find it: "+(app{Catalogue: Default()}).targets().ReproCommand([]string{"forget-vote"}))
	require.Regexp(t, `(?m)^planted +missed `, stdout)
	require.Contains(t, stdout, "UNKNOWN  raft/register/none seed 1")
	page, err := os.ReadFile(filepath.Join(out, reports.IndexFile))
	require.NoError(t, err)
	require.Contains(t, string(page), "unknown")
	require.Contains(t, string(page), "the planted bug forget-vote was not found")
}

// Failing to write results is an error. It leaves no partial file, and prints no path of a missing one.
func TestAFullDisk(t *testing.T) {
	clitest.Parallel(t)
	out := t.TempDir()
	cmd := exec.Command("sh", "-c", `ulimit -f 24; exec "$0" "$@"`, os.Args[0], "run", "--profile", "fixed", "-q", "-o", out, "--nodes", "3", "--nemesis", "none", "--rate", "10", "--clients", "3", "--keys", "1",
		"--time-limit", "3s", "--seed", "3")
	var stdout, stderr bytes.Buffer
	cmd.Stdout, cmd.Stderr = &stdout, &stderr
	var exit *exec.ExitError
	require.ErrorAs(t, cmd.Run(), &exit)
	require.Equal(t, child.Error, exit.ExitCode(), "%s%s", &stdout, &stderr)
	require.Contains(t, stderr.String(), "the results cannot be written")
	require.NotContains(t, stdout.String(), "report.html")
	files, err := filepath.Glob(filepath.Join(out, "*", "*"))
	require.NoError(t, err)
	for _, path := range files {
		info, err := os.Stat(path)
		require.NoError(t, err)
		require.NotZero(t, info.Size(), path)
		require.NotContains(t, path, ".next-")
		require.NotContains(t, path, ".tmp")
	}
}

// A cluster that never serves is a harness error, not a violation or a pass.
func TestAClusterThatDoesNotServe(t *testing.T) {
	clitest.Parallel(t)
	code, stdout, stderr := typed(t, short(t, "--target-flag", "election-timeout=1m", "--launch-timeout", "1s")...)
	require.Equal(t, child.Error, code)
	require.Contains(t, stderr, "the cluster does not serve")
	require.NotContains(t, stdout, "linear", "no checker has anything to say")
	require.FileExists(t, lastLine(stdout))
}
