// Package score computes and renders the results of 'sunder score': how often and how soon runs find planted bugs, and
// how often control runs raise a false alarm. It is not meant for users.
package score

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/reports"
)

// Schema is the version of score.json that this package writes.
const Schema = 1

// The files of a score.
const (
	File     = "score.json"
	HTMLFile = "score.html"
)

// Score is the runs that "sunder score" has made so far.
type Score struct {
	Schema  int               `json:"schema"`          // the version of the format, 1
	Started time.Time         `json:"started"`         // when the score began
	Build   map[string]string `json:"build,omitempty"` // the versions of sunder, Go and the kernel
	// Limit is the time limit of each run.
	Limit    time.Duration `json:"limit_ns"`
	Target   string        `json:"target,omitempty"` // the system under test
	Profiles []string      `json:"profiles"`         // the values of --profile that are compared
	Runs     []Run         `json:"runs"`             // one entry for each run
	// Former summarizes earlier scores, oldest first, for trends.
	Former []Former `json:"former,omitempty"`
	// Tested has the version or source of the server, and hashes of the files that affect a verdict.
	Tested map[string]string `json:"tested,omitempty"`
	// Missing lists the planned runs that have no result yet.
	Missing []Planned `json:"missing,omitempty"`
	// Damaged has the errors of the files whose results could not be read, by path.
	Damaged map[string]string `json:"damaged,omitempty"`
	// OtherBugs lists what searches for a planted bug found besides it, in any attempt. Each fails the score.
	OtherBugs []OtherBug `json:"other_bugs,omitempty"`
	// AttemptsUnlisted says that the score's directory may have unfinished attempts that Missing does not name.
	AttemptsUnlisted bool `json:"-"`
}

// OtherBug is a violation that the planted bug of a search does not explain: the server's own bug, or a false alarm.
type OtherBug struct {
	Profile   string `json:"profile"`   // the search's --profile
	Bug       string `json:"bug"`       // the planted bug
	Seed      uint64 `json:"seed"`      // the seed of the search
	Signature string `json:"signature"` // the kind of violation
	Dir       string `json:"dir"`       // the directory of the first run that had it
}

// AddOtherBug lists a bug, unless its search already has one with that signature.
func (s *Score) AddOtherBug(b OtherBug) {
	same := func(o OtherBug) bool {
		return o.Profile == b.Profile && o.Bug == b.Bug && o.Seed == b.Seed && o.Signature == b.Signature
	}
	if !slices.ContainsFunc(s.OtherBugs, same) {
		s.OtherBugs = append(s.OtherBugs, b)
	}
}

// Status is how a run of a score ended.
type Status string

// The statuses of a run. A run with a planted bug is Found or Missed, and a run without one is Passed. Any run can
// instead be:
//
//   - Alarm: it found a violation that no planted bug can cause. A search for one lists an [OtherBug] instead.
//   - Unsure: its verdict is unknown, for a reason other than a missed bug; or it is valid, but was shortened.
//   - Broken: it has no verdict.
const (
	Found  Status = "found"
	Missed Status = "missed"
	Passed Status = "passed"
	Alarm  Status = "alarm"
	Unsure Status = "unknown"
	Broken Status = "broken"
)

// Run is one run of a score.
type Run struct {
	Profile string `json:"profile"` // the run's --profile
	// Bug is the planted bug; empty for a control run.
	Bug string `json:"bug,omitempty"`
	// HeldOut says that the bug was not examined while the defaults were tuned.
	HeldOut bool `json:"held_out,omitempty"`
	// Seed is the seed of the run.
	Seed uint64 `json:"seed"`
	// Status is "found" or "missed" for a planted bug, "passed" for a valid control run, "alarm" for a violation that
	// no planted bug can cause, "unknown" for that verdict or for a valid run that the memory limit shortened, or
	// "broken" for a run without a verdict.
	Status Status `json:"status"`
	// After is the duration of the load until the violation, or its whole duration if there was none.
	After   time.Duration `json:"after_ns"`
	Checker string        `json:"checker,omitempty"` // the first checker that found a violation
	Why     string        `json:"why"`               // the reason for the status
	CPU     time.Duration `json:"cpu_ns"`            // the processor time of sunder and the nodes
	Rate    float64       `json:"rate"`              // successful operations per second
	// Triggered says whether the planted bug changed a decision of some node. It is nil if that was not recorded.
	Triggered *bool `json:"triggered,omitempty"`
	// RuleBroken says that a checker of the nodes' internals found the bug, and ClientHarmed that a checker of the
	// clients' calls did. A run ends at its first violation, so the other kind might have followed.
	RuleBroken   bool `json:"rule_broken,omitempty"`
	ClientHarmed bool `json:"client_harmed,omitempty"`
	// Reached are the coverage goals that the run reached.
	Reached []string `json:"reached,omitempty"`
	Command string   `json:"command"`       // the command that repeats the run
	Dir     string   `json:"dir,omitempty"` // the run directory, if it was kept
}

