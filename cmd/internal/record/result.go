package record

import (
	"cmp"
	"crypto/sha256"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/sunder-dev/sunder/cmd/internal/tracking"
	"github.com/sunder-dev/sunder/reports"
)

// A Result is the result of all jobs of a record.
type Result struct {
	reports.Suite
	// Night identifies the set of jobs, and Series names them as a memory does.
	Night, Series string
	// Partial, FormerDefaults and Merged are those of its plans and its record.
	Partial, FormerDefaults, Merged bool
	// Rows has the findings as a memory keeps them.
	Rows tracking.Rows
	// Rates replaces those of a memory. It is nil if the night is not whole.
	Rates []tracking.Rate
	// Inputs does so too. It is nil if the night has not finished.
	Inputs []tracking.Inputs
	// Inconclusive lists every run of the searches that is unknown or has an error, forgiven or not.
	Inconclusive []reports.Outcome
	// Tally counts the runs of the last search and its shards.
	Tally Tally
}

// Result computes the result. It reads no file and no clock, and its time is linear in the size of the record.
func (r Record) Result() Result {
	var result Result
	result.Version = reports.SuiteVersion
	result.Done = true
	result.Warnings = slices.Concat(r.Background.Warnings, r.Warnings)
	result.Outcomes = slices.Clone(r.Problems)

	tonight := &night{totals: totals{}}
	var jobs []Job
	for _, j := range r.Jobs {
		jobs = append(jobs, r.Background.applyTo(j))
	}

	var names []string
	for _, g := range groupsOf(jobs) {
		if name := g.plan().Name; name != "" && !slices.Contains(names, name) {
			names = append(names, name)
		}
		if r.Merged {
			result.Outcomes = append(result.Outcomes, g.missingShards()...)
		}
		result.addGroup(g, newSearches(g, r.Background, tonight))
	}
	result.Name = strings.Join(names, "+")

	for _, j := range r.Jobs {
		if result.Started.IsZero() || !j.Started.IsZero() && j.Started.Before(result.Started) {
			result.Started = j.Started
		}
		result.Elapsed = max(result.Elapsed, j.Elapsed) // shards run concurrently
		result.FormerDefaults = result.FormerDefaults || j.FormerDefaults
		if !r.Merged {
			result.Part = j.Shard
			result.Parts = j.Shards
			result.Done = j.State != Running
		}
	}

	result.Night = r.night()
	tonight.track(r, &result)
	if repeats := r.Background.Evidence != "" && len(result.Rows) > 0; repeats && !result.Done && r.Has(Suite) {
		result.Outcomes = append(result.Outcomes, reports.Outcome{
			Name: "repeats of findings", Class: "repeats", Part: true, Status: reports.NotRun, Why: whyNotRun[Running],
		})
	}
	result.Warnings = append(result.Warnings, r.warningsOf(result.Rows, tonight.targets(result))...)
	result.Unexecuted = unexecutedBy(r.Jobs)
	result.Warnings = append(result.Warnings, warningsOfUnexecuted(result.Unexecuted)...)
	result.Caveats = tonight.caveats.Caveats
	result.Totals = tonight.totals.list()
	result.Tested = testedBy(r.Jobs)
	result.OtherDirs = otherDirs(r.Jobs, result.Outcomes)
	return result
}

// warningsOf returns a warning for each former signature that has matched a crash, and for each ticket that covers
// more or less than it seems to. targets are those that the jobs test.
func (r Record) warningsOf(rows tracking.Rows, targets []string) (warnings []string) {
	formerly := map[string][]string{}
	for _, j := range r.Jobs {
		for _, a := range j.Attempts {
			if a.End == nil {
				continue
			}
			warnings = append(warnings, a.End.Outdated...)
			for _, v := range a.End.Violations {
				formerly[v.Signature] = append(formerly[v.Signature], v.Formerly...)
			}
		}
	}
	var accepted []string
	for _, t := range r.Background.Tickets {
		accepted = append(accepted, t.Signatures...)
	}
	warnings = append(warnings, reports.Outdated(accepted, formerly)...)
	warnings = append(warnings, r.Background.Doubts(rows, targets)...)

	for _, row := range rows {
		for _, f := range row.Findings {
			for _, former := range f.Replaces {
				warning := fmt.Sprintf("the finding %s continues as %s", former, f.Signature)
				warnings = append(warnings, warning)
			}
		}
	}
	slices.Sort(warnings)
	return slices.Compact(warnings)
}

