package view

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/sunder-dev/sunder/harness/prose"
	"github.com/sunder-dev/sunder/reports"
)

// This file has the functions of night.html.tmpl.

// states counts the rows of findings by their state, as in "1 new, 2 ongoing". The findings are sorted by it.
func states(findings []reports.SuiteFinding) string {
	var order []reports.FindingState
	counts := map[reports.FindingState]int{}
	for _, row := range rows(findings) {
		if counts[row.State] == 0 {
			order = append(order, row.State)
		}
		counts[row.State]++
	}
	var words []string
	for _, state := range order {
		words = append(words, fmt.Sprintf("%d %s", counts[state], state))
	}
	return strings.Join(words, ", ")
}

// A row is a finding, and those that occur only together with it.
type row struct {
	reports.SuiteFinding
	Others []reports.SuiteFinding
}

// rows groups findings, each of which follows the one that it occurs with.
func rows(findings []reports.SuiteFinding) (all []row) {
	for _, f := range findings {
		if last := len(all) - 1; f.With != "" && last >= 0 {
			all[last].Others = append(all[last].Others, f)
		} else {
			all = append(all, row{SuiteFinding: f})
		}
	}
	return all
}

// Advice says what to do about a finding.
func (r row) Advice() string {
	switch {
	case r.State == reports.StateClosed:
		return "It is probably fixed, and needs no more tests."
	case r.State == reports.StateAccepted:
		return "It does not fail the job: " + r.Accepted
	case r.State == reports.StateReturned:
		return "It had been closed. Look for a regression."
	case r.HitsTonight == 0:
		return "It is not shown to be fixed. Later nights test it again."
	case r.State == reports.StateOngoing:
		return "It showed again. Fix it, or list it with a ticket in --pass-despite."
	}
	return "Fix it, or list it with a ticket in --pass-despite."
}

// A trouble is the outcomes that did not pass for one reason.
type trouble struct {
	Status         reports.Status
	Title, Remedy  string
	Count, Omitted int
	Outcomes       []reports.Outcome
}

// troubles groups the outcomes that did not pass, apart from those that a finding stands for.
func troubles(s reports.Suite) (all []trouble) {
	const mostListed = 200
	for _, status := range reports.Statuses() {
		for _, o := range s.Outcomes {
			if o.Status != status || status == reports.Passed || status == reports.Failed && o.Signatures != "" {
				continue
			}
			t := trouble{Status: status, Title: cmp.Or(string(o.Reason), Clip(o.Why, 300))}
			if status == reports.Unknown {
				t.Remedy = prose.Capital(o.Reason.Remedy())
			}
			i := slices.IndexFunc(all, func(other trouble) bool { return other.Status == status && other.Title == t.Title })
			if i < 0 {
				i = len(all)
				all = append(all, t)
			}
			all[i].Count++
			if all[i].Count > mostListed {
				all[i].Omitted++
			} else {
				all[i].Outcomes = append(all[i].Outcomes, o)
			}
		}
	}
	return all
}
