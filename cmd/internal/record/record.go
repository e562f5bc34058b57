// Package record decides the result of a job: a suite or a search, or one shard of it.
//
// A job appends to a [Record] in its directory: the plan before the first run, each attempt before it starts, and the
// end of each attempt. [Record.Result] is a pure function of that record. Exit codes, pages and all other outputs only
// display its value, and merging concatenates records.
//
// A violation cannot be lost between a run and the result, because at every moment something leads to it:
//
//   - An attempt is recorded with its directory before it starts. If it has no end, [Load] reads the results in that
//     directory, or else checks the history there.
//   - A run's directory is removed only after the end of its attempt is on disk.
//   - If the record loses lines, Load finds the attempts again in suite.json and among the directories.
//
// An output cannot be wrongly green, because a planned run counts as not run until an attempt of it has ended, and an
// output that cannot be replaced is removed.
//
// [Observe] and [Examine] apply the same rules to runs that belong to no record.
package record

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/sunder-dev/sunder/checkers/checking"
	"github.com/sunder-dev/sunder/cmd/internal/coverage"
	"github.com/sunder-dev/sunder/cmd/internal/tracking"
	"github.com/sunder-dev/sunder/reports"
)

// A Record is all that is known about the jobs in one directory.
type Record struct {
	Jobs       []Job
	Background Background
	// Problems are errors that belong to no run, such as a damaged file.
	Problems []reports.Outcome
	// Warnings do not affect the result.
	Warnings []string
	// Merged says that the jobs come from other directories, so all their shards must be present.
	Merged bool
	// Reported says that the command has displayed its final result.
	Reported bool
}

// A Job is one attempt of a suite or a search, or of one of its shards.
type Job struct {
	Plan
	Attempts  []Attempt
	Remarks   []Remark
	Obstacles []tracking.Obstacle
	// Unexecuted has the changed lines that its runs did not execute, by the name of their file in a profile. It is nil
	// if that is not known.
	Unexecuted map[string]coverage.FileLines
	State      State
	Elapsed    time.Duration
	// Failure is the error that ended it, if its state is [Aborted].
	Failure string
}

// Kind is the command of a job.
type Kind string

// The kinds of jobs.
const (
	Suite  Kind = "suite"
	Search Kind = "search"
)

// State says whether a job has stopped, and why.
type State string

// The states of a job.
const (
	Running     State = "running" // or killed
	Finished    State = "finished"
	Interrupted State = "interrupted"
	Aborted     State = "aborted" // by an error
)

// A Plan is what a job sets out to do.
type Plan struct {
	Kind    Kind      `json:"kind"`
	Name    string    `json:"name"`
	Started time.Time `json:"started"`
	// Series tells apart the jobs of one name that share a memory. The default is the name.
	Series string `json:"series,omitempty"`
	// Shard counts from 1. It and Shards are 0 for a whole job.
	Shard  int `json:"shard,omitempty"`
	Shards int `json:"shards,omitempty"`
	// Tested is the same for all shards.
	Tested Identity `json:"tested,omitempty"`
	// Builds has a fingerprint of the server and its settings for each class of test cases. It is empty if sunder cannot
	// see all of that server.
	Builds map[string]string `json:"builds,omitempty"`
	// Inputs has the parts of that fingerprint which sunder can see, so that a later night can say what has changed.
	Inputs map[string]Identity `json:"inputs,omitempty"`
	// Cases are the test cases of this shard. A search has one, which stands for all its runs.
	Cases []reports.Outcome `json:"cases"`
	// Partial says that the user has chosen only some test cases of the suite.
	Partial bool `json:"partial,omitempty"`
	// Earlier names the directories of the searches that this one follows. Foreign names all others that were there
	// before it. Neither count.
	Earlier []string `json:"earlier,omitempty"`
	Foreign []string `json:"foreign,omitempty"`
	// Imported says that the job is known only from its suite.json.
	Imported bool `json:"imported,omitempty"`
	// AssumedServer is the server of the violations whose runs name none. Only a migration sets it.
	AssumedServer string `json:"assumed_server,omitempty"`
	// FormerDefaults says that entries without a workload or a nemesis may have had other ones than today, and so other
	// names. Only a migration sets it, too.
	FormerDefaults bool `json:"former_defaults,omitempty"`
}

