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

// Overview returns the lines with which the page and the terminal begin: whether the run was linearizable and had one
// leader per term, under which faults, and on what. Those of a valid run include its [Run.Brief]. Overview is nil
// unless sunder recorded the run.
func (r Run) Overview() []Line {
	t, recorded := r.History.Test()
	if !recorded {
		return nil
	}
	notes := r.History.Notes()
	lines := []Line{
		{"linearizable", r.linearizable()},
		{"one leader", r.oneLeader()},
		{"faults", briefFaults(t, notes.Faults) + leaderFailures(notes)},
	}
	if n, families := countFaults(notes.Faults, true); n > 0 {
		lines = append(lines, Line{"maintenance", fmt.Sprintf("%s: %s", prose.Count(n, "orderly operation"), families)})
	}
	lines = append(lines, Line{"cluster", cluster(t)})
	if len(notes.EarlyExits) > 0 {
		lines = append(lines, Line{"launch", earlyExits(notes)})
	}
	if brief := r.Brief(); brief != nil {
		lines = append(lines, brief[1:]...)
	}
	if omitted := notes.Omissions(); len(omitted) > 0 {
		lines = append(lines, Line{"not tested", strings.Join(omitted, " ")})
	}
	return lines
}

// about returns the results on a subject that have checked something.
func (r Run) about(subjects ...checking.Subject) []checking.Result {
	return slices.DeleteFunc(slices.Clone(r.Results), func(result checking.Result) bool {
		return result.Unchecked || !slices.Contains(subjects, result.Subject)
	})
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

// yes returns the answer of valid results, with the qualifications that it needs.
func (r Run) yes(results []checking.Result) string {
	text := "yes"
	if _, violations := toleratedBugs(results); violations != nil {
		text += ", except for " + prose.List(violations)
	}
	if thorough := r.about(checking.Thoroughness); len(thorough) > 0 && checking.Worst(thorough) != checking.Valid {
		text += ", as far as the run went"
	}
	return text
}

// toleratedBugs names the known bugs that the results tolerated. Those of the API are upstream bugs that give some
// request a wrong answer. Any other, such as a stale read, and whatever a user accepted, is an exception to the "yes".
func toleratedBugs(results []checking.Result) (ofAPI, violations []string) {
	for _, result := range results {
		for _, f := range result.Tolerated {
			name := cmp.Or(f.Known, &history.KnownBug{}).Name()
			switch {
			case name == "":
				violations = append(violations, "the accepted "+f.Signature)
			case f.Anomaly.Name == checking.WrongAnswer || f.Anomaly.Name == checking.IndexRegression:
				ofAPI = append(ofAPI, name)
			default:
				violations = append(violations, "the known bug "+name)
			}
		}
	}
	slices.Sort(ofAPI)
	slices.Sort(violations)
	return slices.Compact(ofAPI), slices.Compact(violations)
}

func (r Run) linearizable() string {
	results := r.about(checking.Linearizability)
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

	var all checking.CrossCheck
	for _, result := range results {
		if result.Porcupine != nil {
			all.Keys += result.Porcupine.Keys
			all.Confirmed += result.Porcupine.Confirmed
		}
	}
	text := r.yes(results) + " (checked by " + by + ")"
	if all.Keys > 0 {
		text += fmt.Sprintf("; Porcupine confirmed %d of %s", all.Confirmed, prose.Count(all.Keys, "register key"))
	}
	if ofAPI, _ := toleratedBugs(results); ofAPI != nil {
		text += "; known API bugs tolerated: " + strings.Join(ofAPI, ", ")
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
	for _, result := range r.Results { // the messages may show two leaders although the logs do not
		for _, f := range result.Findings {
			if f.Anomaly.Name == checking.DoubleLeader {
				return "NO: " + f.Anomaly.Why
			}
		}
	}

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
	case verdict == checking.Invalid:
		return "NO: " + why
	case verdict == checking.Unknown:
		return "unknown: " + why
	case len(r.about(checking.RaftRules)) == 0:
		why += "; the members' messages and disks were not checked"
	}
	return r.yes(results) + ": " + why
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
