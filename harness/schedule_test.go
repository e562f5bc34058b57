package harness_test

import (
	"fmt"
	"path/filepath"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/checkers/checking"
	"github.com/sunder-dev/sunder/harness/fault"
	"github.com/sunder-dev/sunder/harness/harnesstest"
	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/node"
	"github.com/sunder-dev/sunder/nemesis"
)

// tolerance is the allowed timing error of a replay: the time to inject and confirm a fault.
const tolerance = 250 * time.Millisecond

// A replay performs the same actions on the same nodes at the same times, whatever the seed, so it records the schedule
// that it was given.
func TestAScheduleIsReplayed(t *testing.T) {
	for _, spec := range []string{"mix", "partition=1s/0s+kill=500ms/1s", "pause@leader+loss"} {
		synctest.Test(t, func(t *testing.T) {
			h, _, err := run(t, t.Context(), newTest(t, harnesstest.New(harnesstest.Mistakes{}), spec))
			require.NoError(t, err)
			first, err := fault.ScheduleOf(h)
			require.NoError(t, err)
			require.NotEmpty(t, first.Faults)
			file := filepath.Join(t.TempDir(), history.ScheduleFile)
			require.NoError(t, first.Write(file))
			read, err := nemesis.Default().ReadSchedule(file)
			require.NoError(t, err)
			require.Equal(t, first, read)

			test := newTest(t, harnesstest.New(harnesstest.Mistakes{}), "none")
			test.Schedule, test.Deeds, test.Seed = read, nemesis.Default().Deeds(), 77
			h, results, err := run(t, t.Context(), test)
			require.NoError(t, err)
			require.Equal(t, checking.Valid, results["progress"].Verdict, results["progress"].Why)
			second, err := fault.ScheduleOf(h)
			require.NoError(t, err)
			require.Len(t, second.Faults, len(first.Faults))
			for i, f := range first.Faults {
				again := second.Faults[i]
				require.Equal(t, f.Fault, again.Fault)
				require.Equal(t, f.Stream, again.Stream)
				require.InDelta(t, time.Duration(f.At).Seconds(), time.Duration(again.At).Seconds(), tolerance.Seconds())
				require.InDelta(t, time.Duration(f.For).Seconds(), time.Duration(again.For).Seconds(), tolerance.Seconds())
			}
		})
	}
}

// A manually written schedule waits for its triggers, and resolves each target selector when its fault starts.
func TestManualSchedule(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s, err := nemesis.Default().ParseSchedule([]byte(`
faults:
  - at 5s isolate leader for 3s
  - when leader-elected kill leader for 500ms
  - when fault:kill/100ms pause n4,n5 for 1s
  - {at: 20s, for: 2s, fault: {family: mine, deeds: [{deed: kill, nodes: [n3]}, {deed: pause, nodes: [n2]}]}}
`))
		require.NoError(t, err)
		test := newTest(t, harnesstest.New(harnesstest.Mistakes{}), "none")
		test.Schedule, test.Deeds = s, nemesis.Default().Deeds()
		h, _, err := run(t, t.Context(), test)
		require.NoError(t, err)
		faults := h.Notes().Faults
		require.Len(t, faults, 4)
		load, _ := h.Notes().Phase(history.PhaseLoad)
		claims := h.Notes().Claims
		elected := claims[slices.IndexFunc(claims, func(c history.Observed[history.Claim]) bool { return c.What.Term == 2 })]
		require.Equal(t, "partition:isolate", faults[0].F)
		require.Equal(t, "n1", faults[0].Impact.Cut[0].From)
		require.InDelta(t, 5, (faults[0].Began - load.From).Seconds(), 0.01)
		require.Equal(t, "kill", faults[1].F)
		require.Equal(t, []string{elected.Node}, faults[1].Impact.Down)
		require.InDelta(t, elected.At.Seconds(), faults[1].Began.Seconds(), 0.2)
		require.Equal(t, []string{"n4", "n5"}, faults[2].Impact.Down)
		require.InDelta(t, 0.1, (faults[2].Began - faults[1].InForce).Seconds(), 0.01)
		require.Equal(t, []string{"n3", "n2"}, faults[3].Impact.Down)
		require.InDelta(t, 2, (faults[3].Healing - faults[3].InForce).Seconds(), 0.01)
	})
}

