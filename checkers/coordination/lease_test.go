package coordination

import (
	"cmp"
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/checkers/checking"
	"github.com/sunder-dev/sunder/checkers/internal/checktest"
	"github.com/sunder-dev/sunder/harness/history"
)

// leaseCall is a call of the lease workload. Times are in milliseconds.
type leaseCall struct {
	f        string
	key      string
	value    uint64 // identifies the lease; 0 means no lease
	from, to int
	kind     history.Kind
	ttl      int // as given in the answer
}

func grantOf(value uint64, from, to, ttl int) leaseCall {
	return leaseCall{"grant", "k", value, from, to, history.OK, ttl}
}

func keepOf(value uint64, from, to, ttl int) leaseCall {
	return leaseCall{"keepalive", "k", value, from, to, history.OK, ttl}
}

func revokeOf(value uint64, from, to int) leaseCall {
	return leaseCall{"revoke", "k", value, from, to, history.OK, 0}
}

func readOf(value uint64, from, to int) leaseCall {
	return leaseCall{"read", "k", value, from, to, history.OK, 0}
}

func (l leaseCall) as(kind history.Kind) leaseCall {
	l.kind = kind
	return l
}

// leaseHistory builds a history in which each call has its own process. If served is not 0, it is the time from which
// the cluster serves.
func leaseHistory(t *testing.T, served int, calls ...leaseCall) *history.History {
	type timedEvent struct {
		at int
		history.Event
	}
	var events []timedEvent
	for i, c := range calls {
		e := history.Event{Process: i, Kind: history.Invoke, F: c.f, Key: c.key, Node: "n1"}
		if c.f != "read" {
			e.Value = json.RawMessage(fmt.Sprint(c.value))
		}
		events = append(events, timedEvent{c.from, e})
		e.Kind, e.Value = c.kind, nil
		switch {
		case c.kind != history.OK:
		case c.f == "read" && c.value == 0:
			e.Value = json.RawMessage("null")
		case c.f == "read":
			e.Value = json.RawMessage(fmt.Sprint(c.value))
		case c.f != "revoke":
			e.Value = json.RawMessage(fmt.Sprintf(`{"lease":%d,"ttl_ms":%d}`, c.value, c.ttl))
		}
		events = append(events, timedEvent{c.to, e})
	}
	phase := func(at int, p history.Phase) {
		v, err := json.Marshal(p)
		require.NoError(t, err)
		events = append(events, timedEvent{at, history.Event{Process: history.Controller, Kind: history.Note, F: history.FPhase, Value: v}})
	}
	phase(0, history.PhaseLaunch)
	phase(0, history.PhaseLoad)
	if served > 0 {
		phase(served, history.PhaseHeal)
		phase(served, history.PhaseRecover)
		phase(served, history.PhaseFinal)
	}
	slices.SortStableFunc(events, func(a, b timedEvent) int { return a.at - b.at })
	var h history.History
	for _, e := range events {
		e.At = checktest.Millis(e.at)
		require.NoError(t, h.Append(e.Event))
	}
	return &h
}

