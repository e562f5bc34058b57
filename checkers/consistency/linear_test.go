package consistency

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/anishathalye/porcupine"
	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/checkers/checking"
	"github.com/sunder-dev/sunder/checkers/internal/checktest"
	"github.com/sunder-dev/sunder/checkers/internal/referee"
	"github.com/sunder-dev/sunder/checkers/internal/register"
	"github.com/sunder-dev/sunder/harness/history"
)

func TestLinear(t *testing.T) {
	for name, c := range map[string]struct {
		calls []checktest.Call
		want  checking.Verdict
	}{
		"nothing":                  {nil, checking.Unknown},
		"one after another":        {[]checktest.Call{checktest.Write("k", 1, 0, 1), checktest.Read("k", "1", 2, 3)}, checking.Valid},
		"absent at first":          {[]checktest.Call{checktest.Read("k", "null", 0, 1), checktest.Write("k", 1, 2, 3)}, checking.Valid},
		"stale read":               {[]checktest.Call{checktest.Write("k", 1, 0, 1), checktest.Write("k", 2, 2, 3), checktest.Read("k", "1", 4, 5)}, checking.Invalid},
		"concurrent read":          {[]checktest.Call{checktest.Write("k", 1, 0, 1), checktest.Write("k", 2, 2, 9), checktest.Read("k", "1", 4, 5)}, checking.Valid},
		"touching is concurrent":   {[]checktest.Call{checktest.Write("k", 1, 0, 1), checktest.Write("k", 2, 2, 4), checktest.Read("k", "1", 4, 5)}, checking.Valid},
		"reads go back":            {[]checktest.Call{checktest.Write("k", 1, 0, 1), checktest.Write("k", 2, 2, 9), checktest.Read("k", "2", 3, 4), checktest.Read("k", "1", 5, 6)}, checking.Invalid},
		"never written":            {[]checktest.Call{checktest.Write("k", 1, 0, 1), checktest.Read("k", "7", 2, 3)}, checking.Invalid},
		"lost write":               {[]checktest.Call{checktest.Write("k", 1, 0, 1), checktest.Read("k", "null", 2, 3)}, checking.Invalid},
		"keys are apart":           {[]checktest.Call{checktest.Write("a", 1, 0, 1), checktest.Read("b", "null", 2, 3), checktest.Read("a", "1", 2, 3)}, checking.Valid},
		"a bad key among good":     {[]checktest.Call{checktest.Write("a", 1, 0, 1), checktest.Read("a", "1", 2, 3), checktest.Write("b", 2, 4, 5), checktest.Read("b", "null", 6, 7)}, checking.Invalid},
		"doubt that took effect":   {[]checktest.Call{checktest.Indeterminate(checktest.Write("k", 1, 0, 1)), checktest.Read("k", "1", 5, 6)}, checking.Valid},
		"doubt that did not":       {[]checktest.Call{checktest.Indeterminate(checktest.Write("k", 1, 0, 1)), checktest.Read("k", "null", 5, 6)}, checking.Valid},
		"doubt that came late":     {[]checktest.Call{checktest.Indeterminate(checktest.Write("k", 1, 0, 1)), checktest.Read("k", "null", 5, 6), checktest.Read("k", "1", 7, 8)}, checking.Valid},
		"doubt that came and went": {[]checktest.Call{checktest.Indeterminate(checktest.Write("k", 1, 0, 1)), checktest.Read("k", "1", 5, 6), checktest.Read("k", "null", 7, 8)}, checking.Invalid},
		"doubt twice":              {[]checktest.Call{checktest.Indeterminate(checktest.Write("k", 1, 0, 1)), checktest.Write("k", 2, 2, 3), checktest.Read("k", "1", 4, 5), checktest.Write("k", 3, 6, 7), checktest.Read("k", "1", 8, 9)}, checking.Invalid},
		"failed write seen":        {[]checktest.Call{checktest.Failed(checktest.Write("k", 1, 0, 1)), checktest.Read("k", "1", 2, 3)}, checking.Invalid},
		"swap":                     {[]checktest.Call{checktest.Write("k", 1, 0, 1), checktest.CAS("k", 1, 2, 2, 3), checktest.Read("k", "2", 4, 5)}, checking.Valid},
		"swap of another value":    {[]checktest.Call{checktest.Write("k", 1, 0, 1), checktest.CAS("k", 7, 2, 2, 3)}, checking.Invalid},
		"two swaps of one value":   {[]checktest.Call{checktest.Write("k", 1, 0, 1), checktest.CAS("k", 1, 2, 2, 5), checktest.CAS("k", 1, 3, 2, 5)}, checking.Invalid},
		"swap in doubt":            {[]checktest.Call{checktest.Write("k", 1, 0, 1), checktest.Indeterminate(checktest.CAS("k", 1, 2, 2, 3)), checktest.Read("k", "2", 4, 5)}, checking.Valid},
		"swap in doubt of nothing": {[]checktest.Call{checktest.Write("k", 1, 0, 1), checktest.Indeterminate(checktest.CAS("k", 7, 2, 2, 3)), checktest.Read("k", "2", 4, 5)}, checking.Invalid},
		"mismatch":                 {[]checktest.Call{checktest.Write("k", 1, 0, 1), checktest.Mismatched(checktest.CAS("k", 7, 2, 2, 3))}, checking.Valid},
		"mismatch of what is there": {[]checktest.Call{checktest.Write("k", 1, 0, 1), checktest.Mismatched(checktest.CAS("k", 1, 2, 2, 3)), checktest.Read("k", "1", 4, 5)},
			checking.Invalid},
		"mismatch that tells":    {[]checktest.Call{checktest.Write("k", 1, 0, 1), checktest.MismatchedWith(checktest.CAS("k", 7, 2, 2, 3), "1")}, checking.Valid},
		"mismatch that lies":     {[]checktest.Call{checktest.Write("k", 1, 0, 1), checktest.MismatchedWith(checktest.CAS("k", 7, 2, 2, 3), "9")}, checking.Invalid},
		"mismatch of the same":   {[]checktest.Call{checktest.Write("k", 1, 0, 1), checktest.MismatchedWith(checktest.CAS("k", 1, 2, 2, 3), "1")}, checking.Invalid},
		"mismatch that is stale": {[]checktest.Call{checktest.Write("k", 1, 0, 1), checktest.Write("k", 2, 2, 3), checktest.MismatchedWith(checktest.CAS("k", 7, 3, 4, 5), "1")}, checking.Invalid},
		// Only the unobserved indeterminate write explains the mismatch, so it must not be dropped.
		"mismatch by a doubt": {[]checktest.Call{checktest.Write("k", 1, 0, 1), checktest.Indeterminate(checktest.Write("k", 2, 2, 3)), checktest.Mismatched(checktest.CAS("k", 1, 3, 4, 5))}, checking.Valid},
	} {
		t.Run(name, func(t *testing.T) {
			if len(c.calls) > 0 { // a valid verdict needs a write that was read back
				c.calls = append(c.calls, checktest.Write("other", 1, 0, 1), checktest.Read("other", "1", 2, 3))
			}
			r := checktest.Check(t, "linear", checktest.HistoryOf(t, c.calls...))
			require.Equal(t, c.want, r.Verdict, r.Why)
			require.NotEmpty(t, r.Why)
			require.Equal(t, c.want == checking.Invalid, len(r.Attach) > 0, "every violation has its picture, and nothing else has")
		})
	}
}

