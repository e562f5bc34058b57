package reproducer

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/checkers/checking"
	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/nemesis"
	"github.com/sunder-dev/sunder/reports/reportstest"
	"github.com/sunder-dev/sunder/reports/story"
)

// A recording is a history of five nodes whose load begins at 0 with the leader n4.
type recording struct {
	*reportstest.Builder
	t      *testing.T
	faults int
}

func newRecording(t *testing.T) *recording {
	r := &recording{Builder: reportstest.NewBuilder(t), t: t}
	r.Step = 0
	r.Note(history.Controller, history.FTest, "", history.Test{
		Version: 1, Checkers: []string{"linear"}, Nodes: []string{"n1", "n2", "n3", "n4", "n5"},
		Timing: &history.Timing{Heartbeat: time.Millisecond, Election: 250 * time.Millisecond},
	})
	r.elect(0, "n4", 1)
	r.Note(history.Controller, history.FPhase, "", history.PhaseLoad)
	return r
}

func (r *recording) elect(ms time.Duration, node string, term uint64) {
	r.At = ms * time.Millisecond
	r.Note(history.Observer, history.FClaim, node, history.Claim{Term: term, Source: "log"})
}

// fault records a fault with one action, and returns its index.
func (r *recording) fault(ms, hold time.Duration, name, action string) int {
	r.At = ms * time.Millisecond
	index := r.History.Len()
	family, variant, _ := strings.Cut(name, ":")
	_, nodes, _ := strings.Cut(action, `"nodes":`)
	nodes, _, _ = strings.Cut(nodes, "]")
	detail := fmt.Sprintf(`{"family":%q,"shape":%q,"nodes":%s],"deeds":[{%s}]}`, family, variant, nodes, action)
	r.Fault(r.faults, name, detail, history.OK, "")
	r.At += hold * time.Millisecond
	r.Heal(r.faults)
	r.faults++
	require.NoError(r.t, r.History.Notes().Err())
	return index
}

func (r *recording) kill(ms time.Duration, node string) int {
	return r.fault(ms, 100, "kill", fmt.Sprintf(`"deed":"kill","nodes":[%q]`, node))
}

// scheduleOf returns the lines of a round's schedule, after checking that the nemesis can read them.
func scheduleOf(t *testing.T, r round) (lines []string) {
	t.Helper()
	text, err := candidate{round: r}.reproducer(Reproducer{Finding: "a/b"}, 0).encode()
	require.NoError(t, err)
	_, err = nemesis.Default().ParseSchedule(text)
	require.NoError(t, err, "%s", text)

	_, schedule, _ := strings.Cut(string(text), "schedule:\n")
	for line := range strings.Lines(schedule) {
		if line = strings.TrimSpace(line); line != "faults:" && !strings.HasPrefix(line, "#") {
			lines = append(lines, strings.TrimPrefix(line, "- "))
		}
	}
	return lines
}

func TestStepsFollowRolesAndEvents(t *testing.T) {
	h := newRecording(t)
	h.kill(7000, "n4")
	h.elect(7400, "n2", 2)
	h.fault(7403, 50, "pause", `"deed":"pause","nodes":["n2"]`)
	h.kill(7500, "n5")
	h.kill(9000, "n1") // after the violation
	r := roundOf(&h.History, 7700*time.Millisecond, nil)

	require.Equal(t, []string{
		"every: 2.7s",
		"at 1s kill n4 for 100ms while n4 leads",
		"after 0s when leader-elected/3ms pause n2 for 50ms while n2 leads",
		"after 97ms kill n5 for 100ms while n2 leads",
	}, scheduleOf(t, r))

	require.Equal(t, []string{
		"every: 2.7s",
		"at 1s kill n1 for 100ms while n1 leads",
		"after 0s when leader-elected/3ms pause n2 for 50ms while n2 leads",
		"after 97ms kill n3 for 100ms while n2 leads",
	}, scheduleOf(t, r.within(3)))

	r = r.keep(func(i int, _ step) bool { return i < 2 })
	r.timed = true
	require.Equal(t, []string{"every: 3.2s", "at 2s kill leader for 200ms", "at 2.806s pause leader for 100ms"},
		scheduleOf(t, r.stretch(2)))
}

func TestAFaultLastsUntilTheElectionThatEndedIt(t *testing.T) {
	h := newRecording(t)
	h.At = time.Second
	h.Fault(0, "kill", `{"family":"kill","nodes":["n4"],"deeds":[{"deed":"kill","nodes":["n4"]}]}`, history.OK, "")
	h.elect(1400, "n2", 2)
	h.At += 5 * time.Millisecond
	h.Heal(0)

	r := roundOf(&h.History, 1500*time.Millisecond, nil)
	require.Equal(t, []string{"every: 2.5s", "at 1s kill leader for 905ms or until leader-elected/5ms"}, scheduleOf(t, r))
	r.timed = true
	require.Equal(t, []string{"every: 1.6s", "at 1s kill leader for 405ms"}, scheduleOf(t, r))
}

