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
	runs    []tracking.Run
	caveats Tally
}

func (n *night) add(j Job, a Attempt) {
	e := a.End
	run := tracking.Run{
		Started: a.Started, Server: e.Server, Judged: e.Status == reports.Passed || len(e.Violations) > 0,
		Source: a.Source, Of: a.Example, Unacceptable: e.Status == reports.Failed && e.Excused == nil,
	}
	run.Example = tracking.Example{
		ID: fmt.Sprintf("%s-%d", a.Started.UTC().Format("20060102T150405.000000"), a.Number), Dir: a.Dir,
		Job: j.SeriesName(), Class: RunsClass, Command: a.Command, Settings: e.Settings, Ignored: a.Ignored,
		Measured: a.Measured,
	}
	if a.hasCase() {
		run.Class = j.Cases[a.Case].Class
	}
	if e.Server == "" && len(e.Violations) > 0 { // an earlier release did not record it
		run.Server = strings.TrimPrefix(j.Name, SearchPrefix)
	}
	run.Violations = slices.DeleteFunc(slices.Clone(e.Violations), func(v Violation) bool { return v.Expected })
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
	}
	n.runs = append(n.runs, run)
}

func describeRepeat(run *tracking.Run, a Attempt) {
	run.Kind = tracking.Repeat
	run.Sought = a.Sought
	run.Lacks = a.End.Lacks
	run.Blind = a.End.Obstacle()
	run.Troubled = a.End.Troubled() && !a.End.Unfinished
}

// Obstacle says why a repeat that is neither clean nor a hit proves nothing. It is empty if it was interrupted.
func (e End) Obstacle() string {
	const maxObstacle = 300
	// That of an unknown run says more, such as which step did not act. But a repeat cannot be given more load.
	why := strings.TrimSuffix(e.Why, ". Remedy: "+checking.TestedTooLittle.Remedy())
	if e.Status != reports.Unknown {
		why = cmp.Or(e.Blind, why)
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
		Known: r.Background.Known, Remembered: r.Background.Evidence != "", Runs: n.runs,
		Started: result.Started, Done: result.Done, Reports: result.Parts == 0,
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

	result.Tracked = tonight.Track()
	result.List(r.Background.Evidence)
	result.joinOutcomes()
	result.addRecovered()
}

// List sets the findings that the outputs show. evidence is the directory of the remembered runs.
func (r *Result) List(evidence string) {
	own := slices.DeleteFunc(slices.Clone(r.Tracked), func(f tracking.Finding) bool { return f.Foreign })
	r.Findings = tracking.Listing(own, evidence)
}

// rowsOf returns the keys of the leaders of an outcome's findings. leaders has those by the keys of all findings.
func rowsOf(o reports.Outcome, leaders map[string]string) (rows []string) {
	for signature := range strings.FieldsSeq(o.Signatures) {
		if leader, ok := leaders[tracking.TargetOf(o.Server)+" "+signature]; ok {
			rows = append(rows, leader)
		}
	}
	return rows
}

func (r *Result) leaders() map[string]string {
	leaders := map[string]string{}
	for _, f := range r.Tracked {
		leaders[f.Key()] = f.Target + " " + cmp.Or(f.With, f.Signature)
	}
	return leaders
}

// joinOutcomes leaves each row one outcome of the class of findings, and none if a test case has failed for it.
func (r *Result) joinOutcomes() {
	leaders := r.leaders()
	failedCase := map[string]bool{}
	for _, o := range r.Outcomes {
		for _, row := range rowsOf(o, leaders) {
			failedCase[row] = failedCase[row] || o.Status == reports.Failed && o.Class != FindingsClass
		}
	}

	var joined []reports.Outcome
	places := map[string]int{}
	for _, o := range r.Outcomes {
		rows := rowsOf(o, leaders)
		if o.Class != FindingsClass || o.Name != o.Signatures || len(rows) == 0 {
			joined = append(joined, o)
			continue
		}

		key := o.Suite + " " + rows[0]
		switch i, placed := places[key]; {
		case failedCase[rows[0]] && !strings.HasPrefix(o.Suite, SearchPrefix):
		case !placed:
			places[key] = len(joined)
			joined = append(joined, o)
		case strings.HasSuffix(rows[0], " "+o.Name): // the leader
			joined[i] = together(o, joined[i])
		default:
			joined[i] = together(joined[i], o)
		}
	}
	r.Outcomes = joined
}

// together returns the worse of two outcomes of findings, or else the first, with the signatures of both.
func together(a, b reports.Outcome) reports.Outcome {
	o := worse(a, b)
	o.Signatures = a.Signatures + " " + b.Signatures
	return o
}

// addRecovered fails the night for each row that only a killed night has shown.
func (r *Result) addRecovered() {
	leaders := r.leaders()
	for _, f := range r.Tracked {
		hasFailed := func(o reports.Outcome) bool {
			return o.Status == reports.Failed && slices.Contains(rowsOf(o, leaders), f.Key())
		}
		if !f.Recovered || slices.ContainsFunc(r.Outcomes, hasFailed) {
			continue
		}
		r.Outcomes = append(r.Outcomes, reports.Outcome{
			Name: f.Signature, Class: FindingsClass, Status: reports.Failed, Expect: string(reports.ExpectValid),
			Why: "From an earlier night, which did not finish: " + f.Sentence, Command: f.Command,
			Server: f.Last.Server, Signatures: f.Signature,
		})
	}
}
