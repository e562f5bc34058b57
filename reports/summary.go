package reports

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/sunder-dev/sunder/checkers"
	"github.com/sunder-dev/sunder/checkers/checking"
	"github.com/sunder-dev/sunder/checkers/liveness"
	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/reports/story"
)

// Summary is the short description of a run and its result. Unknown durations are 0.
type Summary struct {
	// Target, Fleet, Nodes, Workload and Nemesis are the run's main settings.
	Target   string `json:"target"`
	Fleet    string `json:"fleet"`
	Nodes    int    `json:"nodes"`
	Workload string `json:"workload"`
	Nemesis  string `json:"nemesis"`
	// Promise is the consistency model that the target says it keeps, if it says so.
	Promise string `json:"promise,omitempty"`
	// Bug names the planted bugs, if any.
	Bug string `json:"bug,omitempty"`
	// Missed is set if the planted bugs were not found, and the run is otherwise valid.
	Missed bool `json:"missed,omitempty"`
	// Unrelated says that the run has violations, but only of kinds that the planted bugs cannot cause.
	Unrelated bool `json:"unrelated,omitempty"`
	// Variant lists the options that change the system under test, such as planted bugs and weaker reads.
	Variant string `json:"variant,omitempty"`
	// AnyWorkload is set if the workload was chosen at random.
	AnyWorkload bool `json:"any_workload,omitempty"`
	// AnySize is set if the number of nodes was chosen at random.
	AnySize  bool             `json:"any_size,omitempty"`
	Seed     uint64           `json:"seed"`        // the seed of the run's random choices
	Started  time.Time        `json:"started"`     // when the run began
	Duration time.Duration    `json:"duration_ns"` // the length of its history
	Command  string           `json:"command"`     // the command that repeats it
	Verdict  checking.Verdict `json:"verdict"`     // "valid", "invalid" or "unknown"
	Why      string           `json:"why"`         // the reason for the verdict
	// Rest is the verdict apart from known and accepted bugs, if these are the only findings. It decides whether a suite
	// or a search passes.
	Rest *checking.Rest `json:"rest,omitempty"`
	// Reason classifies an unknown verdict, or an unknown rest: it is the most serious reason among the results.
	// Remedy says what to do.
	Reason checking.Reason `json:"reason,omitempty"`
	Remedy string          `json:"remedy,omitempty"`
	// CutShort says that the run was interrupted or killed, whatever its verdict. An error or --fail-fast does not count.
	CutShort bool `json:"cut_short,omitempty"`
	// Shortened says why the load ended before its time limit, if the memory limit or a failed probe ended it.
	Shortened string `json:"shortened,omitempty"`
	// Exits lists servers that exited by themselves, whatever the verdict, unless a finding accounts for the exit.
	Exits []liveness.Exit `json:"exits,omitempty"`
	// Violated lists the checkers that found a violation that counts. Expect is the run's expectation, if it has one.
	Violated []string    `json:"violated,omitempty"`
	Expect   Expectation `json:"expect,omitempty"`
	// Found is the violation whose evidence was complete first; nil if there is none. Violations that a planted bug
	// cannot cause are left out.
	Found *Finding `json:"found,omitempty"`
	// Signatures identify the distinct violations that count, which are those that fail a job. KnownBugs describes the
	// known bugs that the run found, or did not provoke.
	Signatures []string `json:"signatures,omitempty"`
	KnownBugs  []string `json:"known_bugs,omitempty"`
	// Tolerated has the signatures of the findings that do not count, because they are known or accepted bugs.
	Tolerated []string `json:"tolerated,omitempty"`
	// Counts says how often each of those signatures showed, and each of the tolerated ones.
	Counts map[string]int `json:"counts,omitempty"`
	// Episodes is like Counts, but violations that are close enough in time to have one cause count once.
	Episodes map[string]int `json:"episodes,omitempty"`
	// Conditions is what the run really had. It is nil if that was not recorded.
	Conditions *Conditions `json:"had,omitempty"`
	// MissingEvidence says, for each signature that the run could not observe, why not. A signature stands for its
	// variants too.
	MissingEvidence map[string]string `json:"blind,omitempty"`
	// Formerly has, by signature, the broader ones that earlier releases gave that violation.
	Formerly map[string][]string `json:"formerly,omitempty"`
	// Unproved has those of the tolerated signatures for which no finding is certain.
	Unproved []string `json:"unproved,omitempty"`
	// Complete lists the checkers that saw and classified the whole history, and Partial has the reason for each one that
	// did not.
	Complete []string                   `json:"complete,omitempty"`
	Partial  map[string]checking.Reason `json:"partial,omitempty"`
	// Subjects has the subject of each checker that declares one, such as "linearizability".
	Subjects map[string]checking.Subject `json:"subjects,omitempty"`
	// Story explains the worst violation; nil if there is none.
	Story *story.Story `json:"story,omitempty"`
	// Coverage counts how often each coverage goal was reached; nil if the run had no faults.
	Coverage Coverage `json:"coverage,omitempty"`
	// APICoverage is what the workload "kv" has exercised; nil if it did not run.
	APICoverage APICoverage `json:"api_coverage,omitempty"`
	// OK, Fail and Info count the calls by their outcome. Fail includes compare-and-sets that found another value.
	OK   int `json:"ok"`
	Fail int `json:"fail"`
	Info int `json:"info"`
	// Faults is the number of faults.
	Faults int `json:"faults"`
	// Failures and Maintenance count those that were confirmed. Maintenance is orderly, as a transfer of leadership is.
	Failures    int `json:"failures,omitempty"`
	Maintenance int `json:"maintenance,omitempty"`
	// Rate is the number of successful operations per second of load.
	Rate float64 `json:"rate"`
	// P99 is the 99th percentile of the latency of successful calls.
	P99 time.Duration `json:"p99_ns"`
	// Check is the time that the checkers took, added up.
	Check time.Duration `json:"check_ns"`
	// Failovers has the failover time and the downtime: first of all faults together, then of each family. It is nil if
	// no fault was confirmed.
	Failovers []liveness.Failover `json:"failovers,omitempty"`
	// FailoverSamples has each loss of a leader. TimingCaveat says why the times are not those of a deployment, if so.
	FailoverSamples []liveness.FailoverSample `json:"failover_samples,omitempty"`
	TimingCaveat    string                    `json:"timing_caveat,omitempty"`
	// Unchecked lists what the verdict does not cover.
	Unchecked []string `json:"unchecked,omitempty"`
	// Availability measures outages. Starved says why the machine was too busy for the run, if it was.
	Availability liveness.Availability `json:"availability"`
	Starved      string                `json:"starved,omitempty"`
	// Totals is what the run adds to those of a suite or a search. It is nil if that was not recorded.
	Totals *Totals `json:"totals,omitempty"`
}

