package checkers

import (
	"context"
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/checkers/checking"
	"github.com/sunder-dev/sunder/checkers/internal/checktest"
	"github.com/sunder-dev/sunder/harness/history"
)

// randomRegisterHistory builds a history of five clients and three registers, with stale as the probability of a stale read. The clients
// move to new keys every thousand calls.
func randomRegisterHistory(t *testing.T, seed uint64, calls int, stale float64) *history.History {
	r := rand.New(rand.NewPCG(seed, 1))
	h := &history.History{}
	values := map[string][]int{}
	open := make([]*history.Event, 5)
	process := []int{0, 1, 2, 3, 4}
	now := time.Duration(0)
	for n := 0; n < calls; {
		now += time.Duration(r.IntN(2_000_000))
		i := r.IntN(len(open))
		e := open[i]
		if e == nil {
			n++
			e = &history.Event{
				At: now, Process: process[i], Kind: history.Invoke, F: "read", Node: "n1",
				Key: fmt.Sprintf("r%d.%d", r.IntN(3), n/1000),
			}
			if r.IntN(2) == 0 {
				e.F, e.Value = "write", json.RawMessage(fmt.Sprint(n))
			}
			open[i] = e
			require.NoError(t, h.Append(*e))
			continue
		}
		open[i] = nil
		end := *e
		end.At, end.Kind = now, history.OK
		switch all := values[e.Key]; {
		case e.F == "write" && r.IntN(20) == 0: // indeterminate; it may have taken effect
			if r.IntN(2) == 0 {
				values[e.Key] = append(all, n)
			}
			end.Kind, end.Value, end.Err = history.Info, nil, "timeout"
			process[i] += len(open)
			if last := len(values[e.Key]) - 1; last >= 0 && values[e.Key][last] == n {
				var asked int
				require.NoError(t, json.Unmarshal(e.Value, &asked))
				values[e.Key][last] = asked
			}
		case e.F == "write":
			var asked int
			require.NoError(t, json.Unmarshal(e.Value, &asked))
			values[e.Key] = append(all, asked)
		case len(all) > 20 && r.Float64() < stale:
			end.Value = json.RawMessage(fmt.Sprint(all[len(all)-20]))
		case len(all) > 0:
			end.Value = json.RawMessage(fmt.Sprint(all[len(all)-1]))
		default:
			end.Value = json.RawMessage("null")
		}
		require.NoError(t, h.Append(end))
	}
	return h
}

// watch feeds a history to the live checkers, with a pass after every pass events. It returns the findings and the
// index of the event after which they appeared.
func watch(h *history.History, names []string, pass int) (found []history.Finding, after int) {
	l := Default().Watch(names, checking.Options{})
	l.Stop()                                            // the test runs the passes itself
	l.findings = make(chan history.Finding, len(names)) // Stop closed the original
	for e := range h.Events() {
		l.See(e)
		if (e.Index+1)%pass != 0 && e.Index+1 < h.Len() {
			continue
		}
		l.pass()
		for len(l.findings) > 0 {
			found, after = append(found, <-l.findings), e.Index
		}
	}
	for _, s := range l.streams {
		s.now += retireAfter // the last events are checked once their keys are idle
	}
	l.pass()
	for len(l.findings) > 0 {
		found, after = append(found, <-l.findings), h.Len()
	}
	return found, after
}

// Live checking agrees with checking the complete history.
func TestLiveAgreesWithFinalCheck(t *testing.T) {
	if testing.Short() {
		t.Skip("slow under the race detector")
	}
	invalid := 0
	for seed := range uint64(60) {
		h := randomRegisterHistory(t, seed, 3000, []float64{0, 0.0005, 0.01}[seed%3])
		whole, err := Default().Run(context.Background(), h, []string{"linear"}, checking.Options{})
		require.NoError(t, err)
		found, after := watch(h, []string{"linear", "progress"}, 100+int(seed))
		if whole[0].Verdict != checking.Invalid {
			require.Empty(t, found, "seed %d: %s", seed, whole[0].Why)
			continue
		}
		invalid++
		require.Len(t, found, 1, "seed %d: %s", seed, whole[0].Why)
		require.Equal(t, "linear", found[0].Checker)
		require.NotEmpty(t, found[0].Why)
		// The finding appears soon after its evidence is complete, and is not a later violation.
		require.LessOrEqual(t, whole[0].Complete(h), found[0].At+time.Second)
		seen := h.Event(min(after, h.Len()-1)).At
		require.LessOrEqual(t, found[0].At, seen)
	}
	require.Greater(t, invalid, 15)
}

func TestLiveRemembersKeysThroughAnOutage(t *testing.T) {
	h := checktest.HistoryOf(t, checktest.Write("k", 1, 0, 1), checktest.Write("other", 2, 30_000, 30_001), checktest.Read("k", "7", 32_000, 32_001))
	found, _ := watch(h, []string{"linear"}, 1)
	require.Len(t, found, 1)
	require.Equal(t, checktest.Millis(32_001), found[0].At)
}

