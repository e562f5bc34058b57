package treecheck

import (
	"slices"
	"sort"
	"time"

	"github.com/sunder-dev/sunder/harness/history/kvtree"
)

// keyValue is a value of a key.
type keyValue struct{ key, value string }

func puts(op kvtree.Op) bool {
	return op.Verb == kvtree.Set || op.Verb == kvtree.CAS || op.Verb == kvtree.Lock || op.Verb == kvtree.Unlock
}

// mayApply reports whether the operations of a call can have been executed.
func (c *Call) mayApply() bool {
	return c.Request.Flaw == "" && (c.Answer == nil || !c.Answer.Refused())
}

// overwrites reports whether a call, if it is applied, puts or deletes a key.
func (c *Call) overwrites(name string) bool {
	return slices.ContainsFunc(c.Request.Ops, func(op kvtree.Op) bool {
		return covers(op, name) &&
			(puts(op) || op.Verb == kvtree.Delete || op.Verb == kvtree.DeleteCAS || op.Verb == kvtree.DeleteTree)
	})
}

// sources indexes the calls by what they write.
type sources struct {
	writers map[keyValue][]*Call // the calls that may have put a value
	// overwriters are the completed calls that certainly put or deleted a key, by End.
	overwriters map[string][]*Call
}

func (s *search) sources(names []string) sources {
	all := sources{map[keyValue][]*Call{}, map[string][]*Call{}}
	for _, c := range slices.Concat(s.completed, s.indeterminate) {
		if !c.mayApply() {
			continue
		}
		for _, op := range c.Request.Ops {
			if put := (keyValue{op.Key, op.Value}); puts(op) {
				all.writers[put] = append(all.writers[put], c)
			}
		}
		if c.Answer == nil || !s.budget.Step(len(names)) {
			continue
		}
		for _, name := range names {
			if c.overwrites(name) && s.budget.Reserve(2*wordBytes) {
				all.overwriters[name] = append(all.overwriters[name], c)
			}
		}
	}
	return all
}

// endingFrom returns those of some calls, which are sorted by End, that end at a time or later.
func endingFrom(calls []*Call, at time.Duration) []*Call {
	return calls[sort.Search(len(calls), func(i int) bool { return calls[i].End >= at }):]
}

// wrongValue looks for a violation that needs no search: a returned value that no call had begun to write, or all of
// whose writes ended before another change of the key began, which in turn ended before the read began.
func (s *search) wrongValue(all sources) *Violation {
	for _, read := range s.completed {
		for _, e := range read.Answer.Entries {
			writers := all.writers[keyValue{e.Key, e.Value}]
			if e.Value == "" || !s.budget.Step(len(writers)) { // the results of writes and checks have no values
				continue
			}
			var last *Call // writers are sorted by End, the indeterminate ones last
			for _, w := range writers {
				if w.Begin <= read.End {
					last = w
				}
			}
			if last == nil {
				return &Violation{Culprit: read, Wrong: &e}
			}
			for _, other := range endingFrom(all.overwriters[e.Key], last.End) {
				if last.Answer == nil || other.End >= read.Begin {
					break
				}
				if other.Begin > last.End {
					return &Violation{Culprit: read, Wrong: &e, Changes: []*Call{last, other}}
				}
			}
		}
	}
	return nil
}
