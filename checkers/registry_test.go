package checkers

import (
	"context"
	"encoding/json"
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/checkers/checking"
	"github.com/sunder-dev/sunder/checkers/internal/checktest"
	"github.com/sunder-dev/sunder/harness/history"
)

type checkerFunc func(context.Context, *history.History) checking.Result

func (f checkerFunc) Check(ctx context.Context, h *history.History) checking.Result { return f(ctx, h) }

// A panic in a checker is recovered and gives the verdict unknown, with the stack attached.
func TestCrashIsUnknown(t *testing.T) {
	r := checking.DefaultOptions().Judge(t.Context(), "broken", checkerFunc(func(context.Context, *history.History) checking.Result { panic("oh dear") }), &history.History{})
	require.Equal(t, checking.Unknown, r.Verdict)
	require.Equal(t, "broken", r.Checker)
	require.Contains(t, r.Why, "oh dear")
	require.Contains(t, string(r.Attach[0].Data), "TestCrashIsUnknown")
}

func TestUnknownCheckerIsAnError(t *testing.T) {
	_, err := Default().Run(t.Context(), &history.History{}, []string{"liner"}, checking.DefaultOptions())
	require.ErrorContains(t, err, `unknown checker "liner"`)
}

// Run adds results of its own: for unreadable notes, and for whether a planted bug was found.
func TestRunAddsItsOwnResults(t *testing.T) {
	verdicts := func(h *history.History, names []string) (list []string) {
		results, err := Default().Run(t.Context(), h, names, checking.DefaultOptions())
		require.NoError(t, err)
		for _, r := range results {
			list = append(list, fmt.Sprint(r.Checker, " ", r.Verdict))
		}
		return list
	}
	// Two leaders are found even though the history has no test description and another note is unreadable.
	h := &history.History{}
	claim := func(node, value string) {
		require.NoError(t, h.Append(history.Event{Process: history.Observer, Kind: history.Note, F: history.FClaim, Node: node, Value: json.RawMessage(value)}))
	}
	claim("n1", `{"term":7,"source":"log"}`)
	claim("n2", `{"term":7,"source":"log"}`)
	claim("n3", `{"term":"8","source":"log"}`)
	require.Equal(t, []string{"history unknown", "linear unknown", "leader invalid", "state unknown"}, verdicts(h, ForHistory(h)))
	require.Equal(t, []string{"linear"}, ForHistory(checktest.HistoryOf(t, checktest.Write("k", 1, 0, 1))))

	for _, found := range []bool{false, true} {
		h := &history.History{}
		checktest.AddNote(t, h, 0, history.Controller, history.FTest, "", history.Test{Bug: "two-votes", ReproduceWith: "sunder run --bug two-votes"})
		checktest.AddNote(t, h, 1, history.Observer, history.FClaim, "n1", history.Claim{Term: 1, Source: "log"})
		if found {
			checktest.AddNote(t, h, 1, history.Observer, history.FClaim, "n2", history.Claim{Term: 1, Source: "log"})
		}
		results, err := Default().Run(t.Context(), h, []string{"leader"}, checking.DefaultOptions())
		require.NoError(t, err)
		require.Equal(t, !found, Missed(results))
		if found {
			require.Equal(t, plantedResult, results[1].Checker)
			require.Equal(t, checking.Valid, results[1].Verdict)
		} else {
			require.Equal(t, checking.Unknown, checking.Worst(results))
			require.Contains(t, results[1].Why, "sunder run --bug two-votes")
		}
	}
}

// The tally decides for any checker, including a user's.
func TestTheTallyDecides(t *testing.T) {
	restarts := map[string]int{"restart": 2}
	for name, c := range map[string]struct {
		result checking.Result
		want   checking.Verdict
	}{
		"all checked":           {checking.Result{Verdict: checking.Valid, Tally: &checking.Tally{Checked: 1}}, checking.Valid},
		"half excused":          {checking.Result{Verdict: checking.Valid, Tally: &checking.Tally{Checked: 2, Excused: restarts}}, checking.Valid},
		"most excused":          {checking.Result{Verdict: checking.Valid, Tally: &checking.Tally{Checked: 1, Excused: restarts}}, checking.Unknown},
		"all excused":           {checking.Result{Verdict: checking.Valid, Tally: &checking.Tally{Excused: restarts}}, checking.Unknown},
		"one undecided":         {checking.Result{Verdict: checking.Valid, Tally: &checking.Tally{Checked: 1e6, Undecided: 1}}, checking.Unknown},
		"nothing seen":          {checking.Result{Verdict: checking.Valid, Tally: &checking.Tally{}}, checking.Unknown},
		"invalid and undecided": {checking.Result{Verdict: checking.Invalid, Tally: &checking.Tally{Undecided: 1}}, checking.Invalid},
		"no tally":              {checking.Result{Verdict: checking.Valid}, checking.Valid},
		"does not apply":        {checking.Uncheckedf("no tap"), checking.Unknown},
	} {
		own := Registry{"own": {New: func(checking.Options, string) checking.Checker {
			return checkerFunc(func(context.Context, *history.History) checking.Result { return c.result })
		}}}
		results, err := own.Run(t.Context(), &history.History{}, []string{"own"}, checking.Options{})
		require.NoError(t, err)
		require.Equal(t, c.want, checking.Worst(results), name)
	}
	require.Equal(t, checking.Valid, checking.Worst([]checking.Result{checking.Uncheckedf("no tap"), {Verdict: checking.Valid}}))
	require.Equal(t, "unchecked", checking.Uncheckedf("no tap").Status())
	require.Equal(t, "7 of 10 reads checked; 1 undecided; excused: 2 by restart (20 %)", checking.NewTally(10, "read", restarts).WithUndecided(1).String())
}
