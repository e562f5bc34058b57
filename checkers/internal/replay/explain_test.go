package replay

import (
	"cmp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/checkers/internal/checktest"
	"github.com/sunder-dev/sunder/checkers/internal/excuse"
	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/history/mvcc"
)

// accepted is a call that took a millisecond and succeeded. Lease calls are answered with a TTL of 5 s.
func accepted(op mvcc.Op, revision int64, at time.Duration) Call {
	c := Call{Node: "n1", Begin: at, End: at + time.Millisecond, Kind: history.OK, Op: op, Revision: revision}
	if op.Grant != nil || op.KeepAlive != nil {
		c.Result.TTL = 5
	}
	return c
}

func refusal(op mvcc.Op, reason string, at time.Duration) Call {
	return Call{Node: "n1", Begin: at, End: at + time.Millisecond, Kind: history.Fail, Op: op, Err: reason}
}

func indeterminate(op mvcc.Op, at time.Duration) Call {
	return Call{Node: "n1", Begin: at, End: history.Never, Kind: history.Info, Op: op}
}

// The mutation tests compare verdicts. These cases check the explanations, and the conditions that the oracle lacks.
func TestLeasesCompactionsAndRefusals(t *testing.T) {
	const s = time.Second
	lease := &mvcc.Lease{ID: 1, TTL: 5}
	grant, keepAlive, revoke := mvcc.Op{Grant: lease}, mvcc.Op{KeepAlive: lease}, mvcc.Op{Revoke: lease}
	attach := mvcc.Op{Put: &mvcc.Put{Key: "a", Value: "1", Lease: 1}}
	keep := mvcc.Op{Put: &mvcc.Put{Key: "a", KeepValue: true}}
	readAt := func(revision int64) mvcc.Op {
		return mvcc.Op{Range: &mvcc.Range{Key: "b", Revision: revision}}
	}
	serializable := readAt(2)
	serializable.Range.Serializable = true
	leased := func(more ...Call) []Call {
		return append([]Call{accepted(grant, 1, 0), accepted(attach, 2, s)}, more...)
	}
	written := func(more ...Call) []Call { return append([]Call{put("a", "1", 2, 0), put("a", "2", 3, s)}, more...) }
	vanished := leased(accepted(keepAlive, 0, 4*s), read("a", "", 0, 3, 6*s))
	revived := leased(accepted(revoke, 3, 2*s), accepted(keepAlive, 0, 3*s))
	compacted := written(refusal(readAt(2), history.Compacted, 3*s))
	election := handover(2*s, 7*s)
	fault := func(at time.Duration, impact history.Impact) conditions {
		return conditions{faults: []history.Fault{{Began: at, InForce: at, Healing: at, Healed: at, Impact: impact}}}
	}
	// Indeterminate grants, each of which can explain one revoke.
	regranted := func(grants, revokes int) (calls []Call) {
		calls = slices.Repeat([]Call{indeterminate(grant, 0)}, grants)
		for i := range revokes {
			calls = append(calls, accepted(revoke, 1, time.Duration(i+1)*s))
		}
		return calls
	}
	for _, c := range []struct {
		name  string
		calls []Call
		run   conditions
		want  string
	}{
		{name: "never granted", calls: []Call{accepted(attach, 2, s)}, want: "wrong-lease-state 1s; not been granted"},
		{name: "an indeterminate grant", calls: []Call{indeterminate(grant, 0), accepted(attach, 2, s)}},
		{name: "many indeterminate grants", calls: regranted(2*fewGrants, 2*fewGrants)},
		{name: "one too few of them", calls: regranted(2*fewGrants, 2*fewGrants+1), want: "wrong-lease-state 8s 9s; had ended"},
		{name: "renewed after a revoke", calls: revived, want: "wrong-lease-state 2s 3s; had ended"},
		{name: "renewed by a deposed leader", calls: revived, run: election},
		{name: "gone after a renewal", calls: vanished, want: "early-expiry 4s 6s; 2.999 s"},
		{name: "gone after an election", calls: vanished, run: election, want: "early-expiry-in-handover 4s 6s"},
		{name: "gone under a clock fault", calls: vanished, run: fault(5*s, history.Impact{Clock: []string{"n1"}})},
		{name: "gone after a clock fault was healed", calls: vanished, run: fault(3*s, history.Impact{Clock: []string{"n1"}}), want: "wrong-lease-state 4s"},
		{name: "gone before a clock fault", calls: vanished, run: fault(7*s, history.Impact{Clock: []string{"n1"}}), want: "early-expiry 4s 6s"},
		{name: "not found", calls: leased(refusal(keepAlive, history.Gone, 3*s)), want: "early-expiry 0s 3s; 1.999 s"},
		{name: "not found by a deposed leader", calls: leased(refusal(keepAlive, history.Gone, 3*s)), run: election},
		{name: "a revoke goes through the log", calls: leased(refusal(revoke, history.NoLease, 3*s)), run: election, want: "early-expiry 0s 3s"},
		{name: "not found, and its key stays", calls: leased(refusal(attach, history.NoLease, 8*s), put("b", "1", 3, 9*s)),
			want: "wrong-lease-state 0s 8s; still existed"},
		{name: "an absurd revision", calls: []Call{accepted(grant, 1<<50, 0)}, want: "revision-unexplained 0s"},
		{name: "a revocation deletes a key that has left its lease", want: `revision-unexplained 4s; n1 answered "revoke lease 1"`,
			calls: leased(put("a", "2", 3, 2*s), accepted(revoke, 4, 4*s))},
		{name: "no key", calls: written(refusal(keep, history.NoKey, 2*s)), want: "refused-no-key 0s 2s"},
		{name: "no key after a change that no answer shows", calls: written(
			indeterminate(mvcc.Op{Delete: &mvcc.Delete{Span: mvcc.Span{Key: "a"}}}, s), refusal(keep, history.NoKey, 2*s))},
		{name: "no key after an expiry that no answer shows", calls: leased(refusal(keep, history.NoKey, 6*s))},
		{name: "a reason that does not apply", calls: written(refusal(readAt(2), history.NoLease, 2*s)), want: "refused-no-lease 2s"},
		{name: "an error that is no refusal", calls: written(refusal(readAt(2), "connection refused", 2*s))},
		{name: "compacted by nothing", calls: compacted, want: "refused-compacted 3s; to revision 3"},
		{name: "compacted by a fault", calls: compacted, run: fault(2*s, history.Impact{Past: true})},
		{name: "compacted before the fault", calls: compacted, run: fault(4*s, history.Impact{Past: true}), want: "refused-compacted 3s"},
		{name: "compacted automatically", calls: compacted, run: conditions{autoCompaction: autoCompactionOn}},
		{name: "perhaps compacted automatically", calls: compacted, run: conditions{autoCompaction: autoCompactionUnknown}},
		{name: "an automatic compaction is undone", calls: append(slices.Clone(compacted), accepted(readAt(2), 3, 4*s)),
			run: conditions{autoCompaction: autoCompactionOn}, want: "compaction-ignored 3s 4s; to revision 3"},
		{name: "a member that lags serves the past",
			calls: written(accepted(mvcc.Op{Compact: 3}, 3, 2*s), accepted(serializable, 3, 3*s))},
	} {
		t.Run(c.name, func(t *testing.T) {
			for i := range c.calls {
				c.calls[i].Index = i
			}
			r := replay(t.Context(), c.calls, c.run)
			require.Empty(t, r.Undecided)
			if c.want == "" {
				require.Nil(t, r.Found)
				return
			}
			require.NotNil(t, r.Found)
			requireFinding(t, c.want, r.Found)
			require.Subset(t, c.calls, r.Found.Calls)
		})
	}
}

