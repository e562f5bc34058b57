package treecheck

import (
	"cmp"
	"slices"
	"strings"

	"github.com/sunder-dev/sunder/harness/history/kvtree"
)

// violation describes a longest legal order, which the culprit cannot extend.
func (c *config) violation(culprit *Call) *Violation {
	v := &Violation{Culprit: culprit}
	index := func(of version) uint64 {
		if known := c.state.indices[of-1]; known.lo == known.hi {
			return known.lo
		}
		return 0
	}
	for _, k := range c.state.below("") {
		if culprit.touches(k.name) {
			v.Entries = append(v.Entries, kvtree.Entry{
				Key: k.name, Value: k.value, Flags: k.flags, Session: k.session, Locks: k.locks, Create: index(k.create),
				Modify: index(k.modify),
			})
		}
	}
	// Go back to the last change of each key and session that the culprit uses.
	explained := map[string]bool{}
	for ; c.parent != nil; c = c.parent {
		shown := false
		show := func(what string) {
			shown, explained[what] = shown || !explained[what], true
		}
		for i, k := range c.state.keys {
			was := c.parent.state.keys[i]
			if culprit.touches(k.name) && (k.value != was.value || k.flags != was.flags || k.session != was.session ||
				k.locks != was.locks || (k.create == 0) != (was.create == 0)) {
				show("key " + k.name)
			}
		}
		for _, op := range culprit.Request.Ops {
			if (c.state.session(op.Session) < 0) != (c.parent.state.session(op.Session) < 0) {
				show("session " + op.Session)
			}
		}
		if shown {
			v.Changes = append(v.Changes, c.last)
		}
	}
	return v
}

// touches reports whether an operation of the call names a key, or a prefix of it.
func (c *Call) touches(name string) bool {
	return slices.ContainsFunc(c.Request.Ops, func(op kvtree.Op) bool { return covers(op, name) })
}

func covers(op kvtree.Op, name string) bool {
	return op.Key == name || op.Verb.OnPrefix() && strings.HasPrefix(name, op.Key)
}

// Regressions searches linearizable calls for two listings of one prefix, where the later listing has the lower index.
// The model allows that only after the delete of a shorter prefix. Each proof is the earlier listing, that delete and
// the later listing.
func Regressions(calls []*Call) (proofs [][]*Call) {
	listings := slices.DeleteFunc(slices.Clone(calls), func(c *Call) bool {
		return c.Request.Txn || c.Request.Writes() || !c.Request.Ops[0].Verb.OnPrefix() || c.IgnoreIndex
	})
	byEnd := slices.SortedFunc(slices.Values(listings), func(a, b *Call) int { return cmp.Compare(a.End, b.End) })
	slices.SortFunc(listings, func(a, b *Call) int { return cmp.Compare(a.Begin, b.Begin) })
	highest := map[string]*Call{}
	for _, later := range listings {
		for ; len(byEnd) > 0 && byEnd[0].End < later.Begin; byEnd = byEnd[1:] {
			c, prefix := byEnd[0], byEnd[0].Request.Ops[0].Key
			if highest[prefix] == nil || c.Answer.Index >= highest[prefix].Answer.Index {
				highest[prefix] = c
			}
		}
		prefix := later.Request.Ops[0].Key
		earlier := highest[prefix]
		if earlier == nil || earlier.Answer.Index <= later.Answer.Index {
			continue
		}
		for _, c := range slices.Backward(calls) {
			if c.Begin <= later.End && c.deletesParentOf(prefix) {
				proofs = append(proofs, []*Call{earlier, c, later})
				delete(highest, prefix) // the next listings show the same regression
				break
			}
		}
	}
	return proofs
}

func (c *Call) deletesParentOf(prefix string) bool {
	return (c.Answer == nil || !c.Answer.Refused()) && slices.ContainsFunc(c.Request.Ops, func(op kvtree.Op) bool {
		return op.Verb == kvtree.DeleteTree && op.Key != prefix && strings.HasPrefix(prefix, op.Key)
	})
}