// Counted returns the summary with the verdict that decides whether a job passes; see [checking.Result.Counted].
func (s Summary) Counted() Summary {
	if s.Rest != nil {
		s.Verdict = s.Rest.Verdict
		s.Why = s.Rest.Why
		s.Story = nil
		s.Rest = nil
	}
	return s
}

// Failover returns the failover time over all faults. It is zero if no election was measured.
func (s Summary) Failover() liveness.Distribution {
	if len(s.FailoverSamples) == 0 || len(s.Failovers) == 0 || s.Failovers[0].NewLeader.N == s.Failovers[0].Unfinished {
		return liveness.Distribution{}
	}
	return s.Failovers[0].NewLeader
}

// Finding is a violation, and the time at which its evidence was complete.
type Finding struct {
	Checker string `json:"checker"` // the checker that found it
	// After is the duration of the load until then. For a liveness violation, it is the whole run.
	After time.Duration `json:"after_ns"`
}

// firstFinding returns the violation whose evidence was complete first; nil if there is none.
func (r Run) firstFinding() (first *Finding) {
	load, _ := r.History.Notes().Phase(history.PhaseLoad)
	test, _ := r.History.Test()
	for _, result := range r.Results {
		if result.Verdict != checking.Invalid || result.Unrelated(test) {
			continue
		}
		f := Finding{Checker: result.Checker}
		if at := result.Complete(r.History); at != history.Never {
			f.After = max(0, at-load.From)
		} else {
			f.After = r.History.End() - load.From // a liveness violation shows only at the end
		}
		if first == nil || f.After < first.After {
			first = &f
		}
	}
	return first
}

// variantOrder lists the options that come first in [Summary].Variant. Indexes and memories compare variants as texts,
// so the order must not change.
const variantOrder = `bug serializable consistency image target-flag latency schedule server-config tls auth restore
	limits source program hosts attach speed disk-faults sync wait min-replicas-to-write rules decrees fencing recipe`

// variantOf returns [Summary].Variant.
func variantOf(t history.Test) string {
	var words []string
	unlisted := maps.Clone(t.Variant)
	for name := range strings.FieldsSeq(variantOrder) {
		if value, ok := t.Variant[name]; ok {
			words = append(words, name+"="+value)
		}
		delete(unlisted, name)
	}

	for _, name := range slices.Sorted(maps.Keys(unlisted)) {
		words = append(words, name+"="+unlisted[name])
	}
	return strings.Join(words, " ")
}

