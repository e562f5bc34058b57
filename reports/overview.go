package reports

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/sunder-dev/sunder/checkers/checking"
	"github.com/sunder-dev/sunder/harness/foreign"
	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/prose"
	"github.com/sunder-dev/sunder/reports/internal/rejected"
)

// Overview returns the lines with which the page and the terminal begin: whether the run had each property, which known
// bugs it met, under which faults, on what, and who could not serve. Those of a run that passes also say whether
// acknowledged writes survived, and whose settings were used. Overview is nil unless sunder recorded the run.
func (r Run) Overview() []Line {
	t, recorded := r.History.Test()
	if !recorded {
		return nil
	}
	notes := r.History.Notes()
	lines := []Line{{"linearizable", r.linearizable()}, {"one leader", r.oneLeader()}}
	if results := r.about(checking.LeasesAndLocks); results != nil {
		lines = append(lines, Line{"leases/locks", r.answerFor(results)})
	}
	if results := r.about(checking.Watches); results != nil {
		lines = append(lines, Line{"watches", r.answerFor(results)})
	}
	lines = append(lines, r.toleratedLines()...)

	lines = append(lines, Line{"faults", briefFaults(t, notes.Faults) + leaderFailures(notes)})
	if n, families := countFaults(notes.Faults, true); n > 0 {
		lines = append(lines, Line{"maintenance", fmt.Sprintf("%s: %s", prose.Count(n, "orderly operation"), families)})
	}
	lines = append(lines, Line{"cluster", cluster(t)})
	if len(notes.EarlyExits) > 0 {
		lines = append(lines, Line{"launch", earlyExits(notes)})
	}
	if r.Passes() {
		lines = append(lines, Line{"writes", r.briefWrites()})
	}
	lines = append(lines, r.outageLines(t)...)
	if r.Passes() {
		lines = append(lines, Line{"settings", briefSettings(t)})
	}
	lines = append(lines, r.unprovokedLines()...)
	if omitted := notes.Omissions(); len(omitted) > 0 {
		lines = append(lines, Line{"not tested", strings.Join(omitted, " ")})
	}
	return lines
}

// about returns what each checker says about a property, with only the findings that violate it.
func (r Run) about(subjects ...checking.Subject) (results []checking.Result) {
	for _, result := range r.Results {
		unrelated := func(f checking.Finding) bool { return !slices.Contains(subjects, subjectOf(f, result)) }
		own := result
		own.Findings = slices.DeleteFunc(slices.Clone(result.Findings), unrelated)
		own.Tolerated = slices.DeleteFunc(slices.Clone(result.Tolerated), unrelated)

		switch hasOthers := len(result.Findings)+len(result.Tolerated) > 0; {
		case len(own.Findings) > 0, slices.ContainsFunc(own.Tolerated, func(f checking.Finding) bool { return !f.Unproved }):
			own.Verdict = checking.Invalid
		case len(own.Tolerated) > 0:
			own.Verdict = checking.Unknown
		case result.Unchecked || !slices.Contains(subjects, result.Subject):
			continue
		case result.Partial == checking.StoppedAtFinding && result.Verdict == checking.Valid:
			own.Verdict = checking.Unknown
		case hasOthers && (result.Partial != "" || result.Counted().Verdict == checking.Unknown):
			own.Verdict = checking.Unknown
		case hasOthers:
			own.Verdict = checking.Valid
		}
		results = append(results, own)
	}
	return results
}

// subjectOf returns the property that a finding of a checker violates.
func subjectOf(f checking.Finding, of checking.Result) checking.Subject {
	switch f.Anomaly.Name {
	case checking.DoubleLeader: // the messages may show two leaders although the logs do not
		return checking.OneLeaderPerTerm
	case checking.IndexRegression:
		return checking.Watches
	}
	return cmp.Or(f.Subject, of.Subject)
}

// checkersWith names the checkers of the results with a verdict.
func checkersWith(results []checking.Result, v checking.Verdict) string {
	var names []string
	for _, result := range results {
		if result.Verdict == v && !slices.Contains(names, result.Checker) {
			names = append(names, result.Checker)
		}
	}
	return strings.Join(names, ", ")
}

// yes returns the answer of valid results, with the qualification that it needs.
func (r Run) yes() string {
	if thorough := r.about(checking.Thoroughness); len(thorough) > 0 && checking.Worst(thorough) != checking.Valid {
		return "yes, as far as the run went"
	}
	return "yes"
}

