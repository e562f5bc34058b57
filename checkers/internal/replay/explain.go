package replay

import (
	"context"
	"fmt"
	"slices"

	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/history/mvcc"
)

// ambiguity marks a revision whose change differs between worlds.
type ambiguity struct {
	keys []string // that it changed in any world
	all  bool     // it may have changed any key
}

// noteAmbiguity records whether the worlds disagree on a revision. They agree if they have the same events and the same
// kind of cause: either a call or the end of a lease.
func (p *plan) noteAmbiguity(at int64, worlds []*world) {
	a := ambiguity{all: p.mergedAt == at} // the worlds that were dropped may have differed
	first := worlds[0].last
	if !a.all && !slices.ContainsFunc(worlds[1:], func(w *world) bool {
		return (w.last.By.Index < 0) != (first.By.Index < 0) ||
			!slices.EqualFunc(w.last.Events, first.Events, mvcc.Event.Equal)
	}) {
		delete(p.ambiguous, at)
		return
	}
	for _, w := range worlds {
		for _, e := range w.last.Events {
			a.keys = append(a.keys, e.Key)
		}
	}
	slices.Sort(a.keys)
	a.keys = slices.Clone(slices.Compact(a.keys))
	p.ambiguous[at] = a
}

// past is one sequence of changes that fits the answers about keys. Leases, compactions and refusals are checked
// against it, each lease and each key on its own.
type past struct {
	*plan
	*timeline
	states  map[string][]keyState
	changes []*change
	since   int64 // the ambiguous changes up to this revision are left open
}

// ambiguityOf returns what is known of a change that is left open, and whether it is.
func (s *past) ambiguityOf(c *change) (ambiguity, bool) {
	switch {
	case c.Revision > s.since:
		return ambiguity{}, false
	case c.skipped:
		return ambiguity{all: true}, true
	}
	a, ok := s.ambiguous[c.Revision]
	return a, ok
}

// pastOf returns the past of a world. The world's version of an ambiguous change counts only after revision since.
func (p *plan) pastOf(w *world, since int64) *past {
	s := &past{plan: p, changes: w.changes(), since: since}
	s.timeline = newTimeline(p, s.changes, since)
	s.markReached()
	return s
}

// explain returns the world that best explains the leases, compactions and refusals, and the findings that remain in
// it. It chooses among all worlds that fit the answers about keys. Worlds that were merged into these differed from
// them up to revision p.mergedAt.
func (p *plan) explain(ctx context.Context, worlds []*world) (best *world, found findings, err error) {
	// Check first with all ambiguous changes left open: a violation found then exists in every world.
	certain, err := p.pastOf(worlds[0], p.last).check(ctx)
	if certain.stopped() || err != nil {
		return worlds[0], certain, err
	}
	for _, w := range worlds {
		more, err := p.pastOf(w, p.mergedAt).check(ctx)
		more = certain.with(more...)
		if slices.Equal(more, certain) || err != nil {
			return w, certain, err
		}
		if best == nil || more.weight() < found.weight() {
			best, found = w, more
		}
	}
	return best, found, nil
}

// weight ranks explanations. One that needs only known bugs is better (lower) than any other.
func (all findings) weight() (n int) {
	for _, f := range all {
		n++
		if !f.Mild && f.Variant != earlyInHandover {
			n += 100
		}
	}
	return n
}

// check returns the answers that a past does not explain. An error says why that cannot be decided.
func (s *past) check(ctx context.Context) (findings, error) {
	if err := ctx.Err(); err != nil {
		return nil, fmt.Errorf("there was no time to check leases, compactions and refusals: %w", err)
	}
	leases, err := s.checkLeases(ctx)
	return earliestOf(slices.Concat(
		s.checkReasons(), findings{s.checkMissingKeys(), s.checkCompactions()}, leases, s.checkTimesToLive())), err
}

// firstOf returns the finding whose culprit ended first, or nil if all are nil.
func firstOf(findings ...*Finding) (first *Finding) {
	for _, f := range findings {
		if f != nil && (first == nil || f.Calls[len(f.Calls)-1].End < first.Calls[len(first.Calls)-1].End) {
			first = f
		}
	}
	return first
}

// answered describes a call and its outcome.
func answered(c call) string {
	if c.Kind == history.Fail {
		return fmt.Sprintf("%s refused \"%s\" with %q at %s", c.Node, c.Op, c.Err, seconds(c.End))
	}
	return fmt.Sprintf("%s accepted \"%s\" at %s", c.Node, c.Op, seconds(c.End))
}
