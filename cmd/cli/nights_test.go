package cli

import (
	"bufio"
	"fmt"
	"html"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/cmd/internal/child"
	"github.com/sunder-dev/sunder/cmd/internal/clitest"
	"github.com/sunder-dev/sunder/reports"
)

const (
	nightsData    = "testdata/nights"
	nightlyScript = root + "/docs/examples/nightly/nightly.sh"

	firstBug  = "linear/dirty-read"
	secondBug = "linear/phantom-value"
)

// A playedNight is what happens to the store of testdata/nights in one night, and what the morning shows.
type playedNight struct {
	about string
	// cases and repeats have the store's behaviour in each run.
	cases, repeats     string
	engineDown, killed bool
	// broken says that the suite's file has a mistake, and lostCache that the memory is gone.
	broken, lostCache bool
	// suite and tickets name the files of the job. The default suite tests the store.
	suite, tickets string
	// unrecorded says that its repeats are of runs that the recorded nights do not have.
	unrecorded bool

	code          int // of a killed night, that of its merge
	first, second reports.FindingState
	clean         int // repeats of the first bug
	says          string
}

var tenNights = []playedNight{
	{about: "clean", cases: "ok ok", code: child.Valid},
	{about: "slow", cases: "slow slow", code: child.Unknown},
	{
		about: "a rare bug appears", cases: "ok dirty", repeats: "ok dirty ok ok dirty dirty",
		code: child.Invalid, first: reports.StateNew,
	},
	{about: "it does not show", cases: "ok ok", repeats: "ok", code: child.Valid, first: reports.StateOngoing, clean: 1},
	{about: "the engine is down", engineDown: true, code: child.Error, first: reports.StateOngoing, clean: 1},
	{about: "the job is killed", cases: "ok ok", killed: true, code: child.Unknown, first: reports.StateOngoing, clean: 1},
	{
		about: "a second bug appears", cases: "dirty phantom", repeats: "phantom phantom phantom",
		code: child.Invalid, first: reports.StateOngoing, second: reports.StateNew,
	},
	{
		about: "the first is fixed", cases: "ok phantom", repeats: "ok",
		code: child.Invalid, first: reports.StateOngoing, second: reports.StateOngoing, clean: 1,
	},
	{
		about: "it is closed", cases: "ok phantom", repeats: strings.Repeat("ok ", 14), tickets: "tickets.yaml",
		code: child.Valid, first: reports.StateClosed, second: reports.StateAccepted, clean: 15, // for 3 hits in 7
	},
	{
		about: "it returns", cases: "dirty phantom", repeats: "dirty dirty dirty", tickets: "tickets.yaml",
		code: child.Invalid, first: reports.StateReturned, second: reports.StateAccepted,
	},
	{about: "the suite's file is broken", broken: true, code: child.Usage, says: "could not start"},
	{
		about: "both are declared fixed", cases: "ok ok", repeats: "ok ok ok ok ok ok ok ok ok ok", tickets: "fixed.yaml",
		code: child.Valid, first: reports.StateFixed, second: reports.StateFixed, clean: 5, says: "no open findings",
		unrecorded: true,
	},
	{
		about: "a repeat shows the second", cases: "ok ok", repeats: "ok phantom phantom phantom phantom", tickets: "fixed.yaml",
		code: child.Invalid, first: reports.StateFixed, second: reports.StateReturned, clean: 5,
		says: "It was declared fixed in 77e01b2, but showed again", unrecorded: true,
	},
	{
		about: "the cache is lost", lostCache: true, cases: "ok phantom", repeats: "phantom phantom phantom",
		tickets: "fixed.yaml", code: child.Invalid, second: reports.StateReturned, says: "has no earlier nights",
	},
	{
		about: "a version of etcd has stale reads", lostCache: true, suite: "etcd-old.yaml", code: child.Invalid,
		says: "seen on etcd@v3.6.16",
	},
	{
		about: "a new version has none", suite: "etcd-new.yaml", code: child.Valid,
		says: "seen on etcd@v3.6.16; clean on etcd@v3.7.5",
	},
}

// recordedNight returns the directory with the record of tenNights[i].
func recordedNight(i int) string { return filepath.Join(nightsData, fmt.Sprintf("%02d", i+1)) }

