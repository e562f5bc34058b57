package tracking

import (
	"cmp"
	"math"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/sunder-dev/sunder/checkers/checking"
	"github.com/sunder-dev/sunder/cmd/internal/reproducer"
	"github.com/sunder-dev/sunder/harness/foreign"
	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/reports"
)

// Kind says why a run was made.
type Kind int

// The kinds of runs.
const (
	Planned Kind = iota // a test case, or a run of a search
	Repeat              // of an example
	Try                 // in making a reproducer
)

// A Run is a run that has ended. Its Example describes it, without what depends on a violation.
type Run struct {
	Example
	// Number identifies it for the caller. FromEarlierSearch says that an earlier search has made it, and never reported
	// it.
	Number            int
	FromEarlierSearch bool
	Kind              Kind
	Started           time.Time
	// Server is the target with its version. Deployment adds the options that change it, and is empty if not known.
	Server, Deployment string
	// Build is equal for runs whose servers have the same code and settings. It is empty if that cannot be known.
	Build string
	// Inputs are the facts of [Inputs]. They are nil for a run that is not planned.
	Inputs map[string]string
	// Violations are the unexpected ones, accepted or not.
	Violations []Violation
	// Accepted are those that the run's own accept file has let pass. They get no rows.
	Accepted []Violation
	// Unacceptable says that no ticket can let it pass, as when its test case forbids a signature.
	Unacceptable bool
	// Judged says that it has passed, has a violation, or has only missed a planted bug.
	Judged bool
	// Stopped names the checkers that stopped at an accepted finding, in a history of so many Calls.
	Stopped []string
	Calls   int

	// Source, Of and Sought are the source, the example and the signatures that a repeat or a try is for.
	Source, Of string
	Sought     []string
	// RuledOut has those that it could have shown, but did not. Inconclusive says why it has ruled out none.
	RuledOut     []string
	Inconclusive string
	// Abnormal says that a repeat has hung or crashed.
	Abnormal bool
	// Shrinks is the signature whose shrinking has ended with this try. If that has a Rate, it has the reproducer.
	Shrinks string
	Rate    reproducer.Rate
}

// A Violation is one kind of violation in a run.
type Violation struct {
	Signature string `json:"signature"`
	Why       string `json:"why"`
	KnownBug  string `json:"known_bug,omitempty"` // see [reports.SuiteFinding]
	// Cause is its most likely cause.
	Cause reports.Cause `json:"cause,omitzero"`
	// Formerly has its former signatures, which are broader.
	Formerly []string `json:"formerly,omitempty"`
	// Conditions are those of the run when it showed the violation.
	Conditions *reports.Conditions `json:"had,omitempty"`
	// Expected says that the test case allows it, so that it is no finding.
	Expected bool `json:"expected,omitempty"`
	// Circumstances has those of each finding with the signature, and Libraries the releases that the server contains.
	Circumstances []history.Circumstances `json:"circumstances,omitempty"`
	Libraries     map[string]string       `json:"libraries,omitempty"`
	// Excess says that it is a known bug, which has exceeded its bounds.
	Excess bool `json:"excess,omitempty"`
	// Accepted is the reason that the run's own accept file gives for it.
	Accepted string `json:"accepted,omitempty"`
}

// findings returns at least one finding. Without circumstances, it meets no precondition and no bound.
func (v Violation) findings() []history.Violation {
	all := make([]history.Violation, max(1, len(v.Circumstances)))
	for i := range all {
		all[i].Signatures = v.Names()
	}
	for i, c := range v.Circumstances {
		all[i].Circumstances = c
	}
	return all
}

// times returns how often it showed.
func (v Violation) times() (n int) {
	for _, f := range v.findings() {
		n += max(1, f.Times)
	}
	return n
}

// Names returns its signature, and the former ones.
func (v Violation) Names() history.Signatures {
	return history.Signatures{Current: v.Signature, Former: v.Formerly}
}

// A Hit is a run with one of its violations.
type Hit struct {
	Run       *Run
	Violation Violation
	// Fails says that no ticket accepts it.
	Fails bool
}

func (h Hit) fails() bool { return h.Fails }

func (h Hit) sighting() reports.Sighting {
	return reports.Sighting{At: h.Run.Started, Server: h.Run.Server}
}

// An Example is a run that is kept for a finding.
type Example struct {
	// ID names its directory among the remembered runs. Dir is that in the record, if it is one of tonight's.
	ID  string `json:"id"`
	Dir string `json:"-"`
	// Job and Class name its series and its test case.
	Job   string `json:"job"`
	Class string `json:"class"`
	// Signature, Sentence and KnownBug describe its violation, and Command repeats it.
	Signature string `json:"signature,omitempty"`
	Sentence  string `json:"sentence,omitempty"`
	KnownBug  string `json:"known_bug,omitempty"`
	Command   string `json:"command,omitempty"`
	// Cause is the most likely cause of that violation.
	Cause reports.Cause `json:"cause,omitzero"`
	// Settings are its values of the flags that describe the load. Profile has chosen the server's from its seed.
	Settings map[string]string `json:"settings,omitempty"`
	Profile  string            `json:"profile,omitempty"`
	// Conditions are those of the run when it showed the finding. A repeat needs the same. If it is nil, only its history
	// has that, and Raced says whether it had the race detector.
	Conditions *reports.Conditions `json:"had,omitempty"`
	Raced      bool                `json:"raced,omitempty"`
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

// byClarity orders examples by how well their reports explain a finding: by the evidence of a cause, and then by how
// little else happened.
func byClarity(a, b Example) int {
	faults := func(e Example) int {
		switch {
		case e.Measured:
			return -1
		case e.Conditions == nil:
			return math.MaxInt
		}
		return len(e.Conditions.Faults)
	}
	return cmp.Or(cmp.Compare(a.Cause.Rank(), b.Cause.Rank()), cmp.Compare(faults(a), faults(b)))
}

// NeedsRaceDetector reports whether the example had the race detector.
func (e Example) NeedsRaceDetector() bool {
	return e.Raced || e.Conditions != nil && slices.Contains(e.Conditions.Instruments, checking.RaceDetector)
}

// exampleOf returns a run as the example of one of its violations.
func (r *Run) exampleOf(v Violation) Example {
	const maxSentence = 400
	e := r.Example
	e.Signature = v.Signature
	e.Sentence = foreign.Clip(strings.TrimSuffix(v.Why, ".")+".", maxSentence)
	e.KnownBug = v.KnownBug
	e.Cause = v.Cause
	e.Conditions = v.Conditions
	e.Measured = false
	return e
}

// exampleIn returns a run as an example of the first of the row's findings that it shows.
func (r Row) exampleIn(run *Run) (e Example) {
	for _, f := range slices.Backward(r.Findings) {
		if v, ok := run.violation(f.Signature); ok {
			e = run.exampleOf(v)
		}
	}
	return e
}

func (r *Run) violation(name string) (Violation, bool) {
	i := slices.IndexFunc(r.Violations, func(v Violation) bool { return v.Signature == name })
	if i < 0 {
		return Violation{}, false
	}
	return r.Violations[i], true
}
