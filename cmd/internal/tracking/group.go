package tracking

import (
	"slices"

	"github.com/sunder-dev/sunder/harness/history"
)

// This file decides which findings share a row. That is a guess, which saves repeats and shortens the page.

// group returns the rows of the night. found has a row for each of its signatures.
func (n *Night) group(known, found Rows) (rows Rows) {
	for _, r := range known {
		rows = append(rows, split(r, func(f Finding) [2]string { return n.kindOf(r, f) })...)
	}

	old := len(rows)
	for _, r := range found {
		if !known.Has(r.Target, r.Findings[0].Signature) {
			rows = append(rows, r)
		}
	}

	for i := len(rows) - 1; i >= old; i-- {
		k := slices.IndexFunc(rows, func(to Row) bool { return n.mayJoin(rows[i], to) })
		if k < 0 {
			continue
		}
		rows[k].Findings = slices.Concat(rows[k].Findings, rows[i].Findings)
		rows = slices.Delete(rows, i, i+1)
	}
	return rows
}

// Has reports whether a row of a target has a signature.
func (rows Rows) Has(target, name string) bool {
	return slices.ContainsFunc(rows, func(r Row) bool { return r.Target == target && r.has(name) })
}

// kindOf returns what the findings of a row have in common: their checker, and the ticket that speaks for them.
func (n *Night) kindOf(r Row, f Finding) [2]string {
	return [2]string{history.SignatureGroup(f.Signature), n.speaksFor(r, f).name()}
}

// mayJoin reports whether the findings of a new row were seen together with those of an open row of the same kind: in
// one run, or in a try of that row's reproducer.
func (n *Night) mayJoin(r, to Row) bool {
	first := r.Findings[0]
	if to.Target != r.Target || to.has(first.Signature) || !to.State.Open() {
		return false
	}

	together := func(h Hit) bool {
		byReproducer := h.Run.Kind == Try || h.Run.Measured
		return to.showsIn(h.Run) || byReproducer && slices.ContainsFunc(h.Run.Sought, to.has)
	}
	return n.kindOf(r, first) == n.kindOf(to, to.Findings[0]) && slices.ContainsFunc(n.hitsOf(r), together)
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