// These histories are too long for the oracle, and have enough indeterminate calls for candidate states to be merged.
func TestLongLegalHistories(t *testing.T) {
	for seed := range *mutations / 50 {
		g := generate(seed, 120, 2, 0.1+0.1*float64(seed%4))
		why := cmp.Or(g.replay(t).Found, &Finding{}).Why
		require.Empty(t, why, "seed %d", seed)
	}
}

func TestAutoCompactionOf(t *testing.T) {
	etcd := func(options map[string]string) *history.Test {
		return &history.Test{Target: "etcd@v3.6.16", Options: options}
	}
	plain := map[string]string{"target-flag": "snapshot-count=100"}
	declared := func(traits map[history.Trait]bool) *history.Test {
		return &history.Test{Target: "kine", Options: plain, Traits: traits}
	}
	for name, c := range map[string]struct {
		test *history.Test
		want autoCompaction
	}{
		"no run":               {nil, autoCompactionOff},
		"other flags":          {etcd(plain), autoCompactionOff},
		"the flag":             {etcd(map[string]string{"target-flag": "auto-compaction-retention=1s"}), autoCompactionOn},
		"a configuration file": {etcd(map[string]string{"target-flag": "config-file=e.yaml"}), autoCompactionUnknown},
		"another program":      {etcd(map[string]string{"target-flag": "", "program": "./etcd"}), autoCompactionUnknown},
		"no recorded options":  {etcd(nil), autoCompactionUnknown},
		"another store":        {&history.Test{Target: "kine", Options: plain}, autoCompactionUnknown},
		"declared off":         {declared(map[history.Trait]bool{history.KnownSettings: true}), autoCompactionOff},
		"declared on":          {declared(map[history.Trait]bool{history.AutoCompaction: true}), autoCompactionOn},
		"earlier traits":       {&history.Test{Target: "etcd", Options: plain, Traits: map[history.Trait]bool{}}, autoCompactionOff},
		"a caveat":             {&history.Test{Target: "etcd", Options: plain, Caveat: "any"}, autoCompactionUnknown},
	} {
		require.Equal(t, c.want, autoCompactionOf(c.test), name)
	}
}

