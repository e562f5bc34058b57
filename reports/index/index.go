// Package index renders the overview of many runs, and writes a suite's summaries for CI systems.
package index

import (
	"cmp"
	"embed"
	"errors"
	"fmt"
	"html/template"
	"io"
	"io/fs"
	"math"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/sunder-dev/sunder/checkers/checking"
	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/prose"
	"github.com/sunder-dev/sunder/reports"
	"github.com/sunder-dev/sunder/reports/view"
)

// maxSquares limits the runs shown per test case, and maxListed the rows of the list of runs.
const (
	maxSquares = 30
	maxListed  = 200
)

// index is the data of the template.
type index struct {
	reports.Runs
	Cases  []reports.Outcome // of the directory's suite
	Rows   []indexRow
	Listed []reports.Found // newest first
	More   int             // runs that are not listed
	Bad    []red           // test cases whose latest runs did not pass
	Counts map[reports.Status]int
	// Expected counts the passed runs that found an expected violation. Only the Counts of a suite include them.
	Expected int
	Newest   time.Time
	// Script is the page's only script; its Content Security Policy allows it by ScriptHash.
	Script     template.JS
	ScriptHash template.HTMLAttr
	Statuses   []reports.Status
}

// Green reports whether there are runs, and all test cases pass.
func (x index) Green() bool {
	if x.Suite != nil {
		return x.Suite.Worst() == reports.Passed
	}
	return len(x.Rows) > 0 && len(x.Bad) == 0 && len(x.Lost) == 0 && len(x.Unread) == 0
}

// Violated says what the runs have violated although they may have passed, or returns "".
func (x index) Violated() string {
	if x.Suite != nil {
		return view.Violated(*x.Suite)
	}
	known := 0
	for _, row := range x.Rows {
		if latest := row.Latest(); latest.Rest != nil && latest.Verdict == checking.Invalid {
			known++
		}
	}
	if known == 0 {
		return ""
	}
	return prose.Count(known, "test case") + " invalid in the latest run, through known or accepted bugs"
}

// IsExpected is [expected] for the template.
func (index) IsExpected(r reports.Found) bool { return expected(r) }

// Reason is [reason] for the template.
func (index) Reason(o reports.Outcome) string { return reason(o) }

// reason returns the beginning of the reason for an outcome, for a table.
func reason(o reports.Outcome) string {
	if o.Status == reports.Passed && reports.Expectation(o.Expect).AllowsViolation() {
		o.Why = fmt.Sprintf("As expected (%s): %s", o.Expect, o.Why)
	}
	return view.Clip(o.Why, 200)
}

// expected reports whether a run passed although it is invalid, such as a demo or a run with a planted bug.
func expected(r reports.Found) bool {
	return r.Status == reports.Passed && r.Verdict == checking.Invalid
}

// indexRow is a test case and its recent runs.
type indexRow struct {
	Target, Workload, Nemesis, Variant string
	Squares                            []reports.Found  // oldest first
	New                                bool             // the latest batch is the first to fail
	Flips                              int              // changes between passing and failing
	UnknownShare                       int              // percent
	Coverage                           reports.Coverage // combined over all squares
	Trends                             []trend
}

// Latest returns the newest run of a row.
func (row indexRow) Latest() reports.Found { return row.Squares[len(row.Squares)-1] }

// trend is the course of one measurement over the runs of a test case.
type trend struct {
	Name, Last string
	Line       string // points of an SVG polyline, 90 by 18
}

// batch is a group of runs that count as one: a single run, or all seeds of a test case in one suite.
type batch struct {
	runs  []reports.Found // oldest first
	worst reports.Found
	mixed bool // some passed and some did not
}

func (b batch) good() bool { return b.worst.Status == reports.Passed }

// batches groups the runs of a test case, ordered by the latest run of each batch.
func batches(of []reports.Found) []batch {
	var all []batch
	for _, r := range of {
		b := batch{worst: r}
		if i := slices.IndexFunc(all, func(b batch) bool { return b.worst.Batch == r.Batch }); i >= 0 {
			b = all[i]
			all = slices.Delete(all, i, i+1)
		}
		b.runs = append(b.runs, r)
		b.mixed = b.mixed || (r.Status == reports.Passed) != (b.runs[0].Status == reports.Passed)
		if slices.Index(reports.Statuses(), r.Status) < slices.Index(reports.Statuses(), b.worst.Status) {
			b.worst = r
		}
		all = append(all, b)
	}
	return all
}

