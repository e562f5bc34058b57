package reports

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/sunder-dev/sunder/harness/history"
)

const (
	// maxIndexed limits the runs that are read; the newest come first.
	maxIndexed = 5000
	// Silence is how long a run may go without writing before it is presumed dead. Checking is the longest silent phase.
	Silence = 10 * time.Minute
)

// Found is a run that [ReadRuns] found in a directory.
type Found struct {
	Summary
	Dir    string // relative to the index, with slashes
	Status Status
	Dead   bool // the run ended without results or a report
	// Batch groups runs that count as one in the index: those of one suite that differ only in their seeds.
	Batch string
	// Superseded marks a run that its suite does not count; see [Suite].OtherDirs.
	Superseded bool
	// Name is the class of the run's test case, if its entry in a suite has a name.
	Name    string
	ofSuite bool
}

// TestCaseKey returns the key of the run's test case: its target, fleet, number of nodes, workload, nemesis and
// variant. Settings that were chosen at random are not part of it. A test case with a name is identified by that alone.
func (r Found) TestCaseKey() string {
	if r.Name != "" {
		return fmt.Sprintf("%q", r.Name)
	}

	workload := r.Workload
	if r.AnyWorkload {
		workload = ""
	}
	nodes := r.Nodes
	if r.AnySize {
		nodes = 0
	}
	return fmt.Sprintf("%q", []any{r.Target, r.Fleet, nodes, workload, r.Nemesis, r.Variant})
}

// Link returns the relative URL of the run's report, or of its directory if it has none.
func (r Found) Link() string {
	if r.Dead {
		return r.Dir + "/"
	}
	return r.Dir + "/" + HTMLFile
}

// Title describes a run and its result in one line.
func (r Found) Title() string {
	return fmt.Sprintf("%s, seed %d, %s: %s", r.Started.UTC().Format("2006-01-02 15:04:05"), r.Seed, r.Status, r.Why)
}

// Runs are the runs in a directory, including those of suites in its subdirectories.
type Runs struct {
	List     []Found   // newest first
	Lost     []Outcome // suite runs that left no result and were not repeated
	Unread   []string  // errors of unreadable runs
	UnderWay int
	Skipped  int // directories beyond the limit, which were not read
	// Suite is the result of the directory's own suite. It is nil if other runs in the directory may be worse.
	Suite *Suite
}

// Reasons why a directory has no result.
var (
	errUnderWay = errors.New("the run is in progress")
	errNoRun    = errors.New("not a run directory")
)

// foundSuite is a suite in a directory of runs.
type foundSuite struct {
	Suite
	outcomes map[string]Outcome // by run directory
	others   map[string]bool
	read     map[string]bool // run directories that are accounted for
}

func newFoundSuite(s Suite) foundSuite {
	found := foundSuite{Suite: s, outcomes: map[string]Outcome{}, others: map[string]bool{}, read: map[string]bool{}}
	for _, o := range slices.Backward(s.Outcomes) { // the first of a run's outcomes is the worst
		found.outcomes[o.Dir] = o
	}
	for _, dir := range s.OtherDirs {
		found.others[dir] = true
	}
	return found
}

// accountsFor reports whether a run changes nothing about the result of the suite.
func (s foundSuite) accountsFor(r Found) bool {
	return r.Superseded || r.ofSuite && s.outcomes[r.Dir].Status == r.Status
}

func isSuite(dir string) bool {
	return exists(filepath.Join(dir, SuiteFile)) || exists(filepath.Join(dir, RecordFile))
}

