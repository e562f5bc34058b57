package view

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/sunder-dev/sunder/harness/prose"
	"github.com/sunder-dev/sunder/reports"
)

// This file has the functions of night.html.tmpl.

// states counts the rows of findings by their status, as in "1 open, 2 accepted".
func states(findings []reports.SuiteFinding) string {
	counts := map[string]int{}
	for _, row := range rows(findings) {
		counts[row.Status()]++
	}
	var words []string
	for _, status := range []string{"open", "accepted", "gone"} {
		if counts[status] > 0 {
			words = append(words, fmt.Sprintf("%d %s", counts[status], status))
		}
	}
	return strings.Join(words, ", ")
}

// RowLines returns the sentences that follow the title of a row, in any output but a page. f is its first finding.
func RowLines(f reports.SuiteFinding) []string {
	r := row{SuiteFinding: f}
	lines := append(f.Explanation(), strings.TrimSpace(r.Advice()+" "+f.Accepted))
	if f.Unchecked != "" {
		lines = append(lines, f.Unchecked)
	}
	return append(lines, fmt.Sprintf("State: %s; %s.", f.State, f.Progress()),
		"Signatures: "+strings.Join(f.Signatures(), ", "))
}

// A row is the finding that gives it its title, and those that were seen together with it.
type row struct {
	reports.SuiteFinding
	Members []reports.SuiteFinding
}

// rows groups findings, each of which follows the one that it occurs with.
func rows(findings []reports.SuiteFinding) (all []row) {
	for _, f := range findings {
		if last := len(all) - 1; f.With != "" && last >= 0 {
			all[last].Members = append(all[last].Members, f)
		} else {
			all = append(all, row{SuiteFinding: f})
		}
	}
	return all
}

// Advice says what to do about a finding.
func (r row) Advice() string {
	const manyNights = 7
	switch {
	case r.State == reports.StateClosed && r.Accepted != "":
		return "Its reproducer no longer shows it. If it shows again, the night fails, so remove its ticket:"
	case r.State == reports.StateClosed:
		return "Its reproducer no longer shows it. If it shows again, the night fails."
	case r.State == reports.StateNotSeen && r.Accepted != "":
		return "No reproducer can tell whether it is gone, so its ticket still applies:"
	case r.State == reports.StateNotSeen:
		return "No reproducer can tell whether it is gone. If it shows again, it is ongoing."
	case r.State == reports.StateFixed, r.State == reports.StateObsolete:
		return "Nothing to do. If it shows again, the night fails."
	case r.State == reports.StateAccepted:
		return "Nothing to do until it is fixed; then say so. It fails no night:"
	case r.Settled != "" && (r.HitsTonight > 0 || r.State == reports.StateReturned):
		return fmt.Sprintf("It was declared %s, but showed again, so its old entries no longer count. "+
			"Fix it, or replace them with a new ticket.", r.Settled)
	case r.State == reports.StateReturned:
		return "It had been closed, so no old ticket counts. Look for a regression, and fix it or give it a new ticket."
	case r.HitsTonight > 0, r.State == reports.StateNew:
		return r.adviceOnCause()
	case r.Blocked != "":
		return "It did not show last night, but its repeats are blocked. Remove the cause, or say that it is fixed."
	case r.NeededRepeats == 0:
		return "It did not show last night, but no reproducer can tell whether it is gone. " +
			"It leaves this list after seven such nights, or when you say that it is fixed."
	case r.NightsLeft == 0 || r.NightsLeft > manyNights:
		return "It did not show last night, and will be slow to close. Say that it is fixed, or give it a ticket."
	}
	return "It did not show last night. Wait for it to close by itself, or say that it is fixed."
}

// adviceOnCause says what to do about a finding that has just failed a night.
func (r row) adviceOnCause() string {
	switch {
	case r.Cause.Kind == reports.CauseSetting:
		return "Change that setting. If you accept its risk, give the finding a ticket."
	case r.Cause.Kind == reports.CauseThreshold:
		return "Look at the outage in the report. Then change the servers' timeouts, or the threshold."
	case r.KnownBug != "" && r.Cause.Kind != reports.CauseClue:
		return "Compare the report with the known bug. If it is that bug, upgrade or give it a ticket."
	}
	return "If you have changed the server, fix or undo that change. Otherwise send the report to its maintainers, and " +
		"give the finding a ticket."
}

var webAddress = regexp.MustCompile(`https?://[^\s<>"]*[^\s<>".,;)]`)

// TicketURL returns the first web address in the reason for accepting a finding, or "".
func (r row) TicketURL() string { return webAddress.FindString(r.Accepted) }

// Choices returns the entries that would accept or settle the row, each after what it says.
func (r row) Choices() (all [][]string) {
	for pair := range slices.Chunk(strings.Split(r.Entries, "\n"), 2) {
		if len(pair) == 2 {
			all = append(all, []string{strings.TrimLeft(pair[0], " #"), pair[1]})
		}
	}
	return all
}

// Retest returns the arguments with which 'sunder repeat' tests a version that has not shown the finding, or "".
func (r row) Retest() string {
	for server := range strings.FieldsSeq(r.CleanOn) {
		if strings.Contains(server, "@v") && !slices.Contains(strings.Fields(r.SeenOn), server) {
			return "--target " + server
		}
	}
	return ""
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