// The explanation of a violation in a long history is short, and names the impossible operation.
func TestLinearExplains(t *testing.T) {
	var calls []checktest.Call
	for i := range 200 {
		calls = append(calls, checktest.Write("k", i, 10*i, 10*i+1), checktest.Read("k", fmt.Sprint(i), 10*i+2, 10*i+3), checktest.Indeterminate(checktest.Write("k", 1000+i, 10*i+4, 10*i+5)))
	}
	calls = append(calls, checktest.Read("k", "150", 5000, 5001)) // stale
	r := checktest.Check(t, "linear", checktest.HistoryOf(t, calls...))
	require.Equal(t, checking.Invalid, r.Verdict)
	line, err := unmarshalTimeline(r.Attach[0])
	require.NoError(t, err)
	require.LessOrEqual(t, len(line.Ops), 4)
	require.Equal(t, 601, line.Whole)
	require.Equal(t, "k", r.Findings[0].Key)
	require.Equal(t, checktest.Millis(5000), culpritOf(line).Call)
	require.Equal(t, checktest.Millis(5001), culpritOf(line).Return)
	require.Contains(t, line.Text(), "!")
	require.True(t, slices.ContainsFunc(line.Ops, func(o checking.TimelineOp) bool { return o.Culprit && o.Text == "read -> 150" }))
}

