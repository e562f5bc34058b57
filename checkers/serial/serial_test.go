package serial

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/harness/history"
)

// txnSpec is a synthetic transaction: its text, including read results, and its times. Without an end it is indeterminate.
type txnSpec struct {
	text       string
	begin, end int
	kind       history.Kind
	revision   int
}

func done(text string, begin, end int) txnSpec {
	return txnSpec{text: text, begin: begin, end: end, kind: history.OK}
}

// historyOf builds a history. The text "a 1 7, r 1 5 7" appends 7 to key 1 and reads it as [5 7]. For registers, "w 1
// 7, g 1 7" writes 7 and reads it.
func historyOf(t testing.TB, all ...txnSpec) *history.History {
	var events []history.Event
	for p, m := range all {
		var ops []string
		for part := range strings.SplitSeq(m.text, ", ") {
			switch words := strings.Fields(part); words[0] {
			case "a":
				ops = append(ops, fmt.Sprintf(`["append",%s,%s]`, words[1], words[2]))
			case "w":
				ops = append(ops, fmt.Sprintf(`["w",%s,%s]`, words[1], words[2]))
			case "g":
				ops = append(ops, fmt.Sprintf(`["r",%s,%s]`, words[1], append(words, "null")[2]))
			default:
				ops = append(ops, fmt.Sprintf(`["r",%s,[%s]]`, words[1], strings.Join(words[2:], ",")))
			}
		}
		value := json.RawMessage("[" + strings.Join(ops, ",") + "]")
		e := history.Event{At: time.Duration(m.begin), Process: p, Kind: history.Invoke, F: "txn", Node: "n1", Value: value}
		events = append(events, e)
		if m.kind != history.Info {
			e.At, e.Kind, e.Stamp.Revision = time.Duration(m.end), m.kind, uint64(m.revision)
			events = append(events, e)
		}
	}
	slices.SortStableFunc(events, func(a, b history.Event) int { return cmp.Or(cmp.Compare(a.At, b.At), cmp.Compare(a.Kind, b.Kind)) })
	h := &history.History{}
	for _, e := range events {
		require.NoError(t, h.Append(e))
	}
	return h
}

func find(t testing.TB, all ...txnSpec) *Finding {
	txns, err := loadDefault(historyOf(t, all...))
	require.NoError(t, err)
	f, err := Check(t.Context(), txns)
	require.NoError(t, err)
	return f
}

func TestAnomalies(t *testing.T) {
	failed := func(m txnSpec) txnSpec { m.kind = history.Fail; return m }
	doubt := func(m txnSpec) txnSpec { m.kind = history.Info; return m }
	for _, c := range []struct {
		name string
		txns []txnSpec
		want Anomaly
		why  string
	}{
		{"one after the other", []txnSpec{done("a 1 1", 0, 1), done("r 1 1, a 1 2", 2, 3), done("r 1 1 2", 4, 5)}, "", ""},
		{"at once", []txnSpec{done("a 1 1, a 2 1", 0, 9), done("r 1, r 2", 1, 8)}, "", ""},
		{"in doubt, and seen", []txnSpec{doubt(done("a 1 1", 0, 0)), done("r 1 1", 5, 6)}, "", ""},
		{"in doubt, and not seen", []txnSpec{doubt(done("a 1 1", 0, 0)), done("r 1", 5, 6)}, "", ""},
		{"nobody appended it", []txnSpec{done("a 1 1", 0, 1), done("r 1 1 9", 2, 3)}, Garbage, "9 was read in key 1, but no transaction appended it"},
		{"twice", []txnSpec{done("a 1 1", 0, 1), done("r 1 1 1", 2, 3)}, Duplicate, "1 is in key 1 twice"},
		{"its own later append", []txnSpec{done("r 1 1, a 1 1", 0, 1)}, FutureRead, "before it appended that value itself"},
		{"equal numbers", []txnSpec{done("a 1 50", 0, 1), done("r 1.0 5e1", 2, 3)}, "", ""},
		{"a retry of a failed append", []txnSpec{failed(done("a 1 1", 0, 1)), done("a 1 1", 2, 3), done("r 1 1", 4, 5)}, "", ""},
		{"lost, and never read", []txnSpec{done("r 1, a 1 1", 0, 9), done("r 1, a 1 2", 0, 9)}, LostUpdate, "both appended"},
		{"a long fork", []txnSpec{done("a 1 1", 0, 9), done("a 2 1", 0, 9), done("r 1 1, r 2", 0, 9), done("r 1, r 2 1", 0, 9)}, GNonadjacent, "without 1"},
		{"appends in reverse", []txnSpec{done("a 1 1, a 1 2", 0, 1), done("r 1 2 1", 2, 3)}, Torn, "appended 1 and then 2"},
		{"two pasts", []txnSpec{done("a 1 1", 0, 9), done("a 1 2", 0, 9), done("r 1 1 2", 10, 11), done("r 1 2", 10, 11)}, IncompatibleOrder,
			"1 was read as [1 2] and as [2]"},
		{"of one that failed", []txnSpec{failed(done("a 1 1", 0, 1)), done("r 1 1", 2, 3)}, G1a, "had failed"},
		{"half done", []txnSpec{done("a 1 1, a 1 2", 0, 9), done("r 1 1", 1, 8), done("r 1 1 2", 10, 11)}, G1b, "in the middle of a transaction"},
		{"interleaved", []txnSpec{done("a 1 1, a 1 2", 0, 9), done("a 1 3", 0, 9), done("r 1 1 3 2", 10, 11)}, G0, "T2 appended 3 to key 1 after T1"},
		{"half of it lost", []txnSpec{done("a 1 1, a 1 2", 0, 9), done("a 1 3", 0, 9), done("r 1 1 3", 10, 11)}, G0, "T2 appended 3 to key 1 after T1"},
		{"not its own", []txnSpec{done("a 1 1, r 1", 0, 1)}, Internal, "must have ended with [1]"},
		{"another one in between", []txnSpec{done("r 1, r 1 2", 0, 9), done("a 1 2", 0, 9)}, Internal, "a transaction read key 1 as [2]"},
		{"writes in a circle", []txnSpec{done("a 1 1, a 2 1", 0, 9), done("a 1 2, a 2 2", 0, 9), done("r 1 1 2, r 2 2 1", 10, 11)}, G0, "T1 appended"},
		{"reads in a circle", []txnSpec{done("a 1 1, r 2 1", 0, 9), done("a 2 1, r 1 1", 0, 9)}, G1c, "which T"},
		{"lost", []txnSpec{done("r 1, a 1 1", 0, 9), done("r 1, a 1 2", 0, 9), done("r 1 1 2", 10, 11)}, LostUpdate, "both appended"},
		{"a skewed read", []txnSpec{done("a 1 1, a 2 1", 0, 9), done("r 1 1, r 2", 0, 9), done("r 2 1", 10, 11)}, GSingle, "without 1"},
		{"a skewed write", []txnSpec{done("r 1, a 2 1", 0, 9), done("r 2, a 1 1", 0, 9), done("r 1 1, r 2 1", 10, 11)}, G2, "without 1"},
		{"one that was never read", []txnSpec{done("a 1 1", 0, 9), done("r 1, r 2 2", 0, 9), done("a 2 2, r 1 1", 0, 9)}, GSingle, "without 1"},
		{"the last one, lost", []txnSpec{done("a 1 1", 0, 1), done("r 1", 2, 3)}, RealTime, "without 1"},
		{"stale", []txnSpec{done("a 1 1", 0, 1), done("r 1", 2, 3), done("r 1 1", 4, 5)}, RealTime, "had ended at"},
	} {
		t.Run(c.name, func(t *testing.T) {
			f := find(t, c.txns...)
			if c.want == "" {
				require.Nil(t, f)
				return
			}
			require.NotNil(t, f)
			require.Equal(t, c.want, f.Anomaly, f.Why)
			require.Contains(t, f.Why, c.why)
			require.NotEmpty(t, f.Txns)
			require.NotEmpty(t, f.Anomaly.Holds())
			if len(f.Edges) > 0 {
				require.Len(t, f.Edges, len(f.Txns))
			}
		})
	}
}

