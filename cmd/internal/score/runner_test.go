package score

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/cmd/internal/child"
	"github.com/sunder-dev/sunder/cmd/internal/clitest"
	"github.com/sunder-dev/sunder/cmd/internal/record"
	"github.com/sunder-dev/sunder/reports/score"
)

func TestPlan(t *testing.T) {
	bugs := []TestCase{{Target: "raft", Bug: "a"}, {Target: "raft", Bug: "b", HeldOut: true}}
	cases := planRuns([]string{"swarm", "fixed"}, bugs, 4, "raft", 7, 2)
	var words []string
	for _, c := range cases {
		words = append(words, fmt.Sprintf("%s/%s/%d", c.Profile, c.Bug, c.Seed-seedsOf(c.Bug)))
	}
	require.NotEqual(t, cases[0].Seed, cases[4].Seed, "each bug meets other settings")
	require.Equal(t, cases[4], planRuns([]string{"swarm"}, bugs[1:], 0, "raft", 7, 1)[0], "whichever other bugs are scored")
	require.Equal(t, strings.Fields("swarm/a/7 fixed/a/7 swarm//7 fixed//7 swarm/b/7 fixed/b/7 swarm//8 fixed//8 "+
		"swarm/a/8 fixed/a/8 swarm//9 fixed//9 swarm/b/8 fixed/b/8 swarm//10 fixed//10"), words)
	require.Len(t, planRuns([]string{"swarm"}, bugs, 0, "raft", 1, 3), 6)
	require.Equal(t, "--fail-fast --target raft --time-limit 1m0s --seed 7 --profile swarm --latency 0s --bug a",
		strings.Join(TestCase{Profile: "swarm --latency 0s", Target: "raft", Bug: "a", Seed: 7}.Args(time.Minute), " "))
}

func TestShard(t *testing.T) {
	cases := planRuns([]string{"swarm", "fixed"}, []TestCase{{Bug: "a"}}, 20, "raft", 1, 20) // runs with and without the bug alternate
	first, second := shardOf(cases, 2, 1, 2), shardOf(cases, 2, 2, 2)
	require.ElementsMatch(t, cases, slices.Concat(first, second))
	require.Len(t, first, len(second))
	bugs := map[string]bool{}
	for pair := range slices.Chunk(first, 2) {
		require.Equal(t, pair[0].Seed, pair[1].Seed)
		bugs[pair[0].Bug] = true
	}
	require.Len(t, bugs, 2, "a part has runs of both kinds")
}

// pretend is a fake `sunder run` whose results and exit code depend on the bug's name.
const pretend = `
while [ $# -gt 0 ]; do case "$1" in --run-dir=*) dir=${1#*=};; --bug) bug=$2;; esac; shift; done
touch $dir/history.jsonl
case "$bug" in
found) v=invalid; code=1; more=',"found":{"checker":"linear","after_ns":2500000000}';;
unrelated) v=invalid; code=1; more=',"unrelated":true'; results='{"checker":"recovery","verdict":"invalid"}'
  echo '{"at":0,"process":-3,"kind":"note","f":"test","value":{"version":1,"unrelated":["recovery"]}}' >$dir/history.jsonl;;
missed) v=unknown; code=2; more=',"missed":true';;
unsure) v=unknown; code=2; more=',"reason":"tested-too-little"';;
exited) v=unknown; code=2; more=',"reason":"node-exited"';;
crash) exit 1;;
refused) exit 255;;
'') v=valid; code=0; more='';;
esac
echo "{\"schema\":1,\"verdict\":\"$v\",\"summary\":{\"verdict\":\"$v\",\"target\":\"raft\",\"why\":\"because\",\"rate\":12$more},\"results\":[$results]}" >$dir/results.json
touch $dir/report.html; echo $dir/report.html; exit $code`

