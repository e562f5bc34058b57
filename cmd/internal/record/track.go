package record

import (
	"cmp"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/sunder-dev/sunder/checkers/checking"
	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/target"
	"github.com/sunder-dev/sunder/reports"
)

// Background is what a job is told besides its plan.
type Background struct {
	Accepted Accepted `json:"accepted,omitempty"`
	// Limited are accepted too, but only for their targets and versions.
	Limited []history.KnownBug `json:"limited,omitempty"`
	// Evidence is the directory of the remembered runs, relative to the record. It is empty if there is no memory.
	Evidence string `json:"evidence,omitempty"`
	// Findings are those of earlier nights.
	Findings []Tracked `json:"findings,omitempty"`
	Warnings []string  `json:"warnings,omitempty"`
}

// Tracked is a finding with all that later nights need. Its State ignores whether it is accepted, and its Dir is that
// of tonight's run, if tonight has supplied the Example.
type Tracked struct {
	reports.SuiteFinding
	Example Example `json:"example"`
	// Formerly has the signatures that earlier releases gave it. Replaces has those under which the memory knew it, on
	// the night that renames it.
	Formerly []string `json:"formerly,omitempty"`
	Replaces []string `json:"-"`
	// Together has the other signatures that all its runs have had.
	Together []string `json:"together,omitempty"`
	// Repeats counts the conclusive repeats of the Example, and RepeatHits those that had the finding.
	Repeats    int `json:"repeats,omitempty"`
	RepeatHits int `json:"repeat_hits,omitempty"`
	// OtherHits and OtherRuns are the part of the totals that came before the test case of the Example showed it.
	OtherHits int `json:"other_hits,omitempty"`
	OtherRuns int `json:"other_runs,omitempty"`
	// An attempt can be in several records, through merges and retries, but must count once. Counted has the starts of
	// the latest hits, oldest first. Other attempts count only if they began after Until.
	Counted []time.Time `json:"counted,omitempty"`
	Until   time.Time   `json:"until"`
	// Finder is the job whose next night makes it ongoing.
	Finder string `json:"finder,omitempty"`
	// Night is the start of the last night that has looked for it. Unreported says that this did not finish.
	Night      time.Time `json:"night"`
	Unreported bool      `json:"unreported,omitempty"`
}

// An Example is the run that is kept and repeated for a finding.
type Example struct {
	// ID names its directory among the remembered runs.
	ID string `json:"id"`
	// Job and Class name its series and its test case. Without a Job, any job of its target takes it over.
	Job   string `json:"job"`
	Class string `json:"class"`
	// Settings are its values of [reproducer.LoadFlags].
	Settings map[string]string `json:"settings,omitempty"`
	// Had is what it had had when it showed the finding. A repeat needs the same. Earlier releases did not record it.
	Had *reports.Conditions `json:"had,omitempty"`
	// Shrunk says that a night has tried to make a reproducer of it. Measured says that it is a try of one, which is in
	// its directory, and whose fresh tries began the count of repeats.
	Shrunk   bool `json:"shrunk,omitempty"`
	Measured bool `json:"measured,omitempty"`
}

// Key identifies a finding.
func (t Tracked) Key() string { return t.Target + " " + t.Signature }

// NeedsRaceDetector reports whether the example had the race detector.
func (t Tracked) NeedsRaceDetector() bool {
	if t.Example.Had != nil {
		return slices.Contains(t.Example.Had.Instruments, checking.RaceDetector)
	}
	return strings.Contains(t.First.Server+t.Last.Server, "+"+target.RaceEdition)
}

// TargetOf returns the name of a server without its version.
func TargetOf(server string) string {
	name, _, _ := strings.Cut(server, "@")
	return name
}

var statesByUrgency = []reports.FindingState{
	reports.StateFound, reports.StateNew, reports.StateReturned, reports.StateOngoing, reports.StateAccepted,
	reports.StateClosed,
}

// Listing returns findings as they are displayed: the most urgent first, each followed by those that occur only with
// it. evidence is the directory of the remembered runs.
func Listing(all []Tracked, evidence string) (listed []reports.SuiteFinding) {
	all = slices.Clone(all)
	for i, t := range all {
		if t.Accepted != "" && t.State != reports.StateClosed {
			all[i].State = reports.StateAccepted
		}
		if t.Dir == "" && evidence != "" {
			all[i].Dir = filepath.Join(evidence, t.Example.ID)
		}
	}
	slices.SortStableFunc(all, func(a, b Tracked) int {
		urgency := slices.Index(statesByUrgency, a.State) - slices.Index(statesByUrgency, b.State)
		return cmp.Or(urgency, b.HitsTonight-a.HitsTonight, b.Hits-a.Hits)
	})

	for i, first := range all {
		if first.With != "" {
			continue
		}
		listed = append(listed, first.SuiteFinding)
		for k := i + 1; k < len(all) && all[k].State == first.State; k++ {
			if t := &all[k]; t.With == "" && t.Target == first.Target && slices.Contains(t.Together, first.Signature) {
				t.With = first.Signature
				listed = append(listed, t.SuiteFinding)
			}
		}
	}
	return listed
}
