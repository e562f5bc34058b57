package cli

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/cmd/internal/child"
	"github.com/sunder-dev/sunder/cmd/internal/clitest"
	"github.com/sunder-dev/sunder/cmd/internal/ledger"
	"github.com/sunder-dev/sunder/cmd/internal/record"
	"github.com/sunder-dev/sunder/cmd/internal/search"
	"github.com/sunder-dev/sunder/cmd/internal/tracking"
	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/reports"
	"github.com/sunder-dev/sunder/reports/story"
)

func TestTheRaceDetectorOfATargetFile(t *testing.T) {
	const requests = "read: {method: GET, path: /}\nwrite: {method: PUT, path: /}\n"
	a := app{Catalogue: Default()}
	for _, tt := range []struct {
		server, suffix string
		isAdded        bool
		err            string
	}{
		{server: "build: {package: .}", isAdded: true},
		{server: "build: {package: .}", suffix: "+race"},
		{server: "build: {package: ., race: true}"},
		{server: "program: sh"},
		{server: "program: sh", suffix: "+race", err: "+race needs the field build"},
	} {
		t.Run(tt.server+tt.suffix, func(t *testing.T) {
			file := filepath.Join(t.TempDir(), "kv.yaml")
			require.NoError(t, os.WriteFile(file, []byte(requests+tt.server), 0o644))
			args, err := a.raceArgs(file+tt.suffix, true)
			if tt.err != "" {
				require.ErrorContains(t, err, tt.err)
				return
			}
			require.NoError(t, err)
			if !tt.isAdded {
				require.Nil(t, args)
				return
			}
			require.Equal(t, []string{"--target=" + file + "+race"}, args)

			example := tracking.Example{Raced: true, Settings: map[string]string{"seed": "5"}}
			run, err := a.repeatOf(example, t.TempDir(), []string{"--target=" + file})
			require.NoError(t, err)
			p, err := a.planOf(run.Reproducer.Args(""))
			require.NoError(t, err)
			require.True(t, p.Source.Recipe.Race, "a night's repeat has the detector")

			for _, seed := range []string{"1", "2", "3", "4", "5"} {
				p, err := a.planOf([]string{args[0], "--profile=search", "--seed=" + seed})
				require.NoError(t, err)
				require.LessOrEqual(t, p.Test.Nodes, 3)
			}
		})
	}
}

func TestSearchRefusesBadFlags(t *testing.T) {
	for args, want := range map[string]string{
		"--time-budget 0s":         "--time-budget must be above 0",
		"--jobs 0":                 "--jobs must be at least 1, got 0",
		"--jobs many":              "--jobs",
		"--shard 3/2":              "--shard",
		"--ledger missing.json":    "--ledger: open missing.json",
		"--nodes 0":                "at least one node",
		"--schedule schedule.json": "--schedule",
		"etcd":                     "did you mean 'sunder search --target etcd'",
	} {
		out := filepath.Join(t.TempDir(), "out")
		code, _, stderr := typed(t, append(strings.Fields("search "+args), "-o", out)...)
		require.Equal(t, child.Usage, code, args)
		require.Contains(t, strings.Join(strings.Fields(stderr), " "), want)
		require.NoDirExists(t, out)
	}
}

// No fault begins within the time limit, so each search is one short run that is unknown.
func TestShardsOfASearchMergeAndContinue(t *testing.T) {
	clitest.Parallel(t)
	dir := t.TempDir()
	searchIn := func(out string, more ...string) {
		args := strings.Fields("search --time-budget 1ms --nodes 1 --time-limit 300ms --nemesis kill=1s/1h -o")
		stdout := requireExit(t, child.Unknown, append(append(args, filepath.Join(dir, out)), more...)...)
		require.Equal(t, filepath.Join(dir, out, record.SearchPageFile), lastLine(stdout))
	}
	searchIn("shards/1", "--shard", "1/2")
	searchIn("shards/2", "--shard", "2/2")
	requireExit(t, child.Unknown, "merge", filepath.Join(dir, "merged"), filepath.Join(dir, "shards"))
	require.FileExists(t, filepath.Join(dir, "merged", record.SearchPageFile))
	searchIn("next", "--ledger", filepath.Join(dir, "merged", ledger.File))
	l, err := ledger.Read(filepath.Join(dir, "next"))
	require.NoError(t, err)
	require.Equal(t, 3, l.Runs())
	require.NotEmpty(t, l.Settings)
	junit, err := os.ReadFile(filepath.Join(dir, "next", reports.JUnitFile))
	require.NoError(t, err)
	require.Contains(t, string(junit), "--nodes=1")
}

func TestIdlePausesTheClients(t *testing.T) {
	clitest.Parallel(t)
	out := t.TempDir()
	typed(t, strings.Fields("run --profile fixed --nodes 1 --rate 500 --time-limit 3s --nemesis idle=400ms/400ms -o "+out)...)
	h, _, err := history.ReadDir(filepath.Join(out, "latest"))
	require.NoError(t, err)
	idle := h.Notes().Faults[0]
	require.True(t, idle.Confirmed)
	during, after := 0, 0
	for c := range h.Calls() {
		if c.Begin() > idle.Healing {
			after++
		} else if c.Begin() > idle.InForce {
			during++
		}
	}
	// A client that had passed the gate may record its call late. The evidence counts those.
	var seen struct {
		InFlight int `json:"calls_in_flight"`
	}
	require.NoError(t, json.Unmarshal(idle.Evidence, &seen))
	require.LessOrEqual(t, during, seen.InFlight)
	require.Positive(t, after)
}

func TestASearchPrintsTheStoryOfANewFinding(t *testing.T) {
	reported := &reports.Summary{Story: &story.Story{Headline: "Stale read.", Facts: []story.Fact{{Text: "n2 lost power."}}}}
	found := []record.Violation{{Signature: "linear/stale-read", Why: "it is stale"}}
	for name, c := range map[string]struct {
		summary *reports.Summary
		new     []record.Violation
		want    bool
	}{
		"new":        {reported, found, true},
		"seen again": {reported, nil, false},
		"no story":   {&reports.Summary{}, found, false},
		"no results": {nil, found, false},
	} {
		run := search.Run{Summary: c.summary, New: c.new}
		run.End.Status = reports.Failed
		var output strings.Builder
		printSearchRun(func(format string, args ...any) { fmt.Fprintf(&output, format+"\n", args...) }, run)
		require.Equal(t, c.want, strings.HasSuffix(output.String(), "\n    Stale read.\n        n2 lost power.\n"), name)
	}
}