func TestRun(t *testing.T) {
	out := t.TempDir()
	var bugs []TestCase
	for _, bug := range []string{"found", "missed", "unsure", "crash"} {
		bugs = append(bugs, TestCase{Target: "raft", Bug: bug})
	}
	cases := planRuns([]string{"swarm"}, bugs, 1, "raft", 1, 1)
	ended := 0
	r := scoreRunner{Program: clitest.Shim(t, pretend), Out: out, Limit: time.Minute, Ended: func(int, int, score.Run) { ended++ }}
	s := score.Score{Limit: time.Minute, Profiles: []string{"swarm"}}
	require.NoError(t, r.Run(t.Context(), cases, &s))
	got := map[string]score.Status{}
	for _, run := range s.Runs {
		got[run.Bug] = run.Status
		kept := run.Dir != "" && exists(filepath.Join(out, run.Dir))
		require.Equal(t, run.Status == score.Unsure || run.Status == score.Broken, kept, "%s: what is to be looked at is kept", run.Bug)
	}
	require.Equal(t, map[string]score.Status{
		"found": score.Found, "missed": score.Missed, "unsure": score.Unsure, "crash": score.Broken, "": score.Passed,
	}, got)
	require.Equal(t, 2500*time.Millisecond, s.Runs[0].After)
	require.Equal(t, "linear", s.Runs[0].Checker)
	require.Equal(t, 5, ended)

	// A resumed score makes only the missing runs.
	saved, err := score.Read(out)
	require.NoError(t, err)
	require.Len(t, saved.Runs, 5)
	require.NoError(t, r.Run(t.Context(), append(cases, TestCase{Profile: "swarm", Target: "raft", Bug: "found", Seed: 2}), &saved))
	require.Equal(t, 7, ended, "the new one, and the one that came to no verdict")

	// Without enough budget, no run starts and no result is lost. An interrupted score can be resumed.
	r.Budget = time.Second
	require.NoError(t, r.Run(t.Context(), cases, &saved))
	require.Len(t, saved.Runs, 6)
	require.NoError(t, r.Run(t.Context(), []TestCase{{Profile: "swarm", Target: "raft", Seed: 9}}, &saved))
	require.Equal(t, 7, ended)
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	require.ErrorIs(t, r.Run(ctx, cases, &score.Score{}), context.Canceled)
}

// runOne returns the result of a run, which must get as far as its load.
func runOne(t *testing.T, r scoreRunner, c TestCase) score.Run {
	scores := scoreRecord{
		Score: &score.Score{Limit: r.Limit}, Path: r.Out, System: record.Machine{Program: r.Program},
	}
	run, setUp, err := r.run(t.Context(), scores, c, r.Planned(c)[0])
	require.NoError(t, err)
	require.True(t, setUp)
	require.NoError(t, scores.End(run))
	return run
}

func TestAnAttemptIsRecordedBeforeItStarts(t *testing.T) {
	out := t.TempDir()
	program := clitest.Shim(t, `cp "$4/score.json" "${5#--run-dir=}"; exit 1`)
	r := scoreRunner{Program: program, Out: out, Limit: time.Minute, Ended: func(int, int, score.Run) {}}
	var s score.Score
	require.NoError(t, r.Run(t.Context(), planRuns([]string{"swarm"}, nil, 2, "raft", 1, 1), &s))

	during, err := score.Read(filepath.Join(out, s.Runs[0].Dir))
	require.NoError(t, err)
	require.False(t, during.Whole())
	require.Len(t, during.Missing, 2)
	require.Equal(t, s.Runs[0].Dir, during.Missing[0].Dir)
	require.Empty(t, s.Missing)
}

func TestAnUnrelatedViolationIsAnAlarm(t *testing.T) {
	r := scoreRunner{Program: clitest.Shim(t, pretend), Out: t.TempDir(), Limit: time.Minute}
	run := runOne(t, r, TestCase{Profile: "swarm", Target: "raft", Bug: "unrelated"})
	require.Equal(t, score.Alarm, run.Status)
	require.Equal(t, time.Minute, run.After)
	require.True(t, exists(filepath.Join(r.Out, run.Dir)), "the run is kept")
}

func TestSetUpErrorsEndAScore(t *testing.T) {
	for bugs, want := range map[string]struct {
		runs int
		err  error
	}{
		"refused refused found":       {2, errSetUp},
		"refused found refused found": {4, nil},
		"crash crash found":           {3, nil},
	} {
		t.Run(bugs, func(t *testing.T) {
			var cases []TestCase
			for i, bug := range strings.Fields(bugs) {
				cases = append(cases, TestCase{Profile: "swarm", Target: "raft", Bug: bug, Seed: uint64(i)})
			}
			r := scoreRunner{Program: clitest.Shim(t, pretend), Out: t.TempDir(), Limit: time.Minute, Ended: func(int, int, score.Run) {}}
			s := score.Score{Schema: score.Schema, Limit: r.Limit}
			require.ErrorIs(t, r.Run(t.Context(), cases, &s), want.err)
			require.Len(t, s.Runs, want.runs)
		})
	}
}