// requireMorning checks the outputs of a night, and the page of the memory.
func (n playedNight) requireMorning(t *testing.T, out, memory string) {
	const green = `<header class="valid"`
	page := string(storedBytes(t, memory, reports.IndexFile))
	junit := string(storedBytes(t, out, reports.JUnitFile))
	require.Contains(t, page, n.says)
	if n.broken {
		require.NotContains(t, page, green)
		require.Regexp(t, `(?s)errors="1".*could not start.*time-limt`, junit)
		return
	}

	s, err := reports.ReadSuite(out)
	require.NoError(t, err)
	states := map[string]reports.FindingState{firstBug: "", secondBug: ""}
	open := false
	for _, f := range s.Findings {
		if f.With != "" {
			continue
		}
		if f.Target == "store" {
			states[f.Signature] = f.State
		}
		open = open || f.Open()
		for _, text := range []string{page, junit, string(storedBytes(t, out, reports.SummaryFile))} {
			require.Contains(t, text, f.Signature)
			require.Contains(t, text, f.State)
		}
		if f.Signature == firstBug {
			require.Equal(t, n.clean, f.CleanRepeats)
		}
	}
	require.Equal(t, map[string]reports.FindingState{firstBug: n.first, secondBug: n.second}, states)
	require.Equal(t, n.suite == "", strings.Contains(junit, `name="registers seed 2"`))

	if open || n.code != child.Valid {
		require.NotContains(t, page, green)
	} else {
		require.Contains(t, page, green)
	}
}

// TestTenNights, of the release tier, writes the missing records if it is given -record-nights. The first ten have the
// format of release e9c5298d.
func TestTenRecordedNights(t *testing.T) {
	clitest.Parallel(t)
	memory := t.TempDir()
	for i, n := range tenNights {
		if n.unrecorded {
			continue
		}
		t.Log("night", i+1, n.about)
		out := t.TempDir()
		args := []string{"merge", "--memory", memory, out, recordedNight(i)}
		if n.broken {
			args = []string{"suite", "nightly", "--time-limt=1s", "--memory", memory, "--out", out}
		}
		if n.lostCache {
			require.NoError(t, os.RemoveAll(memory))
		}
		if n.tickets != "" {
			args = append(args, "--pass-despite", filepath.Join(nightsData, n.tickets))
		}
		code, stdout, stderr := typed(t, args...)
		require.Equal(t, n.code, code, "%s%s", stdout, stderr)
		require.Equal(t, i == 0 || n.lostCache, strings.Contains(stderr, "has no earlier nights"), stderr)
		n.requireMorning(t, out, memory)
	}
}

// The record is that of a real night of the shipped suite. An earlier release recorded it, and counted seven runs
// with wrong answers as linearizable.
func TestAPassedNightSaysWhatItShowed(t *testing.T) {
	clitest.Parallel(t)
	out, memory := t.TempDir(), t.TempDir()
	code, stdout, stderr := typed(t, "merge", "--memory", memory, out, filepath.Join(nightsData, "green"))
	require.Equal(t, child.Valid, code, "%s%s", stdout, stderr)

	page, _, _ := strings.Cut(string(storedBytes(t, memory, reports.IndexFile)), "<script>") // it would call the page old
	outputs := []string{stdout, page, string(storedBytes(t, out, reports.IndexFile)), string(storedBytes(t, out, reports.SummaryFile))}
	for _, text := range outputs {
		shown, _, _ := strings.Cut(text, "<details")
		for _, fact := range []string{"NO in 7 of 10 runs", "7 of 10 runs invalid", "2004 of 2004", "2521 terms", "v1.22.7", "1238", "leader/double-leader", "no simulated disks"} {
			require.Contains(t, shown, fact)
		}
		require.NotContains(t, shown, "no open findings")
		require.NotContains(t, shown, "3 of 3 runs linearizable; Porcupine confirmed 203", "those of etcd had wrong answers")
	}
}

func TestNightlyScriptRemovesOnlyItsOldNights(t *testing.T) {
	bin := t.TempDir()
	clitest.WriteProgram(t, filepath.Join(bin, "sunder"), []byte("#!/bin/sh\necho \"$@\"; exit 2"))
	t.Setenv("PATH", bin+":"+os.Getenv("PATH"))

	dir := filepath.Join(t.TempDir(), "my results")
	old := func(day int) string {
		return filepath.Join(dir, "runs", fmt.Sprintf("night-2020010%dT000000-abcdef", day))
	}
	notes := filepath.Join(dir, "runs", "night-0-notes")
	require.NoError(t, os.MkdirAll(notes, 0o755))
	for day := 1; day <= 8; day++ {
		require.NoError(t, os.Mkdir(old(day), 0o755))
	}

	for ci, flags := range map[string]string{"true": "--jobs 2", "": "--only-changes --jobs 2"} {
		t.Setenv("CI", ci)
		out, err := exec.CommandContext(t.Context(), nightlyScript, "s.yaml", dir, "--jobs", "2").CombinedOutput()
		require.EqualError(t, err, "exit status 2", "%s", out)
		require.Regexp(t, `^suite s.yaml --seed [1-9]\d* --out .* --memory .*/memory `+flags+"\n", string(out))
	}
	require.NoDirExists(t, old(3))
	require.DirExists(t, old(4))
	require.DirExists(t, notes)
}

