package consistency

import (
	"encoding/json"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/checkers/checking"
	"github.com/sunder-dev/sunder/checkers/internal/checktest"
	"github.com/sunder-dev/sunder/harness/history"
)

// addRead appends a successful read at a node, served from the given revision.
func addRead(t *testing.T, h *history.History, process int, node string, revision uint64) {
	at := h.End() + time.Second
	e := history.Event{At: at, Process: process, Kind: history.Invoke, F: "read", Node: node, Key: "k"}
	require.NoError(t, h.Append(e))
	e.At, e.Kind, e.Stamp.Revision = at+time.Millisecond, history.OK, revision
	require.NoError(t, h.Append(e))
}

func TestSession(t *testing.T) {
	h := &history.History{}
	require.Equal(t, checking.Unknown, checktest.Check(t, "session", h).Verdict)
	addRead(t, h, 1, "n1", 7)
	addRead(t, h, 2, "n2", 5)
	addRead(t, h, 1, "n1", 7)
	r := checktest.Check(t, "session", h)
	require.Equal(t, checking.Valid, r.Verdict)
	require.Contains(t, r.Why, "1 of 3 reads were stale, by at most 1.000 s")
	addRead(t, h, 1, "n2", 5)
	require.Equal(t, checking.Valid, checktest.Check(t, "session", h).Verdict, "another node knows less")
	addRead(t, h, 1, "n1", 6)
	r = checktest.Check(t, "session", h)
	checktest.RequireResult(t, r, checking.Invalid, "non-monotonic-read n1@3003 !n1@5005")
	require.Len(t, r.Ops, 2)
}

// A client may see a node's revision go back shortly after the node restarts, but not later.
func TestSessionAfterARestart(t *testing.T) {
	for wait, want := range map[int]checking.Verdict{1: checking.Valid, 20: checking.Invalid} {
		h := &history.History{}
		addRead(t, h, 2, "n2", 5)
		for i, e := range []history.Event{
			{Kind: history.Invoke, F: "kill", Value: json.RawMessage(`{"id":0,"fault":{"nodes":["n1"]},"takes":{"down":["n1"]}}`)},
			{Kind: history.OK, F: "kill", Value: json.RawMessage(`{"id":0,"evidence":{"killed":["n1"]}}`)},
			{Kind: history.Invoke, F: history.FHeal, Value: json.RawMessage(`{"id":0}`)},
			{Kind: history.OK, F: history.FHeal, Value: json.RawMessage(`{"id":0}`)},
		} {
			e.At, e.Process = h.End()+time.Duration(i)*time.Millisecond, history.Nemesis
			require.NoError(t, h.Append(e))
		}
		for range wait {
			addRead(t, h, 2, "n2", 7)
		}
		addRead(t, h, 1, "n1", 7)
		addRead(t, h, 1, "n1", 6)
		r := checktest.Check(t, "session", h)
		require.Equal(t, want, r.Verdict, "%s", r.Why)
	}
}

// If answers have no store revision, versions are compared within each key, never across keys.
func TestSessionOfKeys(t *testing.T) {
	read := func(key string, version uint64, start int) checktest.Call {
		c := checktest.Read(key, "1", start, start+1)
		c.Version = version
		return c
	}
	one := func(calls ...checktest.Call) *history.History {
		h := &history.History{}
		for e := range checktest.HistoryOf(t, calls...).Events() {
			e.Process = 0
			require.NoError(t, h.Append(e))
		}
		return h
	}
	r := checktest.Check(t, "session", one(read("a", 24, 0), read("b", 22, 2), read("a", 24, 4)))
	require.Equal(t, checking.Valid, r.Verdict, r.Why)
	r = checktest.Check(t, "session", one(read("a", 24, 0), read("a", 22, 2)))
	checktest.RequireResult(t, r, checking.Invalid, "non-monotonic-read key=a n1@1 !n1@3")
}