func TestASearchCountsAsOneRun(t *testing.T) {
	for _, c := range []struct {
		bugs []string // of the runs of the search
		want score.Status
	}{
		{[]string{"unsure", "missed", "found"}, score.Found},
		{[]string{"missed", "unsure"}, score.Missed},
		{[]string{"missed", "exited"}, score.Unsure},
		{[]string{"", "unsure"}, score.Unsure},
		{[]string{"missed", "crash", "missed"}, score.Broken},
		{[]string{"missed", "unrelated"}, score.Missed},
		{[]string{"unrelated", "found"}, score.Found},
	} {
		program := clitest.Shim(t, pretend)
		r := scoreRunner{Out: t.TempDir(), Limit: time.Minute}
		r.Search = func(ctx context.Context, _ TestCase, out string, ended func(child.Ended)) error {
			for _, bug := range c.bugs {
				end, err := child.RunIn(ctx, program, newRunDir(t, out), []string{"--bug", bug})
				require.NoError(t, err)
				ended(end)
			}
			return nil
		}
		run := runOne(t, r, TestCase{Profile: "search --nodes 3", Target: "raft", Bug: "b", Seed: 4})
		require.Equal(t, c.want, run.Status, c.bugs)
		require.Equal(t, c.want == score.Found, run.After < r.Limit)
		require.Equal(t, "sunder search --time-budget 1m0s --seed 4 --target raft --profile search --nodes 3 --bug b",
			run.Command)
	}
}

// searchOf returns a runner whose searches make runs with these bugs of [pretend], until their context ends.
func searchOf(t *testing.T, after func(), bugs ...string) scoreRunner {
	program := clitest.Shim(t, pretend)
	r := scoreRunner{Out: t.TempDir(), Limit: time.Minute, Ended: func(int, int, score.Run) {}}
	r.Search = func(ctx context.Context, _ TestCase, out string, ended func(child.Ended)) error {
		for _, bug := range bugs {
			if ctx.Err() != nil {
				break
			}
			end, err := child.RunIn(ctx, program, newRunDir(t, out), []string{"--bug", bug})
			require.NoError(t, err)
			ended(end)
		}
		after()
		return ctx.Err()
	}
	return r
}

func TestASearchListsOtherBugsAndGoesOn(t *testing.T) {
	for name, c := range map[string]struct {
		planted string
		runs    []string
		want    score.Status
		others  int
	}{
		"found later":      {"b", []string{"unrelated", "unrelated", "found"}, score.Found, 1},
		"missed":           {"b", []string{"unrelated", "missed"}, score.Missed, 1},
		"a find ends it":   {"b", []string{"found", "unrelated"}, score.Found, 0},
		"a control search": {"", []string{"unrelated"}, score.Alarm, 0},
	} {
		t.Run(name, func(t *testing.T) {
			r := searchOf(t, func() {}, c.runs...)
			require.NoError(t, r.Run(t.Context(), []TestCase{{Profile: "search", Bug: c.planted}}, &score.Score{}))

			s, err := score.Read(r.Out)
			require.NoError(t, err)
			require.Equal(t, c.want, s.Runs[0].Status)
			require.Len(t, s.OtherBugs, c.others)
			for _, b := range s.OtherBugs {
				require.FileExists(t, filepath.Join(r.Out, b.Dir, "results.json"))
			}
		})
	}
}

func TestAnOtherBugOutlivesAKill(t *testing.T) {
	var r scoreRunner
	var killed score.Score
	r = searchOf(t, func() { killed, _ = score.Read(r.Out) }, "unrelated")
	cases := []TestCase{{Profile: "search", Bug: "b"}}
	require.NoError(t, r.Run(t.Context(), cases, &score.Score{Tested: map[string]string{"target": "v1"}}))
	require.Empty(t, killed.Runs)

	resumed := scoreRecord{Score: &killed, Path: r.Out, System: record.Machine{}}
	require.NoError(t, resumed.Recover(t.Context(), r.Planned(cases...)))
	require.Len(t, killed.OtherBugs, 1)
	require.Empty(t, killed.Runs, "the search is made again")

	r.Search = searchOf(t, func() {}, "found").Search
	require.NoError(t, r.Run(t.Context(), cases, &killed))
	require.Equal(t, score.Found, killed.Runs[0].Status)
	require.Len(t, killed.OtherBugs, 1)
	require.DirExists(t, filepath.Join(r.Out, killed.OtherBugs[0].Dir))
}

func newRunDir(t *testing.T, out string) string {
	require.NoError(t, os.MkdirAll(out, 0o755))
	dir, err := os.MkdirTemp(out, "run-")
	require.NoError(t, err)
	return dir
}
