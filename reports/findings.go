package reports

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/sunder-dev/sunder/harness/prose"
)

// FindingState says what is known of a finding over the nights.
type FindingState string

// The states of a finding, the most urgent first.
const (
	StateFound    FindingState = "found" // there is no memory of earlier nights
	StateNew      FindingState = "new"
	StateReturned FindingState = "returned"
	StateOngoing  FindingState = "ongoing"
	StateAccepted FindingState = "accepted"
	StateClosed   FindingState = "no longer reproduced"
	StateFixed    FindingState = "fixed" // as people have said
	StateObsolete FindingState = "obsolete"
)

// SuiteFinding is all unexpected violations of one target that have one signature. The findings that are taken for one
// bug form a row, and share its state. The first of them has the counts of the whole row.
type SuiteFinding struct {
	Signature string `json:"signature"` // the kind of violation
	Target    string `json:"target"`    // the target's name, without a version
	// State is "new", "returned", "ongoing", "accepted", "no longer reproduced", "fixed" or "obsolete". Without --memory,
	// "found" replaces "new".
	State FindingState `json:"state"`
	// With is the signature of the first finding of its row, if that is another one. They may have one cause.
	With string `json:"with,omitempty"`
	// Others has, in the first finding of a row, the other signatures, separated by spaces.
	Others   string   `json:"others,omitempty"`
	Sentence string   `json:"sentence"` // what happened in one run
	First    Sighting `json:"first"`    // the first run that had it
	Last     Sighting `json:"last"`     // the latest one
	// Hits counts the runs that had it, out of Runs. They include repeats, and begin again if it returns.
	Hits int `json:"hits"`
	Runs int `json:"runs"`
	// HitsTonight counts those of the latest night.
	HitsTonight int `json:"hits_tonight"`
	// CleanRepeats counts the repeats without it since the night of its last hit. NeededRepeats of them close it. Both
	// are sums over the test cases that have shown it.
	CleanRepeats  int `json:"clean_repeats"`
	NeededRepeats int `json:"needed_repeats"`
	// NightsLeft estimates the nights until it closes, if the last one had clean repeats. Blocked says why that night
	// brought it no closer.
	NightsLeft int    `json:"nights_left,omitempty"`
	Blocked    string `json:"blocked,omitempty"`
	// FoundBy names the jobs and test cases that have shown it.
	FoundBy string `json:"found_by,omitempty"`
	// SeenOn has the servers that have shown it, and CleanOn those with enough clean repeats, separated by spaces.
	SeenOn  string `json:"seen_on,omitempty"`
	CleanOn string `json:"clean_on,omitempty"`
	// Settled says why it is fixed or obsolete, or was until it returned, as in "fixed in 4f2a9c1".
	Settled string `json:"settled,omitempty"`
	// RateHits and RateRuns are the rate from which the repeats that one of its test cases needs follow.
	RateHits int `json:"rate_hits"`
	RateRuns int `json:"rate_runs"`
	// Accepted is the reason that --pass-despite gives for it. Unchecked says what the latest night could not check
	// because of it.
	Accepted  string `json:"accepted,omitempty"`
	Unchecked string `json:"unchecked,omitempty"`
	Command   string `json:"command"`       // the command that repeats a run with it
	Dir       string `json:"dir,omitempty"` // the directory of that run, relative to this file
}

// Sighting is a run that had a finding.
type Sighting struct {
	At     time.Time `json:"at"`     // when the run began
	Server string    `json:"server"` // the target with its version
}

// Open reports whether a finding is neither accepted, nor closed, nor settled.
func (f SuiteFinding) Open() bool {
	return !slices.Contains([]FindingState{StateAccepted, StateClosed, StateFixed, StateObsolete}, f.State)
}

// Progress says how often a finding has shown or else how far it is from being closed, and in which versions.
func (f SuiteFinding) Progress() string {
	text := f.standing()
	if strings.Contains(f.SeenOn, "@") {
		text += "; seen on " + prose.List(strings.Fields(f.SeenOn))
	}
	if strings.Contains(f.CleanOn, "@") {
		text += "; clean on " + prose.List(strings.Fields(f.CleanOn))
	}
	return text
}

func (f SuiteFinding) standing() string {
	seen := fmt.Sprintf("seen in %d of %d runs", f.Hits, f.Runs)
	clean := prose.Count(f.CleanRepeats, "clean repeat")
	closing := fmt.Sprintf("%d of %d clean repeats", f.CleanRepeats, f.NeededRepeats)
	switch {
	case f.State == StateObsolete:
		return f.Settled
	case f.State == StateFixed && f.HitsTonight > 0:
		return fmt.Sprintf("%s; it still shows in %s, which lacks the fix", f.Settled, f.Last.Server)
	case f.State == StateFixed:
		return fmt.Sprintf("%s, with %s", f.Settled, clean)
	case f.State == StateClosed:
		return "closed after " + clean
	case f.HitsTonight == 0 && f.Blocked != "":
		return fmt.Sprintf("%s; blocked, because %s", closing, strings.TrimSuffix(f.Blocked, "."))
	case f.HitsTonight == 0 && f.NightsLeft > 0:
		return fmt.Sprintf("%s, about %s to go", closing, prose.Count(f.NightsLeft, "night"))
	case f.HitsTonight == 0:
		return closing
	case f.State == StateReturned:
		return seen + " since it returned"
	case f.HitsTonight < f.Hits:
		return fmt.Sprintf("%s, %d of them in the last night", seen, f.HitsTonight)
	}
	return seen
}

// Title names the row of which the finding is the first.
func (f SuiteFinding) Title() string {
	if others := len(strings.Fields(f.Others)); others > 0 {
		return fmt.Sprintf("%s (and %s) in %s", f.Signature, prose.Count(others, "more signature"), f.Target)
	}
	return f.Signature + " in " + f.Target
}