// Edge cases: indeterminate calls prove nothing, and timing is always interpreted in the server's favour.
func TestLease(t *testing.T) {
	// Each case is added to these calls, which are enough for a valid verdict.
	proves := []leaseCall{
		{"grant", "other", 100, 1, 2, history.OK, 10}, {"keepalive", "other", 100, 8, 9, history.OK, 10},
		{"read", "other", 100, 15, 16, history.OK, 0}, {"read", "other", 0, 30, 31, history.OK, 0},
	}
	for _, c := range []struct {
		name   string
		want   string // empty means valid
		served int
		calls  []leaseCall
	}{
		{name: "it runs out", calls: []leaseCall{grantOf(1, 10, 12, 100), readOf(1, 90, 95), readOf(0, 200, 201)}},
		{name: "gone too early", want: "broken-lease/early-expiry key=k n1@12 !n1@90; 0.020 s too early", calls: []leaseCall{grantOf(1, 10, 12, 100), readOf(0, 80, 90)}},
		{name: "gone at the last moment", calls: []leaseCall{grantOf(1, 10, 12, 100), readOf(0, 80, 110)}},
		{name: "not yet there", calls: []leaseCall{grantOf(1, 10, 20, 100), readOf(0, 15, 25)}},
		{name: "there by a read alone", want: "broken-lease/early-expiry key=k !n1@30 n1@90", calls: []leaseCall{
			grantOf(1, 10, 90, 100), readOf(1, 15, 20), readOf(0, 25, 30),
		}},
		{name: "another one's value", want: "broken-lease/early-expiry key=k n1@12 !n1@31", calls: []leaseCall{
			grantOf(1, 10, 12, 100), grantOf(2, 20, 22, 100), readOf(2, 30, 31),
		}},
		{name: "kept alive", want: "broken-lease/early-expiry key=k n1@12 n1@105 !n1@190; 0.010 s too early", calls: []leaseCall{
			grantOf(1, 10, 12, 100), keepOf(1, 100, 105, 100), readOf(0, 180, 190),
		}},
		{name: "perhaps kept alive", calls: []leaseCall{
			grantOf(1, 10, 12, 100), keepOf(1, 100, 105, 100).as(history.Info), readOf(0, 180, 190),
		}},
		{name: "not kept alive", calls: []leaseCall{
			grantOf(1, 10, 12, 100), keepOf(1, 100, 105, 100).as(history.Fail), readOf(0, 180, 190),
		}},
		{name: "kept alive beside a read that finds it gone", want: "broken-lease/early-expiry key=k n1@12 !n1@120 n1@125", calls: []leaseCall{
			grantOf(1, 10, 12, 100), keepOf(1, 115, 125, 100), readOf(0, 116, 120),
		}},
		{name: "kept alive after it was gone", want: "broken-lease/renewed-after-end key=k n1@12 n1@120 !n1@122", calls: []leaseCall{
			grantOf(1, 10, 12, 100), readOf(0, 116, 120), keepOf(1, 121, 122, 100),
		}},
		{name: "it comes back", want: "broken-lease/came-back key=k n1@12 n1@120 !n1@130", calls: []leaseCall{
			grantOf(1, 10, 12, 100), readOf(0, 116, 120), readOf(1, 125, 130),
		}},
		{name: "a read that began before", calls: []leaseCall{
			grantOf(1, 10, 12, 100), readOf(0, 116, 120), readOf(1, 20, 130),
		}},
		{name: "revoked", calls: []leaseCall{grantOf(1, 10, 12, 100), revokeOf(1, 20, 25), readOf(0, 21, 22), readOf(1, 23, 24), readOf(0, 30, 31)}, want: "broken-lease/came-back key=k n1@12 n1@22 !n1@24"},
		{name: "revoked, and read", want: "broken-lease/outlived-revoke key=k n1@12 n1@25 !n1@27", calls: []leaseCall{
			grantOf(1, 10, 12, 100), revokeOf(1, 20, 25), readOf(1, 26, 27),
		}},
		{name: "perhaps revoked", calls: []leaseCall{
			grantOf(1, 10, 12, 100), revokeOf(1, 20, 25).as(history.Info), readOf(1, 26, 27), readOf(0, 30, 31),
		}},
		{name: "a revoke that failed", want: "broken-lease/early-expiry key=k n1@12 !n1@31", calls: []leaseCall{
			grantOf(1, 10, 12, 100), revokeOf(1, 20, 25).as(history.Fail), readOf(0, 30, 31),
		}},
		{name: "refused, and there", want: "broken-lease/refused-grant-applied key=k n1@12 !n1@21", calls: []leaseCall{
			grantOf(1, 10, 12, 100).as(history.Fail), readOf(1, 20, 21),
		}},
		{name: "in doubt, and there late", calls: []leaseCall{
			grantOf(1, 10, 12, 100).as(history.Info), readOf(0, 20, 21), readOf(1, 30, 31), readOf(0, 200, 201),
		}},
		{name: "it stays", want: "broken-lease/never-expired key=k n1@12 n1@105 !n1@5360; from 0.150 s", served: 150,
			calls: []leaseCall{grantOf(1, 10, 12, 100), keepOf(1, 100, 105, 100), readOf(1, 5351, 5360)}},
		{name: "it may stay for so long", served: 150, calls: []leaseCall{grantOf(1, 10, 12, 100), keepOf(1, 100, 105, 100), readOf(1, 5349, 5400)}},
		{name: "perhaps it was kept alive once more", served: 150, calls: []leaseCall{
			grantOf(1, 10, 12, 100), keepOf(1, 100, 105, 100).as(history.Info), readOf(1, 9000, 9001),
		}},
		{name: "it may stay while nothing serves", calls: []leaseCall{grantOf(1, 10, 12, 100), readOf(1, 9000, 9001)}},
		{name: "a failed read", calls: []leaseCall{grantOf(1, 10, 12, 100), readOf(0, 30, 31).as(history.Fail), readOf(0, 32, 33).as(history.Info)}},
	} {
		h := leaseHistory(t, c.served, append(slices.Clone(proves), c.calls...)...)
		r := lease{}.Check(t.Context(), h)
		if c.want == "" {
			require.Equal(t, checking.Valid, r.Verdict, "%s: %s", c.name, r.Why)
			continue
		}
		t.Run(c.name, func(t *testing.T) { checktest.RequireResult(t, r, checking.Invalid, c.want) })
		require.NotEmpty(t, r.Ops)
		line, err := checking.Decode[checking.Timeline](r.Attach[0].Data)
		require.NoError(t, err)
		require.Contains(t, line.Text(), "how its lease was broken")
		require.NotEqual(t, history.Never, r.Complete(h))
	}
}

