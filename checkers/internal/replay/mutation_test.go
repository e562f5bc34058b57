package replay

import (
	"cmp"
	"flag"
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/history/mvcc"
)

var mutations = flag.Uint64("replay.mutations", 2000, "mutated histories on which kv and watch are compared with oracles")

// generator makes a legal history from the reference store, and then changes one thing in it.
type generator struct {
	*rand.Rand
	store reference
	calls []Call
	now   time.Duration
}

// generate makes at least n concurrent calls with the given number of lease IDs. A share of the calls is indeterminate,
// and the last one reads all keys.
func generate(seed uint64, n, leases int, indeterminate float64) *generator {
	g := &generator{Rand: rand.New(rand.NewPCG(seed, 37)), store: newReference(), now: time.Second}
	// Each history favours some requests, so that a few calls are enough to reach the rarer answers.
	kinds := []int{0, 1, 2, 3, 4, 5, 6, 7, 8, 9}
	kinds = append(kinds, slices.Repeat([][]int{{1, 5, 5, 6, 7}, {0, 8, 9}, {0, 2, 3, 4}}[g.IntN(3)], 4)...)
	var delayed []Call
	for i := range n + g.IntN(8) {
		g.now += g.upTo(500 * time.Millisecond)
		if id := int64(1 + g.IntN(leases)); g.store.leases[id].ttl > 0 && g.store.leases[id].expiry < g.now {
			g.store = g.store.end(id)
		}
		if len(delayed) > 0 && g.IntN(2) == 0 {
			g.store, _, _ = g.store.do(delayed[0])
			delayed = delayed[1:]
		}
		c := Call{Begin: g.now - g.upTo(300*time.Millisecond), Op: g.op(kinds[g.IntN(len(kinds))], i, leases)}
		if g.Float64() < indeterminate && !c.Op.ReadOnly() {
			c.Kind, c.End = history.Info, history.Never
			g.calls, delayed = append(g.calls, c), append(delayed, c)
			continue
		}
		g.call(c)
	}
	g.now += time.Second
	g.call(Call{Begin: g.now - time.Millisecond, Op: mvcc.Op{Range: &mvcc.Range{Span: mvcc.Prefix("k")}}})
	return g
}

func (g *generator) upTo(d time.Duration) time.Duration { return 1 + time.Duration(g.Int64N(int64(d))) }

func (g *generator) call(c Call) {
	c.End, c.Kind = g.now+g.upTo(300*time.Millisecond), history.OK
	g.store, c.Result, c.Err = g.store.do(c)
	switch {
	case c.Err != "":
		c.Kind, c.Result = history.Fail, mvcc.Result{}
	case c.Op.KeepAlive == nil:
		c.Revision = g.store.revision()
	}
	g.calls = append(g.calls, c)
}

func (g *generator) op(kind, i, leases int) mvcc.Op {
	keys := g.Perm(2)
	key, other := mvcc.Span{Key: fmt.Sprint("k", keys[0])}, mvcc.Span{Key: fmt.Sprint("k", keys[1])}
	span := []mvcc.Span{key, mvcc.Prefix("k")}[g.IntN(2)]
	lease := &mvcc.Lease{ID: int64(1 + g.IntN(leases))}
	put := &mvcc.Put{Key: key.Key, Value: fmt.Sprint(i), Prev: g.IntN(2) == 0}
	revision := max(1, g.store.revision()+1-g.Int64N(4))
	switch kind {
	case 1:
		put.Lease = lease.ID
	case 2:
		put.KeepLease = true
	case 3:
		return mvcc.Op{Delete: &mvcc.Delete{Span: span}}
	case 4:
		second := []mvcc.Op{{Put: &mvcc.Put{Key: other.Key, Value: put.Value}}, {Delete: &mvcc.Delete{Span: other}}}
		mod := g.store.states[len(g.store.states)-1][key.Key].Mod + g.Int64N(4)/3
		return mvcc.Op{Txn: &mvcc.Txn{
			If:   []mvcc.Compare{{Span: key, Field: mvcc.ByMod, Is: "=", Number: mod}},
			Then: []mvcc.Op{{Put: put}, second[g.IntN(2)]}, Else: []mvcc.Op{{Range: &mvcc.Range{Span: span}}},
		}}
	case 5:
		lease.TTL = 1 + g.Int64N(2)
		return mvcc.Op{Grant: lease}
	case 6:
		return mvcc.Op{KeepAlive: lease}
	case 7:
		return mvcc.Op{Revoke: lease}
	case 8:
		return mvcc.Op{Compact: revision}
	case 9:
		return mvcc.Op{Range: &mvcc.Range{Span: span, Revision: revision * min(1, g.Int64N(4))}}
	}
	return mvcc.Op{Put: put}
}

// step is 1 or -1.
func (g *generator) step() int64 { return 2*g.Int64N(2) - 1 }

func (g *generator) mutateKV(kv *mvcc.KV) {
	if fields := []*int64{&kv.Create, &kv.Mod, &kv.Version, &kv.Lease}; g.IntN(3) > 0 {
		*fields[g.IntN(len(fields))] += g.step()
	} else if g.IntN(2) == 0 {
		kv.Value = fmt.Sprint(g.IntN(8))
	} else {
		kv.Key = fmt.Sprint("k", g.IntN(3))
	}
}