// A client that misses its own earlier write violates session order, regardless of timestamps.
func TestSessions(t *testing.T) {
	h := &history.History{}
	for i, text := range []string{`[["append",1,1]]`, `[["r",1,[]]]`, `[["r",1,[1]]]`} {
		for _, kind := range []history.Kind{history.Invoke, history.OK} {
			require.NoError(t, h.Append(history.Event{At: time.Duration(i), Kind: kind, F: "txn", Value: json.RawMessage(text)}))
		}
	}
	txns, err := loadDefault(h)
	require.NoError(t, err)
	f, err := Check(t.Context(), txns)
	require.NoError(t, err)
	require.Equal(t, Session, f.Anomaly)
}

func TestMalformedTransactions(t *testing.T) {
	for _, text := range []string{`7`, `[7]`, `[["x",1,2]]`, `[["append",1]]`, `[["append",1,2]`, `[["r",1,[1,]]]x`, `null`} {
		h := &history.History{}
		require.NoError(t, h.Append(history.Event{Kind: history.Invoke, F: "txn", Value: json.RawMessage(text)}))
		_, err := loadDefault(h)
		require.ErrorContains(t, err, "is not a transaction", text)
	}
}

// BenchmarkCheck decides 100,000 transactions of 20 clients.
func BenchmarkCheck(b *testing.B) {
	const n, keep = 100_000, 50
	h := &history.History{}
	lists := map[int][]string{}
	r := rand.New(rand.NewPCG(1, 1))
	for i := range n {
		key := i/keep*3 + r.IntN(3)
		read := fmt.Sprintf(`["r",%d,[%s]]`, key, strings.Join(lists[key], ","))
		lists[key] = append(lists[key], fmt.Sprint(i))
		value := json.RawMessage(fmt.Sprintf(`[%s,["append",%d,%d]]`, read, key, i))
		require.NoError(b, h.Append(history.Event{At: time.Duration(10 * i), Process: i % 20, Kind: history.Invoke, F: "txn", Value: value}))
		require.NoError(b, h.Append(history.Event{At: time.Duration(10*i + 1), Process: i % 20, Kind: history.OK, F: "txn", Value: value}))
	}
	for b.Loop() {
		txns, err := loadDefault(h)
		require.NoError(b, err)
		f, err := Check(b.Context(), txns)
		require.NoError(b, err)
		require.Nil(b, f)
	}
}

func loadDefault(h *history.History) (*Transactions, error) {
	return Load(context.Background(), h, Options{})
}
