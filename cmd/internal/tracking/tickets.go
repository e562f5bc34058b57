package tracking

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/prose"
	"github.com/sunder-dev/sunder/reports"
)

// A Ticket is what a person says about some signatures: an entry of the file of findings.
type Ticket struct {
	history.KnownBug
	// Settles is [reports.StateFixed], [reports.StateObsolete], or empty for a bug that is merely accepted. A bug that
	// is fixed in some releases is accepted in the earlier ones, unless the ticket has no reason.
	Settles reports.FindingState `json:"settles,omitempty"`
	// Claim says what settles it, as in "fixed in 4f2a9c1".
	Claim string `json:"claim,omitempty"`
}

// Tolerates reports whether the ticket accepts the bug in any release.
func (t Ticket) Tolerates() bool { return t.Settles == "" || len(t.Fixed) > 0 }

func (t Ticket) isClaim() bool { return t.Settles != "" }

// name identifies a ticket among those of a row.
func (t Ticket) name() string { return cmp.Or(t.Claim, t.About) }

func (t Ticket) isFor(target string) bool { return t.Target == "" || t.Target == target }

// lacksFix reports whether the ticket names the releases with a fix, and a server is an earlier one.
func (t Ticket) lacksFix(server string) bool {
	_, affected := history.KnownBug{Fixed: t.Fixed}.For(history.Test{Target: server})
	return len(t.Fixed) > 0 && affected
}

// Known is what a job knows before its first run.
type Known struct {
	Tickets []Ticket `json:"tickets,omitempty"`
	// BuiltIn names the targets of the catalogue, which other jobs with the same tickets may test.
	BuiltIn []string `json:"built_in,omitempty"`
	// Rows are those of earlier nights.
	Rows Rows `json:"rows,omitempty"`
}

// Reason returns why a job passes despite a violation of a server, or "". Nothing else accepts a violation.
func (k Known) Reason(server string, v Violation) string {
	target := TargetOf(server)
	tickets := k.listing(target, v.Names())
	for _, r := range k.Rows {
		if r.Target == target && slices.ContainsFunc(r.Findings, func(f Finding) bool { return v.Names().Has(f.Signature) }) {
			tickets = r.applicable(tickets)
		}
	}
	return accepting(tickets, server).About
}

// listing returns the tickets that list a violation, those that name its target first.
func (k Known) listing(target string, names history.Signatures) []Ticket {
	naming := func(name string) (all []Ticket) {
		for _, t := range k.Tickets {
			if t.isFor(target) && t.Causes(name) {
				all = append(all, t)
			}
		}
		slices.SortStableFunc(all, func(a, b Ticket) int { return len(b.Target) - len(a.Target) })
		return all
	}

	listed := func(name string) bool { return naming(name) != nil }
	if !listed(names.Current) && names.FormerlyListed(listed) {
		return naming(names.Former[0])
	}
	return naming(names.Current)
}

// applicable returns those of some tickets that still apply to the row.
func (r Row) applicable(tickets []Ticket) []Ticket {
	isOutdated := func(t Ticket) bool { return slices.Contains(r.Outdated, t.name()) }
	mayAllBeOld := r.MoreOutdated && slices.ContainsFunc(tickets, isOutdated)

	return slices.DeleteFunc(slices.Clone(tickets), func(t Ticket) bool {
		return isOutdated(t) || !t.isClaim() && (r.State.gone() || mayAllBeOld)
	})
}

// accepting returns the ticket that accepts a bug in a server, or the zero value. A claim that the bug is gone
// outweighs any other ticket.
func accepting(tickets []Ticket, server string) (accepts Ticket) {
	for _, t := range slices.Backward(tickets) {
		_, affected := t.For(history.Test{Target: server})
		if t.isClaim() && (!affected || !t.Tolerates()) {
			return Ticket{}
		}
		if affected && t.About != "" {
			accepts = t
		}
	}
	return accepts
}

// ticketsOf returns the tickets that list a finding of a row, whether or not they still apply.
func (k Known) ticketsOf(r Row, f Finding) []Ticket {
	return k.listing(r.Target, history.Signatures{Current: f.Signature, Former: f.Formerly})
}

// speaksFor returns the ticket that speaks for a finding of a row, or the zero value. A claim goes first,
// and above all one that tolerates nothing.
func (k Known) speaksFor(r Row, f Finding) Ticket {
	tickets := r.applicable(k.ticketsOf(r, f))
	if len(tickets) == 0 {
		return Ticket{}
	}
	if i := slices.IndexFunc(tickets, func(t Ticket) bool { return !t.Tolerates() }); i >= 0 {
		return tickets[i]
	}
	return tickets[max(0, slices.IndexFunc(tickets, Ticket.isClaim))]
}

// Inherit adds those of some rows to which not all tickets apply, so that a merge without their memory accepts no more
// than its shards did.
func (k *Known) Inherit(rows Rows) {
	for _, r := range rows {
		if (r.State.gone() || r.Outdated != nil) && !k.Rows.Has(r.Target, r.Findings[0].Signature) {
			k.Rows = append(k.Rows, r)
		}
	}
}

// Doubts returns a warning for each ticket that may cover more or less than it seems to. tested has the job's targets.
func (k Known) Doubts(rows Rows, tested []string) (warnings []string) {
	for _, t := range k.Tickets {
		known := slices.Concat(tested, k.BuiltIn)
		var covered []string
		for _, r := range slices.Concat(k.Rows, rows) {
			known = distinct(known, []string{r.Target})
			if t.isFor(r.Target) && slices.ContainsFunc(t.Signatures, r.has) {
				covered = distinct(covered, []string{r.Target})
			}
		}

		switch {
		case len(covered) > 1:
			warnings = append(warnings, fmt.Sprintf("the entry for %s names no target, so it covers %s, which may have "+
				"different bugs; add 'target: NAME' to it", t.Signatures[0], prose.List(covered)))
		case len(tested) > 0 && !slices.ContainsFunc(known, t.isFor):
			warnings = append(warnings, fmt.Sprintf("the entry for %s has no effect: its target is %q, but this job tests %s",
				t.Signatures[0], t.Target, prose.List(tested)))
		}
	}
	return warnings
}