// answerFor says whether the run had the property that some results are about.
func (r Run) answerFor(results []checking.Result) string {
	verdict := checking.Worst(results)
	by := checkersWith(results, verdict)
	switch {
	case len(results) == 0:
		return "not checked in this run"
	case verdict == checking.Invalid:
		return "NO (found by " + by + ")" + rejectedKeys(results)
	case verdict == checking.Unknown:
		return "unknown (not decided by " + by + ")"
	}
	return r.yes() + " (checked by " + by + ")"
}

func (r Run) linearizable() string {
	results := r.about(checking.Linearizability)
	var all checking.CrossCheck
	for _, result := range results {
		if result.Porcupine != nil {
			all.Keys += result.Porcupine.Keys
			all.Confirmed += result.Porcupine.Confirmed
		}
	}

	text := r.answerFor(results)
	if all.Keys > 0 && checking.Worst(results) == checking.Valid {
		text += fmt.Sprintf("; Porcupine confirmed %d of %s", all.Confirmed, prose.Count(all.Keys, "register key"))
	}
	return text
}

// rejectedKeys returns the end of a sentence about the keys that Porcupine rejected.
func rejectedKeys(results []checking.Result) string {
	var keys []string
	for _, proof := range rejected.Proofs(results) {
		keys = append(keys, proof.Subject())
	}
	if keys == nil {
		return ""
	}
	return "; Porcupine also rejected " + prose.List(keys)
}

func (r Run) oneLeader() string {
	results := r.about(checking.OneLeaderPerTerm, checking.OneLeaderAtATime)
	if len(results) == 0 {
		return "not checked in this run"
	}
	verdict := checking.Worst(results)
	first := results[slices.IndexFunc(results, func(result checking.Result) bool { return result.Verdict == verdict })]
	why := first.Why
	if verdict == checking.Valid && first.Subject == checking.OneLeaderPerTerm && first.Tally != nil {
		why = prose.Count(first.Tally.Checked, "term") + " had a leader, and none had two"
	}
	switch {
	case len(first.Findings) > 0 && first.Findings[0].Anomaly.Name == checking.DoubleLeader:
		return "NO: " + first.Findings[0].Anomaly.Why
	case verdict == checking.Invalid:
		return "NO: " + why
	case verdict == checking.Unknown:
		return "unknown: " + why
	case len(r.about(checking.RaftRules)) == 0:
		why += "; the members' messages and disks were not checked"
	}
	return r.yes() + ": " + why
}

// leaderFailures returns the end of a sentence about the failures after which another member was elected.
func leaderFailures(notes *history.Notes) string {
	var failures []string
	for _, f := range notes.LeaderFailures() {
		if f.WasLeader {
			failures = append(failures, fmt.Sprintf("a %s (%s to %s)", f.Kind, f.Node, f.Successor))
		}
	}
	if failures == nil {
		return ""
	}
	return "; the leader was replaced after " + prose.List(failures)
}

// earlyExits names the members that the launch started again, and quotes why the first of them had exited.
func earlyExits(notes *history.Notes) string {
	var nodes []string
	for _, e := range notes.EarlyExits {
		if !slices.Contains(nodes, e.Node) {
			nodes = append(nodes, e.Node)
		}
	}
	text := fmt.Sprintf("%s exited while joining, and got %s", prose.List(nodes),
		prose.Count(len(notes.EarlyExits), "more start"))

	first := notes.EarlyExits[0]
	reported := first.What.Log
	for _, a := range notes.Alarms { // the last lines of a panic are only its stack
		if a.Node == first.Node && a.Index < first.Index {
			reported = []string{a.What.Line}
		}
	}
	if len(reported) == 0 {
		return text
	}
	const maxQuoted = 160
	return fmt.Sprintf("%s; %s said: %s", text, first.Node, foreign.Printable(reported[len(reported)-1], maxQuoted))
}

func cluster(t history.Test) string {
	text := prose.Count(len(t.Nodes), "node") + " of " + t.Target
	if t.ServerVersion != "" && !strings.Contains(t.Target, t.ServerVersion) {
		text += " (reported as " + t.ServerVersion + ")"
	}
	return text + ", on the fleet " + cmp.Or(t.Fleet, "of a Go test")
}
