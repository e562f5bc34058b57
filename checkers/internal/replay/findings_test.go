package replay

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/history/mvcc"
)

func answering(c Call, r mvcc.Result) Call { c.Result = r; return c }

func then(ops ...mvcc.Op) mvcc.Op { return mvcc.Op{Txn: &mvcc.Txn{Then: ops}} }

// untaken is a transaction without comparisons that has some operations in its else branch.
func untaken(ops ...mvcc.Op) mvcc.Op { return mvcc.Op{Txn: &mvcc.Txn{Else: ops}} }

func variantsOf(all []*Finding) (variants []string) {
	for _, f := range all {
		variants = append(variants, f.Variant)
	}
	return variants
}

// Each planted bug gives its own variant, alone and after all bugs that etcd's list tolerates.
func TestVariants(t *testing.T) {
	const s = time.Second
	lease := func(id int64) *mvcc.Lease { return &mvcc.Lease{ID: id, TTL: 5, Keys: true} }
	set := func(key, value string, lease int64) mvcc.Op {
		return mvcc.Op{Put: &mvcc.Put{Key: key, Value: value, Lease: lease}}
	}
	del := func(key, end string) mvcc.Op {
		return mvcc.Op{Delete: &mvcc.Delete{Key: key, End: end}}
	}
	readAt := func(revision int64) mvcc.Op {
		return mvcc.Op{Range: &mvcc.Range{Key: "a", Revision: revision}}
	}
	a, b, c := mvcc.KV{Key: "a", Value: "3", Create: 2, Mod: 2, Version: 1, Lease: 2},
		mvcc.KV{Key: "b", Value: "2", Create: 3, Mod: 3, Version: 1}, mvcc.KV{Key: "c", Value: "1", Create: 4, Mod: 4, Version: 1}
	sorted := func(defaultOrder bool, first mvcc.KV, at time.Duration) Call {
		q := &mvcc.Range{Key: "a", End: "d", Sort: mvcc.ByValue, DefaultOrder: defaultOrder, Limit: 1}
		return answering(accepted(mvcc.Op{Range: q}, 4, at), mvcc.Result{KVs: mvcc.KVs{first}, Count: 3, More: true})
	}
	held := mvcc.Result{Succeeded: true}
	one := func(kv mvcc.KV) mvcc.Result { return mvcc.Result{KVs: mvcc.KVs{kv}, Count: 1} }
	timeToLive := func(granted int64, keys ...string) Call {
		return answering(accepted(mvcc.Op{TimeToLive: lease(2)}, 0, 4*s), mvcc.Result{TTL: 1, Granted: granted, Keys: keys})
	}
	timeLeft := func(seconds int64) Call {
		call := timeToLive(5, "a")
		call.Result.TTL = seconds
		return call
	}
	brief := &mvcc.Lease{ID: 1, TTL: 2}
	legal := []Call{
		answering(accepted(mvcc.Op{Grant: brief}, 1, 0), mvcc.Result{TTL: 2}), accepted(mvcc.Op{Grant: lease(2)}, 1, 0),
		answering(accepted(mvcc.Op{KeepAlive: brief}, 0, s), mvcc.Result{TTL: 2}), // only the old leader learns of it
		accepted(set("a", "3", 2), 2, s/10), put("b", "2", 3, 2*s/10), put("c", "1", 4, 3*s/10), read("b", "2", 3, 4, 4*s+s/2),
	}
	run := handover(-s, 2*s) // the new leader's timer runs out at 2 s
	tolerated := map[string]Call{
		earlyInHandover:         refusal(mvcc.Op{Revoke: lease(1)}, history.NoLease, 2*s),
		limitBeforeSort:         sorted(true, b, s),
		negativeRevisionRefused: refusal(then(readAt(-1)), history.Compacted, s),
		putInOpenEndedDelete:    answering(accepted(untaken(del("a", "\x00"), set("b", "", 0)), 4, s), held),
		putBeforeNestedDelete:   answering(accepted(untaken(then(set("b", "", 0)), then(del("b", ""))), 4, s), held),
		keysOnlyWithoutLease: answering(accepted(mvcc.Op{Range: &mvcc.Range{Key: "a", KeysOnly: true}}, 4, s),
			one(mvcc.KV{Key: "a", Create: 2, Mod: 2, Version: 1})),
	}
	var known []Call
	for variant, call := range tolerated {
		r := replay(t.Context(), append(slices.Clone(legal), call), run)
		require.Equal(t, []string{variant}, variantsOf(r.Findings))
		require.True(t, r.Findings[0].Passed, variant)
		require.Empty(t, r.AnsweredRightly, variant)
		known = append(known, call)

		again := call
		again.Begin += s / 10
		again.End += s / 10
		r = replay(t.Context(), append(slices.Clone(legal), call, again), run)
		if variant != earlyInHandover { // the lease has ended only once
			require.Equal(t, 1, r.Findings[0].Repeats, variant)
		}
	}
	compacted := accepted(mvcc.Op{Compact: 2}, 4, s/2)
	for variant, call := range map[string]Call{
		limitBeforeSort:         sorted(true, c, s),
		negativeRevisionRefused: answering(accepted(then(readAt(-1)), 4, 2*s), mvcc.Result{Succeeded: true, All: []mvcc.Result{one(a)}}),
		putInOpenEndedDelete:    refusal(untaken(del("a", "\x00"), set("b", "", 0)), mvcc.DuplicateKey, s),
		putBeforeNestedDelete:   refusal(untaken(then(set("b", "", 0)), then(del("b", ""))), mvcc.DuplicateKey, s),
		keysOnlyWithoutLease: answering(accepted(mvcc.Op{Range: &mvcc.Range{Key: "a", KeysOnly: true}}, 4, s),
			one(mvcc.KV{Key: "a", Create: 2, Mod: 2, Version: 1, Lease: 2})),
	} {
		r := replay(t.Context(), append(slices.Clone(legal), compacted, call), run)
		require.Empty(t, r.Findings, variant)
		require.Equal(t, []string{variant}, r.AnsweredRightly)
	}
	for _, tt := range []struct {
		name  string
		calls []Call
		want  string
	}{
		{"the right first key", []Call{sorted(true, c, 4*s)}, ""},
		{"another first key", []Call{sorted(true, a, 4*s)}, wrongRead},
		{"limited too soon in spite of an order", []Call{sorted(false, b, 4*s)}, wrongRead},
		{"a read in a transaction", []Call{answering(accepted(then(readAt(0), set("d", "", 0)), 5, 5*s),
			mvcc.Result{Succeeded: true, All: []mvcc.Result{{}, {}}})}, wrongRead},
		{"the past in a transaction", []Call{answering(accepted(then(del("a", ""), readAt(4)), 5, 5*s),
			mvcc.Result{Succeeded: true, All: []mvcc.Result{{Count: 1}, one(a)}})}, ""},
		{"the present for the past", []Call{answering(accepted(then(readAt(1)), 4, 4*s),
			mvcc.Result{Succeeded: true, All: []mvcc.Result{one(a)}})}, wrongRead},
		{"a transaction's own revision", []Call{answering(accepted(then(del("a", ""), readAt(5)), 5, 5*s),
			mvcc.Result{Succeeded: true, All: []mvcc.Result{{Count: 1}, {}}})}, futureRead},
		{"the compacted past in a transaction", []Call{accepted(mvcc.Op{Compact: 3}, 4, 3*s), answering(accepted(then(readAt(2)), 4, 4*s),
			mvcc.Result{Succeeded: true, All: []mvcc.Result{one(a)}})}, compactionIgnored},
		{"a delete that misses its key", []Call{accepted(del("b", ""), 4, 4*s)}, wrongWrite},
		{"one revision twice", []Call{put("d", "1", 5, 5*s), put("e", "1", 5, 5*s)}, revisionMadeTwice},
		{"a revision from nowhere", []Call{read("b", "2", 3, 5, 4*s+3*s/4)}, revisionUnexplained},
		{"two puts of a key", []Call{answering(accepted(untaken(del("a", "\x00"), set("b", "", 0), set("b", "", 0)), 4, s), held)}, "accepted-duplicate-key"},
		{"a delete before a nested put", []Call{answering(accepted(untaken(then(del("b", "")), then(set("b", "", 0))), 4, s), held)}, "accepted-duplicate-key"},
		{"an empty key", []Call{accepted(del("", ""), 4, 4*s)}, "accepted-empty-key"},
		{"a flaw", []Call{refusal(del("", ""), mvcc.EmptyKey, 4*s)}, ""},
		{"no such flaw", []Call{refusal(del("a", ""), mvcc.EmptyKey, 4*s)}, "refused-empty-key"},
		{"a missing lease", []Call{refusal(then(set("a", "", 9)), history.NoLease, 4*s)}, ""},
		{"in the other branch", []Call{refusal(untaken(set("a", "", 9)), history.NoLease, 4*s)}, "refused-no-lease"},
		{"a negative revision outside a transaction", []Call{refusal(readAt(-1), history.Compacted, 4*s)}, "refused-compacted"},
		{"compacted by no client", []Call{refusal(then(readAt(2)), history.Compacted, 4*s)}, "refused-compacted"},
		{"a refused put", []Call{refusal(set("d", "9", 9), history.NoLease, 5*s), read("d", "9", 5, 5, 6*s)}, refusedWriteApplied},
		{"a refused transaction", []Call{refusal(then(readAt(99), set("d", "9", 0)), history.FutureRevision, 5*s), read("d", "9", 5, 5, 6*s)}, refusedTxnApplied},
		{"a lease that ends early later", []Call{accepted(mvcc.Op{Grant: lease(1)}, 4, 11*s), refusal(mvcc.Op{Revoke: lease(1)}, history.NoLease, 12*s)}, earlyExpiry},
		{"a lease that was never granted", []Call{accepted(mvcc.Op{KeepAlive: lease(9)}, 0, 4*s)}, wrongLeaseState},
		{"the time to live", []Call{timeToLive(5, "a")}, ""},
		{"another TTL", []Call{timeToLive(6, "a")}, wrongTTL},
		{"an extension by a new leader", []Call{timeLeft(5 + 3600)}, ""},
		{"too much time left", []Call{timeLeft(6 + 3600)}, remainingTooLong},
		{"a key too few", []Call{timeToLive(5)}, wrongLeaseKeys},
		{"a key too many", []Call{timeToLive(5, "a", "b")}, wrongLeaseKeys},
	} {
		t.Run(tt.name, func(t *testing.T) {
			for _, before := range [][]Call{nil, known} {
				calls := slices.Concat(legal, before, tt.calls)
				for i := range calls {
					calls[i].Index = i
				}
				got := slices.DeleteFunc(variantsOf(replay(t.Context(), calls, run).Findings), func(variant string) bool {
					_, ok := tolerated[variant]
					return ok
				})
				require.Equal(t, tt.want, strings.Join(got, " "), "after %d tolerated findings", len(before))
			}
		})
	}
}

