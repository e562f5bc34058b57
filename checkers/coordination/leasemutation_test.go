package coordination

import (
	"flag"
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/checkers/checking"
	"github.com/sunder-dev/sunder/checkers/internal/checktest"
	"github.com/sunder-dev/sunder/harness/history"
)

var leaseMutations = flag.Uint64("lease.mutations", 500, "mutated histories on which lease is compared with an oracle")

// leaseKey is a sequential model of a key under leases. Times are milliseconds.
type leaseKey struct {
	holder uint64
	expiry int
}

// do executes a call, and returns the next state and the call with its answer.
func (k leaseKey) do(c leaseCall) (leaseKey, leaseCall) {
	c.kind = history.OK
	switch {
	case c.f == "read":
		c.value = k.holder
	case c.f == "grant" && k.holder == 0:
		k = leaseKey{c.value, c.from + c.ttl}
	case c.f == "grant" || k.holder != c.value:
		c.kind = history.Fail
	case c.f == "keepalive":
		k.expiry = max(k.expiry, c.from+c.ttl)
	default:
		k = leaseKey{}
	}
	return k, c
}

// leaseOrderExists tries every order of the calls, with every choice of indeterminate calls and expiries between them.
// A revoke that succeeds is two steps, as Consul's is: it finds the lease, and then ends it unless it has ended.
func leaseOrderExists(k leaseKey, now int, left []leaseCall) bool {
	deadline := math.MaxInt
	for _, c := range left {
		if c.kind != history.Info {
			deadline = min(deadline, c.to)
		}
	}
	if deadline == math.MaxInt {
		return true
	}
	for i, c := range left {
		if c.from > deadline {
			continue
		}
		if c.kind == history.Info {
			c.ttl = 0 // no answer promised a TTL
		}
		next, want := k.do(c)
		rest := slices.Delete(slices.Clone(left), i, i+1)
		if c.f == "revoke" && c.kind == history.OK {
			next, rest = k, append(rest, leaseCall{f: "destroy", value: c.value, to: c.to, kind: history.OK})
		}
		fits := c.kind == history.Info || c.f == "destroy" || want == c
		if fits && leaseOrderExists(next, max(now, c.from), rest) {
			return true
		}
	}
	return k.holder != 0 && k.expiry <= deadline && leaseOrderExists(leaseKey{}, max(now, k.expiry), left)
}

// legalLeases is the oracle. As the checker documents, each refused grant needs an explanation of its own.
func legalLeases(calls []leaseCall) bool {
	taken := func(c leaseCall) bool { return c.f == "grant" && c.kind == history.Fail }
	others := slices.DeleteFunc(slices.Clone(calls), taken)
	return leaseOrderExists(leaseKey{}, 0, others) && !slices.ContainsFunc(calls, func(c leaseCall) bool {
		return taken(c) && !leaseOrderExists(leaseKey{}, 0, append(slices.Clip(others), c))
	})
}

// generateLeases returns a short legal history of concurrent calls.
func generateLeases(r *rand.Rand) (calls []leaseCall) {
	var k leaseKey
	var known uint64
	now := 100
	for i := range 4 + r.IntN(8) {
		now += 1 + r.IntN(40)
		if now >= k.expiry && r.IntN(2) == 0 {
			k = leaseKey{}
		}
		c := leaseCall{f: "grant", key: "k", value: uint64(i + 1), from: now - r.IntN(30), to: now + r.IntN(30), ttl: 80}
		if n := r.IntN(8); known > 0 && n > 1 {
			c.f, c.value = []string{"keepalive", "keepalive", "revoke", "read", "read", "read"}[n-2], known
			c.from = max(c.from, calls[known-1].from+1)
		}
		next, c := k.do(c)
		if r.IntN(8) == 0 {
			c.kind = history.Info
			if r.IntN(2) == 0 {
				next = k
			}
		}
		k = next
		if k.holder != 0 {
			known = k.holder
		}
		calls = append(calls, c)
	}
	return calls
}

// mutateLeases changes an outcome, a value, a TTL or the time of one call, or drops it.
func mutateLeases(r *rand.Rand, calls []leaseCall) []leaseCall {
	i := r.IntN(len(calls))
	switch c, how := &calls[i], r.IntN(8); {
	case how == 0:
		return slices.Delete(calls, i, i+1)
	case how == 1:
		c.kind = history.Info
	case how == 2:
		shift := r.IntN(160) - 60
		c.from, c.to = c.from+shift, c.to+shift
	case c.f == "read":
		c.value = calls[r.IntN(len(calls))].value * r.Uint64N(2)
	case how == 3:
		c.ttl = r.IntN(300)
	case how == 4 && c.f != "grant":
		c.value = calls[r.IntN(i+1)].value
	case c.kind == history.OK:
		c.kind = history.Fail
	default:
		c.kind = history.OK
	}
	return calls
}

// checkLeases runs the checker on calls whose failures are all refusals.
func checkLeases(t *testing.T, calls []leaseCall) checking.Result {
	var all []checktest.Call
	for _, c := range calls {
		one := checktest.Call{F: c.f, Key: c.key, Input: fmt.Sprint(c.value), Start: c.from, End: c.to, Kind: c.kind}
		switch {
		case c.f == "read" && c.value == 0:
			one.Input, one.Output = "", "null"
		case c.f == "read":
			one.Input, one.Output = "", one.Input
		case c.kind == history.Fail && c.f == "grant":
			one.Err = history.Taken
		case c.kind == history.Fail:
			one.Err = history.Gone
		case c.f != "revoke":
			one.Output = fmt.Sprintf(`{"lease":%d,"ttl_ms":%d}`, c.value, c.ttl)
		}
		all = append(all, one)
	}
	return lease{}.Check(t.Context(), checktest.HistoryOf(t, all...))
}

func TestLeaseMutations(t *testing.T) {
	if testing.Short() {
		t.Skip("slow under the race detector")
	}
	t.Parallel()
	illegal := 0
	for seed, compared := uint64(0), uint64(0); compared < *leaseMutations; seed++ {
		r := rand.New(rand.NewPCG(seed, 37))
		calls := generateLeases(r)
		require.True(t, legalLeases(calls), "seed %d: %v", seed, calls)
		calls = mutateLeases(r, calls)
		got := checkLeases(t, calls)
		if got.Verdict == checking.Unknown && strings.Contains(got.Why, "was never requested for key") {
			continue // the mutation made a client use a lease before its grant
		}
		compared++
		legal := legalLeases(calls)
		require.Equal(t, legal, got.Verdict != checking.Invalid, "seed %d: %s: %v", seed, got.Why, calls)
		if !legal {
			illegal++
		}
	}
	require.InDelta(t, 0.5, float64(illegal)/float64(*leaseMutations), 0.3, "the share of illegal histories")
}
