package reports

import (
	"errors"
	"maps"
	"path/filepath"
	"slices"

	"github.com/sunder-dev/sunder/harness/history"
)

// Comparison is one test case in two suites. For suites, the JSON output of "sunder compare" lists these in "cases".
type Comparison struct {
	Class string `json:"class"` // the name of the test case, without a seed
	// A and B are its worst status in each suite. They are empty if that suite does not have it.
	A Status `json:"a"`
	B Status `json:"b"`
	// RunsA and RunsB count its runs that finished, and whose results can be read.
	RunsA int `json:"runs_a"`
	RunsB int `json:"runs_b"`
	// Figures compares the means of those runs, if both suites have some.
	Figures []Figure `json:"figures,omitempty"`
}

// CompareSuites compares the suites in two directories by test case. The seeds of a test case show the noise.
func CompareSuites(a, b string) ([]Comparison, error) {
	before, err := readCases(a)
	if err != nil {
		return nil, err
	}
	after, err := readCases(b)
	if err != nil {
		return nil, err
	}

	either := maps.Clone(before)
	maps.Copy(either, after)
	all := []Comparison{}
	for _, class := range slices.Sorted(maps.Keys(either)) {
		x := before[class]
		y := after[class]
		c := Comparison{Class: class, A: x.worst, B: y.worst, RunsA: len(x.runs), RunsB: len(y.runs)}
		if c.RunsA > 0 && c.RunsB > 0 {
			c.Figures = compareRuns(x.runs, y.runs, [][]Summary{x.runs, y.runs})
		}
		all = append(all, c)
	}
	return all, nil
}

// caseRuns is what a suite has of one test case.
type caseRuns struct {
	worst Status
	runs  []Summary
}

// readCases reads the suite in a directory, by class.
func readCases(dir string) (map[string]caseRuns, error) {
	s, err := ReadSuite(dir)
	if err != nil {
		return nil, err
	}

	cases := map[string]caseRuns{}
	for _, o := range s.Outcomes {
		c, seen := cases[o.Class]
		if !seen || slices.Index(Statuses(), o.Status) < slices.Index(Statuses(), c.worst) {
			c.worst = o.Status
		}
		if o.Status != Broken && filepath.IsLocal(o.Dir) {
			switch run, err := ReadSummary(filepath.Join(dir, o.Dir)); {
			case errors.Is(err, history.ErrNewer):
				return nil, err
			case err == nil && !run.CutShort:
				c.runs = append(c.runs, run)
			}
		}
		cases[o.Class] = c
	}
	return cases, nil
}