func unmarshalTimeline(a checking.Attachment) (t checking.Timeline, err error) {
	return t, json.Unmarshal(a.Data, &t)
}

// A check that exceeds its budget returns unknown and names the undecided keys.
func TestLinearKeepsItsBudget(t *testing.T) {
	// Concurrent writes, compare-and-sets and reads of a few values force an exhaustive search.
	var calls []checktest.Call
	for i := range 24 {
		calls = append(calls, checktest.CAS("k", i%3, (i+1)%3, 0, 1000), checktest.Write("k", i%3, 0, 1000))
	}
	for i := range 30 {
		calls = append(calls, checktest.Read("k", fmt.Sprint(i%3), 2000+i*10, 2000+i*10+5))
	}
	h := checktest.HistoryOf(t, calls...)
	r := linear{Memory: 1 << 40, Engine: checking.AutoEngine}.Check(t.Context(), h)
	require.Equal(t, checking.Unknown, r.Verdict)
	require.Contains(t, r.Why, "1 of 1 key are undecided: key k (78 operations, engine auto: out of its time budget)")

	r = linear{Time: time.Hour, Memory: 1, Engine: checking.AutoEngine}.Check(t.Context(), h)
	require.Equal(t, checking.Unknown, r.Verdict)
	require.Contains(t, r.Why, "out of its memory budget")

	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	r = linear{Options: checking.DefaultOptions()}.Check(ctx, h)
	require.Equal(t, checking.Unknown, r.Verdict)
	require.Contains(t, r.Why, "interrupted")
}

func TestLinearRejectsUnsupportedOperations(t *testing.T) {
	r := checktest.Check(t, "linear", checktest.HistoryOf(t, checktest.Call{F: "append", Key: "k", Input: "1", Start: 0, End: 1, Kind: history.OK}))
	require.Equal(t, checking.Unknown, r.Verdict)
	require.Contains(t, r.Why, `a register has no operation append`)
	for _, number := range []string{"10e2147483647", "1e3000000000", "-1.5E-1000001", `[{"a":1e1000001}]`} {
		h := checktest.HistoryOf(t, checktest.Call{F: "write", Key: "k", Input: number, Start: 0, End: 1, Kind: history.OK})
		r := checktest.Check(t, "linear", h)
		require.Equal(t, checking.Unknown, r.Verdict)
		require.Contains(t, r.Why, "has a number with an exponent above a million")
	}
	r = checktest.Check(t, "linear", checktest.HistoryOf(t, checktest.Call{F: "write", Key: "k", Input: "10e999999", Start: 0, End: 1, Kind: history.OK},
		checktest.Call{F: "read", Key: "k", Output: "1e1000000", Start: 2, End: 3, Kind: history.OK}))
	require.Equal(t, checking.Valid, r.Verdict, r.Why)
}

