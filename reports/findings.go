package reports

import (
	"fmt"
	"time"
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
)

// SuiteFinding is all unexpected violations of one target that have one signature.
type SuiteFinding struct {
	Signature string `json:"signature"` // the kind of violation
	Target    string `json:"target"`    // the target's name, without a version
	// State is "new", "returned", "ongoing", "accepted" or "no longer reproduced". Without --memory, it is "found" or
	// "accepted".
	State FindingState `json:"state"`
	// With is the signature of a finding that was in every run with this one. They may have one cause.
	With     string   `json:"with,omitempty"`
	Sentence string   `json:"sentence"` // what happened in one run
	First    Sighting `json:"first"`    // the first run that had it
	Last     Sighting `json:"last"`     // the latest one
	// Hits counts the runs that had it, out of Runs. They include repeats, and begin again if it returns.
	Hits int `json:"hits"`
	Runs int `json:"runs"`
	// HitsTonight counts those of the latest night.
	HitsTonight int `json:"hits_tonight"`
	// CleanRepeats counts the repeats without it since the night of its last hit. NeededRepeats of them close it.
	CleanRepeats  int `json:"clean_repeats"`
	NeededRepeats int `json:"needed_repeats"`
	// RateHits and RateRuns are the rate from which NeededRepeats follows.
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

// Open reports whether a finding is neither accepted nor closed.
func (f SuiteFinding) Open() bool { return f.State != StateAccepted && f.State != StateClosed }

// Progress says how often a finding has shown, and how far it is from being closed.
func (f SuiteFinding) Progress() string {
	seen := fmt.Sprintf("seen in %d of %d runs and repeats", f.Hits, f.Runs)
	closing := fmt.Sprintf("Clean repeats: %d. Needed to close it: %d, because it showed in %d of %d tries",
		f.CleanRepeats, f.NeededRepeats, f.RateHits, f.RateRuns)
	switch {
	case f.State == StateFound:
		return fmt.Sprintf("seen in %d of %d runs", f.Hits, f.Runs)
	case f.State == StateReturned:
		return seen + " since it returned"
	case f.HitsTonight == 0:
		return seen + " so far. " + closing
	case f.HitsTonight < f.Hits:
		return fmt.Sprintf("%s, %d of them in the last night", seen, f.HitsTonight)
	}
	return seen
}
