package tracking

import (
	"slices"
	"strings"

	"github.com/sunder-dev/sunder/cmd/internal/reproducer"
)

// This file decides which findings are one bug.
//
// One bug gives a checker several anomalies, and each run has only some. So a new signature joins for good the row with
// which the same checker first found it. One bug can also show in several checkers, but so can two bugs. So new rows of
// different checkers are one only until a planned run has the later one alone. Different tickets divide a row.

// A row is the findings of one bug. The first is its leader.
type row []*Finding

func (r row) has(signature string) bool {
	return slices.ContainsFunc(r, func(f *Finding) bool {
		return f.Signature == signature || slices.Contains(f.Replaces, signature)
	})
}

// rowsOf returns the rows of copies of some findings.
func rowsOf(findings []Finding) (rows []row) {
	findings = Migrated(findings)
	leaders := map[string]int{}
	for _, f := range findings {
		if f.With == "" {
			leaders[f.Key()] = len(rows)
			rows = append(rows, row{&f})
		}
	}
	for _, f := range findings {
		switch i, ok := leaders[f.Target+" "+f.With]; {
		case ok:
			rows[i] = append(rows[i], &f)
		case f.With != "": // a full memory has forgotten its leader
			f.lead(nil)
			rows = append(rows, row{&f})
		}
	}

	for _, f := range slices.Concat(rows...) {
		f.Counted = slices.Clone(f.Counted)
		f.Sources = slices.Clone(f.Sources)
		for i := range f.Sources {
			f.Sources[i].tonight = tonight{}
		}
	}
	return rows
}

// mirror gives the rest of a row the state of its leader.
func (r row) mirror() {
	var others []string
	r[0].Others = ""
	for _, f := range r[1:] {
		own := f.SuiteFinding
		f.SuiteFinding = r[0].SuiteFinding
		f.With = r[0].Signature
		f.Signature = own.Signature
		f.First = own.First
		f.Last = own.Last
		f.Hits = own.Hits
		f.HitsTonight = own.HitsTonight
		f.show()

		f.Night = r[0].Night
		f.Foreign = r[0].Foreign
		f.Watched = r[0].Watched
		others = append(others, f.Signature)
	}
	r[0].Others = strings.Join(others, " ")
}

// lead makes a finding the leader of a row of its own. It takes over those sources of its old row that have shown it,
// but with its own example.
func (f *Finding) lead(old []Source) {
	f.With = ""
	f.Sources = nil
	if f.State == "" { // tonight's runs supply them
		return
	}

	own := Source{ID: f.Example.ID, Job: f.Example.Job, Class: f.Example.Class, Server: f.Last.Server}
	for _, s := range append(slices.Clone(old), own) {
		shownThere := s.ID == own.ID || slices.Contains(s.Signatures, f.Signature)
		if !shownThere || slices.ContainsFunc(f.Sources, s.samePlace) {
			continue
		}
		s.Signatures = []string{f.Signature}
		s.Hits = max(min(f.Hits, s.Hits), 1)
		s.Runs = max(s.Runs, s.Hits)
		s.Clean = 0
		s.choose(f.Example)
		s.setRate()
		f.Sources = append(f.Sources, s)
	}
}

// absorb returns a row with the findings of another, and with its sources in other places.
func (r row) absorb(other row) row {
	leader := r[0]
	for _, s := range other[0].Sources {
		if i := slices.IndexFunc(leader.Sources, s.samePlace); i >= 0 {
			leader.Sources[i].Signatures = distinct(slices.Concat(leader.Sources[i].Signatures, s.Signatures))
		} else {
			leader.Sources = append(leader.Sources, s)
		}
	}
	leader.Unreported = leader.Unreported || other[0].Unreported
	other[0].Sources = nil
	other[0].Unreported = false
	r = append(r, other...)
	slices.SortFunc(r[1:], func(a, b *Finding) int { return strings.Compare(a.Signature, b.Signature) })
	return r
}

// group returns the rows after the night. found has a finding for each of its signatures.
func (n *Night) group(rows []row, found []Finding) (parts []row) {
	for _, f := range found {
		if !slices.ContainsFunc(rows, func(r row) bool { return r[0].Target == f.Target && r.has(f.Signature) }) {
			rows = append(rows, row{&f})
		}
	}
	rows = join(rows, n.sameChecker)
	rows = join(rows, n.sameRuns)

	for _, r := range rows {
		parts = append(parts, n.split(r)...)
	}
	return parts
}

