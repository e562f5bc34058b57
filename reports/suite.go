package reports

import (
	"cmp"
	"encoding/json"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/sunder-dev/sunder/checkers/checking"
	"github.com/sunder-dev/sunder/harness/history"
)

// The files that a suite writes next to its runs.
const (
	SuiteFile   = "suite.json"
	JUnitFile   = "junit.xml"
	SummaryFile = "summary.md"
	IndexFile   = "index.html"
	// RecordFile has the plan and the attempts, from which the others are computed. Only sunder should read it.
	RecordFile = "record.jsonl"
)

// SuiteVersion is the version of the format of [SuiteFile].
const SuiteVersion = 2

// Status is the result of a run compared with its expectation.
type Status string

// The statuses. A run that found the violation which it was expected to find has passed.
const (
	Passed  Status = "passed"
	Failed  Status = "failed"
	Unknown Status = "unknown" // the verdict is unknown
	Broken  Status = "error"   // the run has no verdict
	NotRun  Status = "not run" // the suite ran out of time, was stopped, or is still running
)

// Statuses returns all statuses, worst first.
func Statuses() []Status { return []Status{Failed, Broken, Unknown, NotRun, Passed} }

// Outcome is the result of one run of a suite.
type Outcome struct {
	Name    string        `json:"name"`            // unique in the suite
	Suite   string        `json:"suite,omitempty"` // the name of its suite
	Class   string        `json:"class"`           // the name without the seed
	Status  Status        `json:"status"`          // "passed", "failed", "unknown", "error" or "not run"
	Expect  string        `json:"expect"`          // the expected result
	Why     string        `json:"why"`             // the reason for the status
	Command string        `json:"command"`         // the command that repeats the run
	Dir     string        `json:"dir,omitempty"`   // the run directory, relative to this file
	Elapsed time.Duration `json:"took_ns"`         // the duration of the run
	// ID is the name that a suite's test case has without --seed. It is the same every night, and JUnit uses it.
	ID string `json:"id,omitempty"`
	// Entry is the name of its entry in the suite's file, if that has one.
	Entry string `json:"entry,omitempty"`
	// Part is set if the outcome does not stand for a run, but for a missing shard, a damaged file or a failed write.
	Part bool `json:"part,omitempty"`
	// Reason says why the status is unknown, as in a run's summary. An error may have the reason "damaged-file".
	Reason checking.Reason `json:"reason,omitempty"`
	// Server is the target that the run tested, with its version.
	Server string `json:"server,omitempty"`
	// Signatures are those of the run's unexpected violations, separated by spaces. A run that has some passes only if
	// --pass-despite lists them.
	Signatures string `json:"signatures,omitempty"`
	// Tolerated are those of its violations that the run itself has identified as known or accepted bugs.
	Tolerated string `json:"tolerated,omitempty"`
}

// Invalid reports whether the run had a violation that it was not expected to have.
func (o Outcome) Invalid() bool { return o.Signatures+o.Tolerated != "" }

// Suite is the result of a suite, or of one shard of it. The file is updated after every run, so it survives a killed
// suite.
type Suite struct {
	Version int    `json:"version"` // the version of the format, 2; a file without it has version 1
	Name    string `json:"name"`    // the name of the suite
	// Part is the number of the shard, from 1, and Parts the number of shards. Both are 0 for a whole suite.
	Part    int       `json:"part,omitempty"`
	Parts   int       `json:"parts,omitempty"`
	Started time.Time `json:"started"` // when it began
	// Done is set once the suite has finished. Otherwise it is still running, or was killed.
	Done     bool          `json:"done"`
	Elapsed  time.Duration `json:"took_ns"`  // its duration
	Outcomes []Outcome     `json:"outcomes"` // one entry for each run
	// Totals has what the runs have shown, for each server. Repeats of findings and runs of a base are not counted.
	Totals []Totals `json:"totals,omitempty"`
	// Findings are tonight's, and those of earlier nights that were still open. The most urgent come first.
	Findings []SuiteFinding `json:"findings,omitempty"`
	// Caveats counts the runs by the known bugs that they found or did not provoke, and by what they did not check.
	Caveats map[string]int `json:"caveats,omitempty"`
	// Tested identifies the plan, the servers and the files that affect a verdict. Its keys may change between releases.
	Tested map[string]string `json:"tested,omitempty"`
	// Warnings name damaged files and earlier attempts that do not affect the result.
	Warnings []string `json:"warnings,omitempty"`
	// Unexecuted has the lines that differ from the base of a search, and that none of its runs executed.
	Unexecuted []Lines `json:"unexecuted,omitempty"`
	// OtherDirs are the directories that have no outcome and do not count, such as runs that were cut short and
	// repeated, or those of earlier searches.
	OtherDirs []string `json:"other_dirs,omitempty"`
}

// Lines are consecutive lines of a file.
type Lines struct {
	File  string `json:"file"`  // its path in its git repository, or else its whole path
	First int    `json:"first"` // the number of the first line, from 1
	Last  int    `json:"last"`  // the number of the last line
}

// Count returns how many runs ended with a status.
func (s Suite) Count(status Status) (n int) {
	for _, o := range s.Outcomes {
		if o.Status == status {
			n++
		}
	}
	return n
}

// Worst returns the worst status of any run, in the order of [Statuses]. A suite without runs is Unknown.
func (s Suite) Worst() Status {
	for _, status := range Statuses() {
		if s.Count(status) > 0 {
			return status
		}
	}
	return Unknown
}

// Save writes suite.json atomically.
func (s Suite) Save(dir string) error {
	s.Version = SuiteVersion
	b, err := json.MarshalIndent(s, "", "  ")
	if err != nil {
		return err
	}
	return ReplaceFile(
		filepath.Join(dir, SuiteFile),
		func(w io.Writer) error { _, err := w.Write(append(b, '\n')); return err },
	)
}

// ReadSuite reads suite.json from a directory.
func ReadSuite(dir string) (s Suite, err error) {
	path := filepath.Join(dir, SuiteFile)
	b, err := os.ReadFile(path)
	if err != nil {
		return s, err
	}
	newer := history.CheckVersion(history.VersionOf(b, "version"), SuiteVersion)
	if err := cmp.Or(newer, json.Unmarshal(b, &s)); err != nil {
		return s, fmt.Errorf("%s: %w", path, err)
	}
	s.migrate()
	for _, o := range s.Outcomes {
		if !slices.Contains(Statuses(), o.Status) {
			return s, fmt.Errorf("%s: run %q has the unknown status %q", path, o.Name, o.Status)
		}
	}
	return s, nil
}