// handover returns a run in which n1 leads, is replaced, and learns of that, with a handover between two times.
func handover(from, to time.Duration) conditions {
	const margin = 500 * time.Millisecond
	return conditionsOf(&history.Notes{
		Claims: []history.Observed[history.Claim]{
			{Node: "n1", What: history.Claim{Term: 1}}, {Node: "n2", At: from + margin, What: history.Claim{Term: 2}},
		},
		Statuses: []history.Observed[history.Status]{{Node: "n1", At: to - margin, What: history.Status{Term: 2}}},
	})
}

// In a handover, an answer from memory must be right for some state since the last one that the leaders have shown.
func TestAnswersInAHandoverAreStaleReads(t *testing.T) {
	const s = time.Second
	lease := &mvcc.Lease{ID: 1, TTL: 5}
	granted := []Call{accepted(mvcc.Op{Grant: lease}, 1, s)}
	revoked := append(slices.Clone(granted), accepted(mvcc.Op{Revoke: lease}, 1, 2*s))
	left := accepted(mvcc.Op{TimeToLive: lease}, 0, 4*s)
	left.Result.Granted = 5
	listing := left
	listing.Op = mvcc.Op{TimeToLive: &mvcc.Lease{ID: 1, Keys: true}}
	attach := accepted(mvcc.Op{Put: &mvcc.Put{Key: "a", Value: "1", Lease: 1}}, 2, 2*s)
	attached := append(slices.Clone(granted), attach, read("b", "", 0, 2, 5*s))

	for name, tt := range map[string]struct {
		before []Call
		answer Call
	}{
		"a keep-alive misses a lease": {granted, refusal(mvcc.Op{KeepAlive: lease}, history.Gone, 4*s)},
		"a TTL misses a lease":        {granted, refusal(mvcc.Op{TimeToLive: lease}, history.Gone, 4*s)},
		"a TTL misses a key":          {attached, listing},
		"a keep-alive revives one":    {revoked, accepted(mvcc.Op{KeepAlive: lease}, 0, 4*s)},
		"a TTL revives one":           {revoked, left},
	} {
		for shown, legal := range map[time.Duration]bool{s / 2: true, 3 * s: false} {
			// The excuses see only the answers by which both leaders show their state.
			h := &history.History{}
			checktest.AddNote(t, h, 0, history.Observer, history.FClaim, "n1", history.Claim{Term: 1, Source: "log"})
			for _, kind := range []history.Kind{history.Invoke, history.OK} {
				for process, node := range []string{"n1", "n2"} {
					require.NoError(t, h.Append(history.Event{At: shown, Process: process, Kind: kind, F: "put", Node: node}))
				}
			}
			checktest.AddNote(t, h, 3900, history.Observer, history.FClaim, "n2", history.Claim{Term: 2, Source: "log"})
			run := conditionsOf(h.Notes())
			run.excuses = excuse.For(h)

			r := replay(t.Context(), append(slices.Clone(tt.before), tt.answer), run)
			require.Equal(t, legal, r.Found == nil, "%s, shown at %v", name, shown)
		}
	}
}

