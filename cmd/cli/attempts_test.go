package cli

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/cmd/internal/child"
	"github.com/sunder-dev/sunder/cmd/internal/cmdline"
	"github.com/sunder-dev/sunder/reports"
	"github.com/sunder-dev/sunder/reports/score"
)

func TestParseShard(t *testing.T) {
	for text, want := range map[string]int{ // 0 for an error
		"1/4": 1, "4/4": 4, "0+1/4": 1, "3+1/4": 4,
		"0/4": 0, "5/4": 0, "4+1/4": 0, "-1+1/4": 0, "0+2/4": 0, "+1/4x": 0, "0+1/4x": 0, "$(INDEX)+1/4": 0,
	} {
		i, n, err := cmdline.ParseShard(text)
		if want == 0 {
			require.ErrorContains(t, err, "--shard must be", text)
			continue
		}
		require.NoError(t, err, text)
		require.Equal(t, []int{want, 4}, []int{i, n}, text)
	}
}

// leaveViolation writes the results of a run that found a violation.
func leaveViolation(t *testing.T, dir, bug string, seed uint64) {
	require.NoError(t, os.MkdirAll(dir, 0o755))
	text := fmt.Sprintf(`{"summary":{"target":"raft","verdict":"invalid","why":"lost","bug":%q,"seed":%d}}`, bug, seed)
	require.NoError(t, os.WriteFile(filepath.Join(dir, "results.json"), []byte(text), 0o644))
}

// leaveAttempt writes what a killed attempt of a shard leaves: each run has a note with the attempt's number.
func leaveAttempt(t *testing.T, dir string, part, attempt int, statuses []reports.Status, expect ...string) {
	s := reports.Suite{Name: "night", Part: part, Parts: 2, Started: time.Date(2026, 1, 1, attempt, part, 0, 0, time.UTC)}
	require.NoError(t, os.MkdirAll(dir, 0o755))
	for i, status := range statuses {
		o := reports.Outcome{Name: fmt.Sprint("test ", part, i), Status: status, Why: fmt.Sprint(attempt), Expect: "valid"}
		if i < len(expect) {
			o.Expect = expect[i]
		}
		if status != reports.NotRun {
			o.Dir = fmt.Sprint("run-", i)
			require.NoError(t, os.Mkdir(filepath.Join(dir, o.Dir), 0o755))
			require.NoError(t, os.WriteFile(filepath.Join(dir, o.Dir, "note"), []byte(o.Why), 0o644))
		}
		s.Outcomes = append(s.Outcomes, o)
	}
	require.NoError(t, s.Save(dir))
}

func TestMergeOfAttempts(t *testing.T) {
	t.Setenv("GITHUB_ACTIONS", "")
	const pass, fail, none = reports.Passed, reports.Failed, reports.NotRun
	const broken, unknown = reports.Broken, reports.Unknown
	type statuses = []reports.Status
	for name, c := range map[string]struct {
		killed, retry statuses
		expect        []string
		unrecorded    bool // the killed attempt has a violation that its suite.json lacks
		want          statuses
		code          int
	}{
		"a retry completes":  {statuses{pass, none}, statuses{pass, pass}, nil, false, statuses{pass, pass}, child.Valid},
		"a failure stays":    {statuses{fail, none}, statuses{pass, pass}, nil, false, statuses{fail, pass}, child.Invalid},
		"the retry fails":    {statuses{pass, none}, statuses{fail, pass}, nil, false, statuses{fail, pass}, child.Invalid},
		"an error stays":     {statuses{broken}, statuses{pass}, nil, false, statuses{broken}, child.Error},
		"unknown stays":      {statuses{unknown}, statuses{pass}, nil, false, statuses{unknown}, child.Unknown},
		"neither finished":   {statuses{pass, none}, statuses{none, none}, nil, false, statuses{pass, none}, child.Unknown},
		"unrecorded failure": {statuses{none}, statuses{pass}, nil, true, statuses{pass, fail}, child.Invalid},
		"an unrecorded violation that was expected": {
			statuses{none}, statuses{pass}, []string{"invalid"}, true, statuses{pass}, child.Valid,
		},
		"an unrecorded violation that may have been expected": {
			statuses{none, none}, statuses{pass, pass}, []string{"invalid"}, true, statuses{pass, pass, broken}, child.Error,
		},
	} {
		for _, pods := range [][2]string{{"b", "c"}, {"c", "b"}} { // pod names are random
			t.Run(name+"/"+pods[0], func(t *testing.T) {
				parts, out := t.TempDir(), t.TempDir()
				leaveAttempt(t, filepath.Join(parts, "a"), 1, 1, statuses{pass})
				leaveAttempt(t, filepath.Join(parts, pods[0]), 2, 1, c.killed, c.expect...)
				leaveAttempt(t, filepath.Join(parts, pods[1]), 2, 2, c.retry, c.expect...)
				if c.unrecorded {
					leaveViolation(t, filepath.Join(parts, pods[0], "last"), "", 1)
				}
				code, stdout, stderr := typed(t, "merge", out, parts)
				require.Equal(t, c.code, code, "%s%s", stdout, stderr)
				s, err := reports.ReadSuite(out)
				require.NoError(t, err)
				var got statuses
				for _, o := range s.Outcomes[1:] {
					got = append(got, o.Status)
					if o.Dir != "" && o.Dir != "last" {
						require.Equal(t, o.Why, string(storedBytes(t, out, o.Dir, "note")), "the run of another attempt")
					}
				}
				require.Equal(t, c.want, got)
			})
		}
	}
}