// night returns a value that only records with the same jobs share.
func (r Record) night() string {
	var starts []int64
	for _, j := range r.Jobs {
		starts = append(starts, j.Started.UnixMicro())
	}
	slices.Sort(starts)
	return fmt.Sprintf("%.8x", sha256.Sum256(fmt.Append(nil, starts)))
}

// A shard has the jobs that are attempts of one shard.
type shard []Job

// A group has the shards of one suite or search. A job without shards is a group of its own.
type group []shard

func (g group) plan() Plan { return g[0][0].Plan }

// groupsOf groups jobs, in the order of their first appearance.
func groupsOf(jobs []Job) (groups []group) {
	for _, j := range jobs {
		i := slices.IndexFunc(groups, func(g group) bool { return j.sameGroup(g.plan()) })
		if i < 0 {
			groups = append(groups, group{{j}})
			continue
		}
		if k := slices.IndexFunc(groups[i], func(s shard) bool { return j.sameShard(s[0].Plan) }); k >= 0 {
			groups[i][k] = append(groups[i][k], j)
		} else {
			groups[i] = append(groups[i], shard{j})
		}
	}
	return groups
}

func (p Plan) sameGroup(other Plan) bool {
	resumedCopy := p.Started.Equal(other.Started)
	return (p.Shards > 0 || resumedCopy) && p.Shards == other.Shards && p.Name == other.Name
}

func (p Plan) sameShard(other Plan) bool {
	return p.Shard == other.Shard && slices.EqualFunc(p.Cases, other.Cases, func(a, b reports.Outcome) bool {
		return a.Name == b.Name && a.Expect == b.Expect
	})
}

func (g group) missingShards() (missing []reports.Outcome) {
	p := g.plan()
	for n := 1; n <= p.Shards; n++ {
		if slices.ContainsFunc(g, func(s shard) bool { return s[0].Shard == n }) {
			continue
		}
		o := Problem(fmt.Sprintf("part %d of %s", n, p.Name),
			errors.New("this shard was not given, so its results are missing"))
		o.Suite = p.Name
		missing = append(missing, o)
	}
	return missing
}

// addGroup adds the outcomes of a group: its test cases, and then what else its runs have shown.
func (r *Result) addGroup(g group, searched *searches) {
	var unplanned []reports.Outcome
	for _, s := range g {
		cases := s[0].cases()
		for _, retry := range s[1:] {
			for i, o := range retry.cases() {
				cases[i] = worse(cases[i], o)
			}
		}
		if runs, ok := searched.addShard(s); ok {
			cases[0] = worse(runs, cases[0])
		}
		r.Outcomes = append(r.Outcomes, cases...)

		for _, j := range s {
			unplanned = append(unplanned, j.unplanned()...)
			r.Warnings = append(r.Warnings, j.outweighed(cases)...)
			r.addFailure(j, cases)
		}
	}
	searched.addTo(r)
	r.Outcomes = append(r.Outcomes, unplanned...)
}

// failureName is the name of the outcome for the error that ended a job.
const failureName = "sunder"

// addFailure adds the error that ended a job, unless a retry has run the rest of its test cases.
func (r *Result) addFailure(j Job, cases []reports.Outcome) {
	if j.State != Aborted || j.Failure == "" {
		return
	}

	unfinished := slices.ContainsFunc(cases, func(o reports.Outcome) bool { return o.Status == reports.NotRun })
	listed := slices.ContainsFunc(r.Outcomes, func(o reports.Outcome) bool {
		return o.Part && strings.HasPrefix(o.Why, j.Failure)
	})
	if unfinished && !listed {
		r.Outcomes = append(r.Outcomes, Problem(failureName, errors.New(j.Failure)))
	}
}

// precedence orders the statuses of several attempts of a test case. A retry replaces only one that did not run.
var precedence = []reports.Status{reports.Failed, reports.Broken, reports.Unknown, reports.Passed, reports.NotRun}

// worse returns the outcome that counts, or the first of two equal ones.
func worse(a, b reports.Outcome) reports.Outcome {
	if slices.Index(precedence, b.Status) < slices.Index(precedence, a.Status) {
		return b
	}
	return a
}

// final reports whether an attempt has given its test case a result that a resumed job keeps.
func (a Attempt) final() bool {
	return a.End != nil && a.End.Status != reports.NotRun && !a.End.Unfinished
}

// settled says for each test case whether it has a final attempt.
func (j Job) settled() []bool {
	settled := make([]bool, len(j.Cases))
	for _, a := range j.Attempts {
		if a.Role == OfCase && a.final() {
			settled[a.Case] = true
		}
	}
	return settled
}

