package register

import (
	"context"
	"flag"
	"fmt"
	"math/rand/v2"
	"runtime"
	"slices"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/anishathalye/porcupine"
	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/checkers/checking"
	"github.com/sunder-dev/sunder/checkers/internal/referee"
)

var (
	small  = flag.Int("agree.small", 50_000, "small histories to compare engines on")
	medium = flag.Int("agree.medium", 1500, "medium histories to compare engines on")
	first  = flag.Uint64("agree.seed", 0, "seed of the first history")
)

// bruteForce tries all orders.
func bruteForce(ops []Op, now content) bool {
	if len(ops) == 0 {
		return true
	}
	for i, o := range ops {
		// An operation may come first if none of the others ended before it began.
		if slices.ContainsFunc(ops, func(other Op) bool {
			return other.Return < o.Call || o.Client != 0 && other.Client == o.Client && other.ID < o.ID
		}) {
			continue
		}
		rest := slices.Concat(ops[:i], ops[i+1:])
		if o.indeterminate() && bruteForce(rest, now) { // it never took effect
			return true
		}
		if after, ok := now.step(&o); ok && bruteForce(rest, after) {
			return true
		}
	}
	return false
}

// compared counts the comparisons by kind of history.
type compared struct {
	legal, illegal, byVersion, special, orders atomic.Int64

	mu     sync.Mutex
	proofs []int // their sizes
}

func (n *compared) proof(size int) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.proofs = append(n.proofs, size)
}

// check requires that every kind of history occurred often enough, and that proofs are short.
func (n *compared) check(t *testing.T, of int) {
	require.Greater(t, n.legal.Load(), int64(of/20))
	require.Greater(t, n.illegal.Load(), int64(of/20))
	require.Greater(t, n.byVersion.Load(), int64(of/100))
	require.Greater(t, n.special.Load(), int64(of/10))
	slices.Sort(n.proofs)
	at := func(share float64) int { return n.proofs[int(share*float64(len(n.proofs)-1))] }
	require.GreaterOrEqual(t, n.orders.Load(), 2*n.legal.Load(), "each engine gives an order")
	t.Logf("%d legal, %d illegal, %d by version alone; %d with unique values; %d orders were replayed; of %d proofs, all confirmed, the median has %d operations, 99%% have at most %d, 99.9%% at most %d, the longest has %d",
		n.legal.Load(), n.illegal.Load(), n.byVersion.Load(), n.special.Load(), n.orders.Load(), len(n.proofs), at(0.5), at(0.99), at(0.999), at(1))
	require.LessOrEqual(t, at(0.5), 4)
	require.LessOrEqual(t, at(0.999), 20)
}

// agree requires that every engine that supports the history agrees with the oracle, and that the proof of a violation
// is confirmed.
func (n *compared) agree(oracle func([]Op) porcupine.CheckResult, ops []Op) error {
	ctx := context.Background()
	want := oracle(ops)
	byVersion := want == porcupine.Illegal && oracle(withoutVersions(ops)) == porcupine.Ok
	switch {
	case byVersion:
		n.byVersion.Add(1)
	case want == porcupine.Ok:
		n.legal.Add(1)
	case want == porcupine.Illegal:
		n.illegal.Add(1)
	default:
		return fmt.Errorf("the oracle says %v of\n%s", want, textOf(ops))
	}
	for _, engine := range []checking.Engine{checking.AutoEngine, checking.CompactEngine, checking.VersionedEngine} {
		d := Decide(ctx, ops, engine, Limits{})
		if engine == checking.VersionedEngine && d.Result == porcupine.Unknown {
			continue
		}
		if engine == checking.VersionedEngine {
			n.special.Add(1)
		}
		if d.Result != want || d.ByVersion != byVersion {
			return fmt.Errorf("%s says %v (by version %t), the oracle %v (%t) of\n%s", engine, d.Result, d.ByVersion, want, byVersion, textOf(ops))
		}
		if want == porcupine.Ok {
			if err := replay(ops, d.Order); err != nil {
				return fmt.Errorf("%s says that the order %v explains\n%sbut %w", engine, d.Order, textOf(ops), err)
			}
			n.orders.Add(1)
		}
		if engine == checking.CompactEngine { // also with the larger state type used for many clients
			result, order, _, _ := exploreWith[middle](decider{ctx: ctx, witness: true}, newPlan(ops))
			if result != want || want == porcupine.Ok && replay(ops, order) != nil {
				return fmt.Errorf("with room for many clients, compact says %v and %v, the oracle %v of\n%s", result, order, want, textOf(ops))
			}
		}
		if engine == checking.AutoEngine && want == porcupine.Illegal {
			p := Prove(ctx, ops, d, Limits{})
			if !confirmed(ctx, p) {
				return fmt.Errorf("porcupine does not confirm the proof\n%sof\n%s", textOf(p.Ops), textOf(ops))
			}
			if oracle(weakened(p, ops, d)) == porcupine.Ok {
				return fmt.Errorf("the proof\n%sproves nothing of\n%s", textOf(p.Ops), textOf(ops))
			}
			n.proof(len(p.Ops))
		}
	}
	return nil
}

