package register

import (
	"cmp"
	"slices"
)

func byCall(ops []Op) {
	slices.SortFunc(ops, func(a, b Op) int { return cmp.Or(cmp.Compare(a.Call, b.Call), cmp.Compare(a.ID, b.ID)) })
}

// provable reports whether an illegal subset, rest, proves that ops is illegal too. rest is sorted by call. Removing an
// observation is always sound. Removing a write is sound if no operation in rest can have observed its value, because
// the write was called too late or must have been overwritten by then. In a legal order of ops, no operation of rest
// then lies between the write and the next one. A Differ counts as an observation of every other value.
func provable(ops, rest []Op) bool {
	kept := make(map[uint32]Action, len(rest))
	observers := make(map[Value][]Op)
	var differences []Op
	var later []Op // the completed writes
	for _, o := range rest {
		kept[o.ID] = o.Action
		if o.Action == Differ {
			differences = append(differences, o)
		}
		if v, ok := o.observes(); ok {
			observers[v] = append(observers[v], o)
		}
		if _, ok := o.installs(); ok && !o.indeterminate() {
			later = append(later, o)
		}
	}
	firstReturn := make([]int64, len(later)+1) // the earliest return in later[i:]
	firstReturn[len(later)] = Never
	for i := len(later) - 1; i >= 0; i-- {
		firstReturn[i] = min(firstReturn[i+1], later[i].Return)
	}
	for _, o := range ops {
		v, installs := o.installs()
		if a, ok := kept[o.ID]; !installs || ok && a != Read {
			continue
		}
		if len(observers[v]) == 0 && len(differences) == 0 {
			continue
		}
		i, _ := slices.BinarySearchFunc(later, o.Return, func(o Op, t int64) int {
			if o.Call > t {
				return 1
			}
			return -1
		})
		seen := func(r Op) bool { return r.Return >= o.Call && r.Call <= firstReturn[i] }
		if slices.ContainsFunc(observers[v], seen) ||
			slices.ContainsFunc(differences, func(d Op) bool { return d.Old != v && seen(d) }) {
			return false
		}
	}
	return true
}
