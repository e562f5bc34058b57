// Package tracking follows findings from night to night. It is pure: [Night.Track] adds the runs of one night to the
// findings of earlier ones. Package record calls it, and package memory stores what it returns.
//
// Three terms matter:
//
//   - A [Finding] is one signature of one target.
//   - A row is the findings that are taken for one bug. Its first finding, the leader, has the state of all.
//   - A [Source] is a test case or a search that has shown a row. The row closes once each of its sources is clean.
//
// People settle a row with a [Ticket].
package tracking

import (
	"slices"
	"strings"
	"time"

	"github.com/sunder-dev/sunder/reports"
)

// watchedNights is for how many nights a fixed row is still repeated.
const watchedNights = 7

// A Finding has all that later nights need. Its State ignores whether it is accepted. The counts of a leader are those
// of its row.
type Finding struct {
	reports.SuiteFinding
	// Example is a run with this signature. A leader displays that of a source.
	Example Example `json:"example"`
	// Formerly has the signatures that earlier releases gave it. Replaces has those under which the memory knew it, on
	// the night that renames it.
	Formerly []string `json:"formerly,omitempty"`
	Replaces []string `json:"-"`
	// Counted has the starts of its latest hits, oldest first. A run can be in several records, through merges and
	// retries, but must count once.
	Counted []time.Time `json:"counted,omitempty"`
	// Night is the start of the last night that has looked for it.
	Night time.Time `json:"night"`
	// Foreign says that only other jobs than tonight's look for it.
	Foreign bool `json:"-"`

	// The remaining fields are set only in a leader.
	Sources []Source `json:"sources,omitempty"`
	// Informed has the jobs that have run since it became new or returned. It is ongoing once one of them runs again.
	Informed []string `json:"informed,omitempty"`
	// Unreported says that it has shown in a night that did not finish. Recovered is set in the night that reports it.
	Unreported bool `json:"unreported,omitempty"`
	Recovered  bool `json:"-"`
	// Refuted has the claims of tickets despite which it has shown. They do not settle it again.
	Refuted []string `json:"refuted,omitempty"`
	// FixedIn has the releases in which it was declared fixed, if any.
	FixedIn []string `json:"fixed_in,omitempty"`
	// Watched counts the nights since it was declared fixed.
	Watched int `json:"watched,omitempty"`

	withoutSources
}

// Key identifies a finding.
func (f Finding) Key() string { return f.Target + " " + f.Signature }

// Active reports whether later nights look for a finding, and so need its evidence.
func (f Finding) Active() bool {
	if f.State == reports.StateFixed {
		return f.Watched < watchedNights
	}
	return !f.Ended()
}

// Ended reports whether a finding is closed, fixed or obsolete, so that its next hit is a return.
func (f Finding) Ended() bool { return !f.Open() && f.State != reports.StateAccepted }

// Examples returns the runs that are kept for a finding.
func (f Finding) Examples() []Example {
	all := []Example{f.Example}
	for _, s := range f.Sources {
		all = append(all, s.Example)
	}
	return all
}

// Stored returns a finding whose examples have left tonight's record. command returns the new command of such a one.
func (f Finding) Stored(command func(Example) string) Finding {
	store := func(e *Example) {
		if e.Dir != "" {
			e.Command = command(*e)
			e.Dir = ""
		}
	}
	store(&f.Example)
	f.Sources = slices.Clone(f.Sources)
	for i := range f.Sources {
		store(&f.Sources[i].Example)
	}
	f.show()
	return f
}

// TargetOf returns the name of a server without its version.
func TargetOf(server string) string {
	name, _, _ := strings.Cut(server, "@")
	return name
}
