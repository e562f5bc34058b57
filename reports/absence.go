package reports

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/sunder-dev/sunder/checkers/checking"
	"github.com/sunder-dev/sunder/harness/history"
)

// Conditions are what a run really had, as opposed to what it planned.
type Conditions struct {
	// Faults has the families of the faults whose effect was observed, each with the time at which the first began.
	Faults map[string]time.Duration `json:"faults,omitempty"`
	// Workloads has the names of the workloads, and Load is how long they ran.
	Workloads []string      `json:"workloads,omitempty"`
	Load      time.Duration `json:"load_ns,omitempty"`
	// FailedFast says that a violation ended the load early.
	FailedFast bool `json:"failed_fast,omitempty"`
	// Instruments has the optional means of observation: "race-detector" and "sync-tap".
	Instruments []checking.Instrument `json:"instruments,omitempty"`
	// RuledOut has the kinds of fault that the nemesis would have used, but that the machine could not provide.
	RuledOut []string `json:"ruled_out,omitempty"`
	// Avoided has the signatures of each known bug that the run avoided provoking. Triggered names the known bugs that
	// explain its violations.
	Avoided   map[string][]string `json:"avoided,omitempty"`
	Triggered []string            `json:"triggered,omitempty"`
	// Narrowed has, by known bug, the family of random faults that spared some nodes to avoid it.
	Narrowed map[string]string `json:"narrowed,omitempty"`
}

// Until returns the conditions without the faults that began after some time. It returns nil for nil.
func (c *Conditions) Until(at time.Duration) *Conditions {
	if c == nil {
		return nil
	}
	early := *c
	early.Faults = maps.Clone(c.Faults)
	maps.DeleteFunc(early.Faults, func(_ string, began time.Duration) bool { return began > at })
	return &early
}

// Gap is why the absence of a signature from a run means nothing.
type Gap struct {
	Reason checking.Reason
	// Why is a clause, such as "the run has no checker bank".
	Why string
}

// Shows reports whether the run has a finding with a signature, with one of its variants, or that an earlier release
// named so. Tolerated and accepted findings count if they are proved.
func (s Summary) Shows(signature string) bool { return Expectation(lacks+":"+signature).match(s) != "" }

// CouldMiss returns the most serious reason why the run might not show a signature although its servers have the bug.
// If there is none, it returns nil, and a run that does not show the signature is evidence of its absence. For the
// empty signature, it considers only what affects all signatures.
//
// example is what a run had that did show the signature: this run needs its faults, its workloads and its race
// detector. If it is nil, any fault may matter, so the machine must have ruled out none.
func (s Summary) CouldMiss(signature string, example *Conditions) *Gap {
	all := slices.Concat(s.gapsOfRun(), s.gapsOfChecker(signature), s.gapsOfConditions(example),
		s.gapsOfTriggers(signature, cmp.Or(example, &Conditions{})))
	if worst, ok := checking.MostSerious(all); ok {
		return &Gap{worst.Reason, worst.Why}
	}
	return nil
}

func tooLittle(format string, args ...any) checking.Result {
	return checking.Unknownf(format, args...).Because(checking.TestedTooLittle)
}

func (s Summary) gapsOfRun() (gaps []checking.Result) {
	if len(s.Exits) > 0 {
		gaps = append(gaps, checking.Unknownf("%s exited unexpectedly", s.Exits[0].Node).Because(checking.NodeExited))
	}
	if s.CutShort {
		gaps = append(gaps, checking.Unknownf("the run was cut short").Because(checking.CutShort))
	}
	if s.Shortened != "" {
		gaps = append(gaps, tooLittle("the load was not complete"))
	}

	if s.Conditions != nil && s.Conditions.FailedFast {
		gaps = append(gaps, tooLittle("another violation ended the load"))
	}

	// These results vouch for the run: its history is intact, its faults were confirmed, and it had load during them.
	for _, name := range withSubject(s.Subjects, checking.Thoroughness) {
		if reason := s.Partial[name]; reason != "" && reason != checking.BugMissed {
			gaps = append(gaps, checking.Unknownf("the result of %s is unknown (%s)", name, reason).Because(reason))
		}
	}
	return gaps
}

func (s Summary) gapsOfChecker(signature string) (gaps []checking.Result) {
	if signature == "" {
		return nil
	}

	// A planted bug that was missed says nothing about other checkers.
	if s = s.Counted(); s.Verdict == checking.Unknown && !s.Missed {
		gaps = append(gaps, checking.Unknownf("the verdict is unknown (%s)", s.Why).Because(s.Reason))
	}
	if likely := Expectation(lacks+":"+signature).firstNamed(s, s.Unproved); likely != "" {
		gaps = append(gaps, checking.Unknownf("the tolerated finding %s is likely, but not proved", likely))
	}

	checker, _, _ := strings.Cut(signature, "/")
	switch reason := s.Partial[checker]; {
	case reason != "":
		gaps = append(gaps, checking.Unknownf("%s did not check the whole history (%s)", checker, reason).Because(reason))
	case !slices.Contains(s.Complete, checker):
		gaps = append(gaps, checking.Unknownf("the run has no checker %s", checker))
	}

	for _, hidden := range slices.Sorted(maps.Keys(s.MissingEvidence)) {
		if strings.HasPrefix(signature+"/", hidden+"/") {
			gaps = append(gaps, tooLittle("%s", s.MissingEvidence[hidden]))
		}
	}
	return gaps
}