// An impossible schedule is rejected before the run starts, naming the fault and the remedy.
func TestSchedulesAreChecked(t *testing.T) {
	kinds := nemesis.Default().Deeds()
	kill := &fault.Fault{Family: "kill", Deeds: []fault.Action{{Kind: "kill", Nodes: []string{"n4"}}}}
	s := func(version int, nodes []string, faults ...fault.Scheduled) *fault.Schedule {
		return &fault.Schedule{Version: version, Nodes: nodes, Faults: faults}
	}
	second := fault.Duration(time.Second)
	for want, c := range map[string]*fault.Schedule{
		"":                                s(1, node.Names(5), fault.Scheduled{At: second, For: second, Fault: kill}),
		"has version 2":                   s(2, nil, fault.Scheduled{At: second, For: second, Fault: kill}),
		"has no faults":                   s(1, nil),
		"use --nodes 3":                   s(1, node.Names(3), fault.Scheduled{At: second, For: second, Fault: kill}),
		"fault 2 of the schedule: it":     s(1, nil, fault.Scheduled{At: second, For: second, Fault: kill}, fault.Scheduled{At: second, For: second}),
		"must be positive, got 1s and 0s": s(1, nil, fault.Scheduled{At: second, Fault: kill}),
		"cannot come after another one":   s(1, nil, fault.Scheduled{Relative: true, For: second, Fault: kill}),
		"use a longer --time-limit":       s(1, nil, fault.Scheduled{At: 60 * second, For: second, Fault: kill}),
		`unknown action "flood"`: s(1, nil, fault.Scheduled{For: second, Fault: &fault.Fault{
			Family: "flood", Deeds: []fault.Action{{Kind: "flood"}}}}),
	} {
		err := c.Check(kinds, fault.Layout{Nodes: node.Names(5)}, 30*time.Second)
		if want == "" {
			require.NoError(t, err)
		} else {
			require.ErrorContains(t, err, want)
		}
	}
	err := s(1, nil, fault.Scheduled{For: second, Fault: kill}).Check(kinds, fault.Layout{Nodes: node.Names(3)}, time.Minute)
	require.ErrorContains(t, err, `"n4" is not a node of this cluster`)
}

func ExampleTime() {
	text, _ := fault.Duration(2500 * time.Millisecond).MarshalText()
	fmt.Println(string(text))
	// Output: 2.5s
}

// A scheduled fault that never starts is unconfirmed, so the run does not pass.
func TestMissedScheduledFaultDoesNotPass(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s, err := nemesis.Default().ParseSchedule([]byte("faults: [at 1s kill n1 for 1s, 'when behind:100000000 kill n2 for 1s']"))
		require.NoError(t, err)
		test := newTest(t, harnesstest.New(harnesstest.Mistakes{}), "none")
		test.Schedule, test.Deeds = s, nemesis.Default().Deeds()
		h, results, err := run(t, t.Context(), test)
		require.NoError(t, err)
		require.NoError(t, h.Notes().Err())
		require.Equal(t, checking.Unknown, results["progress"].Verdict)
		require.Contains(t, results["progress"].Why, "it was never injected: behind:100000000 never fired")
		left, err := fault.ScheduleOf(h)
		require.NoError(t, err)
		require.Len(t, left.Faults, 1, "what was done")
	})
}

