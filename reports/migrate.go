package reports

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"github.com/sunder-dev/sunder/checkers"
	"github.com/sunder-dev/sunder/checkers/checking"
	"github.com/sunder-dev/sunder/checkers/serial"
	"github.com/sunder-dev/sunder/harness/history"
)

// This file has all that is known about version 1 of results.json and of suite.json. Several releases wrote that
// version and each added fields, so every step tests for its own.

// migrate brings the results of the run in a directory to the current version.
func (r *Results) migrate(dir string) {
	if r.Schema == resultsSchema {
		return
	}
	r.Schema = resultsSchema

	test, _ := history.ReadTest(dir) // a memory may keep only the results
	addFacts(r.Results, serial.Model(test.ConsistencyModel))
	addFindings(r.Results, dir)
	r.Summary.migrate(r.Results)
}

// migrate renames the nemesis, and fills in what the checkers were about and what they could not have found.
func (s *Summary) migrate(results []checking.Result) {
	s.Nemesis = history.CurrentNemesis(s.Nemesis)

	all := checkers.Default()
	if s.Subjects == nil {
		s.Subjects = subjectsOf(all)
		s.Subjects["history"] = checking.Thoroughness
		s.Subjects["live"] = checking.Thoroughness
		maps.DeleteFunc(s.Subjects, func(_ string, subject checking.Subject) bool { return subject == "" })
	}

	if s.Conditions == nil {
		var needs checking.Result
		for _, entry := range all {
			needs.Needs = append(needs.Needs, entry.Facts.Needs...)
		}
		s.MissingEvidence = unmet(needs, instrumentsOf(history.Test{Target: s.Target}, nil))
	}

	if len(s.Complete)+len(s.Partial) == 0 {
		results = slices.Clone(results)
		for i, result := range results {
			if result.Verdict == checking.Invalid {
				results[i].Partial = checking.StoppedAtFinding
			}
		}
		s.Complete, s.Partial = Run{Results: results}.completeness()
	}
}

// addFacts gives results the facts of the built-in checkers, if they were stored without any.
func addFacts(results []checking.Result, claimed serial.Model) {
	if slices.ContainsFunc(results, func(result checking.Result) bool { return result.Subject != "" }) {
		return
	}

	// A result with facts can lack its subject too, if a weak model has removed it.
	all := checkers.Default()
	alwaysHasSubject := func(result checking.Result) bool {
		entry, _, err := all.Find(result.Checker)
		return err == nil && entry.Facts.Subject != "" && entry.Refine == nil
	}
	if !slices.ContainsFunc(results, alwaysHasSubject) {
		return
	}

	for i, result := range results {
		if entry, model, err := all.Find(result.Checker); err == nil {
			facts := entry.FactsFor(model, claimed)
			results[i].Subject = facts.Subject
			results[i].FindsLostWrites = facts.FindsLostWrites
		}
	}
}

// formerAnomalies has, by checker, the anomaly of an invalid result that was stored without findings.
var formerAnomalies = map[string]string{
	"linear": checking.NotLinearizable, "leader": checking.DoubleLeader, "leader:single": checking.LeadersAtOnce,
	"state": checking.DivergedState, "monotonic": checking.ForgottenTerm, "kv": checking.WrongAnswer,
	"watch": checking.BrokenWatch, "wakeup": checking.MissedWakeup, "session": checking.NonMonotonicRead,
	"lease": checking.BrokenLease, "mutex": checking.DoubleHolder, "log": checking.Panic,
	"recovery": checking.NoRecovery,
}

// addFindings gives a finding to each invalid result that has none.
func addFindings(results []checking.Result, dir string) {
	lacksFindings := func(r checking.Result) bool { return r.Verdict == checking.Invalid && len(r.Findings) == 0 }
	if !slices.ContainsFunc(results, lacksFindings) {
		return
	}
	h, _, err := history.ReadDir(dir)
	if err != nil {
		return // whoever needs a proof reads the history, and reports that
	}

	for i, result := range results {
		if !lacksFindings(result) {
			continue
		}
		results[i].Findings = result.Violations(h)
		if anomaly := &results[i].Findings[0].Anomaly; anomaly.Name == checking.Unclassified {
			family, _, _ := strings.Cut(result.Checker, ":")
			anomaly.Name = cmp.Or(formerAnomalies[result.Checker], formerAnomalies[family], anomaly.Name)
		}
	}
}

// migrate renames the test cases of a suite.
func (s *Suite) migrate() {
	for i, f := range s.Findings {
		s.Findings[i].Title = cmp.Or(f.Title, RowTitle(f.Target, f.Signatures()))
	}
	if s.Version == SuiteVersion {
		return
	}
	for i, o := range s.Outcomes {
		s.Outcomes[i] = o.WithCurrentName()
	}
}

// WithCurrentName returns a stored outcome under the name that its test case has now.
func (o Outcome) WithCurrentName() Outcome {
	o.Name = history.CurrentTestCase(o.Name, o.Entry)
	o.Class = history.CurrentTestCase(o.Class, o.Entry)
	o.ID = history.CurrentTestCase(o.ID, o.Entry)
	return o
}
