package consistency

import (
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/checkers/checking"
	"github.com/sunder-dev/sunder/checkers/internal/checktest"
	"github.com/sunder-dev/sunder/harness/history"
)

// finalAt is the millisecond at which the final phase of a made-up run begins.
const finalAt = 100

func finalPhase() history.Event {
	return checktest.NoteEvent(checktest.Millis(finalAt), history.Controller, history.FPhase, "", history.PhaseFinal)
}

// runOf returns the history of a run whose calls are in order and do not overlap.
func runOf(t *testing.T, about history.Test, calls ...checktest.Call) *history.History {
	h := &history.History{}
	checktest.AddNote(t, h, 0, history.Controller, history.FTest, "", about)
	checktest.AddNote(t, h, 0, history.Controller, history.FPhase, "", history.PhaseLoad)
	for i, c := range calls {
		if c.Start >= finalAt && h.End() < checktest.Millis(finalAt) {
			require.NoError(t, h.Append(finalPhase()))
		}
		for _, e := range checktest.CallEvents(i, checktest.AtNode("n1", c)) {
			require.NoError(t, h.Append(e))
		}
	}
	return h
}

func TestBankOfAnotherTool(t *testing.T) {
	for _, c := range []struct {
		checker, reads string
		want           checking.Verdict
		detail         string
	}{
		{"bank", `{"0":5,"1":5}|{"0":10}|[3,7]|{"a": 4.0, "b": 6e0}`, checking.Valid, "constant in 4 reads"},
		{"bank", `[5,5]|[5,5]`, checking.Unknown, "no read saw a balance change"},
		{"bank", `[5,5]|[4,5]`, checking.Invalid, "wrong-total key=b n1@1 !n1@3; 9 instead of 10"},
		{"bank", `[4,5]|[4,6]|[3,7]`, checking.Invalid, "wrong-total key=b !n1@1 n1@5; 9 instead of 10"},
		{"bank", `[11,-1]|[5,5]`, checking.Invalid, "negative-balance key=b !n1@1 n1@3; bank:overdraft"},
		{"bank:overdraft", `[11,-1]|[5,5]`, checking.Valid, "--initial"},
		{"bank", `[5,5]|[10,null]`, checking.Invalid, "wrong-accounts key=b n1@1 !n1@3"},
		{"bank", `[5,5]|[4.5,5.5]`, checking.Unknown, "must be integers"},
		{"bank", `[5,5]|{"0":18446744073709551626}`, checking.Unknown, "18 digits"},
		{"bank", `[5,5]|10`, checking.Unknown, "a map or a list"},
	} {
		t.Run(c.reads, func(t *testing.T) {
			var calls []checktest.Call
			for i, text := range strings.Split(c.reads, "|") {
				calls = append(calls, checktest.Read("b", text, 2*i, 2*i+1))
			}
			checktest.RequireResult(t, checktest.Check(t, c.checker, checktest.HistoryOf(t, calls...)), c.want, c.detail)
		})
	}
}

func TestBankOfARun(t *testing.T) {
	read := func(text string, at int) checktest.Call {
		c := checktest.Read("b", text, at, at+1)
		c.Input = `{"accounts":2,"balance":5}`
		return c
	}
	const before, after = `{"0":5,"1":5}`, `{"0":3,"1":7}`
	move := checktest.Call{F: "transfer", Key: "b", Input: `{"from":0,"to":1,"amount":2}`, Start: 2, End: 3, Kind: history.OK}
	for name, c := range map[string]struct {
		model, during, final string
		want                 checking.Verdict
		detail               string
	}{
		"stale":         {"", before, after, checking.Valid, "final balances of 1 bank"},
		"lost transfer": {"", after, before, checking.Invalid, "wrong-balance key=b n1@1 !n1@101; leave 3 there"},
		"no accounts":   {"", "{}", after, checking.Invalid, "wrong-accounts key=b n1@1 !n1@5"},
		"old snapshot":  {"serializable", "null", after, checking.Valid, ""},
		"lost bank":     {"serializable", after, "{}", checking.Invalid, "wrong-accounts key=b n1@5 !n1@101"},
		"garbage":       {"", `{"0":"x","1":7}`, after, checking.Invalid, "wrong-accounts key=b n1@1 !n1@5"},
		"other account": {"", after, `{"0":3,"2":7}`, checking.Invalid, "wrong-accounts key=b n1@5 !n1@101"},
	} {
		t.Run(name, func(t *testing.T) {
			r := checktest.Check(t, "bank", runOf(t, history.Test{ConsistencyModel: c.model}, read(before, 0), move, read(c.during, 4), read(c.final, finalAt)))
			checktest.RequireResult(t, r, c.want, c.detail)
			totals, err := checking.Decode[Totals](r.Attach[len(r.Attach)-1].Data)
			require.NoError(t, err)
			require.Equal(t, TotalRange{From: totals.Width, Reads: 1, Min: 10, Max: 10}, totals.Ranges[0])
			require.Equal(t, c.want == checking.Invalid, totals.Ranges[len(totals.Ranges)-1].Wrong)
		})
	}
}