func TestARunStandsForItsEarliestFinding(t *testing.T) {
	violation := func(signature string, at time.Duration) checking.Result {
		return checking.Result{Verdict: checking.Invalid, Findings: []checking.Finding{{Signature: signature, At: at}}}
	}
	results := []checking.Result{violation("a/at-the-end", 0), violation("b/late", 9), violation("c/early", 4)}
	h := &newRecording(t).History
	for given, want := range map[string]string{"": "c/early", "b/late": "b/late"} {
		run, err := Of("", h, results, given)
		require.NoError(t, err)
		require.Equal(t, want, run.Seeded(Flags{}).Finding)
	}
	_, err := Of("", h, results, "d/none")
	require.EqualError(t, err, "the run has no finding d/none, but a/at-the-end, b/late, c/early")
}

func TestStepsKeepTheirFailpoints(t *testing.T) {
	h := newRecording(t)
	h.fault(1000, 100, "failpoint:crash",
		`"deed":"crash-at","nodes":["n1"],"with":{"draw":5,"for":"20ms","caught":{"n1":"a.F.1"}}`)
	h.fault(1200, 100, "freeze",
		`"deed":"freeze","nodes":["n2"],"with":{"goroutines":2,"draw":5,"caught":{"n2":["a.G.1","a.H.2"]}}`)

	const held = `{at: 1.2s, for: 100ms, leader: n4, fault: {family: freeze, deeds: [{deed: freeze, nodes: [n2], ` +
		`with: {goroutines: 1, during: load, caught: {n2: [%s]}}}]}}`
	require.Equal(t, []string{
		"every: 1.4s", "at 1s failpoint:crash:a.F.1:20ms n1 for 100ms while n4 leads",
		fmt.Sprintf(held, "a.G.1"), fmt.Sprintf(held, "a.H.2"),
	}, scheduleOf(t, roundOf(&h.History, 1300*time.Millisecond, nil)))
}

func TestWindowsBeginWithTheFaultsNearTheStory(t *testing.T) {
	h := newRecording(t)
	var indices []int
	for i := range time.Duration(20) {
		indices = append(indices, h.kill(1000*i, "n1"))
	}
	for reported, want := range map[int][]int{19: indices[15:], 8: indices[5:10]} {
		windows := roundOf(&h.History, time.Minute, []story.Fact{{Index: indices[reported]}}).windows()
		var first []int
		for _, s := range windows[0].steps {
			first = append(first, s.id)
		}
		require.Equal(t, want, first)
		require.Len(t, windows[1].steps, 1)
		require.Equal(t, indices[reported], windows[1].steps[0].id)
		require.Len(t, windows[len(windows)-1].steps, 20)
	}
}

func TestAStallWaitsAheadOfItsGoroutine(t *testing.T) {
	h := newRecording(t)
	h.kill(7000, "n5")
	h.fault(7110, 300, "freeze:block", `"deed":"stall-block","nodes":["n4"],`+
		`"with":{"draw":7,"density":0.01,"block":"raft.restore~block.1a2b3c","waited":"2s"}`)
	r := roundOf(&h.History, 8*time.Second, nil)

	require.Len(t, r.steps, 2)
	require.Equal(t, 6610*time.Millisecond, time.Duration(r.steps[0].At), "it precedes the fault that leads to the block")
	require.Equal(t, 300*time.Millisecond, time.Duration(r.steps[0].For))
	require.JSONEq(t, `{"block":"raft.restore~block.1a2b3c"}`, string(r.steps[0].Fault.Deeds[0].With))
	require.Contains(t, strings.Join(scheduleOf(t, r), "\n"), "at 1.39s kill n5 for 100ms")
}

func TestOnlyAnIdentifiedBugNarrowsTheKnownBugs(t *testing.T) {
	for want, known := range map[string]history.KnownBug{
		"fail:db#1": {Ref: "db#1", Narrow: true},
		"fail":      {Ref: "db#1"},
	} {
		finding := checking.Finding{Signature: "a/b", Known: &known}
		results := []checking.Result{{Verdict: checking.Invalid, Findings: []checking.Finding{finding}}}
		run, err := Of("", &newRecording(t).History, results, "")
		require.NoError(t, err)
		require.Equal(t, want, run.Seeded(Flags{"known-bugs": "fail"}).Settings()["known-bugs"])
	}
}
