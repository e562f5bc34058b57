package consistency

import (
	"flag"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/checkers/checking"
	"github.com/sunder-dev/sunder/checkers/internal/checktest"
	"github.com/sunder-dev/sunder/harness/history"
)

var setHistories = flag.Uint64("set.histories", 300, "number of mutated histories of sets to compare with the oracle")

// setOp is an add of element, or, if that is 0, a read.
type setOp struct {
	key, element, start, end int
	got                      []int
	kind                     history.Kind
}

const setElements = 9

// legalSetOps returns operations on two sets, each of which takes effect at a random time within its interval.
func legalSetOps(r *rand.Rand) (ops []setOp) {
	var sets [2][]int
	now := 0
	for i := range 3 + r.IntN(setElements-3) {
		now += r.IntN(3)
		o := setOp{key: r.IntN(4) / 3, start: max(0, now-r.IntN(3)), end: now + r.IntN(3)}
		o.kind = []history.Kind{checktest.OK, checktest.OK, checktest.OK, checktest.OK, history.Info, history.Fail}[r.IntN(6)]
		if r.IntN(2) == 0 {
			o.got = slices.Clone(sets[o.key])
		} else {
			o.element = i + 1
			if o.kind == checktest.OK || o.kind == history.Info && r.IntN(2) == 0 {
				sets[o.key] = append(sets[o.key], o.element)
			}
		}
		ops = append(ops, o)
	}
	return append(ops, setOp{start: now + 3, end: now + 4, got: sets[0], kind: checktest.OK})
}

// mutateSetOps applies one random mutation.
func mutateSetOps(r *rand.Rand, ops []setOp) []setOp {
	i := r.IntN(len(ops))
	switch o := &ops[i]; r.IntN(8) {
	case 0:
		return slices.Delete(ops, i, i+1)
	case 1:
		o.kind = []history.Kind{checktest.OK, history.Info, history.Fail}[r.IntN(3)]
	case 2:
		o.start = r.IntN(16)
		o.end = o.start + r.IntN(3)
	case 3:
		o.key = 1 - o.key
	case 4:
		o.element = r.IntN(setElements)
	case 5:
		o.got = append(o.got, 1+r.IntN(setElements))
	default:
		at := r.IntN(max(len(o.got), 1))
		o.got = slices.Delete(o.got, at, min(at+1, len(o.got)))
	}
	return ops
}

// elementLinearizable tries every order of the operations on a set, looking at one element only.
func elementLinearizable(ops []setOp, element int, done uint, present bool) bool {
	complete := true
	for i, o := range ops {
		if done>>i&1 == 1 {
			continue
		}
		complete = complete && o.kind != checktest.OK
		mayBeNext := true
		for j, other := range ops {
			mayBeNext = mayBeNext && (done>>j&1 == 1 || other.kind != checktest.OK || other.end >= o.start)
		}
		if mayBeNext && (o.element != 0 || slices.Contains(o.got, element) == present) &&
			elementLinearizable(ops, element, done|1<<i, present || o.element != 0) {
			return true
		}
	}
	return complete
}

func setOracle(all []setOp) checking.Verdict {
	seen, ambiguous := false, false
	for key := range 2 {
		for element := 1; element <= setElements; element++ {
			ops := slices.DeleteFunc(slices.Clone(all), func(o setOp) bool {
				return o.key != key || o.kind == history.Fail || o.element != element && (o.element != 0 || o.kind != checktest.OK)
			})
			adds, copies := 0, 0
			for _, o := range ops {
				if o.element != 0 {
					adds++
				} else {
					copies = max(copies, len(slices.DeleteFunc(slices.Clone(o.got), func(e int) bool { return e != element })))
				}
			}
			if copies > adds || !elementLinearizable(ops, element, 0, false) {
				return checking.Invalid
			}
			seen, ambiguous = seen || copies > 0, ambiguous || copies > 1
		}
	}
	surplus := 0 // of the acknowledged adds that no read follows over the others
	for _, add := range all {
		switch {
		case add.element == 0 || add.kind != history.OK:
		case slices.ContainsFunc(all, func(r setOp) bool {
			return r.element == 0 && r.kind == history.OK && r.key == add.key && r.start > add.end
		}):
			surplus--
		default:
			surplus++
		}
	}
	if ambiguous || !seen || surplus > 0 {
		return checking.Unknown
	}
	return checking.Valid
}

func TestSetMutationsAgreeWithOracle(t *testing.T) {
	if testing.Short() {
		t.Skip("slow under the race detector")
	}
	t.Parallel()
	verdicts := map[checking.Verdict]int{}
	for seed := range *setHistories {
		r := rand.New(rand.NewPCG(seed, 37))
		ops := legalSetOps(r)
		require.NotEqual(t, checking.Invalid, setOracle(ops), "seed %d", seed)
		ops = mutateSetOps(r, ops)
		var calls []checktest.Call
		for _, o := range ops {
			c := checktest.AddToSet(fmt.Sprintf("%d.0", o.element), o.start, o.end)
			if o.element == 0 {
				c = checktest.ReadSet(strings.ReplaceAll(fmt.Sprint(o.got), " ", ","), o.start, o.end)
			}
			c.Key, c.Kind = fmt.Sprint(o.key), o.kind
			calls = append(calls, c)
		}
		got := set{Options: checking.DefaultOptions()}.Check(t.Context(), checktest.HistoryOf(t, calls...))
		require.Equal(t, setOracle(ops), got.Verdict, "seed %d: %s: %+v", seed, got.Why, ops)
		verdicts[got.Verdict]++
	}
	t.Log(verdicts)
	require.Greater(t, verdicts[checking.Valid], int(*setHistories/10))
	require.Greater(t, verdicts[checking.Invalid], int(*setHistories/10))
}