// join lets each row join the first other row of its target that it belongs to. Later rows go first.
func join(rows []row, belongs func(r, to row) bool) []row {
	for i := len(rows) - 1; i >= 0; i-- {
		r := rows[i]
		k := slices.IndexFunc(rows, func(to row) bool {
			return to[0] != r[0] && to[0].Target == r[0].Target && belongs(r, to)
		})
		if k >= 0 {
			rows[k] = rows[k].absorb(r)
			rows = slices.Delete(rows, i, i+1)
		}
	}
	return rows
}

func (r row) isNew() bool { return r[0].State == "" }

// sameChecker reports whether a new row has shown in a run or a repeat of another, as a finding of the same checker.
func (n *Night) sameChecker(r, to row) bool {
	related := func(f *Finding, signature string) bool {
		return to.has(signature) && reproducer.SameBug(signature, f.Signature)
	}
	return r.isNew() && slices.ContainsFunc(r, func(f *Finding) bool {
		return slices.ContainsFunc(n.showing[f.Key()], func(run *Run) bool {
			inRun := slices.ContainsFunc(run.Violations, func(v Violation) bool { return related(f, v.Signature) })
			sought := slices.ContainsFunc(run.Sought, func(signature string) bool { return related(f, signature) })
			byReproducer := run == n.showing[f.Key()][0] && (run.Kind == Try || run.Measured) // whose rate counts it
			return inRun || sought && byReproducer
		})
	})
}

// sameRuns reports whether a new row has shown only in runs of another new one. An old row would hide that it is new.
func (n *Night) sameRuns(r, to row) bool {
	return r.isNew() && to.isNew() && !slices.ContainsFunc(n.hitsOf(r), func(run *Run) bool { return !to.showsIn(run) })
}

func (r row) showsIn(run *Run) bool {
	return slices.ContainsFunc(run.Violations, func(v Violation) bool { return r.has(v.Signature) })
}

// ticketOfRow returns the ticket of the first finding that has one.
func (n *Night) ticketOfRow(r row) (Ticket, bool) {
	for _, f := range r {
		if t, ok := n.ticketOf(f, r[0].Refuted); ok {
			return t, true
		}
	}
	return Ticket{}, false
}

// split divides a row whose findings have different tickets, or have shown apart.
func (n *Night) split(r row) (parts []row) {
	labels := map[string]int{}
	for _, f := range r {
		label := n.label(r, f)
		if i, ok := labels[label]; ok {
			parts[i] = append(parts[i], f)
			continue
		}

		if f != r[0] {
			f.lead(r[0].Sources)
			f.Informed = r[0].Informed
			f.Refuted = r[0].Refuted
			f.FixedIn = r[0].FixedIn
			f.Unreported = r[0].Unreported && f.HitsTonight > 0
		}
		labels[label] = len(parts)
		parts = append(parts, row{f})
	}

	for _, part := range parts[1:] { // an example must not stand for a bug that has left its row
		for i, s := range r[0].Sources {
			if part.has(s.Example.Signature) {
				r[0].Sources[i].choose(r[0].Example)
				r[0].Sources[i].setRate()
			}
		}
	}
	return parts
}

// label returns a text that the findings of a row share if they stay together.
func (n *Night) label(r row, f *Finding) string {
	if t, ok := n.ticketOf(f, r[0].Refuted); ok {
		return "ticket " + t.About
	}

	var related, others row
	for _, other := range r {
		if reproducer.SameBug(other.Signature, f.Signature) {
			related = append(related, other)
		} else {
			others = append(others, other)
		}
	}
	alone := func(run *Run) bool { return run.Kind == Planned && !others.showsIn(run) }
	if related[0] != r[0] && slices.ContainsFunc(n.hitsOf(related), alone) {
		return "alone " + related[0].Signature
	}

	if t, ok := n.ticketOfRow(related); ok && t.Whole && !n.anyUnaccepted(row{f}, n.showing[f.Key()]) {
		return "ticket " + t.About
	}

	// A claim covers the rest of its row, which hides nothing once a night has failed for that: any hit fails again.
	t, _ := n.ticketOfRow(r)
	_, sameChecker := n.ticketOfRow(related)
	reported := f.State != "" && !r[0].Unreported
	failsBeforeTheFix := t.Tolerates() && n.anyUnaccepted(row{f}, n.showing[f.Key()])
	if t.Settles != "" && (reported || sameChecker) && !failsBeforeTheFix {
		return "ticket " + t.About
	}
	return ""
}
