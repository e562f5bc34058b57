package tracking

import (
	"slices"
	"strings"
	"time"

	"github.com/sunder-dev/sunder/harness/target"
	"github.com/sunder-dev/sunder/reports"
)

// This file reads the list of findings that memories and records of version 1 have in place of rows.

// A FindingV1 has the state of its row, whether or not a ticket accepts that.
type FindingV1 struct {
	reports.SuiteFinding
	Example    Example     `json:"example"`
	Formerly   []string    `json:"formerly,omitempty"`
	Counted    []time.Time `json:"counted,omitempty"`
	Unreported bool        `json:"unreported,omitempty"`
	Night      time.Time   `json:"night"`
	Watched    int         `json:"watched,omitempty"`

	// Only the first finding of a row has the remaining fields.
	Sources    []Source  `json:"sources,omitempty"`
	Informed   []string  `json:"informed,omitempty"`
	FixedIn    []string  `json:"fixed_in,omitempty"`
	ReturnedAt time.Time `json:"returned_at,omitzero"`
	Listed     []string  `json:"listed,omitempty"`
	Outdated   []string  `json:"refuted,omitempty"`
	Extensions []string  `json:"extensions,omitempty"`

	withoutSources
}

// withoutSources has the fields with which release e9c5298d followed each signature by itself.
type withoutSources struct {
	// Together has the other signatures that all its runs have had.
	Together   []string  `json:"together,omitempty"`
	Repeats    int       `json:"repeats,omitempty"`
	RepeatHits int       `json:"repeat_hits,omitempty"`
	OtherHits  int       `json:"other_hits,omitempty"`
	OtherRuns  int       `json:"other_runs,omitempty"`
	Until      time.Time `json:"until,omitzero"`
	Finder     string    `json:"finder,omitempty"`
}

func (f FindingV1) key() string { return f.Target + " " + f.Signature }

// Migrate returns the rows of some findings.
func Migrate(stored []FindingV1) (rows Rows) {
	stored = migrated(stored)
	places := map[string]int{}
	for _, f := range stored {
		if f.With == "" {
			places[f.key()] = len(rows)
			rows = append(rows, f.row())
		}
	}

	for _, f := range stored {
		switch i, ok := places[f.Target+" "+f.With]; {
		case ok:
			// Release 0755a3ee marked only the first finding of a row.
			f.Unreported = f.Unreported || rows[i].Findings[0].Unreported && f.HitsTonight > 0
			rows[i].Findings = append(rows[i].Findings, f.finding())
		case f.With != "": // a full memory has forgotten the first finding of its row
			r := f.row()
			r.keepOwnSources()
			rows = append(rows, r)
		}
	}
	return rows
}

func (f FindingV1) finding() Finding {
	return Finding{
		Signature: f.Signature, Formerly: f.Formerly, Example: f.Example, First: f.First, Last: f.Last,
		Hits: f.Hits, HitsTonight: f.HitsTonight, Counted: f.Counted, Unreported: f.Unreported,
	}
}

// row returns the row that begins with the finding.
func (f FindingV1) row() Row {
	r := Row{
		Target: f.Target, Findings: []Finding{f.finding()}, Sources: slices.Clone(f.Sources),
		Runs: f.Runs, RunsSinceHit: f.RunsSinceHit, Night: f.Night, Informed: f.Informed, SeenOn: strings.Fields(f.SeenOn),
		Watched: f.Watched, ReturnedAt: f.ReturnedAt, Listed: f.Listed, Outdated: f.Outdated,
		Accepted: f.Accepted, Unchecked: f.Unchecked, Extensions: f.Extensions, NightsLeft: f.NightsLeft,
	}

	// Release 0755a3ee recorded only the claim that a return had refuted, and not the time of that return.
	r.MoreOutdated = r.Outdated != nil && r.ReturnedAt.IsZero()
	if r.Listed == nil { // releases up to 0755a3ee knew only these
		r.Listed = slices.DeleteFunc(distinct(f.Outdated, []string{f.Accepted, f.Settled}), func(name string) bool {
			return name == ""
		})
	}
	r.Claim.Claim = f.Settled
	r.Claim.Fixed = f.FixedIn
	r.State = State(max(0, slices.Index(stateNames, f.State)))
	if f.State == reports.StateFixed || f.State == reports.StateObsolete {
		r.State = Settled
		r.Claim.Settles = f.State
	}
	return r
}

// migrated returns findings with a source for each that release e9c5298d has stored. They get the rows that their
// page had.
func migrated(stored []FindingV1) []FindingV1 {
	isOld := func(f FindingV1) bool { return f.Example.Signature == "" }
	if !slices.ContainsFunc(stored, isOld) {
		return stored
	}

	stored = slices.Clone(stored)
	slices.SortStableFunc(stored, func(a, b FindingV1) int { return b.Hits - a.Hits })
	for i := range stored {
		f := &stored[i]
		if !isOld(*f) {
			continue
		}
		f.migrate()

		k := slices.IndexFunc(stored[:i], func(first FindingV1) bool {
			sameRow := first.Target == f.Target && first.Open() == f.Open() && slices.Contains(f.Together, first.Signature)
			return first.With == "" && sameRow
		})
		if k >= 0 {
			f.With = stored[k].Signature
			stored[k].addSource(f.Sources[0])
		}
	}
	return stored
}

func (f *FindingV1) addSource(s Source) {
	i := slices.IndexFunc(f.Sources, func(other Source) bool { return other.Job == s.Job && other.Class == s.Class })
	if i < 0 {
		f.Sources = append(f.Sources, s)
	} else {
		f.Sources[i].Signatures = distinct(f.Sources[i].Signatures, s.Signatures)
	}
}

func (f *FindingV1) migrate() {
	f.Example.Signature = f.Signature
	f.Example.Sentence = f.Sentence
	f.Example.Command = f.Command
	if f.Example.Conditions == nil && strings.Contains(f.First.Server+f.Last.Server, "+"+target.RaceEdition) {
		f.Example.Raced = true
	}
	f.Sources = []Source{{
		ID: f.Example.ID, Job: f.Example.Job, Class: f.Example.Class, Server: f.Last.Server,
		Signatures: []string{f.Signature}, Example: f.Example, Hits: f.Hits - f.OtherHits, Runs: f.Runs - f.OtherRuns,
		Repeats: f.Repeats, RepeatHits: f.RepeatHits, Clean: min(f.CleanRepeats, f.Repeats-f.RepeatHits), Until: f.Until,
	}}
	f.With = ""
	f.SeenOn = strings.Join(distinct([]string{f.First.Server, f.Last.Server}), " ")
	f.Informed = []string{f.Finder}
	f.Unreported = f.Unreported && f.HitsTonight > 0
}
