package checkers

import (
	"encoding/json"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/checkers/replay"
	"github.com/sunder-dev/sunder/harness/history"
)

// Tests how replay findings become results. Package replay tests the histories themselves.
func TestRevisions(t *testing.T) {
	put := func(value string, start, end int) call {
		return call{f: "put", ask: `{"put":{"key":"a","value":"` + value + `"}}`, tell: `{}`, start: start, end: end, kind: ok}
	}
	look := func(value string, mod, start, end int) call {
		return call{
			f: "range", ask: `{"range":{"key":"a"}}`, start: start, end: end, kind: ok,
			tell: `{"kvs":[["a","` + value + `",2,` + string(rune('0'+mod)) + `,` + string(rune('0'+mod-1)) + `,0]],"count":1}`,
		}
	}
	at := func(c call, revision uint64) call { c.revision = revision; return c }
	good := historyOf(t, at(put("1", 0, 1), 2), at(look("1", 2, 2, 3), 2), at(put("2", 4, 5), 3), at(look("2", 3, 6, 7), 3))
	r := check(t, "kv", good)
	require.Equal(t, Valid, r.Verdict, r.Why)
	require.Equal(t, Unknown, check(t, "watch", good).Verdict)
	stale := check(t, "kv", historyOf(t, at(put("1", 0, 1), 2), at(put("2", 4, 5), 3), at(look("1", 2, 6, 7), 2)))
	require.Equal(t, Invalid, stale.Verdict)
	require.Equal(t, "n1 answered from revision 2 at 0.007 s (read key a), but n1 had answered from revision 3 by 0.005 s", stale.Why)
	require.Len(t, stale.Ops, 2)
	wrong := check(t, "kv", historyOf(t, at(put("1", 0, 1), 2), at(look("7", 2, 6, 7), 2)))
	require.Contains(t, wrong.Why, "it has a = 7 (revision 2), but the store held a = 1 (revision 2)")
	require.Equal(t, Unknown, check(t, "kv", historyOf(t, at(put("1", 0, 1), 2))).Verdict, "no change was observed")
	require.Equal(t, Unknown, check(t, "kv", historyOf(t, wrote("a", 1, 0, 1))).Verdict)
}

// A premature progress notification does not stop a running test, because a worse violation may follow.
func TestEarlyProgressDoesNotStopTheRun(t *testing.T) {
	h := historyOf(t, call{f: "put", ask: `{"put":{"key":"a","value":"1"}}`, tell: `{}`, start: 0, end: 1, kind: ok, revision: 2},
		call{
			f: "watch", ask: `{"watch":{"key":"a","from":9,"progress":true}}`, start: 2, end: 5, kind: ok,
			tell: `{"watched":{"created":2,"batches":[{"revision":2}]}}`,
		})
	require.Equal(t, Invalid, check(t, "watch", h).Verdict)
	note(t, h, 6, history.Controller, history.FPhase, "", history.PhaseLoad)
	require.NotEqual(t, Invalid, check(t, "watch", h).Verdict)
	note(t, h, 7, history.Controller, history.FPhase, "", history.PhaseEnd)
	r := check(t, "watch", h)
	require.Equal(t, Invalid, r.Verdict)
	require.Contains(t, r.Why, "a watch of key a at n1, from revision 9 on, got a progress notification for revision 2")
}

// A busy machine explains a silent watch only if its member did not answer other clients meanwhile.
func TestSilentWatchOnAStarvedMachine(t *testing.T) {
	for readsUntil, want := range map[int]Verdict{0: Unknown, 4000: Unknown, 10000: Invalid} {
		calls := []call{
			{f: "watch", ask: `{"watch":{"key":"a","from":1}}`, tell: `{"watched":{"created":1}}`, start: 0, end: 10000, kind: ok},
			{f: "put", ask: `{"put":{"key":"a","value":"1"}}`, tell: `{}`, start: 1, end: 2, kind: ok, revision: 2},
		}
		for at := 10; at < readsUntil; at += 500 {
			calls = append(calls, call{f: "range", ask: `{"range":{"key":"b"}}`, tell: `{}`, start: at, end: at + 1, kind: ok, revision: 2})
		}
		h := historyOf(t, calls...)
		h.Notes().Machine = &history.Machine{Ours: 0.4, Others: 0.6}
		r := check(t, "watch", h)
		require.Equal(t, want, r.Verdict, r.Why)
		require.Contains(t, r.Why, "did not receive the event")
	}
}

// A cached replay is not reused for another history, or for the same one after it has grown.
func TestReplayCacheIsPerHistory(t *testing.T) {
	put := call{f: "put", ask: `{"put":{"key":"a","value":"1"}}`, tell: `{}`, start: 0, end: 1, kind: ok, revision: 2}
	s := &replays{}
	take := func(h *history.History) *replay.Replay {
		r, err := s.take(t.Context(), h, 0)
		require.NoError(t, err)
		return r
	}
	h := historyOf(t, put)
	first := take(h)
	require.Same(t, first, take(h))
	require.NotSame(t, first, take(h), "it was taken away")
	require.NotSame(t, take(h), take(historyOf(t, put)))

	whole := take(h)
	require.Len(t, whole.Calls, 1)
	require.NoError(t, h.Append(history.Event{At: ms(2), Process: 9, Kind: history.Invoke, F: "range", Node: "n1",
		Value: json.RawMessage(`{"range":{"key":"a"}}`)}))
	require.Len(t, take(h).Calls, 2)
}

