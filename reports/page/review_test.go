package page

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/checkers"
	"github.com/sunder-dev/sunder/checkers/checking"
	"github.com/sunder-dev/sunder/checkers/liveness"
	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/reports/internal/leadership"
	"github.com/sunder-dev/sunder/reports/reportstest"
	"github.com/sunder-dev/sunder/reports/view"
)

// The review reports observations, such as isolated nodes that still answered, and durations.
func TestReview(t *testing.T) {
	b := reportstest.NewBuilder(t)
	test := history.Test{Version: 1, Checkers: []string{"linear"}, Nodes: []string{"n1", "n2", "n3", "n4"}, Timing: &history.Timing{Heartbeat: 4 * time.Millisecond, Election: 10 * time.Millisecond}}
	b.Note(history.Controller, history.FTest, "", test)
	b.Note(history.Controller, history.FPhase, "", history.PhaseLoad)
	b.Note(history.Observer, history.FClaim, "n1", history.Claim{Term: 1, Source: "log"})
	b.Op(0, "write", "n1", "k", "1", "1", history.OK)
	b.Fault(0, "isolate", `{"nodes":["n1"],"links":[{"from":"n1","to":"n2"},{"from":"n1","to":"n3"},{"from":"n4","to":"n1"}]}`, history.OK, "")
	b.Note(history.Observer, history.FClaim, "n2", history.Claim{Term: 2, Source: "log"})
	b.Op(0, "read", "n1", "k", "", "1", history.OK) // by the side without a quorum
	b.Op(1, "write", "n3", "k", "2", "2", history.OK)
	b.Heal(0)
	b.Op(0, "read", "n1", "k", "", "2", history.OK)
	b.Note(history.Controller, history.FPhase, "", history.PhaseFinal)
	b.Op(0, "read", "n4", "k", "", "2", history.OK)
	require.NoError(t, b.History.Notes().Err())
	var text []string
	looks := 0
	for _, a := range review(&b.History, test, liveness.Measure(&b.History), []checking.Result{{FindsLostWrites: true, Verdict: checking.Valid}}) {
		text = append(text, a.Question+" "+a.Answer)
		if a.Look {
			looks++
		}
	}
	all := strings.Join(text, "\n")
	require.Contains(t, all, "3 of 4 nodes; 1 may fail. The number is even: 3 nodes would tolerate as many failures.")
	require.Contains(t, all, "Heartbeats are sent every 4ms. The election timeout is 10ms, or 2.5 heartbeats. The median write took 10ms, which fits 1 times")
	require.Contains(t, all, "20ms at most (2.0 election timeouts).", "from the start of the fault")
	require.Contains(t, all, "1 election under load")
	require.Contains(t, all, "; all during faults or transfers.")
	require.Contains(t, all, "1 failover took 20ms (median)")
	require.Contains(t, all, "Nodes were cut off from a majority 1 time; 1 call to them succeeded in that time: 1 read.")
	require.Contains(t, all, "After 1 heal, within 0s")
	require.Contains(t, all, "2 writes acknowledged. 1 read at the end, from 1 of 4 nodes. All reads are consistent with the writes.")
	require.Equal(t, 3, looks, "an even number of nodes, no room for a broadcast, and the minority that answered:\n%s", all)
}

// reviewed returns the review's answers by question, for a run of up to three nodes in which n1 leads at first.
func reviewed(t *testing.T, nodes int, run func(b *reportstest.Builder)) map[string]answer {
	b := reportstest.NewBuilder(t)
	test := history.Test{Version: 1, Checkers: []string{"linear"}, Nodes: []string{"n1", "n2", "n3"}[:nodes]}
	b.Note(history.Controller, history.FTest, "", test)
	b.Note(history.Controller, history.FPhase, "", history.PhaseLoad)
	b.Note(history.Observer, history.FClaim, "n1", history.Claim{Term: 1, Source: "log"})
	run(b)
	require.NoError(t, b.History.Notes().Err())
	answers := make(map[string]answer)
	for _, a := range review(&b.History, test, liveness.Measure(&b.History), []checking.Result{{FindsLostWrites: true, Verdict: checking.Valid}}) {
		answers[a.Question] = a
	}
	return answers
}

const (
	askDetection = "How long does a failover take?"
	askMinority  = "Does a minority serve clients?"
	askFollowers = "What do followers do with writes?"
	askSurvival  = "Did acknowledged writes survive?"
)