// weakened returns all of the history's writes, but only the proof's observations. If the result is legal, the proof
// omitted a write that explains them.
func weakened(p Proof, ops []Op, d Decision) []Op {
	shown := make(map[uint32]Action)
	for _, o := range p.Ops {
		shown[o.ID] = o.Action
	}
	var rest []Op
	for _, o := range ops {
		action, ok := shown[o.ID]
		if d.ByValue {
			o.Version = 0
		}
		switch {
		case !ok && (o.Action == Read || o.Action == Differ):
			continue
		case d.ByValue && o.indeterminate() && o.Action == Swap && o.Old == o.Value:
			continue // it changes nothing
		case o.Action == Swap && (!ok || action == Write):
			o = asWrite(o)
		}
		rest = append(rest, o)
	}
	return rest
}

// forAll runs test for n seeds in parallel.
func forAll(t *testing.T, n int, test func(seed uint64) error) {
	var next atomic.Uint64
	var wait sync.WaitGroup
	for range runtime.GOMAXPROCS(0) {
		wait.Go(func() {
			for {
				i := next.Add(1) - 1
				if i >= uint64(n) || t.Failed() {
					return
				}
				if err := test(*first + i); err != nil {
					t.Errorf("seed %d: %v", *first+i, err)
				}
			}
		})
	}
	wait.Wait()
}

func byBruteForce(ops []Op) porcupine.CheckResult { return decided(bruteForce(ops, content{})) }

func byPorcupine(ops []Op) porcupine.CheckResult {
	return decider{ctx: context.Background()}.search(ops).Result
}

// refereed is the referee's model of a register.
var refereed = referee.Register[Value]{Same: func(a, b Value) bool { return a == b }}

// stepOf converts an operation to the referee's form.
func stepOf(o Op) referee.Step[Value] {
	s := referee.Step[Value]{Call: o.Call, Return: o.Return, Version: o.Version, Old: o.Old, New: o.Value, Action: referee.Action(o.Action), Client: uint32(o.Client)}
	if o.Action == Read {
		s.Old = o.Value
	}
	return s
}

func replay(ops []Op, order []uint32) error {
	return refereed.Replay(len(ops), func(i int) referee.Step[Value] { return stepOf(ops[i]) }, order)
}

func confirmed(ctx context.Context, p Proof) bool {
	var steps []referee.Step[Value]
	for _, o := range p.Ops {
		steps = append(steps, stepOf(o))
	}
	return refereed.Search(ctx, steps) == porcupine.Illegal
}

func TestAgreesWithBruteForce(t *testing.T) {
	var n compared
	forAll(t, *small, func(seed uint64) error {
		r := rand.New(rand.NewPCG(seed, 1))
		return n.agree(byBruteForce, farVersions(r, tiny(r)))
	})
	n.check(t, *small)
}

// mediumLoad returns a random history of up to about 200 operations.
func mediumLoad(r *rand.Rand) []Op {
	l := load{ops: 20 + r.IntN(200), clients: 2 + r.IntN(5)}
	most := 0.03
	if r.IntN(3) == 0 {
		l.ops, most = 10+r.IntN(40), 0.2
	}
	if r.IntN(3) == 0 {
		l.values = 1 + r.IntN(5)
	}
	if r.IntN(2) == 0 {
		l.infoRate = most * r.Float64()
	}
	if r.IntN(2) == 0 {
		l.versions = r.Float64()
	}
	if r.IntN(4) == 0 {
		l.differ = r.Float64()
	}
	if r.IntN(4) == 0 {
		l.deletes = 0.3
	}
	ops := l.run(r)
	if r.IntN(2) == 0 {
		spoil(r, ops, 0.03)
	}
	if r.IntN(3) == 0 {
		coarsen(ops)
	}
	return ops
}

