package consistency

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/anishathalye/porcupine"

	"github.com/sunder-dev/sunder/checkers/checking"
	"github.com/sunder-dev/sunder/checkers/internal/prose"
	"github.com/sunder-dev/sunder/checkers/internal/referee"
	"github.com/sunder-dev/sunder/checkers/internal/register"
	"github.com/sunder-dev/sunder/harness/history"
)

// The budget of the cross-check. Keys are checked one at a time.
const (
	crossCheckTime   = 10 * time.Second
	crossCheckMemory = 256 << 20
	// Porcupine searches without a hint only during unaidedTime, and for up to unaidedStates per operation.
	unaidedTime   = 2 * time.Second
	unaidedStates = 50
	// stateBytes is the size of a state that Porcupine remembers, apart from a bit for each operation.
	stateBytes = 256
)

// crossCheck gives every key of a valid result to Porcupine, and adds its answers to the result.
func (l linear) crossCheck(
	ctx context.Context, r checking.Result, w *witness, keys []*keyHistory, decisions []register.Decision,
) checking.Result {
	ctx, stop := context.WithTimeout(ctx, crossCheckTime)
	defer stop()
	unaided, stopUnaided := context.WithTimeout(ctx, unaidedTime)
	defer stopUnaided()

	r.Porcupine = &checking.CrossCheck{Keys: len(keys)}
	for i, k := range keys {
		n := len(k.ops)
		states := int(min(l.Memory, crossCheckMemory)) / (stateBytes + n/8)
		if states < n || ctx.Err() != nil {
			continue
		}

		recorded, hinted := w.stepsOf(k, decisions[i].Order)
		answer := w.register.SearchWithin(unaided, recorded, min(states, unaidedStates*n))
		needsHint := answer == porcupine.Unknown
		if needsHint {
			answer = w.register.SearchWithin(ctx, hinted, states)
		}

		switch answer {
		case porcupine.Ok:
			r.Porcupine.Confirmed++
			if needsHint {
				r.Porcupine.Hinted++
			}
		case porcupine.Illegal:
			return r.Tally.WithUndecided(n).Unknownf("engine %s finds %s linearizable, but Porcupine does not: %s",
				decisions[i].Engine, prose.Key(k.name), pleaseReport).Because(checking.InternalError)
		case porcupine.Unknown:
		}
	}
	r.Why += fmt.Sprintf("; Porcupine confirmed %d of %s", r.Porcupine.Confirmed, prose.Count(len(keys), "key"))
	return r
}

// stepsOf returns the calls of a key for Porcupine, whose search is exponential in the number of open calls.
//
// Both lists omit the indeterminate calls that the engine's order does not need, as they may have had no effect. In
// hinted, calls also begin late enough for Porcupine to try that order first. Either change only removes
// linearizations, so even a wrong order cannot make an illegal history pass.
func (w *witness) stepsOf(k *keyHistory, order []uint32) (recorded, hinted []referee.Step[history.Value]) {
	begins := make(map[int]int64, len(order))
	latest := int64(-1)
	for _, i := range order {
		latest = max(latest+1, int64(w.h.Call(int(k.ops[i].ID)).Begin()))
		begins[int(i)] = latest
	}

	// With a coarse clock, the steps of one nanosecond could push a call past the end of one that follows it.
	firstEnd := int64(history.Never)
	for _, i := range slices.Backward(order) {
		firstEnd = min(firstEnd, int64(w.h.Call(int(k.ops[i].ID)).End()))
		begins[int(i)] = min(begins[int(i)], firstEnd)
	}

	for i, o := range k.ops {
		s := w.step(w.h.Call(int(o.ID)))
		begin, ordered := begins[i]
		if !ordered && s.Return == referee.Never {
			continue
		}
		recorded = append(recorded, s)
		if ordered {
			s.Call = max(s.Call, begin)
		}
		hinted = append(hinted, s)
	}
	return recorded, hinted
}