// The review claims nothing that was not seen.
func TestReviewClaimsNothingUnseen(t *testing.T) {
	links := `"links":[{"from":"n1","to":"n2"},{"from":"n2","to":"n1"},{"from":"n1","to":"n3"},{"from":"n3","to":"n1"}]`
	served := func(b *reportstest.Builder) { b.Op(0, "write", "n1", "k", "1", "1", history.OK); b.Heal(0) }

	a := reviewed(t, 3, func(b *reportstest.Builder) { // packet loss is not a cut
		b.Fault(0, "loss", `{"nodes":["n1"],"share":0.1,`+links+`}`, history.OK, "")
		served(b)
	})
	require.NotContains(t, a, askMinority)
	require.NotContains(t, a, askDetection)
	require.Contains(t, a[askFollowers].Answer, "0 succeeded")
	require.Equal(t, answer{Question: askSurvival, Look: true, Answer: "1 write acknowledged. There were no final reads, so the last writes were not checked."}, a[askSurvival])

	a = reviewed(t, 3, func(b *reportstest.Builder) { // a fault that had no effect
		b.Fault(0, "kill", `{"nodes":["n1"]}`, history.Info, "they were all down already")
		served(b)
	})
	require.NotContains(t, a, askDetection)

	a = reviewed(t, 3, func(b *reportstest.Builder) { // the same node wins again
		b.Fault(0, "isolate", `{"nodes":["n1"],`+links+`}`, history.OK, "")
		b.Note(history.Observer, history.FClaim, "n1", history.Claim{Term: 2, Source: "log"})
		served(b)
	})
	require.Contains(t, a[askDetection].Answer, "The leader stopped 1 time, and no new leader was elected.")

	a = reviewed(t, 2, func(b *reportstest.Builder) { // no election without a quorum
		b.Fault(0, "kill", `{"nodes":["n1"]}`, history.OK, "")
		served(b)
	})
	require.NotContains(t, a, askDetection)
	require.NotContains(t, reviewed(t, 1, served1), askFollowers, "a node alone follows nobody")
}

// Each workload's own checker verifies the final reads. A lock workload has none.
func TestSurvivalByWorkload(t *testing.T) {
	for checker, f := range map[string]string{"linear": "read", "kv": "range", "set": "read", "cycles": "txn", "mutex": ""} {
		b := reportstest.NewBuilder(t)
		b.Note(history.Controller, history.FPhase, "", history.PhaseLoad)
		b.Op(0, "write", "n1", "k", "1", "1", history.OK)
		b.Note(history.Controller, history.FPhase, "", history.PhaseFinal)
		if f != "" {
			b.Op(0, f, "n1", "k", "1", "1", history.OK)
		}
		answers := review(&b.History, history.Test{Nodes: []string{"n1"}}, liveness.Measure(&b.History), []checking.Result{
			{Checker: "stats", Verdict: checking.Valid}, {FindsLostWrites: checkers.Default()[checker].FactsFor("", "").FindsLostWrites, Verdict: checking.Valid},
		})
		last := answers[len(answers)-1]
		if f == "" {
			require.NotEqual(t, askSurvival, last.Question)
			continue
		}
		want := "1 write acknowledged. 1 read at the end, from 1 of 1 node. All reads are consistent with the writes."
		require.Equal(t, answer{Question: askSurvival, Answer: want}, last, checker)
	}
}

func TestOneCheckerOfSeveralFindsALostWrite(t *testing.T) {
	h := &reportstest.NewBuilder(t).History
	answers := review(h, history.Test{}, liveness.Measure(h), []checking.Result{
		{FindsLostWrites: true, Verdict: checking.Valid}, {FindsLostWrites: true, Verdict: checking.Invalid},
	})
	require.Contains(t, answers[len(answers)-1].Answer, "Some reads contradict the writes")
}

func served1(b *reportstest.Builder) { b.Op(0, "write", "n1", "k", "1", "1", history.OK) }

// A status without an exact term does not start a leader's term on the timeline.
func TestVagueStatusesStartNoLeadership(t *testing.T) {
	b := reportstest.NewBuilder(t)
	b.Note(history.Observer, history.FClaim, "n1", history.Claim{Term: 1, Source: "log"})
	b.Note(history.Observer, history.FStatus, "n1", history.Status{Role: "leader", Term: 2, Vague: true})
	b.Note(history.Observer, history.FClaim, "n2", history.Claim{Term: 2, Source: "log"})
	b.Note(history.Observer, history.FStatus, "n1", history.Status{Role: "follower", Term: 2, Vague: true})
	ms := time.Millisecond
	require.Equal(t, []leadership.Reign{
		{Node: "n1", Term: 1, From: 10 * ms, To: 40 * ms, Claimed: 30 * ms}, {Node: "n2", Term: 2, From: 30 * ms, To: 40 * ms, Claimed: 40 * ms},
	}, reigns(&b.History))
}