// Pins how calls are translated to register operations, and which calls are dropped.
func TestRegisters(t *testing.T) {
	stamped := func(c checktest.Call, version uint64) checktest.Call { c.Version = version; return c }
	h := checktest.HistoryOf(t,
		stamped(checktest.Write("k", 1, 0, 1), 7), checktest.Read("k", "null", 2, 3), stamped(checktest.Read("k", "1", 4, 5), 7),
		checktest.Call{F: "delete", Key: "k", Start: 6, End: 7, Kind: history.OK},
		stamped(checktest.Indeterminate(checktest.Write("k", 2, 8, 9)), 9), checktest.Failed(checktest.Write("k", 3, 10, 11)), checktest.Failed(checktest.Read("k", "1", 12, 13)), checktest.Indeterminate(checktest.Read("k", "1", 14, 15)),
		stamped(checktest.MismatchedWith(checktest.CAS("k", 1, 4, 16, 17), "2"), 9), checktest.Mismatched(checktest.CAS("k", 1, 5, 18, 19)), checktest.Read("j", "1", 20, 21))
	keys, err := registers(h, nil, "")
	require.NoError(t, err)
	require.Len(t, keys, 2)
	require.Equal(t, "k", keys[0].name)
	at := func(n int) int64 { return int64(checktest.Millis(n)) }
	for i := range keys[0].ops {
		keys[0].ops[i].ID = 0
	}
	require.Equal(t, []register.Op{
		{Action: register.Write, Value: 1, Call: at(0), Return: at(1), Version: 7},
		{Action: register.Read, Call: at(2), Return: at(3)},
		{Action: register.Read, Value: 1, Call: at(4), Return: at(5), Version: 7},
		{Action: register.Write, Call: at(6), Return: at(7)},
		{Action: register.Write, Value: 2, Call: at(8), Return: register.Never},
		{Action: register.Read, Value: 2, Call: at(16), Return: at(17), Version: 9},
		{Action: register.Differ, Old: 1, Call: at(18), Return: at(19)},
	}, keys[0].ops)
}

// Equal JSON values get the same number, however they are spelled.
func TestValuesAreComparedCanonically(t *testing.T) {
	var v values
	var different []string
	for _, same := range [][]string{
		{"null", ""}, {"1"}, {"-1"}, {`"a"`, `"\u0061"`}, {`"a<b>&"`, `"a\u003cb\u003e\u0026"`}, {"\"\u2028\"", `"\u2028"`}, {"\"\U0001F600\"", `"\ud83d\ude00"`}, {`"\ud800"`}, {`"\ud801"`}, {`[1,2]`, `[1, 2]`, "[ 1,2]"}, {`{"a":1,"b":"/"}`, `{"b": "\/", "a":1}`}, {`[9007199254740993]`}, {`[9007199254740992]`},
		{"\"\ufffd\"", `"\ufffd"`, `"\uFFFD"`}, {`{"a":"\ufffd","b":2}`, "{\"b\":2,\"a\":\"\ufffd\"}"}, {`"\ud800\ud800"`}, {`"\ud800x"`}, {`"\\ud800"`}, {`"\ud83dx\ude00"`},
		{"2", "2.0", "2e0", "20e-1", "0.2E1", "2.00e+0"}, {"-2", "-2.0"}, {"0", "-0", "0.0", "0e9"}, {"1e30", "1000000000000000000000000000000", "10e29"}, {"0.1", "1e-1", "0.10"},
		{"1e99999999999"}, {"2e99999999999"}, {"true"}, {"false"}, {`"true"`}, {`"2"`}, {"[]"}, {"{}"}, {`[null]`}, {`[[1,2.0]]`, `[[1,2]]`}, {`{"a":null}`},
		{"123456789012345678"}, {"1234567890123456789", "12345678901234567890e-1"},
	} {
		n := len(v.known)
		first := v.id(valueOf(same[0]))
		if same[0] != "null" {
			require.EqualValues(t, max(n, 1), first, "%s is new", same[0])
		}
		for _, other := range same {
			require.Equal(t, first, v.id(valueOf(other)), "%s and %s", same[0], other)
			require.True(t, referee.SameJSON(json.RawMessage(same[0]), json.RawMessage(other)), "%s and %s, by the referee", same[0], other)
		}
		for _, before := range different {
			require.False(t, referee.SameJSON(json.RawMessage(before), json.RawMessage(same[0])), "%s and %s, by the referee", before, same[0])
		}
		different = append(different, same[0])
	}
	for i := range 1000 {
		first := v.id(valueOf(fmt.Sprintf(`"v%d"`, i)))
		require.Equal(t, first, v.id(valueOf(fmt.Sprintf(`"v%d"`, i))))
	}
}

func valueOf(text string) history.Value { return history.ValueOf(json.RawMessage(text)) }

