package checking

import (
	"maps"
	"slices"
	"strings"

	"github.com/sunder-dev/sunder/checkers/internal/excuse"
	"github.com/sunder-dev/sunder/checkers/internal/prose"
	"github.com/sunder-dev/sunder/checkers/precondition"
	"github.com/sunder-dev/sunder/harness/history"
)

// knownBugs gives the findings of a history their signatures, and finds their entries in the list of known bugs.
type knownBugs struct {
	history *history.History
	test    history.Test
	// list has the findings that the user accepts now, and then the entries that the run recorded.
	list []history.KnownBug
	// preconditions are those to test for.
	preconditions []history.Precondition
	excuses       *excuse.Ledger
}

func (o Options) knownBugs(h *history.History) knownBugs {
	t, _ := h.Test()
	list := slices.Concat(o.Accepted, t.KnownBugs)
	for i, b := range list {
		mustFail := o.FailOnKnownBugs && b.Ref != "" || slices.Contains(o.FailOnBugs, b.Name())
		list[i].Tolerated = b.Tolerated && !mustFail
	}
	return knownBugs{history: h, test: t, list: list, preconditions: precondition.All(), excuses: excuse.For(h)}
}

// Tolerates reports whether a finding of the named checker is a known bug that fails no job, unless it is too frequent.
func (o Options) Tolerates(h *history.History, checker string, f Finding) bool {
	k := o.knownBugs(h)
	k.preconditions = slices.DeleteFunc(k.preconditions, func(p history.Precondition) bool { // each costs a pass
		return !slices.ContainsFunc(k.list, func(b history.KnownBug) bool { return b.When == p })
	})
	k.identify(checker, nil, &f)
	return f.Known != nil && f.Known.Tolerated
}

// identify completes all findings of one checker. tally may be nil.
func (k knownBugs) identify(checker string, tally *Tally, findings ...*Finding) {
	var found []history.Violation
	for _, f := range findings {
		f.Circumstances = k.circumstancesOf(*f, tally)
		k.sign(checker, f)
		found = append(found, history.Violation{Signatures: f.names(), Circumstances: f.Circumstances})
	}
	for i, m := range history.MatchAll(k.list, k.test, found) {
		findings[i].Known = m.Bug
		findings[i].Excess = m.Excess
		findings[i].Tolerated = m.Passes()
	}
}

// sign sets the signature of a finding. A known bug gives it a narrower one, if its precondition holds.
func (k knownBugs) sign(checker string, f *Finding) {
	prefix := checker + "/" + prose.Slug(f.Anomaly.Name) + "/"
	f.Signature = strings.TrimSuffix(prefix+f.Variant, "/")
	for _, b := range k.list {
		hasSymptom := b.Symptom != "" && (f.HasSignature(b.Symptom) || history.IsVariant(f.Signature, b.Symptom))
		if hasSymptom && f.Circumstances.Meets(b.When) {
			f.Signature = b.Signatures[0]
			f.Variant = strings.TrimPrefix(f.Signature, prefix)
			f.Formerly = nil
		}
	}
}

// HasSignature reports whether a signature is that of the finding, or was in an earlier release.
func (f Finding) HasSignature(name string) bool { return f.names().Has(name) }

func (f Finding) names() history.Signatures {
	return history.Signatures{Current: f.Signature, Former: f.Formerly}
}

func (k knownBugs) circumstancesOf(f Finding, tally *Tally) history.Circumstances {
	notes := k.history.Notes()
	c := history.Circumstances{Times: 1 + f.Repeats, Faults: len(notes.Faults), Length: k.history.End()}
	if tally != nil {
		c.Items = tally.total()
	}

	all := append([]occurrence{f.occurrence()}, f.others...)
	for _, o := range all {
		c.At = append(c.At, o.at)
		lostAlarms := func(g history.Observed[history.Gap]) bool {
			return g.What.In == history.GapInAlarms && g.Node == o.node
		}
		if f.Anomaly.Name == Panic && slices.ContainsFunc(notes.Gaps, lostAlarms) {
			c.Times = 0
		}
	}

	if f.Precondition != "" {
		c.Preconditions = append(c.Preconditions, f.Precondition)
	}
	for _, p := range k.preconditions {
		unmet := func(o occurrence) bool { return !k.excuses.Meets(p, o.node, o.at) }
		if p != f.Precondition && len(f.others) == f.Repeats && !slices.ContainsFunc(all, unmet) {
			c.Preconditions = append(c.Preconditions, p)
		}
	}
	return c
}

// tolerating moves an item from the checked ones to the excused ones for each tolerated violation.
func (t Tally) tolerating(tolerated []Finding) Tally {
	if len(tolerated) == 0 {
		return t
	}
	excused := map[string]int{}
	maps.Copy(excused, t.Excused)
	for _, f := range tolerated {
		excused[excuse.KnownBug.Name] += 1 + f.Repeats
		t.Checked = max(0, t.Checked-1-f.Repeats)
	}
	t.Excused = excused
	return t
}
