package consistency

import (
	"bytes"
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/checkers/checking"
	"github.com/sunder-dev/sunder/checkers/internal/checktest"
	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/history/jepsen"
)

// imported reads calls that do not overlap, separated by "|". Each is a type, a function, a value and further fields.
func imported(t *testing.T, calls string) *history.History {
	var text strings.Builder
	for process, call := range strings.Split(calls, "|") {
		words := strings.SplitN(strings.TrimSpace(call), " ", 3)
		for _, kind := range []string{"invoke", words[0]} {
			fmt.Fprintf(&text, "{:process %d :type :%s :f :%s :value %s}\n", process, kind, words[1], words[2])
		}
	}
	h, err := jepsen.ReadEDN(strings.NewReader(text.String()), "h")
	require.NoError(t, err)
	return h
}

func exported(t *testing.T, h *history.History) *history.History {
	var text bytes.Buffer
	require.NoError(t, jepsen.WriteEDN(&text, h, nil))
	h, err := jepsen.ReadEDN(&text, "exported")
	require.NoError(t, err)
	return h
}

func TestFinalReadsOfAnotherTool(t *testing.T) {
	for checker, values := range map[string][2]string{"set": {"[1]", "[1 2]"}, "counter": {"1", "3"}} {
		spell := strings.NewReplacer("old", "ok read "+values[0], "new", "ok read "+values[1], "timeout", "info read nil", "!", " :final? true")
		for _, c := range []struct {
			model, reads string
			want         checking.Verdict
		}{
			{":eventual", "old | new! | new!", checking.Valid},
			{":eventual", "old! | new!", checking.Invalid},
			{":eventual", "old :final? false | new!", checking.Valid},
			{":eventual", "old! | timeout!", checking.Invalid},
			{":eventual", "new! | timeout!", checking.Valid},
			{":eventual", "new! | old", checking.Unknown},
			{":eventual", "old | timeout! | timeout!", checking.Unknown},
			{":eventual", "new | timeout!", checking.Unknown},
			{":eventual", "timeout | old", checking.Invalid},
			{":eventual", "old | timeout", checking.Unknown},
			{":eventual", "new | timeout", checking.Valid},
			{"", "new | timeout!", checking.Unknown},
			{"", "old | timeout!", checking.Invalid},
		} {
			t.Run(checker+c.model+" "+c.reads, func(t *testing.T) {
				h := imported(t, "ok add 1 | ok add 2 | "+spell.Replace(c.reads))
				for _, h := range []*history.History{h, exported(t, h)} {
					r := checktest.Check(t, checker+c.model, h)
					require.Equal(t, c.want, r.Verdict, r.Why)
				}
			})
		}
	}
}

func TestAKeyWithoutAMarkedRead(t *testing.T) {
	const marked = "ok add 1 :key :a | ok read [1] :key :a :final? true | ok add 2 :key :b | "
	for read, want := range map[string]checking.Verdict{"[2]": checking.Valid, "[]": checking.Unknown} {
		r := checktest.Check(t, "set:eventual", imported(t, marked+"ok read "+read+" :key :b"))
		require.Equal(t, want, r.Verdict, r.Why)
	}
}

func TestAnExportedRunKeepsItsFinalReads(t *testing.T) {
	for calls, want := range map[string]checking.Verdict{"+1 +2 =1 | =3 =3": checking.Valid, "+1 +2 | =1 =3": checking.Invalid} {
		h := exported(t, runOf(t, history.Test{Promise: "eventual"}, inTurn(calls)...))
		require.Equal(t, want, checktest.Check(t, "counter:eventual", h).Verdict, calls)
	}
}

func TestAddsThatOverlapTheLastRead(t *testing.T) {
	for checker, read := range map[string]string{"set": "[1]", "set:eventual": "[1]", "counter": "1", "counter:eventual": "1"} {
		calls := []checktest.Call{checktest.AddToSet("1", 0, 1), checktest.ReadSet(read, 3, 20), checktest.AddToSet("2", 2, 4)}
		r := checktest.Check(t, checker, checktest.HistoryOf(t, calls...))
		require.Equal(t, checking.Valid, r.Verdict, r.Why)
		require.Equal(t, checking.Tally{Unit: "operation", Checked: 2, Excused: map[string]int{"unread-write": 1}}, *r.Tally)

		r = checktest.Check(t, checker, checktest.HistoryOf(t, append(calls, checktest.AddToSet("3", 5, 6))...))
		checktest.RequireResult(t, r, checking.Unknown, "2 of 3 acknowledged adds")
	}
}

func TestAClientCoversItsOwnAddsAtEqualTimes(t *testing.T) {
	for reader, want := range []checking.Verdict{checking.Valid, checking.Unknown} {
		h := &history.History{}
		events := append(checktest.CallEvents(0, checktest.AddToSet("1", 0, 0)), checktest.CallEvents(reader, checktest.ReadSet("[1]", 0, 0))...)
		for _, e := range events {
			require.NoError(t, h.Append(e))
		}
		require.Equal(t, want, checktest.Check(t, "set", h).Verdict)
	}
}

func TestTransfersOfAnotherTool(t *testing.T) {
	spell := strings.NewReplacer("read", "ok read", "timeout", "info read nil", "move", "ok transfer {:from 0 :to 1 :amount 1}")
	for _, c := range []struct {
		calls string
		want  checking.Verdict
		says  string
	}{
		{"read {0 5 1 5} | move | read {0 4 1 6} | move", checking.Valid, "over 1 acknowledged transfer"},
		{"read {0 5 1 5} | move | read {0 4 1 6} | move | move", checking.Unknown, "2 of 3 acknowledged transfers"},
		{"read {0 5 1 5} | move | read {0 4 1 6} | timeout :final? true", checking.Unknown, "no final read"},
		{"read {0 5 1 5} | move | read {0 4 1 5 9 1}", checking.Invalid, "found 1 in account 9"},
		{"read {0 5 1 4 9 1} | move | read {0 4 1 6}", checking.Invalid, "found 0 in account 9"},
		{"read {0 5 1 5 2 5} | move | read {0 4 1 5 2 6}", checking.Invalid, "found 6 in account 2"},
		{"read {0 5 1 5} | fail transfer {:from 0 :to 9 :amount 1} | read {0 4 1 5 9 1}", checking.Invalid, "account 0"},
		{"read {:a 5 :b 5} | ok transfer {:from :a :to :b :amount 1} | read {:a 4 :b 5 :c 1}", checking.Invalid, "account c"},
		{"read {0 5 1 5} | info transfer {:from 0 :to 9 :amount 1} | read {0 4 1 5 9 1}", checking.Valid, ""},
		{"read {0 5 1 5 2 5} | move | read {0 4 1 6 2 5}", checking.Valid, ""},
		{"read {0 1 8 0} | move | read {1 1 9 0}", checking.Valid, ""},
		{"read {:x0 5 :x1 5} | move | read {:x0 4 :x1 6}", checking.Valid, ""},
		{"read [5 5 7] | move | read [7 4 6]", checking.Valid, ""},
		{"read {0 5 1 5 2 5} | move | ok transfer [1 2 1] | read {0 4 1 5 2 6}", checking.Valid, ""},
	} {
		t.Run(c.calls, func(t *testing.T) {
			r := checktest.Check(t, "bank", imported(t, spell.Replace(c.calls)))
			require.Equal(t, c.want, r.Verdict, r.Why)
			require.Contains(t, r.Why, c.says)
		})
	}
}