// The engines agree with porcupine on histories that are too long for brute force.
func TestAgreesWithPorcupine(t *testing.T) {
	var n compared
	forAll(t, *medium, func(seed uint64) error {
		r := rand.New(rand.NewPCG(seed, 2))
		return n.agree(byPorcupine, farVersions(r, mediumLoad(r)))
	})
	n.check(t, *medium)
}

func TestClientOrderAgreesWithBruteForce(t *testing.T) {
	var n compared
	var decisive atomic.Int64
	forAll(t, *small/2, func(seed uint64) error {
		r := rand.New(rand.NewPCG(seed, 9))
		ops := withoutVersions(tiny(r))
		for i := range ops {
			ops[i].Call = r.Int64N(2)
			if !ops[i].indeterminate() {
				ops[i].Return = ops[i].Call + r.Int64N(2)
			}
		}
		byCall(ops)
		anonymous := byBruteForce(ops)
		var free [2]int64 // by client: when its last operation returned
		for i := range ops {
			o, client := &ops[i], r.IntN(len(free))
			o.ID = uint32(i)
			if free[client] <= o.Call {
				o.Client, free[client] = uint16(client+1), o.Return
			}
		}
		if byBruteForce(ops) != anonymous {
			decisive.Add(1)
		}
		return n.agree(byBruteForce, ops)
	})
	require.Greater(t, decisive.Load(), int64(*small/1000))
}

// A stretch is illegal only if its history is, and its proof holds whatever the omitted writes did.
func TestStretchesAreSound(t *testing.T) {
	var found atomic.Int64
	forAll(t, 1000, func(seed uint64) error {
		ops := mediumLoad(rand.New(rand.NewPCG(seed, 4)))
		part := decider{ctx: t.Context()}.illegalStretch(ops)
		if part == nil {
			return nil
		}
		found.Add(1)
		p := Prove(t.Context(), ops, Decision{stretch: part}, Limits{})
		last := ops[slices.IndexFunc(ops, func(o Op) bool { return o.ID == p.Last })]
		if Decide(t.Context(), ops, checking.CompactEngine, Limits{}).Result != porcupine.Illegal || !provable(upTo(ops, last.Return), p.Ops) || !confirmed(t.Context(), p) {
			return fmt.Errorf("the proof\n%sproves nothing of\n%s", textOf(p.Ops), textOf(ops))
		}
		return nil
	})
	require.Greater(t, found.Load(), int64(100))
}

// In this history, a compare-and-set from 1 to 1 overlaps a stale read of 1, and returns after the stretch has ended.
func TestProofKeepsACompareAndSetThatOutlastsItsStretch(t *testing.T) {
	r := rand.New(rand.NewPCG(142516, 2))
	ops := farVersions(r, mediumLoad(r))
	d := Decide(t.Context(), ops, checking.AutoEngine, Limits{})
	require.NotNil(t, d.stretch)
	p := Prove(t.Context(), ops, d, Limits{})
	require.Equal(t, porcupine.Illegal, byPorcupine(weakened(p, ops, d)), textOf(p.Ops))
	require.LessOrEqual(t, len(p.Ops), 4, textOf(p.Ops))
}

// The first search refutes this history, but is too short to order its values alone.
func TestCauseIsFoundAfterTheFirstSearch(t *testing.T) {
	r := rand.New(rand.NewPCG(149091, 2))
	ops := farVersions(r, mediumLoad(r))
	require.Equal(t, porcupine.Ok, byPorcupine(withoutVersions(ops)))
	d := Decide(t.Context(), ops, checking.AutoEngine, Limits{})
	require.Equal(t, porcupine.Illegal, d.Result)
	require.True(t, d.ByVersion)
}

// The search of a crowded register visits a number of configurations in proportion to its operations.
func TestFiftyClientsAreDecided(t *testing.T) {
	for seed := range uint64(6) {
		ops := load{ops: 20_000, clients: 50, values: 5, infoRate: float64(seed%2) / 100}.run(rand.New(rand.NewPCG(seed, 2)))
		d := Decide(t.Context(), ops, checking.CompactEngine, Limits{Configs: 50 * len(ops)})
		require.Equal(t, porcupine.Ok, d.Result, "seed %d: %s", seed, d.Why)
		require.NoError(t, replay(ops, d.Order))
	}
}