func TestVacuousLeaseHistories(t *testing.T) {
	r := lease{}.Check(t.Context(), leaseHistory(t, 0, grantOf(1, 10, 12, 100), readOf(1, 20, 21)))
	require.Equal(t, checking.Unknown, r.Verdict)
	require.Contains(t, r.Why, "no lease expired")
	r = lease{}.Check(t.Context(), leaseHistory(t, 0, grantOf(1, 10, 12, 100), readOf(0, 200, 201)))
	require.Equal(t, checking.Unknown, r.Verdict)
	require.Contains(t, r.Why, "renewal was not tested")
	for want, calls := range map[string][]leaseCall{
		"is granted twice":            {grantOf(1, 10, 12, 100), grantOf(1, 20, 22, 100)},
		"lease 2 was never requested": {grantOf(1, 10, 12, 100), keepOf(2, 20, 22, 100)},
		"a TTL of -1 ms":              {grantOf(1, 10, 12, -1)},
	} {
		r := lease{}.Check(t.Context(), leaseHistory(t, 0, calls...))
		require.Equal(t, checking.Unknown, r.Verdict)
		require.Contains(t, r.Why, want)
	}
}

// leaseServer simulates one key with leases. Each call takes effect at some point within its interval.
type leaseServer struct {
	value, deadline int // of the lease that holds the key; deadline 0 means no lease
	now             int
	// Planted bugs.
	early    int  // how much too early leases end
	stale    bool // a keep-alive of an expired lease succeeds
	immortal bool // leases never expire
}

func (s *leaseServer) tick(now int) {
	s.now = now
	if s.value > 0 && now >= s.deadline && !s.immortal {
		s.value = 0
	}
}

// random returns the calls of a few concurrent clients.
func (s *leaseServer) random(r *rand.Rand) (calls []leaseCall) {
	const ttl = 50
	known, since, next := 0, 0, 1
	for now := 1; now < 800; {
		from := max(1, now-r.IntN(6))
		s.tick(now)
		to := now + 1 + r.IntN(6)
		c := leaseCall{key: "k", from: from, to: to, kind: history.OK}
		switch n := r.IntN(10); {
		case n < 2:
			c.f, c.value, c.ttl = "grant", uint64(next), ttl
			next++
			if s.value > 0 {
				c.kind = history.Fail
			} else {
				s.value, s.deadline, known, since = int(c.value), now+ttl-s.early, int(c.value), from
			}
		case n < 4 && known > 0:
			c.f, c.value, c.ttl = "keepalive", uint64(known), ttl
			switch {
			case s.value == known:
				s.deadline = now + ttl - s.early
			case !s.stale:
				c.kind = history.Fail
			}
		case n < 5 && known > 0 && r.IntN(4) == 0:
			c.f, c.value = "revoke", uint64(known)
			if s.value == known {
				s.value = 0
			} else {
				c.kind = history.Fail
			}
		default:
			c.f, c.value = "read", uint64(s.value)
		}
		if c.kind == history.OK && r.IntN(12) == 0 {
			c.kind = history.Info
		}
		if c.f != "grant" { // a lease cannot be used before its grant is invoked
			c.from = max(c.from, since)
		}
		calls = append(calls, c)
		now += 1 + r.IntN(9)
	}
	return calls
}