// red is a test case whose latest batch did not pass. Found is the worst run of that batch.
type red struct {
	reports.Found
	Streak   int           // consecutive failing batches
	Since    reports.Found // the worst run of the first failing batch
	LastGood reports.Found // the last passing run; Dir is empty if there is none
}

// Write writes index.html, the overview of all runs in a directory. It refuses to replace a file that sunder did not
// write.
func Write(dir string) error {
	if err := Replaceable(dir); err != nil {
		return err
	}
	return reports.ReplaceFile(filepath.Join(dir, reports.IndexFile), func(w io.Writer) error { return Draw(dir, w) })
}

// Draw renders the overview of all runs in a directory.
func Draw(dir string, w io.Writer) error {
	found, err := reports.ReadRuns(dir)
	if err != nil {
		return err
	}
	if found.Suite != nil {
		unlink(dir, found.Suite)
	}
	return indexPage.Execute(w, newIndex(found))
}

//go:embed templates
var templates embed.FS

var indexPage = view.Parse("index.html.tmpl", templates)

var script, scriptHash = view.Script(templates, "templates/index.js")

func newIndex(found reports.Runs) index {
	x := index{
		Script: script, ScriptHash: scriptHash,
		Runs:     found,
		Counts:   make(map[reports.Status]int),
		Statuses: []reports.Status{reports.Failed, reports.Broken, reports.Unknown, reports.Passed, reports.NotRun},
	}
	rows := make(map[string]*indexRow)
	var order []*indexRow
	for _, r := range slices.Backward(found.List) { // oldest first
		if r.Superseded {
			continue
		}
		if expected(r) {
			x.Expected++
		} else {
			x.Counts[r.Status]++
		}
		row := rows[r.TestCaseKey()]
		if row == nil {
			target := r.Target
			if r.Fleet != "" {
				target += " on " + r.Fleet
			}
			if r.Nodes > 0 && !r.AnySize {
				target += ", " + prose.Count(r.Nodes, "node")
			}
			row = &indexRow{Target: target, Workload: r.Workload, Nemesis: r.Nemesis, Variant: r.Variant}
			if r.AnyWorkload {
				row.Workload = "random workload"
			}
			if r.Name != "" {
				row.Target = r.Name + ": " + target
			}
			rows[r.TestCaseKey()] = row
			order = append(order, row)
		}
		row.Squares = append(row.Squares, r)
	}
	for _, o := range found.Lost {
		x.Counts[o.Status]++
	}
	for _, row := range order {
		if r := row.finish(); r.Streak > 0 {
			x.Bad = append(x.Bad, r)
		}
	}
	slices.SortStableFunc(order, func(a, b *indexRow) int {
		return cmp.Or(
			cmp.Compare(a.Target, b.Target),
			cmp.Compare(a.Workload, b.Workload),
			cmp.Compare(a.Variant, b.Variant),
			cmp.Compare(a.Nemesis, b.Nemesis),
		)
	})
	for _, row := range order {
		x.Rows = append(x.Rows, *row)
	}
	if len(found.List) > 0 {
		x.Newest = found.List[0].Started
	}
	x.Listed, x.More = found.List[:min(len(found.List), maxListed)], max(0, len(found.List)-maxListed)
	if found.Suite != nil {
		x.showSuite()
	}
	return x
}

// showSuite takes the counts from the result of the directory's suite, which also replaces the lists of failures.
func (x *index) showSuite() {
	x.Bad = nil
	x.Lost = nil
	x.Cases = slices.DeleteFunc(slices.Clone(x.Suite.Outcomes), func(o reports.Outcome) bool { return o.ID == "" })
	for _, status := range reports.Statuses() {
		x.Counts[status] = x.Suite.Count(status)
	}
}

// NotPassed counts the outcomes of a suite that did not pass.
func (x index) NotPassed() int { return x.Total() - x.Counts[reports.Passed] }

// unlink clears the directories of a suite's runs that have no report.
func unlink(dir string, s *reports.Suite) {
	linked := func(run string) string {
		if _, err := os.Stat(filepath.Join(dir, run, reports.HTMLFile)); err != nil {
			return ""
		}
		return run
	}
	for i, o := range s.Outcomes {
		s.Outcomes[i].Dir = linked(o.Dir)
	}
	for i, f := range s.Findings {
		s.Findings[i].Dir = linked(f.Dir)
		s.Findings[i].Reproducer = linked(f.Reproducer)
		s.Findings[i].Report = linked(f.Report)
	}
}