// key identifies a run within a score.
func (r Run) key() string { return fmt.Sprintf("%q %q %d", r.Profile, r.Bug, r.Seed) }

// Has reports whether the score has a completed run with these settings.
func (s *Score) Has(profile, bug string, seed uint64) bool {
	want := Run{Profile: profile, Bug: bug, Seed: seed}.key()
	return slices.ContainsFunc(s.Runs, func(r Run) bool { return r.key() == want && r.Status != Broken })
}

// Add adds a run. It replaces a broken run with the same settings.
func (s *Score) Add(run Run) {
	same := func(r Run) bool { return r.key() == run.key() && r.Status == Broken }
	s.Runs = append(slices.DeleteFunc(s.Runs, same), run)
}

// Read reads a score from its file, or from the directory of that file.
func Read(path string) (s Score, err error) {
	if info, err := os.Stat(path); err == nil && info.IsDir() {
		path = filepath.Join(path, File)
	}
	b, err := os.ReadFile(path)
	if err != nil {
		return s, err
	}
	if err := cmp.Or(history.CheckVersion(history.VersionOf(b, "schema"), Schema), json.Unmarshal(b, &s)); err != nil {
		return s, fmt.Errorf("%s: %w", path, err)
	}
	if s.Schema != Schema {
		return s, fmt.Errorf("%s is not a score: it has no version", path)
	}
	s.migrate()
	return s, nil
}

// Save writes the score and its page into a directory.
func (s Score) Save(dir string) error {
	s.Schema = Schema
	b, err := json.MarshalIndent(s, "", " ")
	if err != nil {
		return err
	}
	return errors.Join(
		reports.ReplaceFile(filepath.Join(dir, File), func(w io.Writer) error {
			_, err := w.Write(append(b, '\n'))
			return err
		}),
		reports.ReplaceFile(filepath.Join(dir, HTMLFile), s.WritePage),
	)
}

// Row is the result of a profile for one bug.
type Row struct {
	Bug     string
	HeldOut bool
	// Runs counts the runs with a verdict, and Found those that found the bug.
	Runs, Found int
	// Low and High are the 95 % confidence interval of the share.
	Low, High float64
	// Median and P90 are Kaplan-Meier quantiles of the time to detection; 0 if too few runs found the bug.
	Median, P90 time.Duration
	// First lists the checkers that detected the bug first, most frequent first.
	First []string
	// Outcomes says how the runs found or missed the bug.
	Outcomes Outcomes
}

// Share returns the fraction of runs that found the bug.
func (r Row) Share() float64 { return float64(r.Found) / float64(max(1, r.Runs)) }

// Totals are the results of a profile for a group of bugs.
type Totals struct {
	Bugs, Runs, Found int
	// Recall is the mean, over all bugs, of the share of runs that found the bug. Low and High are the 95 % confidence
	// interval of the share over all runs.
	Recall, Low, High float64
	// Sure counts the bugs that were found in at least 90 % of their runs.
	Sure        int
	Median, P90 time.Duration
	CPU         time.Duration // mean per run
	Outcomes    Outcomes
}

// Controls is the result of a profile's control runs, which have no planted bug.
type Controls struct {
	Runs, Passed, Alarms, Unsure, Broken int
	// Most is the upper bound of the false alarm rate, at 95 % confidence.
	Most float64
	Rate float64 // mean successful operations per second
	CPU  time.Duration
}

// Of returns the runs of a profile.
func (s Score) Of(profile string) (runs []Run) {
	for _, r := range s.Runs {
		if r.Profile == profile {
			runs = append(runs, r)
		}
	}
	return runs
}

// Rows returns the results of a profile for each bug, sorted by name.
func (s Score) Rows(profile string) []Row {
	byBug := make(map[string][]Run)
	for _, r := range s.Of(profile) {
		if r.Bug != "" && r.Status != Broken {
			byBug[r.Bug] = append(byBug[r.Bug], r)
		}
	}
	var rows []Row
	for bug, runs := range byBug {
		row := Row{Bug: bug, HeldOut: runs[0].HeldOut, Runs: len(runs), Outcomes: outcomesOf(runs)}
		first := make(map[string]int)
		for _, r := range runs {
			if r.Status == Found {
				row.Found++
				first[r.Checker]++
			}
		}
		for name := range first {
			row.First = append(row.First, name)
		}
		slices.SortFunc(row.First, func(a, b string) int { return cmp.Or(first[b]-first[a], cmp.Compare(a, b)) })
		row.Low, row.High = wilson(row.Found, row.Runs)
		row.Median, row.P90 = quantile(runs, 0.5), quantile(runs, 0.9)
		rows = append(rows, row)
	}
	slices.SortFunc(rows, func(a, b Row) int { return cmp.Compare(a.Bug, b.Bug) })
	return rows
}

