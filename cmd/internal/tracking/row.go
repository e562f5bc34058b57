// Package tracking follows findings from night to night. It is pure: [Night.Track] adds the runs of one night to the
// rows of earlier ones. Package record calls it, and package memory stores what it returns.
//
// A [Finding] is one signature of one target. A [Row] has the findings that may have one cause, and a
// [State]. A [Source] is a test case or a search that has shown a row. A [Ticket] is what a person says about some
// signatures. A hit is a run that shows a finding.
//
// These invariants hold after every night:
//
//  1. A hit fails its night, unless a ticket lists its signature and its target, and covers its circumstances and
//     its [Rate]. If that night does not finish, the next one fails. Rows only group findings, and never extend a
//     ticket.
//  2. A hit of a row that is [Closed] or [Settled] fails its night and makes the row [Returned], whatever tickets there
//     are. Those tickets never apply to it again. The exception is a release that a claim says lacks the fix.
//  3. A row is [Closed] only if each source has a rate, measured by fresh tries, and enough clean repeats since the
//     night of its last hit to outweigh that rate. The chance that this is luck is at most 5 % over all its nights.
//     Repeats on a server that is known to be the one of that hit close nothing.
//  4. The findings of a row have one target, and the same ticket speaks for all of them.
package tracking

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/sunder-dev/sunder/reports"
)

// State is what is known of a row. A ticket that accepts an open row does not change its state.
type State int

// The states. The first three are open.
const (
	// New rows have a signature that no earlier night has reported.
	New State = iota
	// Returned rows were Closed or Settled until the latest night.
	Returned
	// Ongoing rows were reported by an earlier night.
	Ongoing
	// Unseen rows have had no hit for [QuietNights], and cannot be tested by a reproducer. Nothing says that the bug is
	// gone, so their tickets still apply.
	Unseen
	// Closed rows were ruled out by their reproducers.
	Closed
	// Settled rows were declared fixed or obsolete.
	Settled
)

// storedStates has the name of each state in a file.
var storedStates = []string{
	New: "new", Returned: "returned", Ongoing: "ongoing", Unseen: "unseen", Closed: "closed", Settled: "settled",
}

// MarshalText implements [encoding.TextMarshaler].
func (s State) MarshalText() ([]byte, error) { return []byte(storedStates[s]), nil }

// UnmarshalText implements [encoding.TextUnmarshaler].
func (s *State) UnmarshalText(text []byte) error {
	i := slices.Index(storedStates, string(text))
	if i < 0 {
		return fmt.Errorf("unknown state %q", text)
	}
	*s = State(i)
	return nil
}

// An event is something that happens to a row in a night. A night applies them in this order.
type event int

const (
	nextNight    event = iota // its job runs again, after a night that has reported it
	newSignature              // a further signature joins it
	claim                     // a ticket declares it fixed or obsolete
	hit                       // it shows, and not only in releases that lack its fix
	unaccepted                // it shows in a release that lacks its fix, but no ticket accepts that
	ruledOut                  // each source has enough clean repeats
	quiet                     // each source that has not is quiet
)

// transitions has all changes of state. Any other event leaves a row as it is.
var transitions = map[State]map[event]State{
	New:      {nextNight: Ongoing, claim: Settled, ruledOut: Closed, quiet: Unseen},
	Returned: {nextNight: Ongoing, claim: Settled, ruledOut: Closed, quiet: Unseen},
	Ongoing:  {newSignature: New, claim: Settled, ruledOut: Closed, quiet: Unseen},
	Unseen:   {hit: Ongoing, claim: Settled},
	Closed:   {hit: Returned, claim: Settled},
	Settled:  {hit: Returned, unaccepted: Ongoing},
}

// Open reports whether the bug is taken to be there.
func (s State) Open() bool { return s <= Ongoing }

// gone reports whether the bug is taken to be gone, so that a hit is a return.
func (s State) gone() bool { return s >= Closed }

// watchedNights is for how many nights a fixed row is still repeated.
const watchedNights = 7

