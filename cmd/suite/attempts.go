package suite

import (
	"os"
	"path/filepath"
	"slices"

	"github.com/sunder-dev/sunder/checkers/checking"
	"github.com/sunder-dev/sunder/reports"
)

// sameShard reports whether two parts are attempts of one shard.
func (p Part) sameShard(other Part) bool {
	a, b := p.suite, other.suite
	return p.err == nil && other.err == nil && a.Name == b.Name && a.Part > 0 && a.Part == b.Part
}

func sameTest(a, b reports.Outcome) bool { return a.Name == b.Name && a.Expect == b.Expect }

// worse returns the outcome that counts for a test with two attempts. A retry replaces only a test that did not run.
func worse(a, b reports.Outcome) reports.Outcome {
	order := []reports.Status{reports.Failed, reports.Broken, reports.Unknown, reports.Passed, reports.NotRun}
	if slices.Index(order, b.Status) < slices.Index(order, a.Status) {
		return b
	}
	return a
}

// unrecorded returns outcomes for the violations that runs had found, but that the suite had not yet recorded when it
// was killed. Such a run may belong to any unfinished test. It is a failure if none of these expects the violation, and
// an error if only some do.
func (p Part) unrecorded() (outcomes []reports.Outcome) {
	entries, _ := os.ReadDir(p.dir) // copyRuns reports the error
	for _, e := range entries {
		listed := slices.ContainsFunc(p.suite.Outcomes, func(o reports.Outcome) bool { return o.Dir == e.Name() })
		if p.err != nil || p.suite.Done || listed || !e.IsDir() || e.Name() == "latest" {
			continue
		}
		s, err := reports.ReadSummary(filepath.Join(p.dir, e.Name()))
		earlierNight := p.search && s.Started.Before(p.suite.Started)
		if err != nil || s.Verdict != checking.Invalid || earlierNight {
			continue
		}
		unmet := 0
		for _, o := range p.suite.Outcomes {
			if o.Status == reports.NotRun && reports.Expectation(o.Expect).Unmet(s) != "" {
				unmet++
			}
		}
		if unmet == 0 {
			continue
		}
		o := reports.Outcome{
			Name: e.Name(), Suite: p.suite.Name, Class: e.Name(), Dir: e.Name(), Command: s.Command, Status: reports.Failed,
			Why: "the suite was killed before it recorded this violation: " + s.Why,
		}
		if unmet < p.suite.Count(reports.NotRun) {
			o.Status = reports.Broken
		}
		outcomes = append(outcomes, o)
	}
	return outcomes
}
