package reports

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/sunder-dev/sunder/harness/prose"
	"github.com/sunder-dev/sunder/reports/story"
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
	StateNotSeen  FindingState = "not seen" // for some nights, which is no evidence of a fix
	StateFixed    FindingState = "fixed"    // as people have said
	StateObsolete FindingState = "obsolete"
)

// SuiteFinding is all unexpected violations of one target that have one signature. Findings that may have one
// cause form a row, and share its state. Each has its own hits.
type SuiteFinding struct {
	Signature string `json:"signature"` // the kind of violation
	Target    string `json:"target"`    // the target's name, without a version
	// State is "new", "returned", "ongoing", "accepted", "no longer reproduced", "not seen", "fixed" or "obsolete".
	// Without --memory, "found" replaces "new".
	State FindingState `json:"state"`
	// Changed says that this night has opened, closed or settled its row, has found it "not seen", or has seen it in a
	// further test case.
	Changed bool `json:"changed,omitempty"`
	// With is the signature of the first finding of its row, if that is another one. They may have one cause.
	With string `json:"with,omitempty"`
	// Others has, in the first finding of a row, the other signatures, separated by spaces.
	Others string `json:"others,omitempty"`
	// Title names its row in words, and Cause is the most likely cause of that row.
	Title string `json:"title"`
	Cause Cause  `json:"cause,omitzero"`
	// Change says whether the server or its settings had changed when the row first showed, or returned. It needs a
	// memory with an earlier night.
	Change string `json:"change,omitempty"`
	// Report is the directory of the row's clearest run, relative to this file: the one with the strongest evidence of
	// a cause, and then the fewest faults.
	Report   string   `json:"report,omitempty"`
	Sentence string   `json:"sentence"`            // what happened in one run
	First    Sighting `json:"first"`               // the first run that had it
	Last     Sighting `json:"last"`                // the latest one
	KnownBug string   `json:"known_bug,omitempty"` // a sentence on the first known bug that it or its row may be
	// Hits counts the runs that had it, out of Runs. They include repeats, and begin again if it returns.
	Hits int `json:"hits"`
	Runs int `json:"runs"`
	// RowHits counts the runs that had any finding of its row.
	RowHits int `json:"row_hits,omitempty"`
	// HitsTonight counts the Hits of the latest night.
	HitsTonight int `json:"hits_tonight"`
	// RunsSinceHit counts the runs that could have shown its row, since the night of that row's last hit.
	RunsSinceHit int `json:"runs_since_hit,omitempty"`
	// CleanRepeats counts the repeats without it since that night. NeededRepeats of them close it. Both are sums over the
	// test cases that have shown it, and are 0 unless each has a reproducer with a measured rate.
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
	// RateHits and RateRuns are the measured rate of its row's reproducer, or 0.
	RateHits int `json:"rate_hits"`
	RateRuns int `json:"rate_runs"`
	// Accepted is the reason that --pass-despite gives for it. Unchecked says what the latest night could not check
	// because of it.
	Accepted  string `json:"accepted,omitempty"`
	Unchecked string `json:"unchecked,omitempty"`
	Command   string `json:"command"`       // the command that repeats a run with it
	Dir       string `json:"dir,omitempty"` // the directory of that run, relative to this file
	// Reproducer is the directory with its row's reproducer.yaml and issue.md, relative to this file.
	Reproducer string `json:"reproducer,omitempty"`
	// Entries has, in the first finding of an open or accepted row, the lines for the file of findings that would accept
	// or settle the row. A comment precedes each.
	Entries string `json:"entries,omitempty"`
}

// Sighting is a run that had a finding.
type Sighting struct {
	At     time.Time `json:"at"`     // when the run began
	Server string    `json:"server"` // the target with its version
}

// Open reports whether a finding is neither accepted, nor closed, nor settled, nor long unseen.
func (f SuiteFinding) Open() bool {
	return !slices.Contains([]FindingState{StateAccepted, StateClosed, StateNotSeen, StateFixed, StateObsolete}, f.State)
}

// RowTitle names a row in words, after the first of its signatures.
func RowTitle(target string, signatures []string) string {
	title, _ := story.Title(signatures[0])
	title += " in " + target
	if others := len(signatures) - 1; others > 0 {
		title += ", and " + prose.Count(others, "more symptom")
	}
	return title
}

// Status returns "open", "accepted" or "gone", which is all that a reader needs of the state. Progress has the rest.
func (f SuiteFinding) Status() string {
	switch {
	case f.Open():
		return "open"
	case f.State == StateAccepted, f.State == StateNotSeen && f.Accepted != "":
		return "accepted"
	}
	return "gone"
}

// Explanation returns the sentences with which every output begins the row of a first finding: its most likely cause,
// what happened, and what had changed.
func (f SuiteFinding) Explanation() (sentences []string) {
	for _, text := range []string{f.Cause.Text, f.Sentence, f.KnownBug, f.Change} {
		isRepeated := strings.Contains(strings.ToLower(strings.Join(sentences, " ")), strings.ToLower(text))
		if !isRepeated {
			sentences = append(sentences, text)
		}
	}
	return sentences
}

// Signatures returns those of the row of a first finding.
func (f SuiteFinding) Signatures() []string {
	return append([]string{f.Signature}, strings.Fields(f.Others)...)
}

// Progress says how often a finding has shown or else how far it is from being closed, and in which versions.
func (f SuiteFinding) Progress() string {
	text := f.stateText()
	if f.RateHits > 0 && (f.HitsTonight > 0 || f.State == StateClosed) {
		text += fmt.Sprintf("; its reproducer showed it in %d of %d tries", f.RateHits, f.RateRuns)
	}
	if strings.Contains(f.SeenOn, "@") {
		text += "; seen on " + prose.List(strings.Fields(f.SeenOn))
	}
	if strings.Contains(f.CleanOn, "@") {
		text += "; clean on " + prose.List(strings.Fields(f.CleanOn))
	}
	return text
}

func (f SuiteFinding) stateText() string {
	seen := fmt.Sprintf("seen in %d of %d runs", max(f.Hits, f.RowHits), f.Runs)
	absent := "not seen in " + prose.Count(f.RunsSinceHit, "run")
	if f.NeededRepeats > 0 && f.State != StateNotSeen {
		absent = fmt.Sprintf("%d of %d clean repeats", f.CleanRepeats, f.NeededRepeats)
	}

	switch {
	case f.State == StateObsolete:
		return f.Settled
	case f.State == StateFixed && f.HitsTonight > 0:
		return fmt.Sprintf("%s; it still shows in %s, which lacks the fix", f.Settled, f.Last.Server)
	case f.State == StateFixed:
		return fmt.Sprintf("%s; not seen in %s", f.Settled, prose.Count(f.RunsSinceHit, "run"))
	case f.State == StateClosed && f.NeededRepeats > 0:
		return "closed after " + prose.Count(f.CleanRepeats, "clean repeat")
	case f.State == StateReturned:
		return seen + " since it returned"
	case f.State == StateNew, f.HitsTonight == f.Hits, f.HitsTonight > 0 && f.RowHits > f.Hits:
		return seen
	case f.HitsTonight > 0:
		return fmt.Sprintf("%s, %d of them in the last night", seen, f.HitsTonight)
	case f.Blocked != "":
		return fmt.Sprintf("%s; blocked, because %s", absent, strings.TrimSuffix(f.Blocked, "."))
	case f.NightsLeft > 0:
		return fmt.Sprintf("%s, about %s to go", absent, prose.Count(f.NightsLeft, "night"))
	}
	return absent
}
