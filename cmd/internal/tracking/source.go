package tracking

import (
	"cmp"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/sunder-dev/sunder/checkers/checking"
	"github.com/sunder-dev/sunder/cmd/internal/reproducer"
	"github.com/sunder-dev/sunder/harness/foreign"
	"github.com/sunder-dev/sunder/reports"
)

// MostUntested is the number of nights without its target after which a source is dropped.
const MostUntested = 7

// A Source is a test case or a search that has shown a row.
type Source struct {
	// ID is that of its first hit.
	ID string `json:"id"`
	// Job and Class name its series and its test case. Without a Job, any job of its target takes it over.
	Job   string `json:"job"`
	Class string `json:"class"`
	// Server and Deployment are those of its last hit, and Signatures all that it has shown.
	Server     string   `json:"server"`
	Deployment string   `json:"deployment,omitempty"`
	Signatures []string `json:"signatures"`
	// Example is the run that is repeated. It may be the reproducer of another source, unless Apart says that such a
	// reproducer has failed here.
	Example Example `json:"example"`
	Apart   bool    `json:"apart,omitempty"`

	// Hits and Runs count its planned runs. Repeats and RepeatHits count the conclusive repeats of the Example, and
	// Misses the latest ones in a row that were clean.
	Hits       int `json:"hits"`
	Runs       int `json:"runs"`
	Repeats    int `json:"repeats,omitempty"`
	RepeatHits int `json:"repeat_hits,omitempty"`
	Misses     int `json:"misses,omitempty"`
	// RateHits and RateRuns are its rate in the night of its last hit, which clean repeats must outweigh.
	RateHits int `json:"rate_hits"`
	RateRuns int `json:"rate_runs"`
	// Clean counts the clean repeats since that night, the last of which had the server CleanOn.
	Clean   int    `json:"clean,omitempty"`
	CleanOn string `json:"clean_on,omitempty"`
	// Until is the start of the last run that has counted. A run can be in several records.
	Until time.Time `json:"until"`

	// Blocked says why its last night brought it no closer. Unusable says that its example could not be run, and
	// Untested counts the nights in a row whose job did not test its target.
	Blocked  string `json:"blocked,omitempty"`
	Unusable bool   `json:"unusable,omitempty"`
	Untested int    `json:"untested,omitempty"`

	tonight `json:"-"`
}

// tonight is what the latest night has done with a source.
type tonight struct {
	// Due says that its job may repeat the source, with the test case StandIn if that belongs to another job.
	Due     bool
	StandIn string
	// Hit, Confirmed and Troubled say whether the source has shown the bug, its example has, and a repeat has hung or
	// crashed.
	Hit, Confirmed, Troubled bool
}

// An Example is a run that is kept for a finding.
type Example struct {
	// ID names its directory among the remembered runs. Dir is that in the record, if it is one of tonight's.
	ID  string `json:"id"`
	Dir string `json:"-"`
	// Job and Class name its series and its test case.
	Job   string `json:"job"`
	Class string `json:"class"`
	// Signature and Sentence describe its violation, and Command repeats it.
	Signature string `json:"signature,omitempty"`
	Sentence  string `json:"sentence,omitempty"`
	Command   string `json:"command,omitempty"`
	// Settings are its values of the flags of the load. Profile has chosen the server's settings from its seed.
	Settings map[string]string `json:"settings,omitempty"`
	Profile  string            `json:"profile,omitempty"`
	// Had is what it had had when it showed the finding. A repeat needs the same. Earlier releases did not record it,
	// but Raced says whether their run had the race detector.
	Had   *reports.Conditions `json:"had,omitempty"`
	Raced bool                `json:"raced,omitempty"`
	// Ignored has the signatures of known bugs that its faults may trigger, and that the job avoids.
	Ignored []string `json:"ignored,omitempty"`
	// Shrunk says that a night has tried to make a reproducer of it. Measured says that it is a try of one, which is in
	// its directory, and whose fresh tries began the count of repeats.
	Shrunk   bool `json:"shrunk,omitempty"`
	Measured bool `json:"measured,omitempty"`
}