// A tolerated early expiry leaves the verdict valid, because everything else is checked.
func TestToleratedExpiryInHandover(t *testing.T) {
	answer := func(f, ask, tell string, at int, revision uint64) call {
		return call{f: f, ask: ask, tell: tell, start: at, end: at + 1, kind: ok, revision: revision}
	}
	const signature = "kv/wrong-answer/early-expiry-in-handover"
	early := []call{
		answer("grant", `{"grant":{"id":3,"ttl":9}}`, `{"ttl":9}`, 0, 1),
		answer("put", `{"put":{"key":"x","value":"v"}}`, `{}`, 2, 2),
		answer("range", `{"range":{"key":"x"}}`, `{"kvs":[["x","v",2,2,1,0]],"count":1}`, 4, 2),
		answer("keepalive", `{"keepalive":{"id":3}}`, `{"ttl":9}`, 5000, 0),
		{f: "revoke", ask: `{"revoke":{"id":3}}`, start: 9006, end: 9007, kind: history.Fail, err: history.NoLease},
	}
	for name, c := range map[string]struct {
		more    []call
		verdict Verdict
		counted []string
	}{
		"alone":          {nil, Valid, nil},
		"a wrong read":   {[]call{answer("range", `{"range":{"key":"x"}}`, `{}`, 9008, 2)}, Invalid, []string{"kv/wrong-answer/wrong-read"}},
		"the same lease": {[]call{answer("revoke", `{"revoke":{"id":3}}`, `{}`, 9008, 2)}, Invalid, []string{"kv/wrong-answer/wrong-lease-state"}},
	} {
		h, calls := &history.History{}, historyOf(t, slices.Concat(early, c.more)...)
		note(t, h, 0, history.Controller, history.FTest, "", history.Test{Nodes: []string{"n1", "n2"}})
		note(t, h, 0, history.Controller, history.FPhase, "", history.PhaseLoad)
		note(t, h, 0, history.Observer, history.FClaim, "n1", history.Claim{Term: 1, Source: "log"})
		note(t, h, 0, history.Observer, history.FClaim, "n2", history.Claim{Term: 2, Source: "log"})
		for i := range calls.Len() {
			require.NoError(t, h.Append(calls.Event(i)))
		}
		note(t, h, 9012, history.Controller, history.FPhase, "", history.PhaseEnd)
		results, err := Default().Run(t.Context(), h, []string{"kv"},
			Options{Accepted: []history.KnownBug{{Signatures: []string{signature}, Tolerated: true}}})
		require.NoError(t, err)
		require.Equal(t, c.verdict, results[0].Verdict, "%s: %s", name, results[0].Why)
		require.Equal(t, c.counted, signatures(results[0].Findings), name)
		require.Equal(t, []string{signature}, signatures(results[0].Tolerated), name)
	}
}

// etcd 3.7 omits leases from keys-only ranges. That is reported by name, and hides no other violation.
func TestKeysOnlyWithoutLeases(t *testing.T) {
	answer := func(f, ask, tell string, at int, revision uint64) call {
		return call{f: f, ask: ask, tell: tell, start: at, end: at + 1, kind: ok, revision: revision}
	}
	const keysOnly = `{"range":{"key":"x","keys_only":true}}`
	kv := func(kv string) string { return `{"kvs":[` + kv + `],"count":1}` }
	leased := []call{
		answer("grant", `{"grant":{"id":3,"ttl":9}}`, `{"ttl":9}`, 0, 1),
		answer("put", `{"put":{"key":"x","value":"v","lease":3}}`, `{}`, 2, 2),
	}
	omitted := answer("range", keysOnly, kv(`["x","",2,2,1,0]`), 4, 2)
	for name, c := range map[string]struct {
		calls []call
		why   string
		named bool
	}{
		"alone": {[]call{omitted}, "has no other violation", true},
		"in a transaction that writes": {[]call{answer("txn", `{"txn":{"then":[`+keysOnly+`,{"delete":{"key":"x"}}]}}`,
			`{"succeeded":true,"all":[`+kv(`["x","",2,2,1,0]`)+`,{"count":1}]}`, 4, 3)}, "has no other violation", true},
		"before a wrong value": {
			[]call{omitted, answer("range", `{"range":{"key":"x"}}`, kv(`["x","w",2,2,1,3]`), 6, 2)}, "it has x = w", true,
		},
		"another lease":   {[]call{answer("range", keysOnly, kv(`["x","",2,2,1,4]`), 4, 2)}, "lease 4", false},
		"and the version": {[]call{answer("range", keysOnly, kv(`["x","",2,2,5,0]`), 4, 2)}, "version 5", false},
		"with the value":  {[]call{answer("range", `{"range":{"key":"x"}}`, kv(`["x","v",2,2,1,0]`), 4, 2)}, "lease 0", false},
	} {
		r := check(t, "kv", historyOf(t, slices.Concat(leased, c.calls)...))
		require.Equal(t, Invalid, r.Verdict, name)
		require.Contains(t, r.Why, c.why, name)
		named := slices.ContainsFunc(r.Findings, func(f Finding) bool { return f.Variant == "keys-only-without-lease" })
		require.Equal(t, c.named, named, "%s: %s", name, r.Why)
	}
	running := historyOf(t, append(leased, omitted)...)
	note(t, running, 6, history.Controller, history.FPhase, "", history.PhaseLoad)
	require.Equal(t, Unknown, check(t, "kv", running).Verdict, "it must not end a run that may find worse")
}