// whyNotRun says, by the state of its job, why a test case has no result.
var whyNotRun = map[State]string{
	Running:     "the suite is still running, or was killed; --resume continues it",
	Finished:    "the suite's time budget is spent",
	Interrupted: "the suite was interrupted",
	Aborted:     "an error ended the suite; --resume continues it",
}

// cases returns the outcomes of the planned test cases.
func (j Job) cases() []reports.Outcome {
	outcomes := slices.Clone(j.Cases)
	for i := range outcomes {
		outcomes[i].Status = reports.NotRun
		outcomes[i].Why = cmp.Or(outcomes[i].Why, whyNotRun[j.State])
	}

	settled := j.settled()
	for _, a := range j.Attempts {
		switch {
		case a.Role != OfCase || a.End == nil:
		case !a.final() && settled[a.Case]: // it was repeated
		case a.End.Status != reports.NotRun:
			outcomes[a.Case] = worse(outcomes[a.Case], a.outcome(j.Cases[a.Case]))
		case outcomes[a.Case].Status == reports.NotRun:
			outcomes[a.Case].Dir = a.Dir
		}
	}
	return outcomes
}

// outweighed describes the exits and the errors of attempts that do not count. cases are the outcomes that do.
func (j Job) outweighed(cases []reports.Outcome) (warnings []string) {
	for _, a := range j.Attempts {
		if a.Role != OfCase || a.End == nil {
			continue
		}
		o := a.outcome(cases[a.Case])
		if notable := a.End.Exits != "" || a.End.Unfinished; notable && o.Why != cases[a.Case].Why {
			warnings = append(warnings, fmt.Sprintf("another attempt of %s had the result %s: %s", o.Name, o.Status, o.Why))
		}
	}
	return warnings
}

func (j Job) unplanned() (outcomes []reports.Outcome) {
	for _, a := range j.Attempts {
		if a.Role == Unplanned && a.End != nil && a.End.Status != reports.NotRun {
			outcomes = append(outcomes, a.outcome(j.extraCase(a.End.Name, a.End.Class)))
		}
	}
	return outcomes
}

// extraCase returns a test case that is not in the plan.
func (p Plan) extraCase(name, class string) reports.Outcome {
	return reports.Outcome{Name: name, Class: class, Suite: p.Name, Expect: string(reports.ExpectValid)}
}

// outcome returns a test case with the result of an attempt that has ended. The test case supplies only its identity,
// so that any other field of a run reaches all outputs.
func (a Attempt) outcome(of reports.Outcome) reports.Outcome {
	o := a.End.Outcome
	o.Name = of.Name
	o.Suite = of.Suite
	o.Class = of.Class
	o.ID = of.ID
	o.Entry = of.Entry
	o.Expect = of.Expect

	o.Why = strings.TrimSpace(a.End.Why + "\n" + a.End.Exits)
	o.Command = cmp.Or(a.Command, of.Command)
	o.Dir = a.Dir
	o.Signatures = ""
	for _, v := range a.End.Violations {
		if !v.Expected {
			o.Signatures = strings.TrimSpace(o.Signatures + " " + v.Signature)
		}
	}
	return o
}

// testedBy combines the identities of jobs. Those of different groups may differ.
func testedBy(jobs []Job) (tested map[string]string) {
	values := map[string][]string{}
	for _, j := range jobs {
		for key, value := range j.Tested {
			if !slices.Contains(values[key], value) {
				values[key] = append(values[key], value)
			}
		}
	}
	if len(values) > 0 {
		tested = map[string]string{}
	}
	for key, all := range values {
		tested[key] = strings.Join(all, "; ")
	}
	return tested
}

// otherDirs returns the directories that the jobs know, and that no outcome names.
func otherDirs(jobs []Job, outcomes []reports.Outcome) []string {
	dirs := dirsOf(jobs)
	for _, o := range outcomes {
		delete(dirs, o.Dir)
	}
	return slices.Sorted(maps.Keys(dirs))
}

// dirsOf returns the set of directories that jobs know.
func dirsOf(jobs []Job) map[string]bool {
	size := 0
	for _, j := range jobs {
		size += len(j.Earlier) + len(j.Attempts)
	}
	dirs := make(map[string]bool, size)
	for _, j := range jobs {
		for _, dir := range j.Earlier {
			dirs[dir] = true
		}
		for _, a := range j.Attempts {
			dirs[a.Dir] = true
		}
	}
	delete(dirs, "")
	return dirs
}