// Log lines around a point in time are sorted by their own timestamps, and escaped.
func TestNodeLogs(t *testing.T) {
	dir := t.TempDir()
	require.NoError(t, os.Mkdir(filepath.Join(dir, "logs"), 0o755))
	write := func(node, text string) {
		require.NoError(t, os.WriteFile(filepath.Join(dir, "logs", node+".log"), []byte(text), 0o644))
	}
	write("n1", `{"level":"info","ts":"2026-11-22T01:00:01.500000Z","msg":"before"}
{"@level":"info","@timestamp":"2026-11-22T01:00:03.5Z","@message":"second"}
goroutine 1 [running]:
{"time":"2026-11-22T01:00:09Z","msg":"after"}
`)
	write("n2", "2026-11-22T02:00:03.250+0100 [INFO] first\n2026-11-22 01:00:04,5+00:00 third </script>\xff"+strings.Repeat("x", 100_000)+"\nno end")
	lines, left := nodeLogs(dir, history.Test{Started: time.Date(2026, 11, 22, 1, 0, 0, 0, time.UTC)}, 3*time.Second, 5*time.Second)
	require.Zero(t, left)
	var got []string
	for _, l := range lines {
		got = append(got, l.Node+" "+l.At.String()+" "+view.Clip(l.Text, 40))
	}
	require.Len(t, got, 5)
	require.Equal(t, "n2 3.25s [INFO] first", got[0])
	require.Contains(t, got[1], "n1 3.5s")
	require.Equal(t, "n1 3.5s goroutine 1 [running]:", got[2])
	require.Contains(t, got[3], "n2 4.5s third </script>")
	require.Equal(t, "n2 4.5s no end", got[4])
	require.LessOrEqual(t, len([]rune(lines[3].Text)), maxLogText)

	var many strings.Builder
	for range 2 * maxLogLines {
		many.WriteString("2026-11-22T01:00:03Z line\n")
	}
	write("n3", many.String())
	lines, left = nodeLogs(dir, history.Test{Started: time.Date(2026, 11, 22, 1, 0, 0, 0, time.UTC)}, 3*time.Second, 5*time.Second)
	require.Len(t, lines, maxLogLines)
	require.Equal(t, maxLogLines+5, left)

	// For a long excerpt, the beginning and the end are shown, and the rest is counted.
	many.Reset()
	for i := range 8000 {
		fmt.Fprintf(&many, "2026-11-22T01:00:%09.6fZ line %d\n", 3+float64(i)*2/8000, i)
	}
	odd := filepath.Join(t.TempDir(), "a[b]")
	require.NoError(t, os.MkdirAll(filepath.Join(odd, "logs"), 0o755))
	require.NoError(t, os.WriteFile(filepath.Join(odd, "logs", "n1.log"), []byte(many.String()), 0o644))
	lines, left = nodeLogs(odd, history.Test{Started: time.Date(2026, 11, 22, 1, 0, 0, 0, time.UTC)}, 3*time.Second, 5*time.Second)
	require.Equal(t, 8000-maxLogLines, left)
	require.Contains(t, lines[0].Text, "line 0")
	require.Contains(t, lines[maxLogLines-1].Text, "line 7999")
}

// A node's status appears between the log lines only when it changes.
func TestAnswers(t *testing.T) {
	b := reportstest.NewBuilder(t)
	for range 3 {
		b.Note(history.Observer, history.FStatus, "n1", history.Status{Role: "leader", Term: 2, Leader: "n1", Commit: 7, Applied: 6})
	}
	b.Note(history.Observer, history.FStatus, "n1", history.Status{Role: "follower", Term: 3})
	ms := time.Millisecond
	require.Equal(t, []logLine{{10 * ms, "n1", "status: leader, term 2, leader n1, committed 7, applied 6"}, {40 * ms, "n1", "status: follower, term 3, committed 0, applied 0"}}, answers(&b.History, 0, time.Second))
	require.Len(t, answers(&b.History, 20*ms, time.Second), 1)
	require.Empty(t, answers(&b.History, 0, 5*ms))
}

// A line's time comes from its timestamp field. Other dates neither move the line nor end the excerpt.
func TestTimesOfLogs(t *testing.T) {
	dir := t.TempDir()
	require.NoError(t, os.Mkdir(filepath.Join(dir, "logs"), 0o755))
	require.NoError(t, os.WriteFile(filepath.Join(dir, "logs", "n1.log"), []byte(`{"@message":"certificate is good until 2036-01-01T00:00:00Z","@timestamp":"2026-11-22T01:00:01Z"}
2036-01-01T00:00:00Z a clock that jumped
{"@message":"it broke","@timestamp":"2026-11-22T01:00:04Z"}
`), 0o644))
	lines, left := nodeLogs(dir, history.Test{Started: time.Date(2026, 11, 22, 1, 0, 0, 0, time.UTC)}, 3*time.Second, 5*time.Second)
	require.Zero(t, left)
	require.Len(t, lines, 1)
	require.Contains(t, lines[0].Text, "it broke")
}
