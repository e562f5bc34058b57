package shrink

import (
	"context"
	"fmt"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/cmd/child"
	"github.com/sunder-dev/sunder/cmd/child/childtest"
	"github.com/sunder-dev/sunder/cmd/internal/record/recordtest"
	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/nemesis"
	"github.com/sunder-dev/sunder/reports"
)

// Runs without a verdict are not evidence for shrinking, and attempts that were not made are not counted.
func TestShrinkIgnoresRunsWithoutVerdict(t *testing.T) {
	broken := childtest.Shim(t, "echo 'no engine' >&2; exit 255")
	s := Shrinker{Tries: 3, Need: 2, Out: t.TempDir(), Program: broken, Say: t.Logf}
	flags := map[string]string{"nemesis": "none", "time-limit": "2s", "nodes": "3", "clients": "2", "keys": "1"}
	_, err := s.Shrink(t.Context(), flags, 0)
	require.ErrorContains(t, err, "no run reached a verdict: exit code 255: no engine")
	got, err := s.Try(t.Context(), flags)
	require.NoError(t, err)
	require.Equal(t, "0 of 2 tries (2 came to no verdict)", got.String(), "the third could not have made two of them invalid")

	s.Program = childtest.Shim(t, "exit 254")
	got, err = s.Try(t.Context(), flags)
	require.NoError(t, err)
	require.Equal(t, 1, got.Made, "it is no run at all")

	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	smallest, err := s.Shrink(ctx, flags, 0)
	require.ErrorIs(t, err, context.Canceled)
	require.Equal(t, flags, smallest.Flags)
}

func TestOnlyTheSignatureCounts(t *testing.T) {
	const invalid = `mkdir -p $4/run; cd $4/run; touch report.html history.jsonl
echo '{"schema":1,"verdict":"invalid","summary":{"verdict":"invalid","target":"raft","signatures":["log/panic"]},"results":[]}' >results.json
echo $PWD/report.html; exit 1`
	for signature, want := range map[string]int{"": 2, "log/panic": 2, "linear/stale-read": 0} {
		s := Shrinker{Tries: 2, Out: t.TempDir(), Program: childtest.Shim(t, invalid), Signature: signature}
		got, err := s.Try(t.Context(), nil)
		require.NoError(t, err)
		require.Equal(t, want, got.Invalid(), signature)
	}
}

// standIns returns a shrinker whose runs are invalid unless they lack the fault kill.
func standIns(t *testing.T) Shrinker {
	s := Shrinker{Tries: 3, Need: 2, Out: t.TempDir(), Args: []string{"--pin=1"}, Signature: "log/a"}
	sys := &recordtest.System{Next: func(args []string) (run recordtest.Run) {
		require.Contains(t, args, "--pin=1")
		if strings.Contains(strings.Join(args, " "), "kill") {
			run.Signatures = []string{"log/a"}
		}
		return run
	}}
	s.Run = func(ctx context.Context, args []string) (child.Ended, error) {
		dir, err := sys.NewDir(s.Out, args)
		require.NoError(t, err)
		return sys.Run(ctx, dir, args)
	}
	return s
}

func TestShrinkReturnsFlagsThatTryAccepts(t *testing.T) {
	s := standIns(t)
	flags := map[string]string{"nemesis": "pause+kill", "nodes": "5", "profile": "fixed", "seed": "3", "time-limit": "5m"}
	smallest, err := s.Shrink(t.Context(), flags, 0)
	require.NoError(t, err)
	const want = "sunder run --nemesis=kill --nodes=3 --profile=fixed --seed=3 --time-limit=1m0s"
	require.Equal(t, want, Command(smallest.Flags))
	require.Equal(t, "5 of 5 tries", smallest.String())
	require.Equal(t, "5", flags["nodes"], "the caller's map is not changed")
	require.FileExists(t, filepath.Join(s.Out, reports.IndexFile))

	tried, err := s.Try(t.Context(), smallest.Flags)
	require.NoError(t, err)
	require.Equal(t, "3 of 3 tries", tried.String())

	flags["nemesis"] = "pause"
	smallest, err = s.Shrink(t.Context(), flags, 0)
	require.NoError(t, err)
	require.Equal(t, Tried{Flags: flags}, smallest, "no run failed")
}

// historyWithKills returns a history in which n2 is down in every other second.
func historyWithKills(t *testing.T, faults int) *history.History {
	h := &history.History{}
	add := func(second, process int, kind history.Kind, f, value string) {
		e := history.Event{Index: h.Len(), Process: process, Kind: kind, F: f, Value: []byte(value)}
		e.At = time.Duration(second) * time.Second
		require.NoError(t, h.Append(e))
	}
	add(0, history.Controller, history.Note, history.FTest, `{"version":1,"checkers":["log"],"nodes":["n1","n2","n3"]}`)
	add(0, history.Controller, history.Note, history.FPhase, `"load"`)
	const kill = `{"id":%d,"fault":{"family":"kill","nodes":["n2"],"deeds":[{"deed":"kill","nodes":["n2"]}]}}`
	for id := 1; id <= faults; id++ {
		outcome := fmt.Sprintf(`{"id":%d}`, id)
		add(2*id-1, history.Nemesis, history.Invoke, "kill", fmt.Sprintf(kill, id))
		add(2*id-1, history.Nemesis, history.OK, "kill", outcome)
		add(2*id, history.Nemesis, history.Invoke, history.FHeal, outcome)
		add(2*id, history.Nemesis, history.OK, history.FHeal, outcome)
	}
	return h
}

func TestReplays(t *testing.T) {
	const faults = 8
	h := historyWithKills(t, faults)
	s := standIns(t)
	s.Signature = "" // it is optional
	flags := map[string]string{"nemesis": "kill", "nodes": "5", "time-limit": "20s"}
	for until, want := range map[time.Duration][]int{0: {5, faults}, 4 * time.Second: {2}} {
		runs, err := s.Replays(flags, h, until)
		require.NoError(t, err)
		var steps []int
		for _, run := range runs {
			require.NotContains(t, run, "nemesis")
			schedule, err := nemesis.Default().ReadSchedule(run["schedule"])
			require.NoError(t, err)
			steps = append(steps, len(schedule.Faults))
		}
		require.Equal(t, want, steps)
	}
}
