package tracking

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"github.com/sunder-dev/sunder/cmd/internal/reproducer"
)

// QuietNights is the number of nights without a hit after which a source that cannot be ruled out is given up.
const QuietNights = 7

// SearchClass is the class of the runs of a search.
const SearchClass = "runs"

// A Source is a test case or a search that has shown a row.
//
// Its example is its reproducer: a shrunk run or, until a night has time for that, the run that showed the row. Only
// later tries measure the example's rate. The run that discovered the row was picked for its hit from an unknown number
// of clean ones, so counting it would make a rare bug look frequent, and a few clean repeats look like a fix.
type Source struct {
	// ID is that of its first hit.
	ID string `json:"id"`
	// Job and Class name its series and its test case. Without a Job, any job of its target takes it over.
	Job   string `json:"job"`
	Class string `json:"class"`
	// Server, Deployment and Build are those of its last hit, and Signatures all that it has shown.
	Server     string   `json:"server"`
	Deployment string   `json:"deployment,omitempty"`
	Build      string   `json:"build,omitempty"`
	Signatures []string `json:"signatures"`
	// Example is the run that is repeated. It may be the reproducer of another source, unless Apart says that such a
	// reproducer has failed here.
	Example Example `json:"example"`
	Apart   bool    `json:"apart,omitempty"`

	// Hits and Runs count its planned runs.
	Hits int `json:"hits"`
	Runs int `json:"runs"`
	// Repeats and RepeatHits count the conclusive tries of the Example, and Misses the latest clean ones in a row.
	Repeats    int `json:"repeats,omitempty"`
	RepeatHits int `json:"repeat_hits,omitempty"`
	Misses     int `json:"misses,omitempty"`
	// Clean counts those of the Repeats that came after the night of its last hit. The last had the server CleanOn.
	Clean   int    `json:"clean,omitempty"`
	CleanOn string `json:"clean_on,omitempty"`
	// SameBuild says that it had the Build that showed the row. Clean repeats then prove no fix, however many they are.
	SameBuild bool `json:"same_build,omitempty"`
	// Series numbers the current series of clean repeats. Each night in which an example shows the row begins one, and
	// a new example continues the count. A hit of a planned run begins none: it only lengthens the way to a closing.
	Series int `json:"series,omitempty"`
	// Until is the start of the last run that has counted. A run can be in several records.
	Until time.Time `json:"until"`

	// Blocked says why its last night brought it no closer. Unusable says that its example could not be run.
	Blocked  string `json:"blocked,omitempty"`
	Unusable bool   `json:"unusable,omitempty"`
	// Quiet counts the nights since its last hit that had a run which could have shown the row. Untested counts the
	// nights in a row whose job did not test its target.
	Quiet    int `json:"quiet,omitempty"`
	Untested int `json:"untested,omitempty"`

	tonight `json:"-"`
}

// tonight is what the latest night has done with a source.
type tonight struct {
	// Due says that its job may repeat the source, with the test case StandIn if that belongs to another job.
	Due     bool
	StandIn string
	// Hit and Confirmed say whether the source has shown the row, and whether its example has.
	Hit, Confirmed bool

	// OtherSettings says that the test case that stands in for it runs the server with other settings.
	OtherSettings bool

	// abnormal says that a repeat has hung or crashed.
	abnormal bool
	// runs counts the runs that could have shown the row, and clean the clean repeats.
	runs, clean int
	// spare is a hit of its test case that can replace its example.
	spare *Run
}

// An Obstacle says why a source was not repeated.
type Obstacle struct {
	Source string `json:"source"`
	// Cause is empty if another night may do better.
	Cause Cause  `json:"cause,omitempty"`
	Why   string `json:"why"`
	// Target and Signature are those of its example.
	Target    string `json:"target"`
	Signature string `json:"signature"`
}

// Cause is a lasting cause of an [Obstacle].
type Cause string

// The causes.
const (
	Unusable Cause = "unusable" // the example cannot be run
	Untested Cause = "untested" // the job does not test the target
)

// Rate returns how often its example showed the row, up to the night of the last hit.
func (s Source) Rate() reproducer.Rate {
	return reproducer.Rate{Hits: s.RepeatHits, Tries: s.Repeats - s.Clean}
}

// Needed returns how many clean repeats rule out the row here. It is 0 if no number does, because it has no rate.
func (s Source) Needed() int {
	if s.RepeatHits == 0 {
		return 0
	}
	return s.Rate().NeededInSeries(max(1, s.Series))
}

// IsClean reports whether its clean repeats rule out the row.
func (s Source) IsClean() bool { return s.HasEnoughRepeats() && !s.SameBuild }

// HasEnoughRepeats reports whether its clean repeats outweigh its rate.
func (s Source) HasEnoughRepeats() bool { return s.RepeatHits > 0 && s.Clean >= s.Needed() }

// isQuiet reports whether it has long had no hit, and repeats cannot rule out the row.
func (s Source) isQuiet() bool {
	cannotTell := s.RepeatHits == 0 || s.Unusable || s.SameBuild && s.HasEnoughRepeats()
	return s.Untested >= QuietNights || cannotTell && s.Quiet >= QuietNights
}

// place names its job and its test case.
func (s Source) place() string {
	if s.Class == SearchClass || s.Class == "" {
		return cmp.Or(s.Job, "a search")
	}
	return strings.TrimPrefix(s.Job+": "+s.Class, ": ")
}

// choose replaces its example.
func (s *Source) choose(e Example) {
	s.Example = e
	s.Repeats = 0
	s.RepeatHits = 0
	s.Misses = 0
	s.Clean = 0
	s.Unusable = false
	s.Confirmed = false
}

// forgetCleanRepeats takes back the repeats since the night of its last hit.
func (s *Source) forgetCleanRepeats() {
	s.Repeats -= s.Clean
	s.Misses = 0
	s.Clean = 0
}

// isStale reports whether clean repeats of its example would say nothing about a hit of its test case.
func (s Source) isStale(run *Run) bool {
	if s.Unusable || s.Misses >= max(s.Needed(), reproducer.LeastClean) {
		return true
	}
	_, sameSignature := run.violation(s.Example.Signature)
	return !s.Example.Measured && (s.RepeatHits == 0 || !sameSignature)
}

// sourceOf returns the source that a run belongs to, or nil. sought says that it is a repeat or a try for it. A shard
// may have known a source under another ID.
func (r *Row) sourceOf(run *Run) (_ *Source, sought bool) {
	if TargetOf(run.Server) != r.Target && run.Server != "" {
		return nil, false
	}
	sought = slices.ContainsFunc(run.Sought, r.has)
	for _, matches := range []func(Source) bool{
		func(s Source) bool { return sought && s.ID == run.Source },
		func(s Source) bool { return s.Job == run.Job && s.Class == run.Class },
	} {
		if i := slices.IndexFunc(r.Sources, matches); i >= 0 {
			return &r.Sources[i], sought
		}
	}
	return nil, false
}
