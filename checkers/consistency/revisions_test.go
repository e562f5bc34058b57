package consistency

import (
	"encoding/json"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/checkers/checking"
	"github.com/sunder-dev/sunder/checkers/internal/checktest"
	"github.com/sunder-dev/sunder/checkers/internal/replay"
	"github.com/sunder-dev/sunder/harness/history"
)

// Tests how replay findings become results. Package replay tests the histories themselves.
func TestRevisions(t *testing.T) {
	put := func(value string, start, end int) checktest.Call {
		return checktest.Call{F: "put", Input: `{"put":{"key":"a","value":"` + value + `"}}`, Output: `{}`, Start: start, End: end, Kind: checktest.OK}
	}
	look := func(value string, mod, start, end int) checktest.Call {
		return checktest.Call{
			F: "range", Input: `{"range":{"key":"a"}}`, Start: start, End: end, Kind: checktest.OK,
			Output: `{"kvs":[["a","` + value + `",2,` + string(rune('0'+mod)) + `,` + string(rune('0'+mod-1)) + `,0]],"count":1}`,
		}
	}
	at := func(c checktest.Call, revision uint64) checktest.Call { c.Revision = revision; return c }
	good := checktest.HistoryOf(t, at(put("1", 0, 1), 2), at(look("1", 2, 2, 3), 2), at(put("2", 4, 5), 3), at(look("2", 3, 6, 7), 3))
	r := checktest.Check(t, "kv", good)
	require.Equal(t, checking.Valid, r.Verdict, r.Why)
	require.Equal(t, checking.Unknown, checktest.Check(t, "watch", good).Verdict)
	stale := checktest.Check(t, "kv", checktest.HistoryOf(t, at(put("1", 0, 1), 2), at(put("2", 4, 5), 3), at(look("1", 2, 6, 7), 2)))
	checktest.RequireResult(t, stale, checking.Invalid, "stale-read n1@5 !n1@7")
	require.Len(t, stale.Ops, 2)
	wrong := checktest.Check(t, "kv", checktest.HistoryOf(t, at(put("1", 0, 1), 2), at(look("7", 2, 6, 7), 2)))
	checktest.RequireResult(t, wrong, checking.Invalid, "wrong-answer/wrong-read n1@1 !n1@7; a = 1 (revision 2)")
	require.Equal(t, checking.Unknown, checktest.Check(t, "kv", checktest.HistoryOf(t, at(put("1", 0, 1), 2))).Verdict, "no change was observed")
	require.Equal(t, checking.Unknown, checktest.Check(t, "kv", checktest.HistoryOf(t, checktest.Write("a", 1, 0, 1))).Verdict)
}

// A premature progress notification does not stop a running test, because a worse violation may follow.
func TestEarlyProgressDoesNotStopTheRun(t *testing.T) {
	h := checktest.HistoryOf(t, checktest.Call{F: "put", Input: `{"put":{"key":"a","value":"1"}}`, Output: `{}`, Start: 0, End: 1, Kind: checktest.OK, Revision: 2},
		checktest.Call{
			F: "watch", Input: `{"watch":{"key":"a","from":9,"progress":true}}`, Start: 2, End: 5, Kind: checktest.OK,
			Output: `{"watched":{"created":2,"batches":[{"revision":2}]}}`,
		})
	require.Equal(t, checking.Invalid, checktest.Check(t, "watch", h).Verdict)
	checktest.AddNote(t, h, 6, history.Controller, history.FPhase, "", history.PhaseLoad)
	require.Empty(t, checktest.CheckLive(t, h, "watch"))
	require.Equal(t, checking.Invalid, checktest.Check(t, "watch", h).Verdict, "a killed run keeps the violation")
	checktest.AddNote(t, h, 7, history.Controller, history.FPhase, "", history.PhaseEnd)
	r := checktest.Check(t, "watch", h)
	checktest.RequireResult(t, r, checking.Invalid, "broken-watch/progress-before-start !n1@5")
}

