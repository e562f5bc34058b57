package tracking

import (
	"slices"

	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/reports"
)

// This file decides which findings share a row. That is a guess, which saves repeats and shortens the page.

// group returns the rows of the night. found has a row for each of its signatures.
func (n *Night) group(known, found Rows) (rows Rows) {
	for _, r := range known {
		rows = append(rows, split(r, func(f Finding) string { return n.speaksFor(r, f).name() })...)
	}

	for _, r := range found {
		if !known.Has(r.Target, r.Findings[0].Signature) {
			rows = append(rows, r)
		}
	}

	for i := len(rows) - 1; i >= 0; i-- {
		k := slices.IndexFunc(rows, func(to Row) bool { return n.mayJoin(rows[i], to) })
		if k < 0 {
			continue
		}
		rows[k].absorb(rows[i])
		rows = slices.Delete(rows, i, i+1)
	}
	return rows
}

// Has reports whether a row of a target has a signature.
func (rows Rows) Has(target, name string) bool {
	return slices.ContainsFunc(rows, func(r Row) bool { return r.Target == target && r.has(name) })
}

// mayJoin reports whether tonight's hits of one row link it to another, and nothing tells the two apart. A hit links
// them if its run shows both, if its evidence points to the other row's cause, or if it comes from that row's
// reproducer and has a related signature.
func (n *Night) mayJoin(r, to Row) bool {
	first := r.Findings[0]
	if to.Target != r.Target || to.has(first.Signature) || !to.State.Open() || !r.State.Open() {
		return false
	}
	// What decides whether a hit passes must be the same for all findings of a row.
	isNew := len(r.Sources) == 0
	samePast := slices.Equal(r.Outdated, to.Outdated) && r.MoreOutdated == to.MoreOutdated &&
		r.Claim.Claim == to.Claim.Claim
	sameTickets := n.speaksFor(r, first).name() == n.speaksFor(to, to.Findings[0]).name() && (isNew || samePast)
	if intoNewer := !isNew && len(to.Sources) == 0; intoNewer || !sameTickets {
		return false
	}

	links := func(h Hit) bool {
		byReproducer := (h.Run.Kind == Try || h.Run.Measured) && slices.ContainsFunc(h.Run.Sought, to.has)
		return to.showsIn(h.Run) || slices.ContainsFunc(to.Findings, func(f Finding) bool {
			cause := h.Violation.Cause
			sameCause := cause.HasEvidence() && cause.Kind == f.Example.Cause.Kind && cause.ID == f.Example.Cause.ID
			return sameCause || byReproducer && history.RelatedSignatures(f.Signature, h.Violation.Signature)
		})
	}
	differs := func(a Finding) bool {
		return slices.ContainsFunc(to.Findings, func(b Finding) bool { return differInCause(a, b) })
	}
	return slices.ContainsFunc(n.hitsOf(r), links) && !slices.ContainsFunc(r.Findings, differs)
}

// differInCause reports whether evidence gives two findings different causes: one is a known bug, and the other is
// another bug or comes from a setting; or they are crashes in different places, which nothing else explains.
func differInCause(a, b Finding) bool {
	x, y := a.Example.Cause, b.Example.Cause
	if y.Kind == reports.CauseKnownBug {
		x, y = y, x
	}
	switch {
	case x.Kind == reports.CauseKnownBug && (y.Kind == reports.CauseKnownBug || y.Kind == reports.CauseSetting):
		return x.Kind != y.Kind || x.ID != y.ID
	case x.HasEvidence() || y.HasEvidence():
		return false
	}
	return history.DifferentCrashes(a.Signature, b.Signature)
}

// absorb adds the findings of another row. Of two sources for one test case, the one with a reproducer stays.
func (r *Row) absorb(other Row) {
	r.Findings = slices.Concat(r.Findings, other.Findings)
	for _, s := range other.Sources {
		i := slices.IndexFunc(r.Sources, func(own Source) bool { return own.Job == s.Job && own.Class == s.Class })
		if i < 0 {
			r.Sources = append(r.Sources, s)
			continue
		}
		signatures := distinct(r.Sources[i].Signatures, s.Signatures)
		if s.Example.Measured && !r.Sources[i].Example.Measured {
			r.Sources[i] = s
		}
		r.Sources[i].Signatures = signatures
	}
	r.Runs = max(r.Runs, other.Runs)
	r.Hits = max(r.Hits, other.Hits)
	r.SeenOn = distinct(r.SeenOn, other.SeenOn)
	r.Listed = distinct(r.Listed, other.Listed)
}

// split returns a row for each set of findings with the same key. Each has the state of the whole.
func split[Key comparable](r Row, key func(Finding) Key) (parts Rows) {
	places := map[Key]int{}
	for _, f := range r.Findings {
		i, placed := places[key(f)]
		if !placed {
			i = len(parts)
			places[key(f)] = i
			part := r.Clone()
			part.Findings = nil
			parts = append(parts, part)
		}
		parts[i].Findings = append(parts[i].Findings, f)
	}

	for i := range parts {
		if len(parts) > 1 {
			parts[i].Hits = 0
			parts[i].keepOwnSources()
		}
	}
	return parts
}

// Cut divides some rows into the parts whose findings another row has or replaces, and the rest.
func (rows Rows) Cut(by Row) (shared, rest Rows) {
	for _, r := range rows {
		isShared := func(f Finding) bool { return r.Target == by.Target && by.has(f.Signature) }
		if !slices.ContainsFunc(r.Findings, isShared) {
			rest = append(rest, r)
			continue
		}
		for _, part := range split(r, isShared) {
			if isShared(part.Findings[0]) {
				shared = append(shared, part)
			} else {
				rest = append(rest, part)
			}
		}
	}
	return shared, rest
}

// keepOwnSources leaves a row the sources that have shown its findings, and at least one. An example of another
// finding says nothing about these, so it is replaced.
func (r *Row) keepOwnSources() {
	r.Sources = slices.DeleteFunc(r.Sources, func(s Source) bool { return !slices.ContainsFunc(s.Signatures, r.has) })

	f := r.Findings[0]
	if len(r.Sources) == 0 && f.Hits > 0 {
		r.Sources = []Source{{
			ID: f.Example.ID, Job: f.Example.Job, Class: f.Example.Class, Server: f.Last.Server,
			Signatures: []string{f.Signature},
		}}
	}
	for i, s := range r.Sources {
		if !r.has(s.Example.Signature) {
			r.Sources[i].choose(f.Example)
		}
	}
}