// An Identity names what a job tests: its plan, its servers and the inputs that affect a verdict. It is nil if that was
// not recorded.
type Identity map[string]string

// conflict returns an error that names a difference between two identities, if both were recorded.
func (id Identity) conflict(other Identity) error {
	if id == nil || other == nil {
		return nil
	}
	for _, key := range slices.Concat(slices.Sorted(maps.Keys(id)), slices.Sorted(maps.Keys(other))) {
		if id[key] != other[key] {
			return fmt.Errorf("%q is %q in one and %q in the other", key, id[key], other[key])
		}
	}
	return nil
}

// Role says how an attempt counts.
type Role string

// The roles of attempts.
const (
	// OfCase is an attempt of a planned test case.
	OfCase Role = "case"
	// Unplanned is a run whose test case is not known. It has an outcome of its own.
	Unplanned Role = "unplanned"
	// OfSearch is one of the runs that a search counts.
	OfSearch Role = "search"
	// Replay is a try in making the reproducer of a finding. It counts only if it finds something else.
	Replay Role = "replay"
	// Repeat repeats an open finding, to learn whether it is fixed. Its violations count.
	Repeat Role = "repeat"
	// OfBase tests the base revision. Its findings excuse those of other attempts.
	OfBase Role = "base"
)

// An Attempt is one process of 'sunder run'.
type Attempt struct {
	// Number identifies it within its job, and counts from 1.
	Number int  `json:"number"`
	Role   Role `json:"role"`
	// Case is the index of its test case, if its role is [OfCase], [Repeat] or [Replay].
	Case    int       `json:"case,omitempty"`
	Started time.Time `json:"started"`
	Command string    `json:"command,omitempty"`
	// Dir is relative to the record. It is empty if the directory was removed.
	Dir string `json:"dir,omitempty"`
	// Ignored has the signatures of known bugs that the attempt's faults may trigger, and that the job avoids.
	Ignored []string `json:"ignored,omitempty"`
	// Example is the ID of the run that a [Repeat] repeats, for the [tracking.Source] with the ID Source. Sought has the
	// signatures that an attempt looks for.
	Source  string   `json:"source,omitempty"`
	Example string   `json:"example,omitempty"`
	Sought  []string `json:"sought,omitempty"`
	// ExampleHad is what that run had, if it was recorded.
	ExampleHad *reports.Conditions `json:"example_had,omitempty"`
	// Measured is that of the [tracking.Example].
	Measured bool `json:"measured,omitempty"`
	// PairedWith is the number of the attempt whose seed an attempt of the base has, in order to count the Sought
	// signatures.
	PairedWith int `json:"twin,omitempty"`
	// FromEarlierSearch says that it was made by an earlier search, which never reported it.
	FromEarlierSearch bool `json:"carried,omitempty"`
	// End is nil while it runs, and after the job was killed.
	End *End `json:"end,omitempty"`
}