func (g *generator) mutateResult(r *mvcc.Result) {
	switch i := g.IntN(len(r.KVs) + 1); {
	case len(r.All) > 0 && g.IntN(4) == 0:
		r.Succeeded = !r.Succeeded
	case len(r.All) > 0:
		g.mutateResult(&r.All[g.IntN(len(r.All))])
	case r.TTL > 0:
		r.TTL = max(1, r.TTL+g.step())
	case i == len(r.KVs):
		r.Count += g.step()
	case g.IntN(4) == 0:
		r.KVs = slices.Delete(r.KVs, i, i+1)
	default:
		g.mutateKV(&r.KVs[i])
	}
}

func (g *generator) mutateRequest(op *mvcc.Op) {
	switch lease := cmp.Or(op.Grant, op.KeepAlive, op.Revoke); {
	case lease != nil:
		lease.ID = 3 - lease.ID
	case op.Compact > 0:
		op.Compact = max(1, op.Compact+g.step())
	case op.Range != nil:
		op.Range.Revision = max(0, op.Range.Revision+g.step())
	case op.Put != nil && !op.Put.KeepLease:
		op.Put.Lease = (op.Put.Lease + 1) % 3
	case op.Txn != nil:
		op.Txn.If[0].Number += g.step()
	}
}

// refuse turns a call into a refusal, usually with a reason that is plausible for the request.
func (g *generator) refuse(c *Call) {
	reasons := []string{history.Taken, history.NoKey, history.Compacted, history.FutureRevision, history.NoLease}
	switch {
	case c.Op.KeepAlive != nil:
		reasons = []string{history.Gone}
	case g.IntN(8) == 0:
	case c.Op.Grant != nil:
		reasons = reasons[:1]
	case c.Op.Put != nil && c.Op.Put.KeepLease:
		reasons = reasons[1:2]
	case c.Op.Compact > 0 || c.Op.Range != nil:
		reasons = reasons[2:4]
	default:
		reasons = reasons[4:]
	}
	c.Kind, c.Err, c.Result, c.Revision = history.Fail, reasons[g.IntN(len(reasons))], mvcc.Result{}, 0
}

// mutate changes one thing: a field of an answer or a request, an outcome, or the time of a call. Or it drops a call.
func (g *generator) mutate() {
	final := len(g.calls) - 1
	i := g.IntN(final)
	switch c, how := &g.calls[i], g.IntN(9); {
	case how == 0:
		g.calls = slices.Delete(g.calls, i, i+1)
	case how == 1:
		g.mutateRequest(&c.Op)
	case how == 2 || c.Kind == history.Info:
		shift := g.upTo(g.calls[final].Begin-time.Second) - c.Begin
		c.Begin += shift
		if c.Kind != history.Info {
			c.End += shift
		}
	case how == 3 && !c.Op.ReadOnly():
		c.Kind, c.End, c.Err, c.Result, c.Revision = history.Info, history.Never, "", mvcc.Result{}, 0
	case how < 6:
		g.refuse(c)
	case c.Kind == history.Fail: // the answer of a store that wrongly accepts the request
		lax := g.store
		for _, before := range g.calls[:i] {
			c.Revision = max(c.Revision, before.Revision)
		}
		c.Revision = max(c.Revision, firstRevision)
		lax.states, lax.mark = lax.states[:c.Revision], 0
		lax.leases = map[int64]referenceLease{}
		if c.Op.Grant == nil {
			lax.leases = map[int64]referenceLease{1: {ttl: 1}, 2: {ttl: 1}}
		}
		lax, c.Result, _ = lax.do(*c)
		c.Kind, c.Err, c.Revision = history.OK, "", lax.revision()
		if c.Op.KeepAlive != nil {
			c.Revision = 0
		}
	case how == 6 && c.Revision > 0:
		c.Revision = max(1, c.Revision+g.step())
	case c.Op.Compact > 0 || c.Op.Revoke != nil || how == 7:
		g.mutateResult(&g.calls[final].Result)
	default:
		g.mutateResult(&c.Result)
	}
}

// replay replays the calls in the order of their invocations, as a history has them.
func (g *generator) replay(t *testing.T) *listing {
	calls := slices.SortedStableFunc(slices.Values(g.calls), func(a, b Call) int { return cmp.Compare(a.Begin, b.Begin) })
	for i := range calls {
		calls[i].Index, calls[i].Node = i, "n1"
	}
	r := replay(t.Context(), calls, conditions{})
	require.Empty(t, r.Undecided)
	return r
}

func TestKVMutations(t *testing.T) {
	t.Parallel()
	illegal := 0
	for seed := range *mutations {
		g := generate(seed, 4, 1+int(seed%2), 0.15)
		if r := g.replay(t); r.Found != nil {
			t.Fatalf("seed %d: false alarm: %s%s", seed, r.Found.Why, describeCalls(g.calls))
		}
		g.mutate()
		legal, r := linearizable(g.calls), g.replay(t)
		if legal != (r.Found == nil) {
			why := cmp.Or(r.Found, &Finding{Why: "nothing"}).Why
			t.Fatalf("seed %d: legal: %t; found %s%s", seed, legal, why, describeCalls(g.calls))
		}
		if !legal {
			illegal++
		}
	}
	require.InDelta(t, 0.5, float64(illegal)/float64(*mutations), 0.3, "the share of illegal histories")
}