// ReadRuns reads the summaries of the runs in a directory.
func ReadRuns(dir string) (Runs, error) {
	var found Runs
	var suites []foundSuite
	// read reads a directory of runs and, at the top level, the suites in it.
	var read func(below string, top bool) error
	read = func(below string, top bool) error {
		at := filepath.Join(dir, filepath.FromSlash(below))
		entries, err := os.ReadDir(at)
		if err != nil {
			return err
		}
		stored, err := ReadSuite(at)
		s := newFoundSuite(stored)
		hasSuite := err == nil
		if !hasSuite && isSuite(at) {
			found.Unread = append(found.Unread, err.Error())
		}

		accounted := true
		newestFirst(entries)
		for _, e := range entries {
			name := strings.TrimPrefix(below+"/"+e.Name(), "/")
			switch {
			case !e.IsDir() || hasSuite && e.Name() == "latest": // an archiver has followed the link
				continue
			case len(found.List) >= maxIndexed:
				found.Skipped++
				s.read[e.Name()] = true // not read, so not reported as lost
				continue
			case top && isSuite(filepath.Join(at, e.Name())):
				accounted = false
				if err := read(name, false); err != nil {
					found.Unread = append(found.Unread, err.Error())
				}
				continue
			}

			switch r, err := readRun(at, e.Name(), s); {
			case err == nil:
				accounted = accounted && s.accountsFor(r)
				r.Dir = name
				r.Batch = name
				if hasSuite { // a run that the suite has yet to list must not outweigh its failures
					r.Batch = "suite " + below
				}
				found.List = append(found.List, r)
				s.read[e.Name()] = true
			case errors.Is(err, errUnderWay):
				found.UnderWay++
			case !errors.Is(err, errNoRun):
				found.Unread = append(found.Unread, name+": "+err.Error())
				s.read[e.Name()] = true // already reported as unreadable
			}
		}

		if hasSuite {
			suites = append(suites, s)
		}
		if hasSuite && top && (accounted || s.Worst() == Failed) {
			found.Suite = &s.Suite
		}
		return nil
	}
	err := read("", true)
	found.Lost = lost(suites)
	slices.SortStableFunc(found.List, func(a, b Found) int { return b.Started.Compare(a.Started) })
	return found, err
}

// newestFirst sorts directories of runs and suites by the timestamps in their names.
func newestFirst(entries []os.DirEntry) {
	began := func(e os.DirEntry) string { return strings.TrimPrefix(e.Name(), "suite-") }
	slices.SortStableFunc(entries, func(a, b os.DirEntry) int { return strings.Compare(began(b), began(a)) })
}

// lost returns the runs of suites that did not pass, left nothing that can be read, and were not run again by a later
// suite of the same name.
func lost(suites []foundSuite) (list []Outcome) {
	slices.SortStableFunc(suites, func(a, b foundSuite) int { return b.Started.Compare(a.Started) })
	later := make(map[[2]string]bool) // keyed by suite name and class
	for _, s := range suites {
		of := func(o Outcome) string { return cmp.Or(o.Suite, s.Name) }
		for _, o := range s.Outcomes {
			class := o.Class
			if o.Part {
				class = "" // a later suite has all shards, or reports the missing ones
			}
			if o.Status != Passed && !s.read[o.Dir] && !later[[2]string{of(o), class}] {
				list = append(list, o)
			}
		}
		for _, o := range s.Outcomes {
			later[[2]string{of(o), o.Class}], later[[2]string{of(o), ""}] = true, true
		}
	}
	return list
}

// readRun reads the summary of one run. A run of the suite s has the status that the suite gave it, unless a later
// check has found a violation.
func readRun(dir, name string, s foundSuite) (Found, error) {
	reported, listed := s.outcomes[name]
	run := Found{Dir: name, Superseded: s.others[name], ofSuite: listed}
	if reported.Entry != "" {
		run.Name = reported.Class
	}
	r, err := ReadResults(filepath.Join(dir, name))
	if errors.Is(err, fs.ErrNotExist) {
		run, err = deadRun(filepath.Join(dir, name), run)
	} else {
		run.Summary = r.Summary
		run.Status, _, _ = cmp.Or(Expectation(reported.Expect), r.Summary.Expect).Judge(r.Summary, r.Trouble)
	}

	foundSince := reported.Status == Passed && reported.Signatures == "" && run.Status == Failed
	if listed && !foundSince {
		run.Status = reported.Status
		run.Why = cmp.Or(reported.Why, run.Why)
	}
	if !listed && !run.Superseded && run.Status == NotRun { // no suite will repeat it
		run.Status = Unknown
	}
	return run, err
}

// deadRun describes a run without results, whose controller was killed or is still running.
func deadRun(dir string, run Found) (Found, error) {
	t, err := history.ReadTest(dir)
	if _, unreadable := errors.AsType[*fs.PathError](err); unreadable {
		return run, errNoRun
	}
	if err != nil {
		return run, err
	}
	last := time.Time{}
	for _, name := range append(history.Files(), history.TestFile) {
		if info, err := os.Stat(filepath.Join(dir, name)); err == nil && info.ModTime().After(last) {
			last = info.ModTime()
		}
	}
	if !run.ofSuite && time.Since(last) < Silence { // a run that a suite lists has ended
		return run, errUnderWay
	}
	run.Summary, run.Status, run.Dead = describe(t), Broken, true
	run.Why = "the run did not finish; run 'sunder report' on its directory to check what was recorded"
	return run, nil
}

func exists(path string) bool {
	_, err := os.Stat(path)
	return err == nil
}
