package consistency

import (
	"html"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/anishathalye/porcupine"
	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/checkers/checking"
	"github.com/sunder-dev/sunder/checkers/internal/checktest"
	"github.com/sunder-dev/sunder/checkers/internal/register"
	"github.com/sunder-dev/sunder/harness/history"
)

// legalCalls returns overlapping calls on the key k, of which call i takes effect at 100+10i ms. Values repeat.
func legalCalls(seed uint64, n int) (calls []checktest.Call) {
	r := rand.New(rand.NewPCG(seed, 0))
	value := 0
	for i := range n {
		start, end, next := 100+10*i-r.IntN(25), 100+10*i+r.IntN(25), 1+r.IntN(50)
		var c checktest.Call
		switch choice := r.IntN(4); {
		case choice == 0 || i == 0:
			c, value = checktest.Write("k", next, start, end), next
		case choice == 1:
			c, value = checktest.CAS("k", value, next, start, end), next
		case choice == 2:
			c = checktest.Mismatched(checktest.CAS("k", value+1, next, start, end))
		default:
			c = checktest.Read("k", strconv.Itoa(value), start, end)
		}
		if c.Kind == history.OK && r.IntN(400) == 0 {
			c = checktest.Indeterminate(c)
		}
		calls = append(calls, c)
	}
	return calls
}

func TestVisualize(t *testing.T) {
	legal := func(key string) []checktest.Call {
		return []checktest.Call{checktest.Write(key, 1, 0, 1), checktest.Read(key, "1", 2, 3)}
	}
	stale := append(legal("b"), checktest.Write("b", 2, 4, 5), checktest.Read("b", "1", 6, 7))
	long := legalCalls(1, 2000)
	var crowd []checktest.Call // indeterminate writes, which are read in reverse order
	for i := 1; i <= 150; i++ {
		crowd = append(crowd, checktest.Indeterminate(checktest.Write("k", i, i, 600)),
			checktest.Read("k", strconv.Itoa(i), 2000-2*i, 2001-2*i))
	}
	few := slices.Concat(crowd[:100], []checktest.Call{checktest.Read("k", "777", 3000, 3001)})
	failed := func(value, at int) checktest.Call {
		c := checktest.Write("k", value, at, at+1)
		c.Kind = history.Fail
		return c
	}
	var refused []checktest.Call
	for i := 1; i <= 100; i++ {
		refused = append(refused, failed(i, 2*i))
	}

	for _, tt := range []struct {
		name             string
		calls            []checktest.Call
		key              *string
		initial          string
		note, shows, err string
	}{
		{name: "the only key", calls: legal("a"), note: `key a is linearizable.* 2 of its 2 operations.$`},
		{name: "the rejected key", calls: append(legal("a"), stale...), note: "key b is NOT linearizable.* 4 of its 4"},
		{name: "a named key", calls: append(legal("a"), stale...), key: new("a"), note: "key a is linearizable"},
		{name: "a choice", calls: append(legal("a"), legal("b")...), err: "--key: a, b"},
		{name: "no such key", calls: legal("a"), key: new("z"), err: "choose from a"},
		{name: "no register", calls: []checktest.Call{checktest.AddToSet("1", 0, 1)}, err: "no operations on registers"},
		{name: "initial value", calls: legal("a")[1:], initial: "1", note: "is linearizable"},
		{name: "long and valid", calls: long, note: `is linearizable.* \d{3} of its 2000.* window is from 0`},
		{
			name: "long and invalid", calls: append(slices.Clone(long), checktest.Read("k", "777", 15000, 15001)),
			note: `NOT linearizable.* \d{3} of its .* window is from 1[12]\.\d+ s to 1[56]\.`, shows: `read -\u003e 777`,
		},
		{
			name: "the first call is wrong", calls: legal("a")[1:], shows: `"Tag":"wrong call"`,
			note: `The wrong call is read -> 1 \(event 0, .* which no operation wrote`,
		},
		{
			name: "a failed write was read", calls: append([]checktest.Call{failed(7, 0)}, checktest.Read("k", "7", 2, 3)),
			note: `(?s)1 of its 1 operation.*Not counted: 1 call.*In grey.*: 1 call`, shows: "write 7 (failed)",
		},
		{
			name: "among many failed writes", calls: append(refused, checktest.Read("k", "1", 500, 501)),
			note: `(?s)Not counted: 100 calls.*In grey.*: 20 calls`, shows: "write 1 (failed)",
		},
		{
			name: "the write is before the window", note: "NOT linearizable.* prove the violation", shows: `"write 777"`,
			calls: slices.Concat([]checktest.Call{checktest.Write("k", 777, 0, 1)}, long,
				[]checktest.Call{checktest.Read("k", "777", 15000, 15001)}),
		},
		{name: "hard and valid", calls: crowd, note: "is linearizable.* 300 of its 300 .* legal order"},
		{name: "hard and invalid", calls: few, note: "NOT linearizable.* prove the violation", shows: `\u003e 777`},
	} {
		t.Run(tt.name, func(t *testing.T) {
			options := checking.Options{Initial: []byte(tt.initial)}
			v, err := Visualize(t.Context(), checktest.HistoryOf(t, tt.calls...), Request{Key: tt.key}, options)
			if tt.err != "" {
				require.ErrorContains(t, err, tt.err)
				return
			}
			require.NoError(t, err)
			require.Regexp(t, tt.note, v.Note)
			for line := range strings.SplitSeq(v.Note, "\n") {
				require.Contains(t, v.HTML, html.EscapeString(line))
			}
			require.Contains(t, v.HTML, tt.shows)
		})
	}
}

// Otherwise the window around a violation could show another one, which did not happen.
func TestEveryWindowOfALegalHistoryIsLegal(t *testing.T) {
	for seed := range uint64(5) {
		h := checktest.HistoryOf(t, legalCalls(seed, 1000)...)
		keys, err := registers(h, nil, "")
		require.NoError(t, err)
		w := newWitness(h, history.Value{})
		for at := 0; at < len(keys[0].ops); at += 37 {
			e := w.window(keys[0].ops, at)
			require.Equal(t, porcupine.Ok, register.Decide(t.Context(), e.ops, checking.AutoEngine, register.Limits{}).Result,
				"seed %d, around %d", seed, at)
		}
	}
}
