package reports

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"github.com/sunder-dev/sunder/checkers"
	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/reports/story"
)

// Summary is what an index says of a run. Times that are not known are 0.
type Summary struct {
	Target   string `json:"target"`
	Fleet    string `json:"fleet"`
	Nodes    int    `json:"nodes"`
	Workload string `json:"workload"`
	Nemesis  string `json:"nemesis"`
	// Bug names the bugs that were planted, which the run is to find; empty if there were none.
	Bug string `json:"bug,omitempty"`
	// Missed says that they were not found, and that nothing else stands against the run.
	Missed bool `json:"missed,omitempty"`
	// Unrelated says that the run has violations, but only of kinds that the planted bugs cannot cause.
	Unrelated bool `json:"unrelated,omitempty"`
	// Variant are the options that make it another system that is tested: planted bugs, weaker reads.
	Variant string `json:"variant,omitempty"`
	// AnySize says that the seed decided how many nodes there were.
	AnySize  bool             `json:"any_size,omitempty"`
	Seed     uint64           `json:"seed"`
	Started  time.Time        `json:"started"`
	Duration time.Duration    `json:"duration_ns"`
	Command  string           `json:"command"`
	Verdict  checkers.Verdict `json:"verdict"`
	Why      string           `json:"why"`
	// Violated are the checkers that found a violation, and Expect how the run was to end; empty if it did not say.
	Violated []string    `json:"violated,omitempty"`
	Expect   Expectation `json:"expect,omitempty"`
	// Found is the violation whose evidence was complete first; nil if there is none. Violations that a planted bug
	// cannot cause are left out.
	Found *Finding `json:"found,omitempty"`
	// Signatures are those of the distinct violations that count, and KnownBugs says which known bugs the run has found,
	// tolerated or avoided.
	Signatures []string `json:"signatures,omitempty"`
	KnownBugs  []string `json:"known_bugs,omitempty"`
	// Story is what happened; nil if nothing broke.
	Story *story.Story `json:"story,omitempty"`
	// Coverage are the situations that a run can come to, and how often this one did; nil if it has no faults.
	Coverage Coverage `json:"coverage,omitempty"`
	// APICoverage is what the workload kv has exercised; nil if it did not run.
	APICoverage APICoverage `json:"api_coverage,omitempty"`
	OK          int         `json:"ok"`
	Fail        int         `json:"fail"`
	Info        int         `json:"info"`
	Faults      int         `json:"faults"`
	// Rate is of successful operations, a second of load.
	Rate float64       `json:"rate"`
	P99  time.Duration `json:"p99_ns"`
	// NewLeader is the median time from a fault to the first claim to a new term, of the faults that led to
	// one while they were in force.
	NewLeader time.Duration `json:"new_leader_ns"`
	Check     time.Duration `json:"check_ns"`
	// Availability is how well it was served, and Starved why the machine had too little time for it, if it had.
	Availability checkers.Availability `json:"availability"`
	Starved      string                `json:"starved,omitempty"`
}

// Finding is a violation, and the time at which its evidence was complete.
type Finding struct {
	Checker string `json:"checker"`
	// After is how long the load had lasted by then; that something did not happen shows at the end of the run.
	After time.Duration `json:"after_ns"`
}

// firstFinding returns the violation whose evidence was complete first; nil if there is none.
func (r Run) firstFinding() (first *Finding) {
	load, _ := r.History.Notes().Phase(history.PhaseLoad)
	test, _ := r.History.Test()
	for _, result := range r.Results {
		if result.Verdict != checkers.Invalid || result.Unrelated(test) {
			continue
		}
		f := Finding{Checker: result.Checker}
		if at := result.Complete(r.History); at != history.Never {
			f.After = max(0, at-load.From)
		} else {
			f.After = r.History.End() - load.From // that something did not happen shows at the end
		}
		if first == nil || f.After < first.After {
			first = &f
		}
	}
	return first
}

// variants are the options that a summary names.
var variants = []string{"bug", "serializable", "consistency", "image", "target-flag", "latency", "schedule"}

