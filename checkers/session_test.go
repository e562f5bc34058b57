package checkers

import (
	"encoding/json"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/harness/history"
)

// answered appends a successful read at a node, served from the given revision.
func answered(t *testing.T, h *history.History, process int, node string, revision uint64) {
	at := h.End() + time.Second
	e := history.Event{At: at, Process: process, Kind: history.Invoke, F: "read", Node: node, Key: "k"}
	require.NoError(t, h.Append(e))
	e.At, e.Kind, e.Stamp.Revision = at+time.Millisecond, history.OK, revision
	require.NoError(t, h.Append(e))
}

func TestSession(t *testing.T) {
	h := &history.History{}
	require.Equal(t, Unknown, check(t, "session", h).Verdict)
	answered(t, h, 1, "n1", 7)
	answered(t, h, 2, "n2", 5)
	answered(t, h, 1, "n1", 7)
	r := check(t, "session", h)
	require.Equal(t, Valid, r.Verdict)
	require.Contains(t, r.Why, "1 of 3 reads were stale, by at most 1.000 s")
	answered(t, h, 1, "n2", 5)
	require.Equal(t, Valid, check(t, "session", h).Verdict, "another node knows less")
	answered(t, h, 1, "n1", 6)
	r = check(t, "session", h)
	require.Equal(t, Invalid, r.Verdict)
	require.Contains(t, r.Why, "n1 answered process 1 from revision 7 at 3.003 s, and from 6 at")
	require.Len(t, r.Ops, 2)
}

// A client may see a node's revision go back shortly after the node restarts, but not later.
func TestSessionAfterARestart(t *testing.T) {
	for wait, want := range map[int]Verdict{1: Valid, 20: Invalid} {
		h := &history.History{}
		answered(t, h, 2, "n2", 5)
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
			answered(t, h, 2, "n2", 7)
		}
		answered(t, h, 1, "n1", 7)
		answered(t, h, 1, "n1", 6)
		r := check(t, "session", h)
		require.Equal(t, want, r.Verdict, "%s", r.Why)
	}
}

// If answers have no store revision, versions are compared within each key, never across keys.
func TestSessionOfKeys(t *testing.T) {
	read := func(key string, version uint64, start int) call {
		c := read(key, "1", start, start+1)
		c.version = version
		return c
	}
	one := func(calls ...call) *history.History {
		h := &history.History{}
		for e := range historyOf(t, calls...).Events() {
			e.Process = 0
			require.NoError(t, h.Append(e))
		}
		return h
	}
	r := check(t, "session", one(read("a", 24, 0), read("b", 22, 2), read("a", 24, 4)))
	require.Equal(t, Valid, r.Verdict, r.Why)
	r = check(t, "session", one(read("a", 24, 0), read("a", 22, 2)))
	require.Equal(t, Invalid, r.Verdict)
	require.Contains(t, r.Why, "from version of key a 24 at 0.001 s, and from 22 at 0.003 s")
}