// describe fills in the parts of a summary that are known before the run.
func describe(t history.Test) Summary {
	s := Summary{
		Target:    t.Target,
		Fleet:     t.Fleet,
		Nodes:     len(t.Nodes),
		Workload:  t.Workload,
		Nemesis:   t.Nemesis,
		Promise:   t.Promise,
		Unchecked: t.Unchecked,
		Bug:       cmp.Or(t.Bug, t.Options["bug"]),
		Variant:   variantOf(t),
		Seed:      t.Seed,
		Started:   t.Started,
		Command:   t.Command,
		Expect:    Expectation(t.Options["expect"]),
		AnySize:   slices.Contains(t.Randomized, "nodes"),
	}
	s.AnyWorkload = slices.Contains(t.Randomized, "workload")
	return s
}

// Summarize returns the summary of a run.
func (r Run) Summarize() Summary {
	t, _ := r.History.Test()
	s := describe(t)
	s.Duration = r.History.End()

	counted := r
	counted.Results = checking.Counted(r.Results)
	counted.addVerdict(&s)
	counted.addFindings(&s)
	counted.addScope(&s)
	r.addCalls(&s)
	r.addFaults(&s, t)
	s.Exits = liveness.Exits(r.History, r.Results)
	s.Why = counted.explain(s) // it mentions much of the above
	if verdict := checking.Worst(r.Results); verdict != s.Verdict {
		r.addTolerated(&s, verdict)
	}
	s.Totals = r.totals(s)
	return s
}

// addTolerated gives its verdict to a run whose only findings are tolerated, and moves the other verdict to Rest.
func (r Run) addTolerated(s *Summary, verdict checking.Verdict) {
	s.Rest = &checking.Rest{Verdict: s.Verdict, Why: s.Why, Reason: s.Reason}
	s.Verdict = verdict
	s.Story = story.Of(r.History, r.Results)

	var bugs []string
	for _, line := range r.toleratedLines() {
		bugs = append(bugs, line.Text+".")
	}
	s.Why = fmt.Sprintf("Known bugs showed. %s %s", strings.Join(bugs, " "), s.Rest.Why)
}

// addVerdict adds the verdict, and the circumstances that qualify it.
func (r Run) addVerdict(s *Summary) {
	s.Verdict = checking.Worst(r.Results)
	if s.Verdict == checking.Unknown {
		s.Reason = cmp.Or(r.cause().Reason, checking.TestedTooLittle) // without a cause, no check applied
		s.Remedy = s.Reason.Remedy()
	}

	s.CutShort = r.cutShort()
	s.Shortened = r.History.Notes().Shortened()
	s.Starved = liveness.Starved(r.History)
	s.Missed = checkers.Missed(r.Results) && s.Shortened == "" // the rest of the load might have found it
}

// addFindings adds the violations, both those that count and the tolerated ones.
func (r Run) addFindings(s *Summary) {
	s.Found = r.firstFinding()
	s.Unrelated = s.Verdict == checking.Invalid && s.Found == nil
	s.Story = story.Of(r.History, r.Results)

	for _, result := range r.Results {
		if result.Verdict == checking.Invalid && !slices.Contains(s.Violated, result.Checker) {
			s.Violated = append(s.Violated, result.Checker)
		}
		for _, f := range result.Findings {
			if f.Signature != "" && !slices.Contains(s.Signatures, f.Signature) {
				s.Signatures = append(s.Signatures, f.Signature)
			}
		}
		for _, f := range result.Tolerated {
			if !slices.Contains(s.Tolerated, f.Signature) {
				s.Tolerated = append(s.Tolerated, f.Signature)
			}
		}
	}

	s.Counts, s.Episodes = r.counts()
	s.Formerly = FormerSignatures(r.Results)
	s.Unproved = r.unproved()
	s.KnownBugs = r.allKnownBugs()
}

// addScope adds what the run covered and what its checkers looked at, and thus which findings it can rule out.
func (r Run) addScope(s *Summary) {
	s.Conditions = r.conditions()
	s.MissingEvidence = r.missingEvidence(s.Conditions.Instruments)
	s.Complete, s.Partial = r.completeness()
	s.Subjects = r.subjects()
	s.Coverage = CoverageOf(r.History)
	s.APICoverage = APICoverageOf(r.History)

	for _, result := range r.Results {
		s.Check += result.Elapsed
		if result.Unchecked {
			s.Unchecked = append(slices.Clip(s.Unchecked), result.Name()+": "+result.Why)
		}
	}
}

