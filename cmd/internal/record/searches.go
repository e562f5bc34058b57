package record

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/sunder-dev/sunder/checkers/checking"
	"github.com/sunder-dev/sunder/cmd/internal/tracking"
	"github.com/sunder-dev/sunder/harness/prose"
	"github.com/sunder-dev/sunder/reports"
)

// The classes of the outcomes of a search, besides those of its inconclusive runs.
const (
	RunsClass     = tracking.SearchClass
	FindingsClass = "findings"
)

// MaxExamples is how many inconclusive runs with one reason have an outcome. All exits of servers have one.
const MaxExamples = 10

// earlierSearchLabel begins the description of what a search has taken over.
const earlierSearchLabel = "From an earlier search in this directory. "

// searches computes the part of a result that comes from the runs of a search and its shards, and from repeats.
type searches struct {
	plan     Plan
	accepted Background
	// tonight receives every attempt, with the end that counts.
	tonight *night
	// inBase has the signatures that the base has shown, at any time and in any shard.
	inBase  map[string]bool
	remarks []Remark
	rates   []rate
	// place is the index in the result's outcomes at which those of its findings belong.
	place int
	// inconclusive has all runs that are unknown or have an error, and counted has those that are not forgiven.
	inconclusive, counted []reports.Outcome
	numbers               map[reports.Status]int
	tally                 Tally
}

func newSearches(g group, accepted Background, tonight *night) *searches {
	s := &searches{
		plan: g.plan(), accepted: accepted, tonight: tonight, rates: ratesOf(slices.Concat(g...)),
		inBase: map[string]bool{}, numbers: map[reports.Status]int{},
	}
	for _, j := range slices.Concat(g...) {
		maps.Copy(s.inBase, j.InBase())
		s.remarks = append(s.remarks, j.Remarks...)
	}
	return s
}

// InBase returns the set of signatures that the base revision has shown.
func (j Job) InBase() map[string]bool {
	shown := map[string]bool{}
	for _, a := range j.Attempts {
		if a.Role == OfBase && a.End != nil {
			for _, v := range a.End.Violations {
				shown[v.Signature] = true
			}
		}
	}
	return shown
}

// Without returns the end of a run without the violations that the base has too.
func (e End) Without(inBase map[string]bool) End {
	var own []Violation
	var shared []string
	for _, v := range e.Violations {
		if inBase[v.Signature] {
			shared = append(shared, "the base also has "+v.Signature)
		} else {
			own = append(own, v)
		}
	}

	whole := e
	switch {
	case len(own) > 0:
		e.Violations = own
	case e.Excused != nil:
		e = *e.Excused
	default:
		return e
	}
	e.Totals = whole.Totals
	e.KnownBugs = whole.KnownBugs
	e.Caveats = slices.Concat(whole.Caveats, shared)
	e.inBase = shared
	return e
}

// addShard adds the attempts of a shard. It returns the outcome that stands for its runs, if it is one of a search.
func (s *searches) addShard(jobs shard) (runs reports.Outcome, isSearch bool) {
	var tally Tally
	var finished bool
	first := len(s.inconclusive)
	for _, j := range jobs {
		if j.Kind == Search && !j.Imported {
			isSearch = true
			finished = finished || j.State == Finished
			runs = j.Cases[0]
			runs.Elapsed = j.Elapsed
		}
		for _, a := range j.Attempts {
			if a.End == nil || a.Role == OfBase {
				continue
			}
			if a.Role != OfCase && a.Role != Unplanned {
				a.End = new(s.accepted.apply(a, a.End.Without(s.inBase)))
				s.addAttempt(a, &tally)
			}
			s.tonight.add(s, j, a)
		}
	}

	forgiven := !TooManyUnknown(tally.Reasons[checking.TestedTooLittle]+tally.Reasons[checking.Outage], tally.Runs())
	for _, o := range s.inconclusive[first:] {
		if !o.Reason.TooFewCalls() || !forgiven {
			s.counted = append(s.counted, o)
		}
	}

	runs.Why = tally.String()
	switch {
	case !finished:
		runs.Status = reports.NotRun
		runs.Why = "the search has not finished; " + runs.Why + "; another search with the same --out continues it"
	case tally.Valid+tally.Invalid == 0 || !forgiven:
		runs.Status = reports.Unknown
		runs.Reason = checking.TestedTooLittle
	default:
		runs.Status = reports.Passed
	}
	return runs, isSearch
}