// leaseOracle checks all pairs and triples of calls.
func leaseOracle(calls []leaseCall, served int) bool {
	ok := func(c leaseCall) bool { return c.kind == history.OK }
	for _, g := range calls {
		if g.f != "grant" {
			continue
		}
		of := func(c leaseCall) bool { return c.value == g.value }
		there := 1 << 30
		for _, c := range calls {
			if of(c) && ok(c) && c.f != "revoke" {
				there = min(there, c.to)
			}
		}
		last, refused, doubt := served, g.kind == history.Fail, false
		for _, c := range calls {
			extends := of(c) && (c.f == "grant" || c.f == "keepalive")
			if extends && ok(c) {
				last = max(last, c.to)
			}
			doubt = doubt || extends && c.kind == history.Info
		}
		for _, c := range calls {
			if c.f == "keepalive" && of(c) && ok(c) && slices.ContainsFunc(calls, func(d leaseCall) bool {
				return ok(d) && (d.f == "revoke" && of(d) && d.to < c.from ||
					d.value > g.value && max(d.to, there) < c.from)
			}) {
				return true
			}
			if c.f != "read" || !ok(c) {
				continue
			}
			if of(c) && (refused || served > 0 && !doubt && c.from > last+2*50+5000) {
				return true
			}
			if of(c) {
				for _, d := range calls {
					if d.f == "revoke" && of(d) && ok(d) && c.from > d.to {
						return true
					}
				}
				continue
			}
			if c.from <= there {
				continue
			}
			revoked := false
			for _, d := range calls {
				revoked = revoked || d.f == "revoke" && of(d) && d.kind != history.Fail && d.from <= c.to
			}
			for _, d := range calls {
				extends := of(d) && ok(d) && (d.f == "grant" || d.f == "keepalive")
				if extends && !revoked && d.from < c.to && d.from+d.ttl > c.to || extends && d.f == "keepalive" && d.from > c.to ||
					d.f == "read" && ok(d) && of(d) && d.from > c.to {
					return true
				}
			}
		}
	}
	return false
}

// The correct server is always valid, the buggy ones are caught, and the oracle agrees on every history.
func TestLeasesAgainstAnOracle(t *testing.T) {
	if testing.Short() {
		t.Skip("slow under the race detector")
	}
	for name, server := range map[string]leaseServer{
		"": {}, "early": {early: 30}, "stale": {stale: true}, "immortal": {immortal: true},
	} {
		invalid := 0
		for seed := range uint64(150) {
			s := server
			calls := s.random(rand.New(rand.NewPCG(seed, 3)))
			served := 0
			if name == "immortal" {
				served = 900
				calls = append(calls, leaseCall{"read", "k", uint64(s.value), 6200, 6201, history.OK, 0})
			}
			r := lease{}.Check(t.Context(), leaseHistory(t, served, calls...))
			require.Equal(t, leaseOracle(calls, served), r.Verdict == checking.Invalid, "%s, seed %d: %s", name, seed, r.Why)
			if r.Verdict == checking.Invalid {
				invalid++
			}
		}
		if name == "" {
			require.Zero(t, invalid)
		} else {
			require.Greater(t, invalid, 75, name)
		}
	}
}

// Live checking gives the same verdict as checking the complete history.
func TestLiveLeaseChecking(t *testing.T) {
	for seed := range uint64(40) {
		s := leaseServer{early: int(seed%2) * 30}
		h := leaseHistory(t, 0, s.random(rand.New(rand.NewPCG(seed, 4)))...)
		live := checktest.CheckLive(t, h, "lease")
		require.Equal(t, lease{}.Check(t.Context(), h).Verdict == checking.Invalid, len(live) == 1, "seed %d", seed)
	}
}

// A million calls take only seconds, because expired leases are not examined again.
func BenchmarkLease(b *testing.B) {
	var h history.History
	at := time.Duration(0)
	for i := range 200_000 {
		key := fmt.Sprintf("k%d", i%40)
		e := history.Event{At: at, Process: 1, Kind: history.Invoke, F: "read", Key: key}
		answer := "null"
		if i%16_000 < 40 {
			value := uint64(i + 1)
			e.F, e.Value = "grant", json.RawMessage(fmt.Sprint(value))
			answer = fmt.Sprintf(`{"lease":%d,"ttl_ms":1}`, value)
		}
		require.NoError(b, h.Append(e))
		e.At, e.Kind, e.Value = at+time.Microsecond, history.OK, json.RawMessage(answer)
		require.NoError(b, h.Append(e))
		at += 10 * time.Millisecond
	}
	for b.Loop() {
		lease{}.Check(b.Context(), &h)
	}
}

