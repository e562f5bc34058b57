package tracking

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"github.com/sunder-dev/sunder/harness/target"
)

// This file continues the findings of earlier releases.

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

// Migrated returns findings with a source for each that has none. They get the rows that their page had.
func Migrated(findings []Finding) []Finding {
	isOld := func(f Finding) bool { return f.Example.Signature == "" }
	if !slices.ContainsFunc(findings, isOld) {
		return findings
	}

	findings = slices.Clone(findings)
	slices.SortStableFunc(findings, func(a, b Finding) int { return b.Hits - a.Hits })
	var rows []row
	for i := range findings {
		f := &findings[i]
		if !isOld(*f) {
			continue
		}
		together := f.Together
		f.migrate()
		k := slices.IndexFunc(rows, func(r row) bool {
			return r[0].Target == f.Target && r[0].Ended() == f.Ended() && slices.Contains(together, r[0].Signature)
		})
		if k < 0 {
			rows = append(rows, row{f})
		} else {
			rows[k] = rows[k].absorb(row{f})
			rows[k].mirror()
		}
	}
	return findings
}

func (f *Finding) migrate() {
	f.Example.Signature = f.Signature
	f.Example.Sentence = f.Sentence
	f.Example.Command = f.Command
	if f.Example.Had == nil && strings.Contains(f.First.Server+f.Last.Server, "+"+target.RaceEdition) {
		f.Example.Raced = true
	}
	f.Sources = []Source{{
		ID: f.Example.ID, Job: f.Example.Job, Class: f.Example.Class, Server: f.Last.Server,
		Signatures: []string{f.Signature}, Example: f.Example,
		Hits: f.Hits - f.OtherHits, Runs: f.Runs - f.OtherRuns, Repeats: f.Repeats, RepeatHits: f.RepeatHits,
		RateHits: f.RateHits, RateRuns: f.RateRuns, Clean: f.CleanRepeats, Until: f.Until,
	}}
	f.SeenOn = strings.Join(distinct([]string{f.First.Server, f.Last.Server}), " ")
	f.Informed = []string{f.Finder}
	f.Unreported = f.Unreported && f.HitsTonight > 0
	f.withoutSources = withoutSources{}
}

// renamed returns the findings of earlier nights under tonight's signatures. A crash that an earlier release named by
// its message continues as the one that its example shows again, or else as the first with that message. Any other
// crash with that message is new. Until then the old signature stays, and no run with such a crash is clean.
func (n *Night) renamed(found []Finding) (all []Finding) {
	heirs := map[string]string{}
	var outdated []Finding
	for _, f := range Migrated(n.Findings) {
		if heirs[f.Key()] = n.heirOf(f, found); heirs[f.Key()] == "" {
			all = append(all, f)
		} else {
			outdated = append(outdated, f)
		}
	}

	for _, f := range outdated {
		former := f.Signature
		f.rename(heirs[f.Key()])
		i := slices.IndexFunc(all, func(other Finding) bool { return other.Key() == f.Key() })
		if i < 0 { // one crash could have several signatures
			i = len(all)
			all = append(all, f)
		}
		all[i].Replaces = append(slices.Clip(all[i].Replaces), former)
	}
	for i, f := range all {
		if all[i].With = cmp.Or(heirs[f.Target+" "+f.With], f.With); all[i].With == f.Signature {
			all[i].lead(nil)
		}
	}
	return all
}

func (f *Finding) rename(signature string) {
	f.Sources = slices.Clone(f.Sources)
	for i, s := range f.Sources {
		if s.Example.Signature == f.Signature {
			f.Sources[i].Example.Signature = signature
		}
	}
	f.Signature = signature
	f.Example.Signature = signature
}

// heirOf returns the signature under which a finding continues, or "" if that is its own.
func (n *Night) heirOf(f Finding, found []Finding) (signature string) {
	if n.showing[f.Key()] != nil {
		return ""
	}
	for _, heir := range found {
		if heir.Target != f.Target || !slices.Contains(heir.Formerly, f.Signature) {
			continue
		}
		if slices.ContainsFunc(n.showing[heir.Key()], func(run *Run) bool { return run.Of == f.Example.ID }) {
			return heir.Signature
		}
		signature = cmp.Or(signature, heir.Signature)
	}
	return signature
}