// Versions reveal violations that values alone cannot.
func TestLinearByVersion(t *testing.T) {
	stamped := func(c checktest.Call, version uint64) checktest.Call { c.Version = version; return c }
	calls := []checktest.Call{stamped(checktest.Write("k", 1, 0, 1), 8), stamped(checktest.Write("k", 2, 2, 3), 7), checktest.Write("j", 1, 0, 1), checktest.Read("j", "1", 2, 3)}
	r := checktest.Check(t, "linear", checktest.HistoryOf(t, calls...))
	require.Equal(t, checking.Invalid, r.Verdict)
	line, err := unmarshalTimeline(r.Attach[0])
	require.NoError(t, err)
	require.Len(t, line.Ops, 2)
	require.Equal(t, "write 2 at version 7", culpritOf(line).Text)
	require.True(t, line.ByVersion)
	require.True(t, line.Confirmed)
	require.Equal(t, "versioned", line.Engine)

	calls[1].Version = 9
	r = checktest.Check(t, "linear", checktest.HistoryOf(t, calls...))
	require.Equal(t, checking.Valid, r.Verdict)
	require.Contains(t, r.Why, "4 operations on 2 keys are linearizable (1 by engine unique, 1 by engine versioned)")
}

// The engines agree, and auto reports which ones it used.
func TestLinearEngines(t *testing.T) {
	calls := []checktest.Call{checktest.Write("a", 1, 0, 1), checktest.Read("a", "1", 2, 3), checktest.Write("b", 1, 0, 1), checktest.Write("b", 1, 2, 3), checktest.Read("b", "1", 4, 5)}
	for engine, want := range map[checking.Engine]string{
		checking.AutoEngine: "5 operations on 2 keys are linearizable (1 by engine unique, 1 by engine compact)", checking.CompactEngine: "by engine compact",
		checking.PorcupineEngine: "by engine porcupine", checking.UniqueEngine: "1 of 2 keys are undecided: key b (3 operations, engine unique: a value is written twice",
	} {
		o := checking.DefaultOptions()
		o.Engine = engine
		require.Contains(t, linear{Options: o}.Check(t.Context(), checktest.HistoryOf(t, calls...)).Why, want)
		if engine != checking.UniqueEngine {
			r := linear{Options: o}.Check(t.Context(), checktest.HistoryOf(t, append(calls, checktest.Read("b", "null", 6, 7))...))
			require.Equal(t, checking.Invalid, r.Verdict, engine)
		}
	}
}

// A history that proves nothing is unknown, not valid.
func TestLinearVacuousHistoryIsUnknown(t *testing.T) {
	for why, calls := range map[string][]checktest.Call{
		"nothing was written, so 2 operations proved nothing":      {checktest.Read("k", "null", 0, 1), checktest.Read("k", "null", 2, 3)},
		"no value that was written was ever read back":             {checktest.Write("k", 1, 0, 1), checktest.Write("k", 2, 2, 3)},
		"no value that was written was ever read back, so 2 opera": {checktest.Write("k", 1, 0, 1), checktest.Read("j", "null", 2, 3)},
	} {
		r := checktest.Check(t, "linear", checktest.HistoryOf(t, calls...))
		require.Equal(t, checking.Unknown, r.Verdict)
		require.Contains(t, r.Why, why)
	}
}

// The independent verification rejects an engine's illegal order and its false proof.
func TestEngineBugsAreDetected(t *testing.T) {
	h := checktest.HistoryOf(t, checktest.Write("k", 1, 0, 1), checktest.Write("k", 2, 2, 3), checktest.Read("k", "2", 4, 5), checktest.Indeterminate(checktest.Write("k", 3, 6, 7)), checktest.Failed(checktest.Write("k", 4, 8, 9)))
	keys, err := registers(h, nil, "")
	require.NoError(t, err)
	w := newWitness(h, history.Value{})
	require.NoError(t, w.replays(keys[0], []uint32{0, 1, 2}))
	require.NoError(t, w.replays(keys[0], []uint32{0, 1, 2, 3}))
	for why, order := range map[string][]uint32{
		"operation 2 is illegal": {1, 2, 0}, "is missing from the order": {0, 1}, "ended before an earlier one in the order began": {1, 0, 2}, "appears twice": {0, 1, 1, 2},
	} {
		if why == "operation 2 is illegal" {
			order = []uint32{0, 2, 1}
		}
		require.ErrorContains(t, w.replays(keys[0], order), why, order)
	}
	k := *keys[0]
	k.ops = k.ops[:2] // drop the read
	require.ErrorContains(t, w.replays(&k, []uint32{0, 1}), "3 operations were recorded, but 2 were checked")

	require.Equal(t, porcupine.Ok, w.judge(t.Context(), register.Proof{Ops: keys[0].ops}))
	stale := checktest.HistoryOf(t, checktest.Write("k", 1, 0, 1), checktest.Write("k", 2, 2, 3), checktest.Read("k", "1", 4, 5))
	keys, err = registers(stale, nil, "")
	require.NoError(t, err)
	require.Equal(t, porcupine.Illegal, newWitness(stale, history.Value{}).judge(t.Context(), register.Proof{Ops: keys[0].ops}))
}