// The replay knows no revision after 2, so it cannot tell that the notification is early until the event comes.
func TestAnEventAfterProgress(t *testing.T) {
	const current, former = "watch/broken-watch/event-after-progress", "watch/broken-watch/events-go-back"
	watched := func(created string) *history.History {
		return checktest.HistoryOf(t,
			checktest.Call{F: "put", Input: `{"put":{"key":"b","value":"1"}}`, Output: `{}`, Start: 0, End: 1, Kind: checktest.OK, Revision: 2},
			checktest.Call{
				F: "watch", Input: `{"watch":{"key":"a","progress":true}}`, Start: 2, End: 5, Kind: checktest.OK,
				Output: `{"watched":{"created":` + created + `,"batches":[{"revision":4},{"revision":4,"events":[[["a","1",4,4,1,0],0]]}]}}`,
			})
	}
	judge := func(h *history.History, o checking.Options) checking.Result {
		return o.Judge(t.Context(), "watch", Checkers()["watch"].New(checking.DefaultOptions(), ""), h)
	}
	require.Equal(t, []string{current}, checktest.Signatures(judge(watched("2"), checking.Options{}).Findings))
	require.Equal(t, []string{former}, checktest.Signatures(judge(watched("4"), checking.Options{}).Findings), "an old event")

	accepted := checking.Options{Accepted: []history.KnownBug{{Signatures: []string{former}, Tolerated: true}}}
	require.Equal(t, []string{current}, checktest.Signatures(judge(watched("2"), accepted).Tolerated))
}

// A busy machine explains a silent watch only if its member did not answer other clients meanwhile.
func TestSilentWatchOnAStarvedMachine(t *testing.T) {
	for readsUntil, want := range map[int]checking.Verdict{0: checking.Unknown, 4000: checking.Unknown, 10000: checking.Invalid} {
		calls := []checktest.Call{
			{F: "watch", Input: `{"watch":{"key":"a","from":1}}`, Output: `{"watched":{"created":1}}`, Start: 0, End: 10000, Kind: checktest.OK},
			{F: "put", Input: `{"put":{"key":"a","value":"1"}}`, Output: `{}`, Start: 1, End: 2, Kind: checktest.OK, Revision: 2},
		}
		for at := 10; at < readsUntil; at += 500 {
			calls = append(calls, checktest.Call{F: "range", Input: `{"range":{"key":"b"}}`, Output: `{}`, Start: at, End: at + 1, Kind: checktest.OK, Revision: 2})
		}
		h := checktest.HistoryOf(t, calls...)
		h.Notes().Machine = &history.Machine{Ours: 0.4, Others: 0.6}
		r := checktest.Check(t, "watch", h)
		require.Equal(t, want, r.Verdict, r.Why)
		require.Contains(t, r.Why, "did not receive the event")
	}
}

// A client that does not run for 7 s receives its event late, although the nodes had enough CPU time.
func TestLateWatchOnAStalledMachine(t *testing.T) {
	const late = `{"watched":{"created":1,"batches":[{"revision":2,"after_ns":7100000000,` +
		`"events":[[["a","1",2,2,1,0],0]]}]}}`
	for stall, want := range map[time.Duration]checking.Verdict{0: checking.Invalid, 7 * time.Second: checking.Unknown} {
		h := checktest.HistoryOf(t,
			checktest.Call{F: "watch", Input: `{"watch":{"key":"a","from":1}}`, Output: late, End: 10000, Kind: checktest.OK},
			checktest.Call{F: "put", Input: `{"put":{"key":"a","value":"1"}}`, Output: `{}`, Start: 1, End: 2, Kind: checktest.OK, Revision: 2},
		)
		h.Notes().Machine = &history.Machine{LateMax: stall}
		h.Notes().Recovery = &history.Recovery{Served: true, CPUWait: new(0.1)}
		r := checktest.Check(t, "watch", h)
		require.Equal(t, want, r.Verdict, r.Why)
		require.Contains(t, r.Why, "had to wait until")
	}
}

