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
	text := fmt.Sprintf("in %d of %d runs", f.Hits, f.Runs)
	switch {
	case f.State == StateClosed:
		return fmt.Sprintf("%d clean repeats; at its rate of %d in %d, %d make luck unlikely",
			f.CleanRepeats, f.RateHits, f.RateRuns, f.NeededRepeats)
	case f.HitsTonight == 0:
		return fmt.Sprintf("%s, but not tonight; %d of the %d clean repeats that its rate of %d in %d needs to close it",
			text, f.CleanRepeats, f.NeededRepeats, f.RateHits, f.RateRuns)
	case f.HitsTonight < f.Hits:
		return fmt.Sprintf("%s, %d of them tonight", text, f.HitsTonight)
	}
	return text
}