// A Row is the findings that may be one bug. They are repeated and closed together.
type Row struct {
	Target string `json:"target"`
	State  State  `json:"state"`
	// Findings begin with the one that gives the row its title.
	Findings []Finding `json:"findings"`
	Sources  []Source  `json:"sources,omitempty"`

	// Runs counts the runs that could have shown it, and RunsSinceHit those since the night of its last hit.
	Runs         int `json:"runs"`
	RunsSinceHit int `json:"runs_since_hit"`
	// Hits counts the runs that have shown any of its findings since it last returned, or was divided.
	Hits int `json:"hits,omitempty"`
	// Night is the start of the last night that has looked for it.
	Night time.Time `json:"night"`
	// SeenOn has the servers that have shown it.
	SeenOn []string `json:"seen_on,omitempty"`
	// Change says whether the server or its settings had changed when it first showed, or last returned.
	Change string `json:"change,omitempty"`
	// Informed has the jobs that have run since it became new or returned.
	Informed []string `json:"informed,omitempty"`

	// Claim is the ticket that has settled it. It stays after a return.
	Claim Ticket `json:"claim,omitzero"`
	// Watched counts the nights since that claim.
	Watched int `json:"watched,omitempty"`
	// ReturnedAt is the start of the night of its last return.
	ReturnedAt time.Time `json:"returned_at,omitzero"`
	// Listed names all tickets that have listed it, in the file of any job. Outdated names those from before that return.
	Listed   []string `json:"listed,omitempty"`
	Outdated []string `json:"outdated,omitempty"`
	// MoreOutdated says that Outdated has only the claims, so that any ticket beside one of them may be as old.
	MoreOutdated bool `json:"more_outdated,omitempty"`

	// Accepted is the reason of the ticket that accepts it, and Unchecked says what that has left unchecked.
	Accepted  string `json:"accepted,omitempty"`
	Unchecked string `json:"unchecked,omitempty"`
	// Extensions are the tickets for other findings that may have its cause, with its signatures added.
	Extensions []string `json:"extensions,omitempty"`
	// NightsLeft estimates the nights until it closes.
	NightsLeft int `json:"nights_left,omitempty"`

	// Changed says that tonight has news of it: another state, unless that is ongoing after new or returned, a further
	// source, or a hit of a killed night. OtherJobs says that only other jobs than tonight's look for it.
	Changed, OtherJobs bool `json:"-"`
}

// Rows have no finding in common.
type Rows []Row

// Validate returns an error for rows that only a damaged file can have.
func (rows Rows) Validate() error {
	if slices.ContainsFunc(rows, func(r Row) bool { return len(r.Findings) == 0 }) {
		return errors.New("a row has no findings")
	}
	return nil
}

// A Finding is one signature of a row's target.
type Finding struct {
	Signature string `json:"signature"`
	// Formerly has its former signatures. Replaces has those under which the memory knew it, on the night that renames it.
	Formerly []string `json:"formerly,omitempty"`
	Replaces []string `json:"-"`
	// Example is a run with this signature.
	Example Example          `json:"example"`
	First   reports.Sighting `json:"first"`
	Last    reports.Sighting `json:"last"`
	// Hits counts its hits since it last returned, and HitsTonight those of the last night that has looked for it.
	Hits        int `json:"hits"`
	HitsTonight int `json:"hits_tonight"`
	// Counted has the starts of its latest hits, oldest first. A run can be in several records, through merges and
	// retries, but must count once.
	Counted []time.Time `json:"counted,omitempty"`
	// Unreported says that it has a hit for which no night has failed yet, because that night did not finish.
	Unreported bool `json:"unreported,omitempty"`

	// Tonight has its hits in the night that is added. Recovered says that this night fails for an unreported one.
	Tonight   []Hit `json:"-"`
	Recovered bool  `json:"-"`
}

// apply makes the transition for an event, and reports whether there is one.
func (r *Row) apply(e event) bool {
	next, ok := transitions[r.State][e]
	if ok {
		r.State = next
		r.Changed = r.Changed || e != nextNight
	}
	return ok
}

// Active reports whether later nights look for the row, and so need its evidence.
func (r Row) Active() bool { return r.State.Open() || r.isWatched() || r.isUnreported() }

func (r Row) isUnreported() bool {
	return slices.ContainsFunc(r.Findings, func(f Finding) bool { return f.Unreported })
}

// isWatched reports whether the row was declared fixed so recently that it is still repeated.
func (r Row) isWatched() bool {
	return r.State == Settled && r.Claim.Settles == reports.StateFixed && r.Watched < watchedNights
}

// has reports whether one of its findings has a signature, or had it until tonight.
func (r Row) has(signature string) bool {
	return slices.ContainsFunc(r.Findings, func(f Finding) bool {
		return f.Signature == signature || slices.Contains(f.Replaces, signature)
	})
}

func (r Row) showsIn(run *Run) bool {
	return slices.ContainsFunc(run.Violations, func(v Violation) bool { return r.has(v.Signature) })
}

// Examples returns the runs that are kept for the row.
func (r *Row) Examples() (all []*Example) {
	for i := range r.Findings {
		all = append(all, &r.Findings[i].Example)
	}
	for i := range r.Sources {
		all = append(all, &r.Sources[i].Example)
	}
	return all
}

// Clone returns a copy whose findings and sources can be changed.
func (r Row) Clone() Row {
	r.Findings = slices.Clone(r.Findings)
	r.Sources = slices.Clone(r.Sources)
	return r
}

// Stored returns a copy without the fields that describe only the latest night, and that no file has.
func (r Row) Stored() Row {
	r = r.Clone()
	r.Changed = false
	r.OtherJobs = false
	for i := range r.Findings {
		r.Findings[i].Replaces = nil
		r.Findings[i].Tonight = nil
		r.Findings[i].Recovered = false
	}
	for i := range r.Sources {
		r.Sources[i].tonight = tonight{}
	}
	return r
}

// TargetOf returns the name of a server without its version.
func TargetOf(server string) string {
	name, _, _ := strings.Cut(server, "@")
	return name
}

// distinct returns the different words of some lists, in order.
func distinct(lists ...[]string) []string {
	return slices.Compact(slices.Sorted(slices.Values(slices.Concat(lists...))))
}