func TestReplayCacheNeedsTheSameTolerance(t *testing.T) {
	put := checktest.Call{F: "put", Input: `{"put":{"key":"a","value":"1"}}`, Output: `{}`, End: 1, Kind: checktest.OK, Revision: 2}
	h := checktest.HistoryOf(t, put)
	accepting := checking.Options{Accepted: []history.KnownBug{
		{Signatures: []string{"kv/wrong-answer/early-expiry-of-reused-id"}, Tolerated: true},
	}}
	for _, c := range []struct {
		options checking.Options
		reused  bool
	}{{accepting, true}, {checking.Options{}, false}} {
		cached := &replay.Replay{}
		s := &replayCache{
			of: h, events: h.Len(), replay: cached, unproved: []*replay.Finding{{Variant: "early-expiry-of-reused-id"}},
		}
		r, err := s.take(t.Context(), h, c.options)
		require.NoError(t, err)
		require.Equal(t, c.reused, r == cached)
	}
}

// A cached replay is not reused for another history, or for the same one after it has grown.
func TestReplayCacheIsPerHistory(t *testing.T) {
	put := checktest.Call{F: "put", Input: `{"put":{"key":"a","value":"1"}}`, Output: `{}`, Start: 0, End: 1, Kind: checktest.OK, Revision: 2}
	s := &replayCache{}
	take := func(h *history.History) *replay.Replay {
		r, err := s.take(t.Context(), h, checking.Options{})
		require.NoError(t, err)
		return r
	}
	h := checktest.HistoryOf(t, put)
	first := take(h)
	require.Same(t, first, take(h))
	require.NotSame(t, first, take(h), "it was taken away")
	require.NotSame(t, take(h), take(checktest.HistoryOf(t, put)))

	whole := take(h)
	require.Equal(t, 1, whole.Counts.Calls)
	require.NoError(t, h.Append(history.Event{At: checktest.Millis(2), Process: 9, Kind: history.Invoke, F: "range", Node: "n1",
		Value: json.RawMessage(`{"range":{"key":"a"}}`)}))
	require.Equal(t, 2, take(h).Counts.Calls)
}

// A tolerated early expiry leaves the verdict valid, because everything else is checked.
func TestToleratedExpiryInHandover(t *testing.T) {
	answer := func(f, ask, tell string, at int, revision uint64) checktest.Call {
		return checktest.Call{F: f, Input: ask, Output: tell, Start: at, End: at + 1, Kind: checktest.OK, Revision: revision}
	}
	const signature = "kv/wrong-answer/early-expiry-in-handover"
	early := []checktest.Call{
		answer("grant", `{"grant":{"id":3,"ttl":9}}`, `{"ttl":9}`, 0, 1),
		answer("put", `{"put":{"key":"x","value":"v"}}`, `{}`, 2, 2),
		answer("range", `{"range":{"key":"x"}}`, `{"kvs":[["x","v",2,2,1,0]],"count":1}`, 4, 2),
		answer("keepalive", `{"keepalive":{"id":3}}`, `{"ttl":9}`, 5000, 0),
		{F: "revoke", Input: `{"revoke":{"id":3}}`, Start: 9006, End: 9007, Kind: history.Fail, Err: history.NoLease},
	}
	for name, c := range map[string]struct {
		more    []checktest.Call
		verdict checking.Verdict
		counted []string
	}{
		"alone":        {nil, checking.Valid, nil},
		"a wrong read": {[]checktest.Call{answer("range", `{"range":{"key":"x"}}`, `{}`, 9008, 2)}, checking.Invalid, []string{"kv/wrong-answer/wrong-read"}},
	} {
		h, calls := &history.History{}, checktest.HistoryOf(t, slices.Concat(early, c.more)...)
		checktest.AddNote(t, h, 0, history.Controller, history.FTest, "", history.Test{Nodes: []string{"n1", "n2"}})
		checktest.AddNote(t, h, 0, history.Controller, history.FPhase, "", history.PhaseLoad)
		checktest.AddNote(t, h, 0, history.Observer, history.FClaim, "n1", history.Claim{Term: 1, Source: "log"})
		checktest.AddNote(t, h, 0, history.Observer, history.FClaim, "n2", history.Claim{Term: 2, Source: "log"})
		for i := range calls.Len() {
			require.NoError(t, h.Append(calls.Event(i)))
		}
		checktest.AddNote(t, h, 9012, history.Controller, history.FPhase, "", history.PhaseEnd)
		results, err := checktest.BuiltIn().Run(t.Context(), h, []string{"kv"},
			checking.Options{Accepted: []history.KnownBug{{Signatures: []string{signature}, Tolerated: true}}})
		require.NoError(t, err)
		require.Equal(t, checking.Invalid, results[0].Verdict, name)
		require.Equal(t, checking.LeasesAndLocks, results[0].Tolerated[0].Subject, name)
		require.Equal(t, c.verdict, results[0].Counted().Verdict, "%s: %s", name, results[0].Why)
		require.Equal(t, c.counted, checktest.Signatures(results[0].Counted().Findings), name)
		require.Equal(t, []string{signature}, checktest.Signatures(results[0].Tolerated), name)
	}
}

