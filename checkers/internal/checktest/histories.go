package checktest

import (
	"cmp"
	"encoding/json"
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/checkers/checking"
	"github.com/sunder-dev/sunder/harness/history"
)

// Call is one operation of a synthetic history. Times are in milliseconds; an indeterminate call has no end.
type Call struct {
	F             string
	Key           string
	Input, Output string // values of the invocation and of the answer, as JSON
	Start, End    int
	Kind          history.Kind
	Err           string
	Version       uint64
	Revision      uint64
	Node          string // "n1" if none is named
}

const OK = history.OK

func Write(key string, v, start, end int) Call {
	return Call{F: "write", Key: key, Input: fmt.Sprint(v), Output: fmt.Sprint(v), Start: start, End: end,
		Kind: history.OK}
}

func Read(key string, v string, start, end int) Call {
	return Call{F: "read", Key: key, Output: v, Start: start, End: end, Kind: history.OK}
}

func CAS(key string, old, v, start, end int) Call {
	return Call{F: "cas", Key: key, Input: fmt.Sprintf("[%d,%d]", old, v), Output: fmt.Sprint(v), Start: start, End: end,
		Kind: history.OK}
}

func AtNode(node string, c Call) Call { c.Node = node; return c }

func Indeterminate(c Call) Call { c.Kind, c.Output = history.Info, ""; return c }

func Mismatched(c Call) Call { c.Kind, c.Output, c.Err = history.Fail, "", history.Mismatch; return c }

// MismatchedWith turns a call into a mismatch that reports the value it found.
func MismatchedWith(c Call, value string) Call { c = Mismatched(c); c.Output = value; return c }

func Failed(c Call) Call { c.Kind, c.Output, c.Err = history.Fail, "", "no"; return c }

// HistoryOf builds a history in which each call has its own process.
func HistoryOf(t require.TestingT, calls ...Call) *history.History {
	var events []history.Event
	for p, c := range calls {
		e := history.Event{At: Millis(c.Start), Process: p, Kind: history.Invoke, F: c.F, Node: cmp.Or(c.Node, "n1"),
			Key: c.Key, Value: json.RawMessage(c.Input)}
		events = append(events, e)
		e.At, e.Kind, e.Value, e.Err = Millis(c.End), c.Kind, json.RawMessage(c.Output), c.Err
		e.Stamp = history.Stamp{Version: c.Version, Revision: c.Revision}
		events = append(events, e)
	}
	// On a tie, invocations come before completions, so that calls that touch are concurrent.
	slices.SortStableFunc(events, func(a, b history.Event) int {
		return cmp.Or(cmp.Compare(a.At, b.At), cmp.Compare(a.Kind, b.Kind))
	})
	h := &history.History{}
	for _, e := range events {
		require.NoError(t, h.Append(e))
	}
	return h
}

func Millis(n int) time.Duration { return time.Duration(n) * time.Millisecond }

// AddNote appends a note of the observer or of the controller to a history.
func AddNote(t testing.TB, h *history.History, at, process int, f, node string, value any) {
	if about, ok := value.(history.Test); ok {
		about.Version = 1
		if about.Checkers == nil {
			about.Checkers = []string{"linear"}
		}
		value = about
	}
	v, err := json.Marshal(value)
	require.NoError(t, err)
	require.NoError(t, h.Append(history.Event{At: Millis(at), Process: process, Kind: history.Note, F: f, Node: node,
		Value: v}))
}

// Check runs one checker, without the extra results that Run adds.
func Check(t testing.TB, name string, h *history.History) checking.Result {
	entry, model, err := BuiltIn().Find(name)
	require.NoError(t, err)
	r := checking.DefaultOptions().Judge(t.Context(), name, entry.New(checking.DefaultOptions(), model), h)
	require.Equal(t, name, r.Checker)
	return r
}

func Txn(ask, tell string, start, end int) Call {
	return Call{F: "txn", Input: ask, Output: tell, Start: start, End: end, Kind: history.OK}
}

func Signatures(findings []checking.Finding) (all []string) {
	for _, f := range findings {
		all = append(all, f.Signature)
	}
	return all
}

// AddFault adds a fault that is active in an interval. between adds the events inside that interval.
func AddFault(t *testing.T, h *history.History, family string, impact history.Impact, from, to int, between func()) {
	add := func(at int, kind history.Kind, f, value string) {
		require.NoError(t, h.Append(history.Event{
			At: Millis(at), Process: history.Nemesis, Kind: kind, F: f, Value: json.RawMessage(value),
		}))
	}
	encoded, err := json.Marshal(impact)
	require.NoError(t, err)
	add(from, history.Invoke, family,
		`{"id":1,"fault":{"family":"`+family+`","deeds":[{"deed":"kill"}]},"takes":`+string(encoded)+`}`)
	add(from, history.OK, family, `{"id":1,"evidence":{"killed":["n1"]}}`)
	between()
	add(to, history.Invoke, history.FHeal, `{"id":1}`)
	add(to, history.OK, history.FHeal, `{"id":1}`)
}

func AddToSet(v string, start, end int) Call {
	return Call{F: "add", Key: "s", Input: v, Output: v, Start: start, End: end, Kind: history.OK}
}

func ReadSet(list string, start, end int) Call { return Read("s", list, start, end) }