func TestEveryFinalReadOfABankCounts(t *testing.T) {
	read := func(text string, at int) checktest.Call {
		return checktest.Call{F: "read", Input: `{"accounts":2,"balance":5}`, Output: text, Start: at, End: at + 1, Kind: history.OK}
	}
	move := checktest.Call{F: "transfer", Input: `{"from":0,"to":1,"amount":2}`, End: 1, Kind: history.OK}
	h := runOf(t, history.Test{}, move, read(`{"0":5,"1":5}`, finalAt), read(`{"0":3,"1":7}`, finalAt+2))
	for _, h := range []*history.History{h, exported(t, h)} {
		r := checktest.Check(t, "bank", h)
		require.Equal(t, checking.Invalid, r.Verdict)
		require.Contains(t, r.Why, "the transfers leave 3 there")
	}
}

// bankStep is a transfer or, without an amount, a read.
type bankStep struct {
	history.Transfer
	kind  history.Kind
	got   [3]int64
	final bool
}

// bankViolated tries every subset of the indeterminate transfers for the extremes of each account.
func bankViolated(steps []bankStep) bool {
	ends := [][3]int64{{4, 4, 4}}
	for _, s := range steps {
		for i, end := range ends {
			end[s.From] -= s.Amount
			end[s.To] += s.Amount
			switch s.kind {
			case history.OK:
				ends[i] = end
			case history.Info:
				ends = append(ends, end)
			}
		}
	}
	return slices.ContainsFunc(steps, func(s bankStep) bool {
		wrong := s.got[0]+s.got[1]+s.got[2] != 12 || slices.Min(s.got[:]) < 0
		for a, got := range s.got {
			reached := slices.ContainsFunc(ends, func(e [3]int64) bool { return e[a] <= got }) && slices.ContainsFunc(ends, func(e [3]int64) bool { return e[a] >= got })
			wrong = wrong || s.final && !reached || changesByItself(steps, a, got)
		}
		return s.Amount == 0 && s.kind == history.OK && wrong
	})
}

// changesByItself reports whether a read has another balance in an account, although all its transfers failed.
func changesByItself(steps []bankStep, account int, balance int64) bool {
	transfers, moved, differs := false, false, false
	for _, s := range steps {
		if s.Amount == 0 {
			differs = differs || s.kind == history.OK && s.got[account] != balance
			continue
		}
		transfers = true
		moved = moved || s.kind != history.Fail && (s.From == account || s.To == account)
	}
	return transfers && differs && !moved
}

func TestBankMutations(t *testing.T) {
	if testing.Short() {
		t.Skip("slow under the race detector")
	}
	checktest.MutationTest[bankStep]{
		Checker: "bank",
		Legal: func(r *rand.Rand) (steps []bankStep) {
			held := [3]int64{4, 4, 4}
			for range 5 {
				s := bankStep{kind: checktest.OneOf(r, history.OK, history.OK, history.Info, history.Fail)}
				s.From, s.Amount = r.IntN(3), 1+r.Int64N(4)
				s.To = (s.From + 1 + r.IntN(2)) % 3
				if held[s.From] < s.Amount {
					s.kind = history.Fail
				}
				steps = append(steps, bankStep{kind: history.OK, got: held}, s)
				if s.kind == history.OK || s.kind == history.Info && r.IntN(2) == 0 {
					held[s.From] -= s.Amount
					held[s.To] += s.Amount
				}
			}
			return append(steps, bankStep{kind: history.OK, got: held, final: true})
		},
		Mutate: func(r *rand.Rand, s *bankStep) {
			switch r.IntN(4) {
			case 0:
				s.kind = checktest.OneOf(r, history.OK, history.Info, history.Fail)
			case 1:
				s.From, s.To, s.final = s.To, s.From, s.Amount == 0
			default:
				s.got[r.IntN(3)] -= 2
				s.got[r.IntN(3)] += 1 + r.Int64N(2)
			}
		},
		Events: func(i int, s bankStep) []history.Event {
			c := checktest.Call{F: "transfer", Input: string(checktest.JSON(s.Transfer)), Start: i, End: i + 2, Kind: s.kind}
			if s.Amount == 0 {
				c.F, c.Input, c.Output = "read", `{"accounts":3,"balance":4}`, string(checktest.JSON(maps.Collect(slices.All(s.got[:]))))
			}
			if s.final {
				c.Start, c.End = finalAt+1, finalAt+2
			}
			if i == 0 {
				return append(checktest.CallEvents(i, c), finalPhase())
			}
			return checktest.CallEvents(i, c)
		},
		Violated: bankViolated,
	}.Run(t)
}