// Totals returns the results of a profile for the held-out bugs, or for the others.
func (s Score) Totals(profile string, heldOut bool) (t Totals) {
	var runs []Run
	for _, r := range s.Of(profile) {
		if r.Bug != "" && r.HeldOut == heldOut && r.Status != Broken {
			runs = append(runs, r)
			t.CPU += r.CPU
		}
	}
	for _, row := range s.Rows(profile) {
		if row.HeldOut != heldOut {
			continue
		}
		t.Bugs++
		t.Recall += row.Share()
		if row.Share() >= 0.9 {
			t.Sure++
		}
		t.Runs, t.Found = t.Runs+row.Runs, t.Found+row.Found
	}
	t.Outcomes = outcomesOf(runs)
	t.Recall /= float64(max(1, t.Bugs))
	t.CPU /= time.Duration(max(1, len(runs)))
	t.Low, t.High = wilson(t.Found, t.Runs)
	t.Median, t.P90 = quantile(runs, 0.5), quantile(runs, 0.9)
	return t
}

// Controls returns the result of a profile's control runs.
func (s Score) Controls(profile string) (t Controls) {
	for _, r := range s.Of(profile) {
		if r.Bug != "" {
			continue
		}
		t.Runs++
		t.Rate += r.Rate
		t.CPU += r.CPU
		switch r.Status {
		case Passed:
			t.Passed++
		case Alarm:
			t.Alarms++
		case Unsure:
			t.Unsure++
		default:
			t.Broken++
		}
	}
	_, t.Most = wilson(t.Alarms, t.Passed+t.Alarms)
	t.Rate /= float64(max(1, t.Runs))
	t.CPU /= time.Duration(max(1, t.Runs))
	return t
}

// lostByChance is the significance level at which a drop in the detection rate counts as a regression.
const lostByChance = 0.05

// Lost returns the bugs that this score finds significantly less often under a profile than a former score did
// (Fisher's exact test, one-sided). It includes bugs whose runs all ended without a verdict.
func (s Score) Lost(former Score, profile string) (lost []string) {
	now := make(map[string]Row)
	for _, r := range s.Rows(profile) {
		now[r.Bug] = r
	}
	asked := make(map[string]bool)
	for _, r := range s.Of(profile) {
		asked[r.Bug] = true
	}
	for _, then := range former.Rows(profile) {
		n := now[then.Bug]
		if asked[then.Bug] && (n.Runs == 0 || fisher(n.Found, n.Runs, then.Found, then.Runs) < lostByChance) {
			lost = append(lost, then.Bug)
		}
	}
	return lost
}

// Whole reports whether every planned run within the time budget reached a verdict, and no file was damaged.
func (s Score) Whole() bool {
	broken := slices.ContainsFunc(s.Runs, func(r Run) bool { return r.Status == Broken })
	return !broken && s.unfinished() == 0 && len(s.Damaged) == 0
}

// Former is the summary of an earlier score.
type Former struct {
	Started  time.Time `json:"started"`            // when that score began
	Revision string    `json:"revision,omitempty"` // the commit of sunder
	Profile  string    `json:"profile"`            // the --profile of its runs
	// Recall is the share of runs that found their bug, averaged over the bugs that are not held out. RecallHeldOut is
	// the same for the held-out bugs.
	Recall        float64 `json:"recall"`
	RecallHeldOut float64 `json:"recall_held_out"`
	// Median is the median time to find a bug that is not held out.
	Median time.Duration `json:"median_ns"`
	// Alarms counts the false alarms in control runs, and Controls the control runs.
	Alarms   int `json:"Alarms"`
	Controls int `json:"Rights"`
}

// InShort summarizes the score for each profile.
func (s Score) InShort() (all []Former) {
	for _, p := range s.Profiles {
		t, h, r := s.Totals(p, false), s.Totals(p, true), s.Controls(p)
		all = append(all, Former{
			Started: s.Started, Revision: s.Build["revision"], Profile: p, Recall: t.Recall, RecallHeldOut: h.Recall,
			Median: t.Median, Alarms: r.Alarms, Controls: r.Runs,
		})
	}
	return all
}
