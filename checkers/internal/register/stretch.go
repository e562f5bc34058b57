package register

import (
	"slices"
	"sort"

	"github.com/anishathalye/porcupine"

	"github.com/sunder-dev/sunder/checkers/checking"
)

// To refute a history, a search must try every order of everything before the violation. A short stretch around the
// violation is often illegal by itself, whatever came before it.
//
// A stretch begins with a completed write, its anchor. It keeps only those observations that were called after the
// anchor returned, and only those writes that had not returned when the anchor was called. In a legal order of the
// history, the dropped writes precede the anchor, and the kept observations follow it. The same order is therefore
// legal for the stretch. A stretch ends as a prefix does; see [upTo].

// stretchSizes are the numbers of operations that follow the anchor. Longer stretches use fewer anchors.
var stretchSizes = []struct{ ops, stride int }{{4, 1}, {32, 8}, {256, 64}}

// configsPerOp limits the search of a stretch.
const configsPerOp = 8

// illegalStretch returns a stretch that is not linearizable, or nil if it finds none.
func (d decider) illegalStretch(ops []Op) []Op {
	ops = slices.Clone(ops)
	byCall(ops)
	if part := staleObservation(ops); part != nil {
		return part
	}
	for _, size := range stretchSizes {
		short := decider{ctx: d.ctx, limits: Limits{Configs: configsPerOp * size.ops, Memory: d.limits.Memory}}
		var open []Op // the earlier writes that may follow the anchor
		next := 0
		for i, o := range ops {
			if _, installs := o.installs(); !installs {
				continue
			}
			if i >= next && !o.indeterminate() {
				if d.ctx.Err() != nil {
					return nil
				}
				next = i + size.stride
				open = slices.DeleteFunc(open, func(w Op) bool { return w.Return < o.Call })
				part := stretch(open, ops[i:], size.ops)
				if result, _, _, _ := short.explore(renumber(part)); result == porcupine.Illegal {
					return part
				}
			}
			open = append(open, o)
		}
	}
	return nil
}

// stretch returns the stretch whose anchor is ops[0], up to the call of the n-th operation after its return.
func stretch(open, ops []Op, n int) (part []Op) {
	calledBy := func(t int64) int { return sort.Search(len(ops), func(i int) bool { return ops[i].Call > t }) }
	after, end := calledBy(ops[0].Return), int64(Never-1)
	if after+n < len(ops) {
		end = ops[after+n].Call
	}
	later := upTo(ops[after:calledBy(end)], end)
	if !slices.ContainsFunc(later, func(o Op) bool { return o.Action != Write && !o.indeterminate() }) {
		return nil // nothing was observed
	}
	for _, o := range slices.Concat(open, ops[:after]) {
		if _, installs := o.installs(); installs {
			part = append(part, asWrite(o))
		}
	}
	return append(upTo(part, end), later...)
}

// staleObservation looks for the smallest illegal stretch, at any distance: an anchor and one observation of a value,
// all of whose writes either returned before the anchor was called, or were called after the observation returned. The
// operations must be sorted by call.
func staleObservation(ops []Op) []Op {
	type write struct{ call, latestReturn int64 } // the latest return of this write and the earlier ones of its value
	writes := make([][]write, values(ops))
	var anchors []*Op // each was called later, and returned later, than the one before
	for i := range ops {
		o := &ops[i]
		v, installs := o.installs()
		if !installs {
			continue
		}
		w := write{o.Call, o.Return}
		if n := len(writes[v]); n > 0 {
			w.latestReturn = max(w.latestReturn, writes[v][n-1].latestReturn)
		}
		writes[v] = append(writes[v], w)
		for len(anchors) > 0 && anchors[len(anchors)-1].Return >= o.Return {
			anchors = anchors[:len(anchors)-1]
		}
		anchors = append(anchors, o)
	}
	for _, o := range ops {
		v, observes := o.observes()
		a := sort.Search(len(anchors), func(i int) bool { return anchors[i].Return >= o.Call }) - 1
		if !observes || o.indeterminate() || a < 0 {
			continue
		}
		w := sort.Search(len(writes[v]), func(i int) bool { return writes[v][i].call > o.Return }) - 1
		if w < 0 || writes[v][w].latestReturn < anchors[a].Call {
			return []Op{asWrite(*anchors[a]), o}
		}
	}
	return nil
}

// The search of a whole history gets this many configurations before stretches are tried: a fixed number, and some for
// each operation.
const (
	firstConfigs      = 1 << 16
	firstConfigsPerOp = 16
)

// staged is auto, but looks for an illegal stretch before it spends long on the whole history.
func (d decider) staged(ops []Op) Decision {
	brief := d
	brief.limits.Configs = firstConfigs + firstConfigsPerOp*len(ops)
	if d.limits.Configs > 0 && d.limits.Configs <= brief.limits.Configs {
		return d.auto(ops)
	}
	if out := brief.auto(ops); !out.Limited {
		if out.Result == porcupine.Illegal && !out.ByValue && !out.ByVersion {
			// ByValue stays unset, or Prove would drop the versions and need as long a search for each of its steps.
			out.ByVersion = d.valuesAlone(ops, causeFactor*brief.limits.Configs) == porcupine.Ok
		}
		return out
	}
	part := d.illegalStretch(ops)
	if part == nil {
		return d.auto(ops)
	}
	values := brief.auto(renumber(withoutVersions(part))).Result
	return Decision{
		Result: porcupine.Illegal, Engine: checking.CompactEngine, ByValue: values == porcupine.Illegal, stretch: part,
	}
}

// causeFactor is how many times as long as the first search the search for a violation's cause may take. Without
// versions there are more orders to try, but the cause must not use up the time that the proof needs.
const causeFactor = 16

// valuesAlone decides a history without its versions, in at most the given number of configurations.
func (d decider) valuesAlone(ops []Op, configs int) porcupine.CheckResult {
	if d.limits.Configs <= 0 || d.limits.Configs > configs {
		d.limits.Configs = configs
	}
	return d.auto(withoutVersions(ops)).Result
}

// illegalFrom returns the earliest time at which an illegal stretch is known to be illegal.
func (m *minimizer) illegalFrom(ops []Op) int64 {
	var returns []int64
	for _, o := range ops {
		if !o.indeterminate() {
			returns = append(returns, o.Return)
		}
	}
	slices.Sort(returns)
	return returns[sort.Search(len(returns)-1, func(i int) bool { return m.illegal(upTo(ops, returns[i])) })]
}