func TestNightlyScriptSparesANightThatStillRuns(t *testing.T) {
	clitest.NeedTools(t, "flock")
	bin, dir := t.TempDir(), t.TempDir()
	gate := filepath.Join(bin, "gate")
	require.NoError(t, syscall.Mkfifo(gate, 0o600))
	clitest.WriteProgram(t, filepath.Join(bin, "sunder"), []byte(`#!/bin/sh
if [ "$2" = slow ]; then echo began; read -r _ <"$GATE"; code=1; fi
echo "$2" >"$6/junit.xml" && exit "${code:-0}"`))
	t.Setenv("PATH", bin+":"+os.Getenv("PATH"))
	t.Setenv("GATE", gate)
	opener, err := os.OpenFile(gate, os.O_RDWR, 0)
	require.NoError(t, err)
	defer opener.Close() // which ends the slow night if the test fails

	slow := exec.CommandContext(t.Context(), nightlyScript, "slow", dir)
	output, err := slow.StdoutPipe()
	require.NoError(t, err)
	require.NoError(t, slow.Start())
	_, err = bufio.NewReader(output).ReadString('\n')
	require.NoError(t, err)

	// So many later nights make the slow one old enough for removal.
	for day := 1; day <= 8; day++ {
		require.NoError(t, os.Mkdir(filepath.Join(dir, "runs", fmt.Sprintf("night-2999010%dT000000-abcdef", day)), 0o755))
	}
	printed, err := exec.CommandContext(t.Context(), nightlyScript, "quick", dir).CombinedOutput()
	require.NoError(t, err, "%s", printed)
	require.Equal(t, "quick\n", string(storedBytes(t, dir, "latest", reports.JUnitFile)))

	_, err = opener.WriteString("\n")
	require.NoError(t, err)
	require.EqualError(t, slow.Wait(), "exit status 1")
	require.Equal(t, "slow\n", string(storedBytes(t, dir, "latest", reports.JUnitFile)))
}

func TestAJobThatCannotStartSaysSo(t *testing.T) {
	for name, args := range map[string][]string{
		"a missing file": {"suite", "missing.yaml", "--out", "OUT"},
		"a wrong flag":   {"suite", "--time-budgt", "1m", "smoke", "--out=OUT"},
		"a wrong ticket": {"suite", "smoke", "--pass-despite", writeFile(t, "t.yaml", "findings: [{signature: a/b, fixed: COMMIT}]"), "-o", "OUT"},
		"a wrong limit":  {"suite", "smoke", "--memory-limit", "80MiB", "-o", "OUT"},
		"no limit":       {"suite", "smoke", "--memory-limit", "0", "-o", "OUT"},
		"a wrong budget": {"suite", "smoke", "--repeat-budget", "-1s", "-o", "OUT"},
		"no findings":    {"suite", writeFile(t, "s.yaml", "findings: missing.yaml\nruns: [{seed: 1}]"), "-o", "OUT"},
		"a search":       {"search", "--target", "etcf", "-o", "OUT"},
		"a merge":        {"merge", "OUT", "missing"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Chdir(t.TempDir())
			code, _, stderr := typed(t, append(args, "--memory", "memory")...)
			require.Equal(t, child.Usage, code)
			cause, _, _ := strings.Cut(strings.TrimPrefix(stderr, "sunder: "), "\n")
			for _, path := range []string{"OUT/junit.xml", "memory/index.html"} {
				require.Contains(t, html.UnescapeString(string(storedBytes(t, ".", path))), "could not start")
				require.Contains(t, html.UnescapeString(string(storedBytes(t, ".", path))), cause)
			}
			require.True(t, isUnused("OUT"), "the corrected command can use it")
		})
	}
}

func TestARefusedSuiteKeepsTheResultsInItsDirectory(t *testing.T) {
	out := t.TempDir()
	requireExit(t, child.Valid, "merge", out, recordedNight(0))
	before := storedBytes(t, out, reports.JUnitFile)
	requireExit(t, child.Usage, "suite", "smoke", "--out", out)
	require.Equal(t, before, storedBytes(t, out, reports.JUnitFile))
}

// The lines that the page suggests are a valid file once their last value is filled in.
func TestSuggestedEntriesSettleTheirFinding(t *testing.T) {
	memory := t.TempDir()
	code, _, stderr := typed(t, "merge", "--memory", memory, t.TempDir(), recordedNight(2))
	require.Equal(t, child.Invalid, code, stderr)
	page := html.UnescapeString(string(storedBytes(t, memory, reports.IndexFile)))
	lines := regexp.MustCompile(`  - \{target: store, .*?\}`).FindAllString(page, -1)
	require.Len(t, lines, 3)

	fillIn := strings.NewReplacer("NAME OR URL", "OPS-1", "COMMIT", "0123456", "REASON", "no longer shipped")
	for i, want := range []reports.FindingState{reports.StateAccepted, reports.StateFixed, reports.StateObsolete} {
		file := writeFile(t, "tickets.yaml", "findings:\n"+fillIn.Replace(lines[i]))
		out := t.TempDir()
		requireExit(t, child.Valid, "merge", "--memory", memory, "--pass-despite", file, out, recordedNight(3))
		require.Equal(t, want, findingsOf(t, out)["store"].State)
	}
}
