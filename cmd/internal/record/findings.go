package record

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/sunder-dev/sunder/checkers/checking"
	"github.com/sunder-dev/sunder/cmd/internal/reproducer"
	"github.com/sunder-dev/sunder/cmd/internal/tracking"
	"github.com/sunder-dev/sunder/harness/foreign"
	"github.com/sunder-dev/sunder/harness/prose"
	"github.com/sunder-dev/sunder/reports"
)

// This file passes the attempts of a record to package tracking, and adds its rows to the result.

// night collects the attempts of a record, each with the end that counts.
type night struct {
	// runs and attempts have an element for each, whose index is the run's Number.
	runs     []tracking.Run
	attempts []groupAttempt
	groups   []*searches
	caveats  Tally
	totals   totals
}

type groupAttempt struct {
	Attempt
	group *searches
}

func (n *night) add(group *searches, j Job, a Attempt) {
	e := a.End
	run := tracking.Run{
		Number: len(n.runs), FromEarlierSearch: a.FromEarlierSearch, Started: a.Started,
		Server: e.Server, Source: a.Source, Of: a.Example,
		Judged:       e.Status == reports.Passed || len(e.Violations) > 0 || e.Reason == checking.BugMissed,
		Unacceptable: e.Excused == nil,
	}
	run.Example = tracking.Example{
		ID: fmt.Sprintf("%s-%d", a.Started.UTC().Format("20060102T150405.000000"), a.Number), Dir: a.Dir,
		Job: j.SeriesName(), Class: RunsClass, Command: a.Command, Settings: e.Settings, Ignored: a.Ignored,
		Measured: a.Measured,
	}
	if a.hasCase() {
		run.Class = j.Cases[a.Case].Class
	}
	run.Build = j.Builds[run.Class]
	if e.Server == "" && len(e.Violations) > 0 {
		run.Server = j.AssumedServer
	}
	run.Violations = slices.DeleteFunc(slices.Clone(e.Violations), func(v Violation) bool { return v.Expected })
	run.Accepted = slices.DeleteFunc(slices.Clone(e.KnownBugs), func(v Violation) bool { return v.Accepted == "" })
	if e.accepted {
		run.Stopped = e.Excused.Stopped
		run.Calls = e.Excused.Calls
	}

	switch a.Role {
	case Repeat:
		describeRepeat(&run, a)
	case Replay:
		describeTry(&run, a, j.Remarks)
	case OfCase, OfSearch:
		n.caveats.add(*e)
		run.Profile = e.Profile
		run.Deployment = e.Deployment
		run.Inputs = j.Inputs[run.Class]
	}
	n.totals.add(a)
	n.runs = append(n.runs, run)
	n.attempts = append(n.attempts, groupAttempt{a, group})
}

func describeRepeat(run *tracking.Run, a Attempt) {
	run.Kind = tracking.Repeat
	run.Sought = a.Sought
	run.RuledOut = a.End.Lacks
	run.Inconclusive = a.End.Obstacle()
	run.Abnormal = a.End.Troubled() && !a.End.Unfinished
}

// Obstacle says why a repeat that is neither clean nor a hit proves nothing. It is empty if it was interrupted.
func (e End) Obstacle() string {
	const maxObstacle = 300
	// That of an unknown run says more, such as which step did not act. But a repeat cannot be given more load.
	why := strings.TrimSuffix(e.Why, ". Remedy: "+checking.TestedTooLittle.Remedy())
	if e.Status != reports.Unknown {
		why = cmp.Or(e.MissingEvidence, why)
	}
	why = foreign.Clip(why, maxObstacle)

	switch {
	case e.Status == reports.NotRun:
		return ""
	case e.Troubled():
		return "a repeat did not end normally: " + why
	case len(e.Violations) > 0:
		return fmt.Sprintf("its repeats show %s, which may hide it", prose.List(e.Signatures()))
	}
	return "its repeats are inconclusive: " + why
}

func describeTry(run *tracking.Run, a Attempt, remarks []Remark) {
	run.Kind = tracking.Try
	run.Sought = a.Sought
	for _, r := range remarks {
		if r.Role == Replay && r.Attempt == a.Number {
			run.Shrinks = r.Signature
			run.Rate = reproducer.Rate{Hits: r.Hits, Tries: r.Tries}
			run.Command = cmp.Or(r.Command, run.Command)
		}
	}
}