// A wrong read does not stop the replay: later answers and watches are still checked.
func TestReplayContinuesAfterWrongRead(t *testing.T) {
	const s = time.Second
	r := replayOf(t, []Call{put("a", "1", 2, 0), read("a", "7", 2, 2, s), put("b", "1", 3, 2*s), accepted(mvcc.Op{KeepAlive: &mvcc.Lease{ID: 1}}, 0, 3*s)})
	require.Equal(t, []string{wrongRead, wrongLeaseState}, variantsOf(r.Findings))
	require.True(t, r.Findings[0].Passed)
	require.Len(t, r.Changes, 2)
}

func TestWatchVariants(t *testing.T) {
	const s = time.Second
	calls := []Call{
		put("a", "1", 2, 0), put("b", "1", 3, s),
		answering(accepted(mvcc.Op{Delete: &mvcc.Delete{Key: "a"}}, 4, 2*s), mvcc.Result{Count: 1}),
		put("c", "1", 5, 3*s), put("d", "1", 6, 4*s),
	}
	changes := replayOf(t, calls).Changes
	for _, tt := range []struct {
		name          string
		from, compact int64
		sent          []int64 // revisions; a negative one is a progress notification
		late          int
		want          string
	}{
		{"all", 2, 4, []int64{2, 3, 4, 5, -5}, 0, ""},
		{"progress before an event", 2, 4, []int64{2, 3, -4, 4}, 0, progressAhead},
		{"progress at the end", 2, 0, []int64{2, -4}, 0, progressAhead},
		{"an older event", 2, 0, []int64{2, 3, 2}, 0, eventsGoBack},
		{"the last event again", 2, 0, []int64{2, 3, 3}, 0, eventsGoBack},
		{"an event below the progress", 2, 0, []int64{2, 3, -3, 2}, 0, eventsGoBack},
		{"an event before the start", 5, 0, []int64{3}, 0, eventBeforeStart},
		{"a gap below a compaction", 2, 5, []int64{2, 5}, 0, eventsCompacted},
		{"the same behind progress", 2, 5, []int64{2, -4, 5}, 0, eventsCompacted},
		{"a gap that reaches above it", 2, 3, []int64{2, 5}, 0, string(Reliable)},
		{"a gap without one", 2, 0, []int64{2, 3, 5}, 0, string(Reliable)},
		{"the delete at a compaction", 2, 4, []int64{2, 3, 5}, 0, deleteCompacted},
		{"the delete at the start", 4, 4, []int64{5}, 0, deleteAtStart},
		{"the same, shown by progress", 4, 4, []int64{-4}, 0, deleteAtStart},
		{"a put at the start", 5, 5, []int64{6}, 0, string(Resumable)},
		{"an event after the cancellation", 2, 0, []int64{2}, 1, eventAfterCancel},
	} {
		t.Run(tt.name, func(t *testing.T) {
			sent := &mvcc.Watched{Created: 1, Late: tt.late}
			for _, revision := range tt.sent {
				b := mvcc.Batch{Revision: max(revision, -revision)}
				if revision > 0 {
					b.Events = slices.Clone(changes[revision-firstRevision-1].Events)
				}
				sent.Batches = append(sent.Batches, b)
			}
			watch := mvcc.Op{Watch: &mvcc.Watch{Key: "a", End: "z", From: tt.from, Prev: true}}
			all := append(slices.Clone(calls), answering(accepted(watch, 0, 6*s), mvcc.Result{Watched: sent}))
			if tt.compact > 0 {
				all = append(all, accepted(mvcc.Op{Compact: tt.compact}, 6, 5*s))
			}
			r := replayOf(t, all)
			r.Watches()
			require.Equal(t, tt.want, strings.Join(variantsOf(r.Breaks), " "))
		})
	}
}

