package cli

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/cmd/child"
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
	// ticket says that the job passes despite the second bug.
	ticket bool
	// inREADME says that the README has a picture of this morning.
	inREADME bool

	code          int // of a killed night, that of its merge
	first, second reports.FindingState
	clean         int // repeats of the first bug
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
		about: "a second bug appears", cases: "dirty phantom", repeats: "phantom phantom phantom", inREADME: true,
		code: child.Invalid, first: reports.StateOngoing, second: reports.StateNew,
	},
	{
		about: "the first is fixed", cases: "ok phantom", repeats: "ok",
		code: child.Invalid, first: reports.StateOngoing, second: reports.StateOngoing, clean: 1,
	},
	{
		about: "it is closed", cases: "ok phantom", repeats: "ok ok ok ok ok ok ok", ticket: true,
		code: child.Valid, first: reports.StateClosed, second: reports.StateAccepted, clean: 8, // for 4 hits in 8
	},
	{
		about: "it returns", cases: "dirty phantom", repeats: "dirty dirty dirty", ticket: true,
		code: child.Invalid, first: reports.StateReturned, second: reports.StateAccepted,
	},
}

// recordedNight returns the directory with the record of tenNights[i].
func recordedNight(i int) string { return filepath.Join(nightsData, fmt.Sprintf("%02d", i+1)) }

// requireMorning checks the outputs of a night, and the page of the memory.
func (n playedNight) requireMorning(t *testing.T, out, memory string) {
	s, err := reports.ReadSuite(out)
	require.NoError(t, err)
	page := string(storedBytes(t, memory, reports.IndexFile))
	junit := string(storedBytes(t, out, reports.JUnitFile))

	states := map[string]reports.FindingState{firstBug: "", secondBug: ""}
	open := false
	for _, f := range s.Findings {
		states[f.Signature] = f.State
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
	require.Contains(t, junit, `name="registers seed 2"`)

	const green = `<header class="valid"`
	if open || n.code != child.Valid {
		require.NotContains(t, page, green)
	} else {
		require.Contains(t, page, green)
	}
}

// TestTenNights, of the nightly tier, writes these records if it is given -record-nights.
func TestTenRecordedNights(t *testing.T) {
	t.Parallel()
	memory := t.TempDir()
	for i, n := range tenNights {
		t.Log("night", i+1, n.about)
		out := t.TempDir()
		args := []string{"merge", "--memory", memory, out, recordedNight(i)}
		if n.ticket {
			args = append(args, "--pass-despite", filepath.Join(nightsData, "tickets.yaml"))
		}
		code, stdout, stderr := typed(t, args...)
		require.Equal(t, n.code, code, "%s%s", stdout, stderr)
		require.Equal(t, i == 0, strings.Contains(stderr, "has no memory of earlier nights"), stderr)
		n.requireMorning(t, out, memory)
		if n.inREADME && *takePictures {
			screenshot(t, filepath.Join(memory, reports.IndexFile), filepath.Join(root, "docs", "morning.png"), 670)
		}
	}
}

func TestNightlyScriptRemovesOnlyItsOldNights(t *testing.T) {
	bin := t.TempDir()
	writeProgram(t, filepath.Join(bin, "sunder"), []byte("#!/bin/sh\necho \"$@\"; exit 2"))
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

	out, err := exec.CommandContext(t.Context(), nightlyScript, "s.yaml", dir, "--jobs", "2").CombinedOutput()
	require.EqualError(t, err, "exit status 2", "%s", out)
	require.Regexp(t, `^suite s.yaml --seed [1-9]\d* --out .* --memory .*/memory --jobs 2\n`, string(out))
	require.NoDirExists(t, old(2))
	require.DirExists(t, old(3))
	require.DirExists(t, notes)
}
