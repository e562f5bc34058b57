package register

import (
	"context"
	"math"
	"runtime/metrics"
	"sync"
	"sync/atomic"
	"time"

	"github.com/anishathalye/porcupine"

	"github.com/sunder-dev/sunder/checkers/checking"
)

// content is the content of a register. If exact is set, low is its version. Otherwise the version is greater than low.
type content struct {
	value Value
	low   uint64
	exact bool
}

// step returns the content of the register after an operation, or false if the operation is illegal.
func (h content) step(o *Op) (content, bool) {
	switch o.Action {
	case Differ:
		return h, h.value != o.Old
	case Read:
		switch {
		case h.value != o.Value:
			return h, false
		case o.Version == 0:
			return h, true
		case h.exact:
			return h, o.Version == h.low
		default:
			return content{h.value, o.Version, true}, o.Version > h.low
		}
	case Swap:
		if h.value != o.Old {
			return h, false
		}
	}
	if o.Version == 0 {
		return content{o.Value, h.low, false}, true
	}
	return content{o.Value, o.Version, true}, o.Version > h.low
}

// search decides with porcupine, which must place every operation. An indeterminate write that had no effect can go
// last, and an indeterminate compare-and-set is modelled as a no-op where it finds another value.
func (d decider) search(ops []Op) Decision {
	w := watch(d.ctx, d.limits.Memory)
	result, order := w.search(ops, d.witness)
	out := Decision{Result: result, Order: order, Engine: checking.PorcupineEngine, Why: w.end()}
	switch {
	case out.Why != "":
		out.Result, out.Order, out.Limited = porcupine.Unknown, nil, true
	case result == porcupine.Unknown:
		out.Why = outOfTime
	case result == porcupine.Illegal:
		values := porcupine.Illegal
		if hasVersions(ops) {
			plain := watch(d.ctx, d.limits.Memory)
			values, _ = plain.search(withoutVersions(ops), false)
			if plain.end() != "" {
				values = porcupine.Unknown
			}
		}
		out.setCause(values)
	}
	return out
}

const (
	outOfTime    = "out of its time budget"
	outOfMemory  = "out of its memory budget"
	outOfConfigs = "out of its configurations"
)

func whyEnded(ctx context.Context) string {
	if context.Cause(ctx) == context.DeadlineExceeded { //nolint:errorlint // it is the cause itself
		return outOfTime
	}
	return "interrupted"
}

// watcher aborts a porcupine search when the context ends or the memory limit is exceeded. Porcupine cannot do that
// itself.
type watcher struct {
	ctx    context.Context
	broke  atomic.Bool
	why    string
	quit   chan struct{}
	finish sync.WaitGroup
}

func watch(ctx context.Context, memory int64) *watcher {
	w := &watcher{ctx: ctx, quit: make(chan struct{})}
	heap := func() uint64 {
		sample := []metrics.Sample{{Name: "/memory/classes/heap/objects:bytes"}}
		metrics.Read(sample)
		return sample[0].Value.Uint64()
	}
	limit := uint64(math.MaxUint64)
	if memory > 0 {
		limit = heap() + uint64(memory)
	}
	w.finish.Go(func() {
		tick := time.NewTicker(20 * time.Millisecond)
		defer tick.Stop()
		for {
			select {
			case <-w.quit:
				return
			case <-ctx.Done():
				w.why = whyEnded(ctx)
			case <-tick.C:
				if heap() <= limit {
					continue
				}
				w.why = outOfMemory
			}
			w.broke.Store(true)
			return
		}
	})
	return w
}

// end stops watching, and returns why the search was aborted, or "".
func (w *watcher) end() string {
	close(w.quit)
	w.finish.Wait()
	if w.why == "" && w.ctx.Err() != nil {
		return whyEnded(w.ctx)
	}
	return w.why
}

// search runs porcupine. An aborted search looks like an illegal history, so the result is valid only if end returns
// "".
func (w *watcher) search(ops []Op, witness bool) (result porcupine.CheckResult, order []uint32) {
	calls := make([]porcupine.Operation, len(ops))
	for i := range ops {
		calls[i] = porcupine.Operation{ClientId: i, Input: &ops[i], Call: ops[i].Call, Return: ops[i].Return}
	}
	model := porcupine.Model{
		Init: func() interface{} { return content{} },
		Step: func(state, input, _ interface{}) (bool, interface{}) {
			if w.broke.Load() {
				return false, state
			}
			now, o := state.(content), input.(*Op)
			after, ok := now.step(o)
			if !ok && o.Action == Swap && o.indeterminate() {
				return true, now
			}
			return ok, after
		},
	}
	result = porcupine.CheckOperationsTimeout(model, calls, 0)
	if result != porcupine.Ok || !witness || len(ops) == 0 || w.broke.Load() {
		return result, nil
	}
	// Porcupine returns the order only in verbose mode, which needs several times the memory on an illegal history. So
	// it runs a second time, once the history is known to be legal.
	_, info := porcupine.CheckOperationsVerbose(model, calls, 0)
	if found := info.PartialLinearizations(); len(found) == 1 && len(found[0]) > 0 {
		order = applied(ops, found[0][0])
	}
	return result, order
}

// applied removes from porcupine's order the indeterminate compare-and-sets that had no effect.
func applied(ops []Op, order []int) (rest []uint32) {
	now := content{}
	for _, i := range order {
		after, ok := now.step(&ops[i])
		if ok {
			now = after
			rest = append(rest, uint32(i))
		}
	}
	return rest
}