// Path returns its directory. evidence is that of the remembered runs, or empty.
func (e Example) Path(evidence string) string {
	if e.Dir != "" || evidence == "" {
		return e.Dir
	}
	return filepath.Join(evidence, e.ID)
}

// NeedsRaceDetector reports whether the example had the race detector.
func (e Example) NeedsRaceDetector() bool {
	return e.Raced || e.Had != nil && slices.Contains(e.Had.Instruments, checking.RaceDetector)
}

// exampleOf returns a run as the example of one of its violations.
func (r *Run) exampleOf(v Violation) Example {
	const maxSentence = 400
	e := r.Example
	e.Signature = v.Signature
	e.Sentence = foreign.Clip(strings.TrimSuffix(v.Why, ".")+".", maxSentence)
	e.Had = v.Had
	e.Measured = false
	return e
}

// exampleIn returns a hit as an example of the row, if possible of its leader.
func (r row) exampleIn(hit *Run) (e Example) {
	for _, f := range slices.Backward(r) {
		if v, ok := hit.violation(f.Signature); ok {
			e = hit.exampleOf(v)
		}
	}
	return e
}

// Needed returns how many clean repeats rule out the row here.
func (s Source) Needed() int { return reproducer.Rate{Hits: s.RateHits, Tries: s.RateRuns}.Needed() }

// Unproven reports whether it needs more clean repeats.
func (s Source) Unproven() bool { return s.Clean < s.Needed() }

// SearchClass is the class of the runs of a search.
const SearchClass = "runs"

// place names its job and its test case.
func (s Source) place() string {
	if s.Class == SearchClass || s.Class == "" {
		return cmp.Or(s.Job, "a search")
	}
	return strings.TrimPrefix(s.Job+": "+s.Class, ": ")
}

func (s Source) samePlace(other Source) bool { return s.Job == other.Job && s.Class == other.Class }

// sourceOf returns the source of a row that a run belongs to, or nil. sought says that it is a repeat or a try for it.
// A shard may have known a source under another ID, and earlier releases named only its example.
func (r row) sourceOf(run *Run) (_ *Source, sought bool) {
	if TargetOf(run.Server) != r[0].Target && run.Server != "" {
		return nil, false
	}
	sought = slices.ContainsFunc(run.Sought, r.has)
	for _, matches := range []func(Source) bool{
		func(s Source) bool { return sought && s.ID == run.Source },
		func(s Source) bool { return sought && run.Source == "" && s.Example.ID == run.Of },
		func(s Source) bool { return s.Job == run.Job && s.Class == run.Class },
	} {
		if i := slices.IndexFunc(r[0].Sources, matches); i >= 0 {
			return &r[0].Sources[i], sought
		}
	}
	return nil, false
}

func (s *Source) choose(e Example) {
	s.Example = e
	s.Repeats = 0
	s.RepeatHits = 0
	s.Misses = 0
	s.Unusable = false
	s.Confirmed = false
}

// setRate sets the rate that clean repeats must outweigh. Their own rate counts as soon as they have one.
func (s *Source) setRate() {
	switch {
	case s.Example.Measured:
		s.RateHits = s.RepeatHits
		s.RateRuns = s.Repeats
	case s.RepeatHits > 0:
		s.RateHits = 1 + s.RepeatHits
		s.RateRuns = 1 + s.Repeats
	default:
		s.RateHits = s.Hits
		s.RateRuns = s.Runs + s.Repeats
	}
}

// forgetCleanRepeats takes back the repeats of a reproducer since its last hit, when the bug was gone.
func (s *Source) forgetCleanRepeats() {
	s.Repeats = s.RateRuns
	s.RepeatHits = s.RateHits
	s.Misses = 0
	s.Clean = 0
}

// isStale reports whether clean repeats of the example would say nothing about a test case that still shows the bug.
func (s Source) isStale() bool {
	return s.Unusable || s.RepeatHits == 0 || s.Misses >= s.Needed()
}