// A key that the workload has retired is forgotten. Later reads of it are left to the final check.
func TestLiveForgetsKeys(t *testing.T) {
	l := Default().Watch([]string{"linear"}, checking.Options{})
	l.Stop()
	h := checktest.HistoryOf(t, checktest.Write("k", 1, 0, 1), checktest.Write("other", 2, 30_000, 30_001), checktest.Read("k", "1", 31_000, 31_001))
	for e := range h.Events() {
		if e.At > retireAfter {
			e.Index += retireEvents
		}
		l.See(e)
		l.pass()
	}
	require.Contains(t, l.streams[0].keys, "other")
	require.NotContains(t, l.streams[0].keys, "k")
}

func TestLiveNoteChecking(t *testing.T) {
	h := &history.History{}
	checktest.AddNote(t, h, 0, history.Controller, history.FTest, "", history.Test{Nodes: []string{"n1", "n2"}})
	checktest.AddNote(t, h, 1, history.Observer, history.FClaim, "n1", history.Claim{Term: 3, Source: "log"})
	checktest.AddNote(t, h, 5, history.Observer, history.FClaim, "n2", history.Claim{Term: 3, Source: "log"})
	checktest.AddNote(t, h, 6, history.Observer, history.FStatus, "n1", history.Status{Role: "leader", Term: 3, Applied: 7, Hash: "a"})
	checktest.AddNote(t, h, 9, history.Observer, history.FStatus, "n2", history.Status{Role: "follower", Term: 3, Applied: 7, Hash: "b"})
	found, _ := watch(h, []string{"leader", "state", "linear"}, 1)
	require.Len(t, found, 2)
	require.Equal(t, "leader", found[0].Checker)
	require.Equal(t, checktest.Millis(5), found[0].At)
	require.Equal(t, "state", found[1].Checker)
	require.Equal(t, checktest.Millis(9), found[1].At)
}

// Every checker of notes runs, even after one that finds nothing.
func TestLiveAsksAllCheckers(t *testing.T) {
	h := &history.History{}
	checktest.AddNote(t, h, 0, history.Controller, history.FTest, "", history.Test{Nodes: []string{"n1", "n2"}})
	checktest.AddNote(t, h, 1, history.Observer, history.FClaim, "n1", history.Claim{Term: 3, Source: "log"})
	checktest.AddNote(t, h, 5, history.Observer, history.FClaim, "n2", history.Claim{Term: 3, Source: "log"})
	found, _ := watch(h, []string{"linear", "state", "leader"}, 1)
	require.Len(t, found, 1)
	require.Equal(t, "leader", found[0].Checker)
}

// A live finding that the final check does not confirm is a bug in sunder, so the run must not pass.
func TestFindingsAreConfirmed(t *testing.T) {
	h := checktest.HistoryOf(t, checktest.Write("k", 1, 0, 1), checktest.Read("k", "1", 2, 3))
	noted := &history.History{}
	checktest.AddNote(t, noted, 0, history.Controller, history.FTest, "", history.Test{})
	for e := range h.Events() {
		require.NoError(t, noted.Append(e))
	}
	checktest.AddNote(t, noted, 4, history.Controller, history.FFinding, "", history.Finding{Checker: "linear", Why: "it was so"})
	results, err := Default().Run(context.Background(), noted, []string{"linear"}, checking.Options{})
	require.NoError(t, err)
	last := results[len(results)-1]
	require.Equal(t, "live", last.Checker)
	require.Equal(t, checking.Unknown, last.Verdict)
	require.Contains(t, last.Why, "it was so")
}

// A history that is too long to recheck from the start on every pass is left to the final check.
func TestLiveGivesUpOnLongHistories(t *testing.T) {
	if testing.Short() {
		t.Skip("slow under the race detector")
	}
	stream := func(checker string) *liveStream {
		l := Default().Watch([]string{checker}, checking.Options{})
		l.Stop()
		l.begin(history.Event{})
		return l.streams[0]
	}
	l := stream("mutex")
	l.whole.judged(time.Second, time.Second)
	l.take(history.Event{At: 2 * time.Second, Process: 1, Kind: history.Invoke, F: "acquire", Key: "a"})
	require.Nil(t, l.whole.due(20*time.Second), "a pass took a second: the next one waits for twenty")
	require.NotNil(t, l.whole.due(21*time.Second))
	require.Nil(t, l.whole.due(22*time.Second), "nothing has come since")
	for i := range liveKeyEvents {
		l.take(history.Event{Index: i + 1, At: 3 * time.Second, Process: -2, Kind: history.Info})
	}
	require.Nil(t, l.whole)
	require.Empty(t, l.judge(checking.DefaultOptions()))
	require.Nil(t, stream("linear").whole, "nobody asks for it")
}