// describe summarizes what a run was to be.
func describe(t history.Test) Summary {
	s := Summary{
		Target:   t.Target,
		Fleet:    t.Fleet,
		Nodes:    len(t.Nodes),
		Workload: t.Workload,
		Nemesis:  t.Nemesis,
		Bug:      cmp.Or(t.Bug, t.Options["bug"]),
		Seed:     t.Seed,
		Started:  t.Started,
		Command:  t.Command,
		Expect:   Expectation(t.Options["expect"]),
		AnySize:  slices.Contains(t.Drawn, "nodes"),
	}
	for _, name := range variants {
		if v := t.Options[name]; v != "" && v != "false" && v != "0s" && !slices.Contains(t.Drawn, name) {
			if s.Variant != "" {
				s.Variant += " "
			}
			s.Variant += name + "=" + v
		}
	}
	return s
}

// Summarize makes a run's summary.
func (r Run) Summarize() Summary {
	t, _ := r.History.Test()
	s := describe(t)
	s.Duration, s.Verdict = r.History.End(), checkers.Worst(r.Results)
	s.Why, s.Found = r.Sentence(), r.firstFinding()
	s.Unrelated = s.Verdict == checkers.Invalid && s.Found == nil
	if s.Story = story.Of(r.History, r.Results); s.Story != nil {
		s.Why = s.Story.Headline
	}
	// A violation is one on any machine.
	starved := checkers.Starved(r.History)
	if starved != "" && s.Verdict != checkers.Invalid && !strings.Contains(s.Why, starved) {
		s.Why = strings.TrimSuffix(s.Why, ".") + ". But " + starved + "."
	}
	for _, result := range r.Results {
		if result.Verdict == checkers.Invalid && !slices.Contains(s.Violated, result.Checker) {
			s.Violated = append(s.Violated, result.Checker)
		}
		for _, f := range result.Findings {
			if f.Signature != "" && !slices.Contains(s.Signatures, f.Signature) {
				s.Signatures = append(s.Signatures, f.Signature)
			}
		}
	}
	if s.KnownBugs = checkers.KnownBugs(r.History, r.Results); len(s.KnownBugs) > 0 {
		s.Why = strings.TrimSuffix(s.Why, ".") + ". Known bugs: " + strings.Join(s.KnownBugs, "; ") + "."
	}
	if r.Trouble != "" {
		s.Why = "The run ended early: " + r.Trouble
	}
	var took []time.Duration
	notes := r.History.Notes()
	canaryReads := 0 // which are no part of the rate
	for op := range r.History.Calls() {
		switch op.Kind() {
		case history.OK:
			if s.OK++; !notes.Lasts(op.F()) {
				took = append(took, op.End()-op.Begin())
			}
			if notes.ByCanary(op) {
				canaryReads++
			}
		case history.Fail:
			s.Fail++
		default:
			s.Info++
		}
	}
	if len(took) > 0 {
		slices.Sort(took)
		s.P99 = took[len(took)*99/100]
	}
	if span, ok := notes.Phase(history.PhaseLoad); ok && span.To > span.From {
		s.Rate = float64(s.OK-canaryReads) / (span.To - span.From).Seconds()
	}
	s.Faults, s.Coverage, s.APICoverage = len(notes.Faults), CoverageOf(r.History), APICoverageOf(r.History)
	s.Starved, s.Missed = checkers.Starved(r.History), checkers.Missed(r.Results)
	for _, result := range r.Results {
		for _, a := range result.Attach {
			if a.Kind == checkers.KindAvailability {
				s.Availability, _ = checkers.Decode[checkers.Availability](a.Data) // the figures alone
			}
		}
	}
	s.NewLeader = s.Availability.NewLeader.Median
	for _, result := range r.Results {
		s.Check += result.Took
	}
	return s
}

// Sentence is the reason of the worst result.
func (r Run) Sentence() string {
	v, results := checkers.Worst(r.Results), r.Results
	if v == checkers.Unknown {
		cause := "stats" // what never succeeded explains what could not be judged
		if len(r.History.Notes().Exits) > 0 {
			cause = "progress" // and a node that ended by itself explains both
		}
		i := slices.IndexFunc(results, func(r checkers.Result) bool { return r.Checker == cause && r.Verdict == v })
		results = results[max(0, i):]
	}
	for _, r := range results {
		if r.Verdict == v && v != checkers.Valid {
			return r.Name() + ": " + r.Why
		}
	}
	if v == checkers.Valid && slices.ContainsFunc(results, func(r checkers.Result) bool { return len(r.Tolerated) > 0 }) {
		return "Apart from known bugs, nothing that was recorded contradicts what the cluster promises."
	}
	if v == checkers.Valid {
		return "Nothing that was recorded contradicts what the cluster promises."
	}
	return "Nothing was checked."
}
