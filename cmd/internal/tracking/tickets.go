package tracking

import (
	"fmt"
	"slices"

	"github.com/sunder-dev/sunder/cmd/internal/reproducer"
	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/prose"
	"github.com/sunder-dev/sunder/reports"
)

// A Ticket is what people say about a bug: an entry of the file of --pass-despite.
type Ticket struct {
	history.KnownBug
	// Settles is [reports.StateFixed], [reports.StateObsolete], or empty for a bug that is merely accepted. A bug that
	// is fixed in some releases is accepted in the earlier ones.
	Settles reports.FindingState `json:"settles,omitempty"`
	// Claim says what settles it, as in "fixed in 4f2a9c1".
	Claim string `json:"claim,omitempty"`
	// Whole extends it to the further anomalies that the same checker finds in a run with one of its signatures.
	Whole bool `json:"whole,omitempty"`
}

// Tolerates reports whether the ticket accepts the bug in any release.
func (t Ticket) Tolerates() bool { return t.Settles == "" || len(t.Fixed) > 0 }

func (t Ticket) claims(refuted []string) bool {
	return t.Settles != "" && !slices.Contains(refuted, t.Claim)
}

// lists reports whether the ticket names a signature of a target.
func (t Ticket) lists(target, signature string) bool {
	return (t.Target == "" || t.Target == target) && t.Causes(signature)
}

// A Violation is one kind of violation in a run.
type Violation struct {
	Signature string `json:"signature"`
	Why       string `json:"why"`
	// Formerly has the broader signatures that earlier releases gave it.
	Formerly []string `json:"formerly,omitempty"`
	// Had is what the run had had when it showed the violation.
	Had *reports.Conditions `json:"had,omitempty"`
	// Expected says that the test case allows it, so that it is no finding.
	Expected bool `json:"expected,omitempty"`
}

// Names returns the signature, and then the former ones.
func (v Violation) Names() []string { return append([]string{v.Signature}, v.Formerly...) }

// Known is what a job knows before its first run.
type Known struct {
	Tickets []Ticket `json:"tickets,omitempty"`
	// Findings are those of earlier nights.
	Findings []Finding `json:"findings,omitempty"`
}

// ticketsFor returns the tickets that name a violation, those for its target first. They must have its signature, or
// all of its former ones, because some of those are common to many crashes.
func (k Known) ticketsFor(target string, v Violation) []Ticket {
	naming := func(signature string) (all []Ticket) {
		for _, t := range k.Tickets {
			if t.lists(target, signature) {
				all = append(all, t)
			}
		}
		slices.SortStableFunc(all, func(a, b Ticket) int { return len(b.Target) - len(a.Target) })
		return all
	}
	unnamed := func(signature string) bool { return naming(signature) == nil }
	if unnamed(v.Signature) && len(v.Formerly) > 0 && !slices.ContainsFunc(v.Formerly, unnamed) {
		return naming(v.Formerly[0])
	}
	return naming(v.Signature)
}

// Reason returns why a job passes despite one of the violations of a run, or "".
func (k Known) Reason(server string, v Violation, ofRun []Violation) string {
	target := TargetOf(server)
	if tickets := k.ticketsFor(target, v); tickets != nil {
		return accepting(tickets, server).About
	}

	for _, other := range ofRun {
		t := accepting(k.ticketsFor(target, other), server)
		if t.Whole && reproducer.SameBug(other.Signature, v.Signature) && !k.apart(target, v.Signature, t) {
			return t.About
		}
	}
	return ""
}

// accepting returns the ticket that accepts a bug in a server, or the zero value. A bug that was declared gone stays
// so, even if its old ticket is still in the file.
func accepting(tickets []Ticket, server string) (accepts Ticket) {
	for _, t := range slices.Backward(tickets) {
		_, affected := t.For(history.Test{Target: server})
		if t.Settles != "" && (!affected || !t.Tolerates()) {
			return Ticket{}
		}
		if affected {
			accepts = t
		}
	}
	return accepts
}

// apart reports whether earlier nights have found a signature in another row than that of a ticket.
func (k Known) apart(target, signature string, t Ticket) bool {
	for _, r := range rowsOf(k.Findings) {
		if r[0].Target == target && r.has(signature) {
			return !slices.ContainsFunc(r, func(f *Finding) bool { return t.Causes(f.Signature) })
		}
	}
	return false
}

// ticketOf returns the ticket that speaks for a finding, and whether there is one. A claim that is not refuted goes
// first.
func (k Known) ticketOf(f *Finding, refuted []string) (Ticket, bool) {
	tickets := k.ticketsFor(f.Target, Violation{Signature: f.Signature, Formerly: f.Formerly})
	i := slices.IndexFunc(tickets, func(t Ticket) bool { return t.claims(refuted) })
	if tickets == nil {
		return Ticket{}, false
	}
	return tickets[max(i, 0)], true
}

// TooBroad returns a warning for each ticket that names no target, and that covers findings of several.
func (k Known) TooBroad(findings []Finding) (warnings []string) {
	for _, t := range k.Tickets {
		var targets []string
		for _, f := range findings {
			if t.lists(f.Target, f.Signature) {
				targets = append(targets, f.Target)
			}
		}
		if targets = distinct(targets); len(targets) > 1 {
			warnings = append(warnings, fmt.Sprintf("the entry for %s names no target, so it covers %s, which may have "+
				"different bugs; add 'target: NAME' to it", t.Signatures[0], prose.List(targets)))
		}
	}
	return warnings
}