// The text timeline shows which operations overlap and which one is the culprit.
func TestTimelineText(t *testing.T) {
	r := checktest.Check(t, "linear", checktest.HistoryOf(t, checktest.Write("k", 1, 0, 1), checktest.Read("k", "1", 0, 1), checktest.Indeterminate(checktest.Write("k", 2, 2, 3)), checktest.Read("k", "2", 3, 4), checktest.Read("k", "1", 4, 7)))
	require.Equal(t, checking.Valid, r.Verdict)
	r = checktest.Check(t, "linear", checktest.HistoryOf(t, checktest.Write("k", 1, 0, 1), checktest.Read("k", "1", 0, 1), checktest.Indeterminate(checktest.Write("k", 2, 2, 3)), checktest.Read("k", "2", 3, 4), checktest.Read("k", "1", 5, 7)))
	line, err := unmarshalTimeline(r.Attach[0])
	require.NoError(t, err)
	require.Equal(t, `key k: 4 of its 5 operations, which no order explains (engine unique)
1 |---|                      write 1    process 0    n1   0.000 s .. 0.001 s
2         |--------------->  write 2    process 2    n1   0.002 s .. indeterminate
3             |---|          read -> 2  process 3    n1   0.003 s .. 0.004 s
!                     |---|  read -> 1  process 4    n1   0.005 s .. 0.007 s
The numbers give a legal order of the other operations.
Instead of read -> 1, it could legally have found 2.
`, line.Text())
	require.Equal(t, []string{"read -> 1"}, texts(line.Near))
}

func texts(ops []checking.TimelineOp) (list []string) {
	for _, o := range ops {
		list = append(list, o.Text)
	}
	return list
}

// A culprit's neighbours are the operations that were invoked closest to it.
func TestTimelineNeighbours(t *testing.T) {
	var calls []checktest.Call
	for i := range 100 {
		calls = append(calls, checktest.Write("k", i, 10*i, 10*i+1))
	}
	calls = append(calls, checktest.Read("k", "7", 705, 706), checktest.Write("other", 1, 704, 705))
	r := checktest.Check(t, "linear", checktest.HistoryOf(t, calls...))
	line, err := unmarshalTimeline(r.Attach[0])
	require.NoError(t, err)
	require.Equal(t, []string{"70"}, line.Legal)
	near := texts(line.Near)
	require.Len(t, near, maxNear)
	require.Equal(t, "write 51", near[0])
	require.Equal(t, "write 90", near[maxNear-1])
	for _, shown := range line.Ops {
		require.NotContains(t, near, shown.Text)
	}
}

// A violation on one key is reported whatever happens on another, and a version conflict does not hide an anomaly that
// there was no time to classify.
func TestLinearReportsViolationsOnAllKeys(t *testing.T) {
	stamped := func(c checktest.Call, version uint64) checktest.Call { c.Version = version; return c }
	calls := []checktest.Call{stamped(checktest.Write("x", 7, 0, 1), 9), stamped(checktest.Write("x", 8, 2, 3), 8), checktest.Write("y", 1, 0, 1), checktest.Read("y", "null", 2, 3)}
	for i := range 150 { // so concurrent that the first search by values alone gives up
		calls = append(calls, checktest.Write("x", 10+i%5, 4+i/25, 9+i/25), checktest.Read("x", fmt.Sprint(10+i%5), 4+i/25, 9+i/25))
	}
	r := checktest.Check(t, "linear", checktest.HistoryOf(t, calls...))
	require.Equal(t, checking.Invalid, r.Verdict, r.Why)
	require.Contains(t, r.Why, "1 more of 2 keys")
	require.NotContains(t, r.Why, "mistake")
}