// addCalls adds the numbers of calls, their latency and their rate.
func (r Run) addCalls(s *Summary) {
	notes := r.History.Notes()
	var durations []time.Duration
	canaryReads := 0 // not counted in the rate
	for op := range r.History.Calls() {
		switch op.Kind() {
		case history.OK:
			s.OK++
			if !notes.Lasts(op.F()) {
				durations = append(durations, op.End()-op.Begin())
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

	if len(durations) > 0 {
		slices.Sort(durations)
		s.P99 = durations[len(durations)*99/100]
	}
	if span, ok := notes.Phase(history.PhaseLoad); ok && span.To > span.From {
		s.Rate = float64(s.OK-canaryReads) / (span.To - span.From).Seconds()
	}
}

// addFaults adds the numbers of faults, and the outages that they caused.
func (r Run) addFaults(s *Summary, t history.Test) {
	faults := r.History.Notes().Faults
	s.Faults = len(faults)
	s.Failures, _ = countFaults(faults, false)
	s.Maintenance, _ = countFaults(faults, true)

	service := liveness.Measure(r.History)
	s.Availability = service.Availability()
	s.Failovers = service.Failovers()
	s.FailoverSamples = service.FailoverSamples()
	s.TimingCaveat = liveness.TimingCaveat(t)
}

// explain returns the sentences that give the reason for the verdict of a summary.
func (r Run) explain(s Summary) string {
	if r.Trouble != "" {
		return "The run ended early: " + r.Trouble
	}
	why := r.Sentence()
	if s.Story != nil {
		why = s.Story.Headline
	}
	if suspects := story.Suspects(r.History, r.Results); suspects != "" {
		why = suspects + " " + why
	}

	add := func(sentence string) { why = strings.TrimSuffix(why, ".") + ". " + sentence + "." }
	violated := s.Verdict == checking.Invalid // neither a short load nor a busy machine excuses that
	if s.Shortened != "" && !violated {
		add("But " + s.Shortened)
	}
	if s.Starved != "" && !violated && !strings.Contains(why, s.Starved) {
		add("But " + s.Starved)
	}
	if matched := r.matchedBugs(); len(matched) > 0 {
		add("Known bugs: " + strings.Join(matched, "; "))
	}
	return why
}

// attachment decodes the last attachment of a kind. It returns the zero value if that is missing or malformed.
func attachment[T any](results []checking.Result, kind string) (value T) {
	for _, result := range results {
		for _, a := range result.Attach {
			if a.Kind == kind {
				value, _ = checking.Decode[T](a.Data)
			}
		}
	}
	return value
}

// completeness divides the checkers into those that saw and classified the calls of all workloads, and the others.
func (r Run) completeness() (complete []string, partial map[string]checking.Reason) {
	for _, result := range r.Results {
		reason := result.Partial
		if result.Verdict == checking.Unknown || result.Unchecked {
			reason = cmp.Or(result.Reason, checking.Undecided)
		}
		if reason == "" {
			continue
		}
		if partial == nil {
			partial = make(map[string]checking.Reason)
		}
		partial[result.Checker] = reason
	}
	for _, result := range r.Results {
		if partial[result.Checker] == "" && !slices.Contains(complete, result.Checker) {
			complete = append(complete, result.Checker)
		}
	}
	return complete, partial
}

// cutShort reports whether a run was interrupted or killed. An imported history has no phases, and so no end to miss.
func (r Run) cutShort() bool {
	notes := r.History.Notes()
	_, launched := notes.Phase(history.PhaseLaunch)
	_, ended := notes.Phase(history.PhaseEnd)
	isRun := launched || notes.Test != nil && slices.Contains(notes.Test.Checkers, "progress")
	return isRun && !ended && r.Trouble == ""
}

// cause returns the result that best explains an unknown verdict. It is zero if no result is unknown.
func (r Run) cause() checking.Result {
	worst, _ := checking.MostSerious(r.Results)
	preferred := "stats" // calls that never succeeded explain why other checkers could not decide
	if len(r.History.Notes().Exits) > 0 || worst.Reason == checking.CutShort {
		preferred = "progress" // an unexpected exit or an early end explains both
	}
	for _, result := range r.Results {
		sameReason := result.Verdict == checking.Unknown && cmp.Or(result.Reason, checking.Undecided) == worst.Reason
		if result.Checker == preferred && sameReason {
			return result.Because(worst.Reason)
		}
	}
	return worst
}

// Sentence returns the reason for the worst result.
func (r Run) Sentence() string {
	v, results := checking.Worst(r.Results), r.Results
	if cause := r.cause(); v == checking.Unknown && cause.Reason != "" {
		return cause.Name() + ": " + cause.Why
	}
	for _, r := range results {
		if r.Verdict == checking.Invalid {
			return r.Name() + ": " + r.Why
		}
	}
	if v == checking.Valid && slices.ContainsFunc(results, func(r checking.Result) bool { return len(r.Tolerated) > 0 }) {
		return "No other violation was found."
	}
	if v == checking.Valid {
		return "No violation was found."
	}
	return "Nothing was checked."
}