// etcd 3.7 omits leases from keys-only ranges. That is reported by name, and hides no other violation.
func TestKeysOnlyWithoutLeases(t *testing.T) {
	answer := func(f, ask, tell string, at int, revision uint64) checktest.Call {
		return checktest.Call{F: f, Input: ask, Output: tell, Start: at, End: at + 1, Kind: checktest.OK, Revision: revision}
	}
	const keysOnly = `{"range":{"key":"x","keys_only":true}}`
	kv := func(kv string) string { return `{"kvs":[` + kv + `],"count":1}` }
	leased := []checktest.Call{
		answer("grant", `{"grant":{"id":3,"ttl":9}}`, `{"ttl":9}`, 0, 1),
		answer("put", `{"put":{"key":"x","value":"v","lease":3}}`, `{}`, 2, 2),
	}
	omitted := answer("range", keysOnly, kv(`["x","",2,2,1,0]`), 4, 2)
	for name, c := range map[string]struct {
		calls []checktest.Call
		why   string
		named bool
	}{
		"alone": {[]checktest.Call{omitted}, "has no other violation", true},
		"in a transaction that writes": {[]checktest.Call{answer("txn", `{"txn":{"then":[`+keysOnly+`,{"delete":{"key":"x"}}]}}`,
			`{"succeeded":true,"all":[`+kv(`["x","",2,2,1,0]`)+`,{"count":1}]}`, 4, 3)}, "has no other violation", true},
		"before a wrong value": {
			[]checktest.Call{omitted, answer("range", `{"range":{"key":"x"}}`, kv(`["x","w",2,2,1,3]`), 6, 2)}, "it has x = w", true,
		},
		"another lease":   {[]checktest.Call{answer("range", keysOnly, kv(`["x","",2,2,1,4]`), 4, 2)}, "lease 4", false},
		"and the version": {[]checktest.Call{answer("range", keysOnly, kv(`["x","",2,2,5,0]`), 4, 2)}, "version 5", false},
		"with the value":  {[]checktest.Call{answer("range", `{"range":{"key":"x"}}`, kv(`["x","v",2,2,1,0]`), 4, 2)}, "lease 0", false},
	} {
		r := checktest.Check(t, "kv", checktest.HistoryOf(t, slices.Concat(leased, c.calls)...))
		require.Equal(t, checking.Invalid, r.Verdict, name)
		require.Contains(t, r.Why, c.why, name)
		named := slices.ContainsFunc(r.Findings, func(f checking.Finding) bool { return f.Variant == "keys-only-without-lease" })
		require.Equal(t, c.named, named, "%s: %s", name, r.Why)
	}
	running := checktest.HistoryOf(t, append(leased, omitted)...)
	live := revisions{checking.Options{Live: true}.WithDefaults(), &replayCache{}}
	require.Equal(t, checking.Unknown, live.Check(t.Context(), running).Verdict,
		"it must not end a run that may find worse")
}

func TestAResultSaysWhetherItsFindingIsProved(t *testing.T) {
	for _, unproved := range []bool{false, true} {
		r := contradictionResult(&history.History{}, checking.WrongAnswer, &replay.Finding{Unproved: unproved}, 0, "")
		require.Equal(t, unproved, r.Findings[0].Unproved)
	}
}