// Total returns the sum of the counts.
func (x index) Total() (n int) {
	for _, count := range x.Counts {
		n += count
	}
	if x.Suite == nil {
		n += x.Expected
	}
	return n
}

// finish computes the flips and trends of a row, and returns its current streak of failures, if any.
func (row *indexRow) finish() (r red) {
	all := batches(row.Squares)
	for i, b := range all {
		if b.mixed {
			row.Flips++ // the result depends on the seed
		}
		if i > 0 && b.good() != all[i-1].good() {
			row.Flips++
			row.New = i == len(all)-1 && !b.good()
		}
	}
	for i, b := range slices.Backward(all) {
		if b.good() {
			r.LastGood = b.worst
			break
		}
		r.Since, r.Streak = b.worst, len(all)-i
	}
	r.Found = all[len(all)-1].worst
	row.Squares = row.Squares[max(0, len(row.Squares)-maxSquares):]
	row.measure()
	return r
}

// measure computes the coverage and trends of a row.
func (row *indexRow) measure() {
	last, unknown := len(row.Squares)-1, 0
	for _, r := range row.Squares {
		if r.Status == reports.Unknown {
			unknown++
		}
		row.Coverage = row.Coverage.And(r.Coverage)
	}
	latest := row.Squares[last]
	row.UnknownShare = 100 * unknown / len(row.Squares)
	for _, t := range []struct {
		name string
		of   func(reports.Found) float64 // NaN for a run that cannot be compared with the latest
		text func(float64) string
	}{
		{"p99", func(r reports.Found) float64 { return r.P99.Seconds() }, milliseconds},
		{"ok/s", func(r reports.Found) float64 { return r.Rate }, func(v float64) string { return fmt.Sprintf("%.0f", v) }},
		{"failover", func(r reports.Found) float64 {
			if r.Failover().N == 0 || r.TimingCaveat != latest.TimingCaveat {
				return math.NaN()
			}
			return r.Failover().Median.Seconds()
		}, func(v float64) string {
			if math.IsNaN(v) {
				return milliseconds(0)
			}
			return strings.TrimSpace(fmt.Sprintf("%s (of %d) %s", milliseconds(v), latest.Failover().N, latest.TimingCaveat))
		}},
		{"check", func(r reports.Found) float64 { return r.Check.Seconds() }, milliseconds},
	} {
		var values []float64
		for _, r := range row.Squares {
			values = append(values, t.of(r))
		}
		text := t.text(values[last])
		row.Trends = append(row.Trends, trend{t.name, text, polyline(slices.DeleteFunc(values, math.IsNaN), 90, 18)})
	}
}

func milliseconds(seconds float64) string {
	switch {
	case seconds == 0:
		return "–"
	case seconds >= 1:
		return fmt.Sprintf("%.3g s", seconds)
	default:
		return fmt.Sprintf("%.3g ms", seconds*1000)
	}
}

// polyline returns SVG points for values, scaled from 0 to their maximum.
func polyline(values []float64, width, height float64) string {
	most := 0.0
	for _, v := range values {
		most = max(most, v)
	}
	if most == 0 || math.IsInf(most, 0) {
		most = 1
	}
	var b strings.Builder
	for i, v := range values {
		fmt.Fprintf(&b, "%.1f,%.1f ", width*float64(i)/float64(max(len(values)-1, 1)), height-1-(height-2)*v/most)
	}
	return strings.TrimSpace(b.String())
}

// Replaceable returns an error if a directory has an index.html that sunder did not write, or a newer suite.
func Replaceable(dir string) error {
	if _, err := reports.ReadSuite(dir); errors.Is(err, history.ErrNewer) {
		return err
	}
	path := filepath.Join(dir, reports.IndexFile)
	b, err := os.ReadFile(path)
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return nil
	case err != nil:
		return err
	case len(b) > 0 && !strings.Contains(string(b[:min(len(b), 1000)]), generator): // a power failure may empty it
		return fmt.Errorf("%s was not written by sunder, so it was not replaced", path)
	}
	return nil
}

// generator marks the pages that sunder wrote.
const generator = `<meta name="generator" content="sunder">`