// A history with only indeterminate calls tests nothing.
func TestLinearOnlyIndeterminateCalls(t *testing.T) {
	r := checktest.Check(t, "linear", checktest.HistoryOf(t, checktest.Indeterminate(checktest.Write("k", 1, 0, 1)), checktest.Indeterminate(checktest.CAS("k", 1, 2, 0, 1))))
	require.Equal(t, checking.Unknown, r.Verdict)
	require.Contains(t, r.Why, "nothing was checked")
}

// A timeline read from a file may be empty.
func TestEmptyTimeline(t *testing.T) {
	require.Equal(t, "key k: the counterexample has none of its 3 operations\n", checking.Timeline{Key: "k", Whole: 3}.Text())
}

func BenchmarkLinear(b *testing.B) {
	var calls []checktest.Call
	for i := range 20_000 {
		key := fmt.Sprint("k", i/200)
		calls = append(calls, checktest.Write(key, i, 2*i, 2*i+7), checktest.Read(key, fmt.Sprint(i), 2*i+8, 2*i+9))
	}
	h := checktest.HistoryOf(b, calls...)
	for b.Loop() {
		require.NotEqual(b, checking.Unknown, linear{Options: checking.DefaultOptions()}.Check(b.Context(), h).Verdict)
	}
	b.ReportMetric(40_000*float64(b.N)/b.Elapsed().Seconds(), "ops/s")
}

// Operations of other models are skipped only on request, and only on their own keys, because their effect on a
// register is unknown.
func TestLinearSkipsOtherModelsOnRequest(t *testing.T) {
	appended := func(key string) *history.History {
		return checktest.HistoryOf(t, checktest.Write("a", 1, 0, 1), checktest.Read("a", "1", 2, 3),
			checktest.Call{F: "append", Key: key, Input: "3", Output: "3", Start: 4, End: 5, Kind: history.OK})
	}
	for _, c := range []struct {
		key, model string
		want       checking.Verdict
		why        string
	}{
		{"list", "", checking.Unknown, `a register has no operation append`},
		{"list", modelRegister, checking.Valid, "2 operations on 1 key are linearizable"},
		{"a", modelRegister, checking.Unknown, `a register has no operation append`},
	} {
		r := linear{Options: checking.DefaultOptions(), model: c.model}.Check(t.Context(), appended(c.key))
		require.Equal(t, c.want, r.Verdict, r.Why)
		require.Contains(t, r.Why, c.why)
	}
}

// The target's documented caveat is printed with the finding.
func TestCaveatIsReported(t *testing.T) {
	h := &history.History{}
	checktest.AddNote(t, h, 0, history.Controller, history.FTest, "", history.Test{Version: 1, Caveat: "the manual says so"})
	for _, o := range []opSpec{{"write", "1"}, {"read", "2"}} {
		require.NoError(t, h.Append(history.Event{Process: 1, Kind: history.Invoke, F: o.f, Key: "k", Value: json.RawMessage(map[string]string{"write": "1"}[o.f])}))
		require.NoError(t, h.Append(history.Event{Process: 1, Kind: history.OK, F: o.f, Key: "k", Value: json.RawMessage(o.value)}))
	}
	r := checktest.Check(t, "linear", h)
	require.Equal(t, checking.Invalid, r.Verdict)
	require.True(t, strings.HasSuffix(r.Why, "; the manual says so"), r.Why)
}

type opSpec struct{ f, value string }

func TestLinearClassifiesAllKeys(t *testing.T) {
	var calls []checktest.Call
	for _, key := range []string{"a", "b", "c", "d"} {
		calls = append(calls, checktest.Write(key, 1, 0, 1), checktest.Write(key, 2, 2, 3), checktest.Read(key, "1", 4, 5))
	}
	calls = append(calls, checktest.Write("e", 1, 6, 7), checktest.Read("e", "9", 8, 9))

	r := checktest.Check(t, "linear", checktest.HistoryOf(t, calls...))
	require.Equal(t, []string{"linear/phantom-value"}, checktest.Signatures(r.Findings[maxTimelines:]))
	require.Equal(t, checking.StoppedAtFinding, r.Partial)
}