// Reading a value that no client can have set under that key is always a violation.
func TestValuesOutOfThinAir(t *testing.T) {
	elsewhere := grantOf(2, 10, 12, 100)
	elsewhere.key = "other"
	for _, calls := range [][]leaseCall{
		{grantOf(1, 10, 12, 100), readOf(2, 20, 22)},
		{readOf(1, 1, 2), grantOf(1, 10, 12, 100)},
		{elsewhere, readOf(2, 20, 22)},
	} {
		h := leaseHistory(t, 0, calls...)
		r := lease{}.Check(t.Context(), h)
		require.Equal(t, checking.Invalid, r.Verdict, r.Why)
		require.Equal(t, checking.PhantomValue, r.Findings[0].Anomaly.Name)
		require.NotEqual(t, history.Never, r.Complete(h))
	}
}

// After an early expiry, the checker continues with other leases and does not report consequences of the first one.
func TestLeaseListsDistinctFindings(t *testing.T) {
	grant := func(key string, value, at int) checktest.Call {
		return checktest.Call{
			F: "grant", Key: key, Input: fmt.Sprint(value), Output: fmt.Sprintf(`{"lease":%d,"ttl_ms":100}`, value),
			Start: at, End: at + 1, Kind: checktest.OK,
		}
	}
	taken := grant("a", 3, 40)
	taken.Kind, taken.Output, taken.Err = history.Fail, "", history.Taken
	h := checktest.HistoryOf(t, grant("a", 1, 0), checktest.Read("a", "null", 20, 21), grant("a", 2, 30), taken,
		grant("b", 4, 0), checktest.Read("b", "null", 20, 21),
		grant("c", 5, 0), checktest.Read("c", "null", 200, 201), checktest.Read("c", "5", 210, 211))
	early := history.KnownBug{Signatures: []string{"lease/broken-lease/early-expiry"}, Tolerated: true}
	results, err := checktest.BuiltIn().Run(t.Context(), h, []string{"lease"}, checking.Options{Accepted: []history.KnownBug{early}})
	require.NoError(t, err)
	require.Equal(t, checking.Invalid, results[0].Verdict)
	require.Equal(t, []string{"lease/broken-lease/came-back"}, checktest.Signatures(results[0].Counted().Findings))
	require.Equal(t, early.Signatures, checktest.Signatures(results[0].Tolerated))
	require.Equal(t, 1, results[0].Tolerated[0].Repeats)
}

func TestAFastRenewalOfALeasedKey(t *testing.T) {
	for reader, excused := range map[string]bool{"n2": true, "n1": false} {
		h := &history.History{}
		checktest.AddNote(t, h, 0, history.Controller, history.FTest, "", history.Test{Target: "etcd@v3.7.5", Nodes: []string{"n1", "n2"}})
		checktest.AddNote(t, h, 0, history.Observer, history.FClaim, "n1", history.Claim{Term: 1, Source: "log"})
		op := func(f, node string, at int) checktest.Call {
			return checktest.Call{F: f, Key: "k", Node: node, Input: "7", Output: `{"lease":7,"ttl_ms":2000}`, Start: at, End: at + 10, Kind: checktest.OK}
		}
		for _, c := range []checktest.Call{op("grant", "n1", 0), op("revoke", "n2", 100), checktest.AtNode(reader, checktest.Read("other", "null", 200, 210)), op("keepalive", "n1", 300)} {
			for _, e := range checktest.CallEvents(0, c) {
				require.NoError(t, h.Append(e))
			}
		}
		require.Equal(t, excused, checktest.Check(t, "lease", h).Verdict != checking.Invalid, "after a read at %s", reader)
	}
}