// An End is the result of an attempt.
type End struct {
	// Outcome has all that the outputs show of the run; see [Attempt.outcome]. It has the Name and the Class of a test
	// case only if the attempt is [Unplanned].
	reports.Outcome
	// Deployment identifies the server with its options and the paths of its files.
	Deployment string `json:"deployment,omitempty"`
	// Violations begin with one of the checker that first had evidence.
	Violations []Violation `json:"violations,omitempty"`
	// KnownBugs are the violations that the run itself has identified as known or accepted bugs.
	KnownBugs []Violation `json:"known_bugs,omitempty"`
	// Exits describes the servers that exited by themselves, with their last lines.
	Exits string `json:"exits,omitempty"`
	// Caveats are the known bugs that the run tolerated or avoided, and what it did not check.
	Caveats []string `json:"caveats,omitempty"`
	// Totals is what it adds to those of its server. It is nil if that was not recorded.
	Totals *reports.Totals `json:"totals,omitempty"`
	// Lacks has the sought signatures that the run could have shown, but did not. MissingEvidence says why it could have
	// missed another one.
	Lacks           []string `json:"lacks,omitempty"`
	MissingEvidence string   `json:"blind,omitempty"`
	// Load is the duration of the load. Counts has the tolerated findings by signature or, for a twin, all findings.
	Load   time.Duration    `json:"load_ns,omitempty"`
	Counts map[string]Count `json:"counts,omitempty"`
	// Outdated has a warning for each former signature that matched a crash of the run.
	Outdated []string `json:"outdated,omitempty"`
	// Settings are the values of the flags of the load in a run with violations, and Profile has randomized the others.
	Settings map[string]string `json:"settings,omitempty"`
	Profile  string            `json:"profile,omitempty"`
	// Stopped names the checkers that stopped at an accepted finding, in a history of so many Calls.
	Stopped []string `json:"stopped,omitempty"`
	Calls   int      `json:"calls,omitempty"`
	// Excused is the end that the run has without its violations. It is computed at once, because the base may show
	// them, or a merge accept them, only after the run's directory is gone.
	Excused *End `json:"excused,omitempty"`
	// Unfinished marks an error of a run that showed nothing about the server. A resumed job repeats it.
	Unfinished bool `json:"unfinished,omitempty"`
	// Recovered says that the job did not see the attempt end.
	Recovered bool `json:"recovered,omitempty"`

	accepted bool     // see [Background.apply]
	inBase   []string // see [End.Without]
}

// A Violation is one kind of violation in a run.
type Violation = tracking.Violation

// A Remark is what further attempts have shown about a finding.
type Remark struct {
	Signature string `json:"signature"`
	// Role is that of those attempts.
	Role Role   `json:"role"`
	Text string `json:"text"`
	// Command, if set, reproduces the finding better than that of its run.
	Command string `json:"command,omitempty"`
	// Attempt is the number of the try that has the reproducer, or else of the last try. Hits and Tries are its rate.
	Attempt int `json:"attempt,omitempty"`
	Hits    int `json:"hits,omitempty"`
	Tries   int `json:"tries,omitempty"`
}

// Damaged is the reason of an error that is due to a damaged file.
const Damaged checking.Reason = "damaged-file"

// Problem returns the outcome that stands for an error of no particular run.
func Problem(name string, err error) reports.Outcome {
	return reports.Outcome{Name: name, Class: name, Part: true, Status: reports.Broken, Why: err.Error()}
}

// StartClass is the class of the outcome of a job that could not start.
const StartClass = "start"

// NotStarted returns the result of such a job.
func NotStarted(name string, at time.Time, cause error) reports.Suite {
	o := Problem("the job could not start", cause)
	o.Class = StartClass
	return reports.Suite{Name: name, Started: at, Done: true, Outcomes: []reports.Outcome{o}}
}

// Damage returns the problem of a file that cannot be read whole.
func Damage(path string, err error) reports.Outcome {
	o := Problem(path, err)
	o.Reason = Damaged
	return o
}

// add numbers and appends an attempt.
func (j *Job) add(a Attempt) {
	a.Number = j.nextNumber()
	j.Attempts = append(j.Attempts, a)
}

func (j *Job) nextNumber() int {
	if len(j.Attempts) == 0 {
		return 1
	}
	return j.Attempts[len(j.Attempts)-1].Number + 1
}

// SeriesName returns the name of the job in a memory.
func (p Plan) SeriesName() string { return cmp.Or(p.Series, p.Name) }

func (a Attempt) hasCase() bool { return a.Role == OfCase || a.Role == Repeat || a.Role == Replay }

// expectation returns the result with which an attempt passes.
func (p Plan) expectation(a Attempt) reports.Expectation {
	if a.hasCase() {
		return reports.Expectation(p.Cases[a.Case].Expect)
	}
	return reports.ExpectValid
}

// Has reports whether the record has a job of a kind.
func (r Record) Has(kind Kind) bool {
	return slices.ContainsFunc(r.Jobs, func(j Job) bool { return j.Kind == kind })
}

func (r *Record) warn(format string, args ...any) {
	if text := fmt.Sprintf(format, args...); !slices.Contains(r.Warnings, text) {
		r.Warnings = append(r.Warnings, text)
	}
}