func TestMergeOfIncompleteAttempts(t *testing.T) {
	t.Setenv("GITHUB_ACTIONS", "")
	parts, passed := t.TempDir(), []reports.Status{reports.Passed}
	merge := func(want int, says string) {
		t.Helper()
		code, stdout, stderr := typed(t, "merge", t.TempDir(), parts)
		require.Equal(t, want, code, "%s%s", stdout, stderr)
		require.Contains(t, stdout+stderr, says)
	}
	merge(child.Error, "the suite left nothing")

	leaveAttempt(t, filepath.Join(parts, "a"), 1, 1, passed)
	leaveAttempt(t, filepath.Join(parts, "b"), 1, 2, passed)
	merge(child.Error, "part 2 of night")

	leaveAttempt(t, filepath.Join(parts, "c"), 2, 1, passed)
	merge(child.Valid, "2 passed")

	require.NoError(t, os.Mkdir(filepath.Join(parts, "d"), 0o755))
	merge(child.Error, "the suite left nothing")

	leaveAttempt(t, filepath.Join(parts, "d"), 2, 2, slices.Repeat(passed, 2))
	merge(child.Usage, "are the same part of night, but have different tests")
}

func TestScoreOfAttempts(t *testing.T) {
	flags := []string{"--bugs", "stale-read", "--seeds", "1", "--control-runs", "1", "--profile", "swarm"}
	f := app{Catalogue: Default()}.scoreFlags()
	require.NoError(t, f.Command().ParseFlags(flags))
	plan, _, err := f.Plan()
	require.NoError(t, err)
	require.Len(t, plan, 2)

	type attempt []score.Status // of the run with the bug, and of the control run
	found, missed, passed, alarm, broken := score.Found, score.Missed, score.Passed, score.Alarm, score.Broken
	for name, c := range map[string]struct {
		attempts   []attempt
		unrecorded []int // the runs of the plan with a violation in an attempt without score.json
		flags      []string
		code       int
		says       string
	}{
		"a retry completes": {attempts: []attempt{{found}, {found, passed}}, says: "found in  1 of 1 "},
		"no better":         {attempts: []attempt{{missed}, {found, passed}}, says: "found in  0 of 1 "},
		"no worse":          {attempts: []attempt{{found}, {missed, passed}}, says: "found in  1 of 1 "},
		"an early alarm":    {attempts: []attempt{{found, alarm}, {found, passed}}, code: 1, says: "1 false alarm"},
		"a later alarm":     {attempts: []attempt{{found, passed}, {found, alarm}}, code: 1, says: "1 false alarm"},
		"an error stays":    {attempts: []attempt{{found, broken}, {found, passed}}, code: 1, says: "1 errors"},
		"a missing run":     {attempts: []attempt{{found}, {found}}, code: 1, says: "1 of 2 runs are in no attempt"},
		"no attempts":       {code: 1, says: "2 of 2 runs are in no attempt"},
		"unrecorded alarm":  {attempts: []attempt{{found, passed}}, unrecorded: []int{1}, code: 1, says: "1 false alarm"},
		"unrecorded find":   {attempts: []attempt{{missed, passed}}, unrecorded: []int{0}, says: "found in  0 of 1 "},
		"with --list":       {attempts: []attempt{{found, alarm}}, flags: []string{"--list"}, code: 1, says: "1 false alarm"},
		"other seeds": {
			attempts: []attempt{{found, passed}}, flags: []string{"--seed=9"}, code: child.Usage, says: "do not plan",
		},
		"another time limit": {
			attempts: []attempt{{found, passed}}, flags: []string{"--time-limit=9s"}, code: child.Usage, says: "limit 1m0s",
		},
		"other scores": {flags: []string{"part-1"}, code: child.Usage, says: "cannot be combined"},
		"an old score": {
			flags: []string{"-o", savedScore(t, "", passed, 1, 1), "--list"},
			code:  child.Usage, says: "already contains a score",
		},
	} {
		t.Run(name, func(t *testing.T) {
			parts := t.TempDir()
			for i, statuses := range c.attempts {
				s := score.Score{Started: time.Unix(int64(i), 0), Limit: time.Minute, Target: "raft", Profiles: []string{"swarm"}}
				for j, status := range statuses {
					r := score.Run{Profile: plan[j].Profile, Bug: plan[j].Bug, HeldOut: plan[j].HeldOut, Seed: plan[j].Seed}
					r.Status, r.After = status, time.Second
					s.Add(r)
				}
				dir := filepath.Join(parts, fmt.Sprint("pod-", 9-i)) // the names are not in the order of time
				require.NoError(t, os.Mkdir(dir, 0o755))
				require.NoError(t, s.Save(dir))
			}
			for _, i := range c.unrecorded {
				leaveViolation(t, filepath.Join(parts, "killed", "run"), plan[i].Bug, plan[i].Seed)
			}
			code, stdout, stderr := typed(t,
				slices.Concat([]string{"score", "--attempts", parts, "-o", t.TempDir()}, flags, c.flags)...)
			require.Equal(t, c.code, code, "%s%s", stdout, stderr)
			require.Contains(t, stdout+stderr, c.says)
		})
	}
}