// track adds the findings to the result of a record.
func (n *night) track(r Record, result *Result) {
	tonight := tracking.Night{
		Known: r.Background.Known, Runs: n.runs, Started: result.Started, Done: result.Done, Reports: result.Parts == 0,
	}
	for _, j := range r.Jobs {
		tonight.Obstacles = append(tonight.Obstacles, j.Obstacles...)
		if name := j.SeriesName(); name != "" && !slices.Contains(tonight.Jobs, name) { // a part may have left nothing
			tonight.Jobs = append(tonight.Jobs, name)
		}
	}
	slices.Sort(tonight.Jobs)
	result.Partial = slices.ContainsFunc(r.Jobs, func(j Job) bool { return j.Partial })
	result.Merged = r.Merged
	result.Series = strings.Join(tonight.Jobs, "+")

	result.Rows = tonight.Track()
	if result.Done && tonight.Reports {
		result.Inputs = tonight.LatestInputs()
	}
	if result.Done && tonight.Reports && !result.Partial {
		n.compareRates(tonight, result)
	}
	result.List(r.Background.Evidence)
	for _, group := range slices.Backward(n.groups) {
		result.Outcomes = slices.Insert(result.Outcomes, group.place, n.outcomesOf(group, result.Rows)...)
	}
	result.addRecovered()
}

// compareRates fails the night for each accepted bug that has become more frequent.
func (n *night) compareRates(tonight tracking.Night, result *Result) {
	rates, rises := tonight.Compare()
	result.Rates = rates
	for _, rise := range rises {
		a := n.attempts[rise.Run.Number]
		o := a.outcome(a.group.plan.extraCase(rise.Signature+" in "+rise.Target+" (more frequent)", FindingsClass))
		o.Status = reports.Failed
		o.Reason = ""
		o.Why = rise.Why
		o.Signatures = "" // no row may stand for it
		result.Outcomes = append(result.Outcomes, o)
		result.Rows.Reject(rise)
	}
}

// List sets the findings that the outputs show. evidence is the directory of the remembered runs.
func (r *Result) List(evidence string) {
	own := slices.DeleteFunc(slices.Clone(r.Rows), func(row tracking.Row) bool { return row.OtherJobs })
	r.Findings = tracking.Listing(own, evidence)
}

// outcomesOf returns an outcome for each finding of a search, and for each that fails a suite only in its repeats.
func (n *night) outcomesOf(group *searches, rows tracking.Rows) (outcomes []reports.Outcome) {
	for _, row := range rows {
		for _, f := range row.Findings {
			var hits []tracking.Hit
			caseHasFailed := false
			for _, h := range f.Tonight {
				if a := n.attempts[h.Run.Number]; a.Role == OfCase || a.Role == Unplanned {
					caseHasFailed = caseHasFailed || h.Fails
				} else if a.group == group {
					hits = append(hits, h)
				}
			}
			if len(hits) == 0 {
				continue
			}

			o := group.outcomeOf(n.attempts[hits[0].Run.Number].Attempt, hits)
			if group.plan.Kind == Search || o.Status == reports.Failed && !caseHasFailed {
				outcomes = append(outcomes, o)
			}
		}
	}
	slices.SortStableFunc(outcomes, func(a, b reports.Outcome) int { return strings.Compare(a.Name, b.Name) })
	return outcomes
}

// addRecovered fails the night for each finding that only a killed night has shown.
func (r *Result) addRecovered() {
	for _, row := range r.Rows {
		for _, f := range row.Findings {
			if f.Recovered && !slices.ContainsFunc(f.Tonight, func(h tracking.Hit) bool { return h.Fails }) {
				r.Outcomes = append(r.Outcomes, reports.Outcome{
					Name: f.Signature, Class: FindingsClass, Status: reports.Failed, Expect: string(reports.ExpectValid),
					Why: "From an earlier night, which did not finish: " + f.Example.Sentence, Command: f.Example.Command,
					Server: f.Last.Server, Signatures: f.Signature,
				})
			}
		}
	}
}

// targets returns the targets of a whole night, or nil if it may test others.
func (n *night) targets(r Result) (all []string) {
	for _, run := range n.runs {
		if name := tracking.TargetOf(run.Server); name != "" && r.Done && r.Parts == 0 && !r.Partial {
			all = append(all, name)
		}
	}
	return slices.Compact(slices.Sorted(slices.Values(all)))
}