// The known bug that ends a lease during its renewal explains nothing else about that lease.
func TestAnExpiryDuringARenewal(t *testing.T) {
	extend := func(f string, from, to int) checktest.Call {
		return checktest.Call{
			F: f, Key: "k", Node: "n1", Input: "7", Output: `{"lease":7,"ttl_ms":2000}`, Start: from, End: to, Kind: history.OK,
		}
	}
	gone := func(at int) checktest.Call { return checktest.AtNode("n1", checktest.Read("k", "null", at, at+5)) }
	for want, calls := range map[string][]checktest.Call{
		"early-expiry-during-renewal": {extend("keepalive", 1995, 2015), gone(2100)},
		"early-expiry":                {extend("keepalive", 600, 2100), gone(700)},
		"renewed-after-end":           {extend("keepalive", 1995, 2015), gone(2100), extend("keepalive", 3500, 3505)},
	} {
		events := checktest.FaultEvents(1, time.Second, 3*time.Second, history.Impact{Held: true})
		for process, c := range append(calls, extend("grant", 0, 10)) {
			events = append(events, checktest.CallEvents(process, c)...)
		}
		slices.SortStableFunc(events, func(a, b history.Event) int { return cmp.Compare(a.At, b.At) })
		h := &history.History{}
		checktest.AddNote(t, h, 0, history.Controller, history.FTest, "", history.Test{Nodes: []string{"n1"}})
		checktest.AddNote(t, h, 0, history.Controller, history.FPhase, "", history.PhaseLoad)
		for _, e := range events {
			require.NoError(t, h.Append(e))
		}
		require.Equal(t, want, checktest.Check(t, "lease", h).Findings[0].Variant)
	}
}

// A slow machine can cause elections after the last heal. This lease may last 5.2 s after each.
func TestElectionsPostponeAnExpiry(t *testing.T) {
	for want, elections := range map[bool][][]int{false: {{4000}, {1000, 6000}}, true: {nil, {1000}, {6000}}} {
		for _, times := range elections {
			h := leaseHistory(t, 150, grantOf(1, 10, 12, 100))
			for i, at := range times {
				checktest.AddNote(t, h, at, history.Observer, history.FClaim, "n1", history.Claim{Term: uint64(i + 1), Source: "log"})
			}
			read := history.Event{At: 9 * time.Second, Process: 1, Kind: history.Invoke, F: "read", Key: "k", Node: "n1"}
			require.NoError(t, h.Append(read))
			read.Kind, read.Value = history.OK, json.RawMessage("1")
			require.NoError(t, h.Append(read))
			r := checktest.Check(t, "lease", h)
			require.Equal(t, want, r.Verdict == checking.Invalid, "%v: %s", times, r.Why)
		}
	}
}

func TestAnEarlyExpiryDoesNotHideThatTheKeyCameBack(t *testing.T) {
	h := leaseHistory(t, 0, grantOf(1, 0, 10, 2000), readOf(0, 500, 510), readOf(1, 9000, 9010))
	r := checktest.Check(t, "lease", h)
	require.Len(t, r.Findings, 2)
	require.Equal(t, "early-expiry", r.Findings[0].Variant)
	require.Equal(t, checktest.Millis(9010), r.Findings[1].At)
}

// A leader is held until it has a successor. That explains an early expiry only a whole TTL after the grant.
func TestAnExpiryAfterALatePromotion(t *testing.T) {
	const answer = `{"lease":1,"ttl_ms":2000}`
	for granted, want := range map[int]string{
		60_000: "lease/broken-lease/early-expiry-in-handover",
		61_000: "lease/broken-lease/early-expiry",
	} {
		h := &history.History{}
		checktest.AddNote(t, h, 0, history.Controller, history.FTest, "", history.Test{Nodes: []string{"n1", "n2"}})
		checktest.AddNote(t, h, 0, history.Controller, history.FPhase, "", history.PhaseLoad)
		checktest.AddNote(t, h, 0, history.Observer, history.FClaim, "n1", history.Claim{Term: 1, Source: "log"})
		hold := checktest.FaultEvents(1, 0, 3*time.Second, history.Impact{Frozen: []string{"n1"}})
		successor := checktest.NoteEvent(2*time.Second, history.Observer, history.FClaim, "n2", history.Claim{Term: 2, Source: "log"})
		for _, e := range slices.Insert(hold, 2, successor) {
			require.NoError(t, h.Append(e))
		}
		calls := checktest.HistoryOf(t,
			checktest.Call{F: "grant", Key: "k", Input: "1", Output: answer, Start: granted, End: granted + 1, Kind: checktest.OK},
			checktest.Call{F: "keepalive", Key: "k", Input: "1", Output: answer, Start: 61_500, End: 61_501, Kind: checktest.OK},
			checktest.Read("k", "null", 62_100, 62_101))
		for i := range calls.Len() {
			require.NoError(t, h.Append(calls.Event(i)))
		}
		require.Equal(t, []string{want}, checktest.Signatures(checktest.Check(t, "lease", h).Findings), "granted at %d", granted)
	}
}