func (s Summary) gapsOfConditions(example *Conditions) (gaps []checking.Result) {
	conditions := cmp.Or(s.Conditions, &Conditions{})
	if example == nil {
		for _, faults := range conditions.RuledOut {
			gaps = append(gaps, tooLittle("%s were ruled out", faults))
		}
		return gaps
	}

	for _, family := range slices.Sorted(maps.Keys(example.Faults)) {
		if _, ok := conditions.Faults[family]; !ok {
			gaps = append(gaps, tooLittle("unlike the run that showed it, the run had no confirmed fault %s", family))
		}
	}
	for _, workload := range example.Workloads {
		if !slices.Contains(conditions.Workloads, workload) {
			gaps = append(gaps, tooLittle("unlike the run that showed it, the run had no workload %s", workload))
		}
	}
	// Unlike the tap, it changes how the servers behave.
	const race = checking.RaceDetector
	if slices.Contains(example.Instruments, race) && !slices.Contains(conditions.Instruments, race) {
		gaps = append(gaps, tooLittle("%s", withoutInstrument[race]))
	}
	return gaps
}

func (s Summary) gapsOfTriggers(signature string, example *Conditions) (gaps []checking.Result) {
	conditions := cmp.Or(s.Conditions, &Conditions{})
	includes := func(broader string) bool { return strings.HasPrefix(signature+"/", broader+"/") }
	for _, bug := range slices.Sorted(maps.Keys(conditions.Avoided)) {
		mayBeIt := slices.ContainsFunc(conditions.Avoided[bug], includes) || slices.Contains(example.Triggered, bug)
		_, mayNeedSameFaults := example.Faults[conditions.Narrowed[bug]]
		if showsWithout := example.Avoided[bug] != nil; (mayBeIt || mayNeedSameFaults) && !showsWithout {
			gaps = append(gaps, tooLittle("the run avoided provoking %s", bug))
		}
	}
	return gaps
}

func (r Run) conditions() *Conditions {
	notes := r.History.Notes()
	t, _ := r.History.Test()
	c := &Conditions{Instruments: instrumentsOf(t, notes.Taps)}
	c.FailedFast = t.FailFast && len(notes.Findings) > 0
	if t.Workload != "" {
		c.Workloads = strings.Split(t.Workload, ",")
	}
	if load, ok := notes.Phase(history.PhaseLoad); ok {
		c.Load = min(load.To, r.History.End()) - load.From
	}
	for _, ruledOut := range t.RuledOut {
		if !ruledOut.ByChoice {
			c.RuledOut = append(c.RuledOut, ruledOut.Faults)
		}
	}

	for _, f := range slices.Backward(notes.Faults) {
		if f.Confirmed && f.Lesser == "" {
			family := f.F[:strings.IndexAny(f.F+":", ":@")]
			c.Faults = with(c.Faults, family, f.Began)
		}
	}
	for _, b := range t.KnownBugs {
		if b.Avoided == "" {
			continue
		}
		signatures := append([]string{}, c.Avoided[b.Name()]...)
		if b.When == "" || b.Symptom != "" { // otherwise other bugs share them, and only Triggered identifies this one
			signatures = append(signatures, b.Signatures...)
		}
		c.Avoided = with(c.Avoided, b.Name(), signatures)
		if b.Avoided == history.FollowerDiskErrors {
			c.Narrowed = with(c.Narrowed, b.Name(), "disk-error")
		}
	}
	for _, result := range r.Results {
		for _, f := range result.Findings {
			if f.Known != nil {
				c.Triggered = append(c.Triggered, f.Known.Name())
			}
		}
	}
	return c
}

// with adds an entry to a map, which may be nil.
func with[V any](m map[string]V, key string, value V) map[string]V {
	if m == nil {
		m = map[string]V{}
	}
	m[key] = value
	return m
}

func instrumentsOf(t history.Test, taps []history.Observed[history.Tap]) (all []checking.Instrument) {
	if t.RaceDetector || strings.Contains(t.Target, "+race") {
		all = append(all, checking.RaceDetector)
	}
	missesSyncs := func(tap history.Observed[history.Tap]) bool { return !tap.What.Syncs || tap.What.NoSync }
	if len(taps) > 0 && !slices.ContainsFunc(taps, missesSyncs) {
		all = append(all, checking.SyncTap)
	}
	return all
}

var withoutInstrument = map[checking.Instrument]string{
	checking.RaceDetector: "sunder did not build the servers with the race detector",
	checking.SyncTap:      "the tap saw no syncs, which needs simulated disks and members that sync",
}

// missingEvidence returns [Summary].MissingEvidence.
func (r Run) missingEvidence(instruments []checking.Instrument) map[string]string {
	missing := map[string]string{}
	for _, result := range r.Results {
		maps.Copy(missing, unmet(result, instruments))
	}
	if len(missing) == 0 {
		return nil
	}
	return missing
}

// unmet says, by signature, which needs of a checker a run has not met.
func unmet(r checking.Result, instruments []checking.Instrument) map[string]string {
	missing := map[string]string{}
	for _, need := range r.Needs {
		for _, excuse := range need.HiddenBy {
			if r.Tally != nil && r.Tally.Excused[excuse] > 0 {
				missing[need.Signature] = fmt.Sprintf("%s applied the excuse %s", r.Checker, excuse)
			}
		}
		if need.Instrument != "" && !slices.Contains(instruments, need.Instrument) {
			missing[need.Signature] = cmp.Or(withoutInstrument[need.Instrument], "the run had no "+string(need.Instrument))
		}
	}
	return missing
}