// n1 leads at first. The schedule calls it n4, and keeps doing so while a fault singles it out.
func TestAScheduleFollowsTheLeaderAndRepeats(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s, err := nemesis.Default().ParseSchedule([]byte(`
every: 10s
faults:
  - {at: 1s, for: 5s, leader: n4, fault: {family: mine, deeds: [{deed: kill, nodes: [n4]}]}}
  - {at: 4s, for: 1s, leader: n4, fault: {family: mine, deeds: [{deed: pause, nodes: [n1]}]}}
`))
		require.NoError(t, err)
		test := newTest(t, harnesstest.New(harnesstest.Mistakes{}), "none")
		test.Schedule, test.Deeds, test.TimeLimit = s, nemesis.Default().Deeds(), 29*time.Second
		h, _, err := run(t, t.Context(), test)
		require.NoError(t, err)
		faults := h.Notes().Faults
		require.Len(t, faults, 4, "a third round does not fit")
		require.Equal(t, []string{"n1"}, faults[0].Impact.Down)
		require.Equal(t, []string{"n4"}, faults[1].Impact.Down)
		claims := slices.DeleteFunc(slices.Clone(h.Notes().Claims), func(c history.Observed[history.Claim]) bool { return c.At > faults[2].Began })
		require.Equal(t, []string{claims[len(claims)-1].Node}, faults[2].Impact.Down)
		require.NotEqual(t, faults[0].Impact.Down, faults[2].Impact.Down)

		s.Every, s.Faults[0].Leader = fault.Duration(time.Second), "n9"
		require.ErrorContains(t, test.Validate(), `must end within "every"`)
		require.ErrorContains(t, test.Validate(), `got "n9"`)
	})
}

// playSchedule runs a schedule for 29 s, and returns the faults and the result of the checker progress.
func playSchedule(t *testing.T, text string) (faults []history.Fault, progress checking.Result) {
	synctest.Test(t, func(t *testing.T) {
		s, err := nemesis.Default().ParseSchedule([]byte(text))
		require.NoError(t, err)
		test := newTest(t, harnesstest.New(harnesstest.Mistakes{}), "none")
		test.Schedule = s
		test.Deeds = nemesis.Default().Deeds()
		test.TimeLimit = 29 * time.Second
		h, results, err := run(t, t.Context(), test)
		require.NoError(t, err)
		require.NoError(t, h.Notes().Err())
		faults = h.Notes().Faults
		progress = results["progress"]
	})
	return faults, progress
}

func TestStepsFollowEventsAndEachOtherInEveryRound(t *testing.T) {
	faults, progress := playSchedule(t, `
finding: linear/stale-read
schedule:
  every: 10s
  faults:
    - at 1s kill n4 for 5s while n4 leads
    - after 0s when leader-elected/100ms pause leader for 200ms
    - after 700ms pause leader for 200ms
`)
	require.Equal(t, checking.Valid, progress.Verdict, progress.Why)
	require.Len(t, faults, 6)
	require.Equal(t, []string{"n1"}, faults[0].Impact.Down, "it leads at first")
	for round := range slices.Chunk(faults, 3) {
		for i, f := range round {
			require.True(t, f.Confirmed, f.Err)
			require.Equal(t, i+1, f.Step)
		}
		require.NotEqual(t, round[0].Impact.Down, round[1].Impact.Down, "the second step hits the new leader")
		require.Equal(t, 700*time.Millisecond, round[2].Began-round[1].Began, "the clock is simulated")
	}
}

func TestAStepThatDoesNotActIsVetoed(t *testing.T) {
	faults, progress := playSchedule(t, `
finding: linear/stale-read
schedule:
  every: 10s
  faults: [at 1s kill n1 for 1s, "at 2s when behind:100000000 kill n2 for 1s", after 1s pause n3 for 1s]
`)
	require.Equal(t, checking.Unknown, progress.Verdict)
	require.Regexp(t, `step 2 \(.*\) acted in 0 of 2 rounds: .*never fired`, progress.Why)
	require.Len(t, faults, 6)
	for _, f := range faults {
		require.Equal(t, f.Step == 1, f.Confirmed, "a step after one that was left out is left out too")
	}
}