// TooManyUnknown reports whether more than one run in ten tested too little. Among hundreds of runs, a few always meet
// a busy moment or an unlucky series of faults.
func TooManyUnknown(unknown, runs int) bool { return 10*unknown > runs }

func (s *searches) addAttempt(a Attempt, ofShard *Tally) {
	counts := a.Role == OfSearch && !a.FromEarlierSearch
	if counts {
		ofShard.add(*a.End)
		s.tally.add(*a.End)
	}

	o := a.outcome(s.plan.extraCase("", ""))
	inconclusive := o.Status == reports.Unknown || o.Status == reports.Broken
	switch {
	case a.End.Exits != "" && !inconclusive: // its finding may be accepted or fixed, and need not be the cause
		o.Status = reports.Unknown
		o.Reason = checking.NodeExited
		o.Why = a.End.Exits
	case a.End.Exits != "":
		o.Reason = checking.NodeExited
	case a.Role == Repeat && a.End.Troubled():
	case !inconclusive || a.Role != OfSearch:
		return
	}
	if a.FromEarlierSearch {
		o.Why = earlierSearchLabel + o.Why
	}
	s.numbers[o.Status]++
	o.Class = string(o.Status)
	o.Name = fmt.Sprintf("%s run %d", o.Status, s.numbers[o.Status])
	if a.Role == Repeat {
		o.Name += ", a repeat of " + prose.List(a.Sought)
	}
	s.inconclusive = append(s.inconclusive, o)
}

// addTo adds the inconclusive runs to a result. The findings follow once all groups are known.
func (s *searches) addTo(r *Result) {
	s.place = len(r.Outcomes)
	s.tonight.groups = append(s.tonight.groups, s)
	s.addRates(r)

	examples := map[checking.Reason]int{}
	for _, o := range s.counted {
		examples[o.Reason]++
		if examples[o.Reason] <= MaxExamples || o.Reason == checking.NodeExited {
			r.Outcomes = append(r.Outcomes, o)
		}
	}
	r.Inconclusive = append(r.Inconclusive, s.inconclusive...)
	if s.plan.Kind == Search {
		r.Tally = s.tally
	}
}

func (s *searches) remark(signature string, role Role) (Remark, bool) {
	for _, r := range slices.Backward(s.remarks) {
		if r.Signature == signature && r.Role == role {
			return r, true
		}
	}
	return Remark{}, false
}

// outcomeOf returns the test case that stands for some hits of a finding. first is the attempt of the first.
func (s *searches) outcomeOf(first Attempt, hits []tracking.Hit) reports.Outcome {
	v := hits[0].Violation
	o := first.outcome(s.plan.extraCase(v.Signature, FindingsClass))
	o.Status = reports.Failed
	o.Reason = ""
	o.Signatures = v.Signature
	o.Why = fmt.Sprintf("In %s: %s", prose.Count(len(hits), "run"), v.Why)
	if !slices.ContainsFunc(hits, func(h tracking.Hit) bool { return h.Fails }) {
		o.Status = reports.Passed
		o.Why = "Invalid, but accepted. " + o.Why
	}
	if !slices.ContainsFunc(hits, func(h tracking.Hit) bool { return !h.Run.FromEarlierSearch }) {
		o.Why = earlierSearchLabel + o.Why
	}

	for _, role := range []Role{OfBase, Replay} {
		if remark, ok := s.remark(v.Signature, role); ok {
			o.Why = strings.TrimSuffix(o.Why, ".") + ". " + remark.Text
			o.Command = cmp.Or(remark.Command, o.Command)
		}
	}
	return o
}
