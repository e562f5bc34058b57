package tracking

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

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

// mayCover reports whether the ticket is for a server's release. That of a library shows only in a run.
func (t Ticket) mayCover(server string) bool {
	_, affected := t.For(history.Test{Target: server})
	return affected || t.Library != ""
}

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
	// Rates say how often earlier nights have shown each signature.
	Rates []Rate `json:"rates,omitempty"`
	// Inputs are those of the last night of each test case.
	Inputs []Inputs `json:"inputs,omitempty"`
}

// Bugs returns some tickets as a list for [history.MatchAll].
func Bugs(tickets []Ticket) (list []history.KnownBug) {
	for _, t := range tickets {
		t.Tolerated = t.Tolerates() && t.About != ""
		t.Settled = t.isClaim()
		list = append(list, t.KnownBug)
	}
	return list
}

// match returns what some tickets say about each finding of a violation. ofRun may add the others of its run, because a
// bound covers all that one checker has found.
func match(tickets []Ticket, server string, v Violation, ofRun ...Violation) []history.Match {
	found := v.findings()
	own := len(found)
	checker, _, _ := strings.Cut(v.Signature, "/")
	for _, other := range ofRun {
		if other.Signature != v.Signature && history.IsVariant(other.Signature, checker) {
			found = append(found, other.findings()...)
		}
	}
	return history.MatchAll(Bugs(tickets), history.Test{Target: server, Libraries: v.Libraries}, found)[:own]
}

// Reason returns why a job passes despite a violation of a server, or "". ofRun has all violations of its run.
func (k Known) Reason(server string, v Violation, ofRun ...Violation) string {
	tickets := k.listing(TargetOf(server), v.Names())
	has := func(f Finding) bool { return v.Names().Has(f.Signature) }
	for _, r := range k.Rows {
		if r.Target == TargetOf(server) && slices.ContainsFunc(r.Findings, has) {
			tickets = r.applicable(tickets)
		}
	}

	matches := match(tickets, server, v, ofRun...)
	if slices.ContainsFunc(matches, func(m history.Match) bool { return !m.Passes() }) {
		return ""
	}
	return matches[0].Bug.About
}

// Settles reports whether a ticket says that a server no longer has a violation. That outweighs a known bug.
func (k Known) Settles(server string, v Violation) bool {
	b := match(k.listing(TargetOf(server), v.Names()), server, v)[0].Bug
	return b != nil && b.Settled && !b.Tolerated
}

// listing returns the tickets that list a violation, or else all its former signatures. Those that name its target come
// first.
func (k Known) listing(target string, names history.Signatures) (all []Ticket) {
	listed := func(name string) bool {
		return slices.ContainsFunc(k.Tickets, func(t Ticket) bool { return t.isFor(target) && t.Causes(name) })
	}
	wanted := []string{names.Current}
	if !listed(names.Current) && names.FormerlyListed(listed) {
		wanted = names.Former
	}

	for _, t := range k.Tickets {
		if t.isFor(target) && slices.ContainsFunc(wanted, t.Causes) {
			all = append(all, t)
		}
	}
	slices.SortStableFunc(all, func(a, b Ticket) int { return len(b.Target) - len(a.Target) })
	return all
}

// applicable returns those of some tickets that still apply to the row.
func (r Row) applicable(tickets []Ticket) []Ticket {
	isOutdated := func(t Ticket) bool { return slices.Contains(r.Outdated, t.name()) }
	mayAllBeOld := r.MoreOutdated && slices.ContainsFunc(tickets, isOutdated)

	return slices.DeleteFunc(slices.Clone(tickets), func(t Ticket) bool {
		return isOutdated(t) || !t.isClaim() && (r.State.gone() || mayAllBeOld)
	})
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

// Inherit adds the rates that a shard knew, and its rows to which not all tickets apply. A merge without their memory
// then accepts no more than one with it.
func (k *Known) Inherit(shard Known) {
	if k.Rates == nil {
		k.Rates = shard.Rates
	}
	if k.Inputs == nil {
		k.Inputs = shard.Inputs
	}
	for _, r := range shard.Rows {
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