// The leader's revoke of an expired lease can end its successor. Long before or after that expiry, it cannot.
func TestAReusedLeaseID(t *testing.T) {
	const s = time.Second
	grant, revoke := mvcc.Op{Grant: &mvcc.Lease{ID: 1, TTL: 5}}, mvcc.Op{Revoke: &mvcc.Lease{ID: 1}}
	for _, c := range []struct {
		revoked, granted time.Duration
		want             string
	}{{6 * s, 7 * s, earlyAfterReuse}, {3 * s, 9 * s / 2, earlyAfterReuse}, {s, 2 * s, earlyExpiry}, {6 * s, 20 * s, earlyExpiry}} {
		r := replay(t.Context(), []Call{
			accepted(grant, 1, 0), accepted(revoke, 1, c.revoked), accepted(grant, 1, c.granted),
			refusal(revoke, history.NoLease, c.granted+s),
		}, conditions{})
		require.Equal(t, []string{c.want}, variantsOf(r.Findings))
		require.Equal(t, c.want == earlyAfterReuse, r.Findings[0].Passed)
	}
}

func TestAnExpiryDuringARenewal(t *testing.T) {
	const s, ms = time.Second, time.Millisecond
	lease := &mvcc.Lease{ID: 1, TTL: 5}
	short := accepted(mvcc.Op{Grant: &mvcc.Lease{ID: 1, TTL: 2}}, 1, 0)
	short.Result.TTL = 2
	reused := []Call{short, accepted(mvcc.Op{Revoke: lease}, 1, s)}
	keep := func(at time.Duration) Call {
		c := accepted(mvcc.Op{KeepAlive: lease}, 0, at-10*ms)
		c.End = at + 20*ms
		return c
	}
	gone := func(at time.Duration) Call { return read("a", "", 0, 3, at) }
	for name, c := range map[string]struct {
		before, after []Call
		want          string
	}{
		"it is due":                {nil, []Call{keep(25 * s), gone(25500 * ms)}, earlyDuringRenewal},
		"the keys outlast it":      {nil, []Call{keep(25 * s), read("b", "", 0, 2, 25100*ms), gone(25500 * ms)}, earlyDuringRenewal},
		"its ID had a shorter TTL": {reused, []Call{keep(25 * s), gone(25500 * ms)}, earlyDuringRenewal},
		"it is not due":            {nil, []Call{keep(22 * s), gone(25500 * ms)}, earlyExpiry},
		"only that TTL is over":    {reused, []Call{keep(22 * s), gone(25500 * ms)}, earlyExpiry},
		"it was gone before":       {nil, []Call{gone(25100 * ms), keep(25500 * ms)}, wrongLeaseState},
	} {
		attach := mvcc.Op{Put: &mvcc.Put{Key: "a", Value: "1", Lease: 1}}
		calls := slices.Concat(c.before, []Call{accepted(mvcc.Op{Grant: lease}, 1, 20*s), accepted(attach, 2, 21*s)}, c.after)
		for i := range calls {
			calls[i].Index = i
		}
		r := replay(t.Context(), calls, conditionsOf(&history.Notes{
			Test:   &history.Test{Target: "etcd@v3.6.16"},
			Faults: []history.Fault{{Began: 20 * s, Healed: 26 * s, Impact: history.Impact{Held: true}}},
		}))
		require.Equal(t, c.want, r.Found.Variant, "%s: %s", name, r.Found.Why)
	}
}

func TestLongestExtensionOfALease(t *testing.T) {
	fast := conditions{test: &history.Test{Speed: 5, Timing: &history.Timing{Election: 300 * time.Millisecond}}}
	require.EqualValues(t, 3, fast.longestExtension(10), "the election timeout is 1.5 s on the members' clocks")
	require.EqualValues(t, 5, fast.longestExtension(1500))
}

const (
	earlyAfterReuse    = "early-expiry-of-reused-id"
	earlyDuringRenewal = "early-expiry-during-renewal"
)
