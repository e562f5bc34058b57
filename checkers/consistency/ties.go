package consistency

import (
	"context"
	"math"
	"slices"

	"github.com/anishathalye/porcupine"

	"github.com/sunder-dev/sunder/checkers/checking"
	"github.com/sunder-dev/sunder/checkers/internal/register"
	"github.com/sunder-dev/sunder/harness/history"
)

// markTies names the client of the operations that touch another one of the same client. If the names run out, the
// witness still refuses an order that swaps two such operations.
func (k *keyHistory) markTies(h *history.History) {
	last, names := map[int]*register.Op{}, map[int]uint16{} // by process
	for i := range k.ops {
		o := &k.ops[i]
		process := h.Call(int(o.ID)).Process()
		if before := last[process]; before != nil && before.Return == o.Call {
			if names[process] == 0 && len(names) < math.MaxUint16 {
				names[process] = uint16(len(names) + 1)
			}
			before.Client, o.Client, k.tied = names[process], names[process], true
		}
		last[process] = o
	}
}

// decide checks one key. Equal times make a search wide, so it first takes the order of the lines as the clock. That
// only adds constraints: an order that it finds is legal, but a violation means nothing.
func (k *keyHistory) decide(
	ctx context.Context, h *history.History, engine checking.Engine, limits register.Limits,
) register.Decision {
	if k.tied {
		byLine := slices.Clone(k.ops)
		for i := range byLine {
			o := &byLine[i]
			o.Call, o.Client = int64(o.ID), 0
			if o.Return != register.Never {
				o.Return = int64(h.Op(int(o.ID)).Return.Index)
			}
		}
		const configsPerOp = 16
		brief := register.Limits{Configs: firstConfigs + configsPerOp*len(byLine), Memory: limits.Memory}
		if d := register.Decide(ctx, byLine, engine, brief); d.Result == porcupine.Ok {
			return d
		}
	}
	return register.Decide(ctx, k.ops, engine, limits)
}