// With FastLeaseKeepAlive, the leader n1 may renew a lease until it shows that it has applied the revocation.
func TestRenewalAfterRevocation(t *testing.T) {
	const s = time.Second
	lease := &mvcc.Lease{ID: 1, TTL: 5}
	at := func(node string, c Call) Call { c.Node = node; return c }
	for name, c := range map[string]struct {
		target, revoker, renewer, reader string
		legal                            bool
	}{
		"at the leader":         {"etcd@v3.7.5", "n2", "n1", "n2", true},
		"without the gate":      {"etcd@v3.6.16", "n2", "n1", "n2", false},
		"forwarded":             {"etcd@v3.7.5", "n2", "n3", "n2", false},
		"the leader revoked it": {"etcd@v3.7.5", "n1", "n1", "n2", false},
		"the leader is current": {"etcd@v3.7.5", "n2", "n1", "n1", false},
	} {
		calls := []Call{
			accepted(mvcc.Op{Grant: lease}, 1, 0), at(c.revoker, accepted(mvcc.Op{Revoke: lease}, 1, s)),
			at(c.reader, read("a", "", 0, 1, 2*s)), at(c.renewer, accepted(mvcc.Op{KeepAlive: lease}, 0, 3*s)),
		}
		r := replay(t.Context(), calls, conditionsOf(&history.Notes{
			Test: &history.Test{Target: c.target}, Claims: []history.Observed[history.Claim]{{Node: "n1", What: history.Claim{Term: 1}}},
		}))
		require.Equal(t, c.legal, r.Found == nil, name)
		require.Equal(t, c.legal, r.Excused[excuse.FastKeepAlive.Name] == 1, name)
	}
}

// The leader n1 tells a keep-alive that a lease is gone, just after its ID was granted again.
func TestRefusalOfANewLease(t *testing.T) {
	const s, ms = time.Second, time.Millisecond
	lease := &mvcc.Lease{ID: 1, TTL: 5}
	grant, keepAlive := mvcc.Op{Grant: lease}, mvcc.Op{KeepAlive: lease}
	at := func(node string, c Call) Call { c.Node = node; return c }
	old, again := accepted(grant, 1, 0), at("n2", accepted(grant, 1, 5300*ms))
	gone, taken := refusal(keepAlive, history.Gone, 5400*ms), refusal(grant, history.Taken, 6*s)
	attached := at("n2", accepted(mvcc.Op{Put: &mvcc.Put{Key: "a", Value: "1", Lease: 1}}, 2, 5350*ms))
	const named, general = "new-lease-reported-gone", "early-expiry"

	for _, c := range []struct {
		name, target string
		calls        []Call
		want         string
	}{
		{"a grant finds it later", "etcd@v3.7.5", []Call{old, again, gone, taken}, named},
		{"its key stays", "etcd@v3.7.5", []Call{old, again, attached, gone, read("b", "", 0, 2, 6*s)}, named},
		{"nothing finds it later", "etcd@v3.7.5", []Call{old, again, gone}, earlyAfterReuse},
		{"without the gate", "etcd@v3.6.16", []Call{old, again, gone, taken}, general},
		{"a fresh ID", "etcd@v3.7.5", []Call{again, gone, taken}, general},
		{"forwarded", "etcd@v3.7.5", []Call{old, again, at("n3", gone), taken}, general},
		{"the leader granted it", "etcd@v3.7.5", []Call{old, at("n1", again), gone, taken}, general},
		{"the leader is current", "etcd@v3.7.5", []Call{old, again, at("n1", read("b", "", 0, 1, 5350*ms)), gone, taken}, general},
		{"the leader had revoked the old lease", "etcd@v3.7.5",
			[]Call{old, accepted(mvcc.Op{Revoke: lease}, 1, s), again, gone, taken}, general},
		{"a revoke goes through the log", "etcd@v3.7.5",
			[]Call{old, again, refusal(mvcc.Op{Revoke: lease}, history.NoLease, 5400*ms), taken}, general},
	} {
		t.Run(c.name, func(t *testing.T) {
			for i := range c.calls {
				c.calls[i].Index = i
			}
			r := replay(t.Context(), c.calls, conditionsOf(&history.Notes{
				Test: &history.Test{Target: c.target}, Claims: []history.Observed[history.Claim]{{Node: "n1", What: history.Claim{Term: 1}}},
			}))
			require.NotNil(t, r.Found)
			require.Equal(t, c.want, r.Found.Variant, r.Found.Why)
			require.Equal(t, c.want == named, r.Found.Precondition == excuse.FastRefusal.Precondition())
			require.Len(t, r.Findings, 1, "one wrong answer is one finding")
		})
	}
}

// requireFinding compares the variant of a finding, and the time at which each call of its proof began. A fact that
// only the sentence has may follow after "; ".
func requireFinding(t *testing.T, want string, f *Finding) {
	t.Helper()
	text := f.Variant
	if f.Stale {
		text += "stale"
	}
	for _, c := range f.Calls {
		text += " " + c.Begin.String()
	}
	fields, fact, _ := strings.Cut(want, "; ")
	require.Equal(t, fields, text, f.Why)
	require.Contains(t, f.Why, fact)
}
