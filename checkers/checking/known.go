package checking

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/sunder-dev/sunder/checkers/internal/excuse"
	"github.com/sunder-dev/sunder/checkers/internal/prose"
	_ "github.com/sunder-dev/sunder/checkers/precondition" // it adds rules to package excuse
	"github.com/sunder-dev/sunder/harness/history"
)

// knownBugs decides which known bug a finding is, and whether that is tolerated.
type knownBugs struct {
	options Options
	// bugs are the findings that the user accepts now, and then those that the run recorded.
	bugs []history.KnownBug
	// avoided are the bugs that the run avoided provoking, and that only their symptom could identify.
	avoided []history.KnownBug
	excuses *excuse.Ledger
}

func (o Options) knownBugs(h *history.History) knownBugs {
	t, _ := h.Test()
	known := knownBugs{options: o, excuses: excuse.For(h)}
	for _, b := range slices.Concat(o.Accepted, t.KnownBugs) {
		affected := true // the run has recorded only those of the target's bugs that it has
		if b.Ref == "" {
			b, affected = b.For(t)
		}
		switch {
		case !affected:
		case b.Avoided == "":
			known.bugs = append(known.bugs, b)
		case !b.Identifiable():
			known.avoided = append(known.avoided, b)
		}
	}
	return known
}

// Tolerates reports whether a finding of the named checker matches a known bug that does not affect the verdict.
func (o Options) Tolerates(h *history.History, checker string, f Finding) bool {
	known := o.knownBugs(h)
	known.identify(checker, &f)
	return known.tolerates(f.Known)
}

func (k knownBugs) tolerates(b *history.KnownBug) bool {
	return excuse.Tolerates(b, k.options.FailOnKnownBugs) && !slices.Contains(k.options.FailOnBugs, b.Name())
}

// identify sets the signature of a finding, and the first known bug that has it and whose precondition holds.
func (k knownBugs) identify(checker string, f *Finding) {
	prefix := checker + "/" + prose.Slug(f.Anomaly.Name) + "/"
	f.Signature = strings.TrimSuffix(prefix+f.Variant, "/")
	for _, b := range k.bugs {
		if b.Symptom != "" && f.hasSymptom(b.Symptom) && k.holds(b.When, *f) {
			f.Signature = b.Signatures[0]
			f.Variant = strings.TrimPrefix(f.Signature, prefix)
			f.Formerly = nil
		}
	}

	formerlyTolerated := f.names().FormerlyListed(func(former string) bool {
		return slices.ContainsFunc(k.bugs, func(b history.KnownBug) bool {
			return k.tolerates(&b) && b.Causes(former) && k.holds(b.When, *f)
		})
	})
	for i, b := range k.bugs {
		formerly := slices.ContainsFunc(f.Formerly, b.Causes) && (formerlyTolerated || !k.tolerates(&b))
		if (b.Causes(f.Signature) || formerly) && k.holds(b.When, *f) {
			f.Known = &k.bugs[i]
			return
		}
	}

	// A run leaves out only the usual trigger of a bug. Other faults can have the same effect.
	if i := slices.IndexFunc(k.avoided, func(b history.KnownBug) bool { return b.Causes(f.Signature) }); i >= 0 {
		f.Known = &k.avoided[i]
	}
}

// HasSignature reports whether a signature is that of the finding, or was in an earlier release.
func (f Finding) HasSignature(name string) bool { return f.names().Has(name) }

func (f Finding) names() history.Signatures {
	return history.Signatures{Current: f.Signature, Former: f.Formerly}
}

// hasSymptom reports whether the finding has a signature, or a variant of it.
func (f Finding) hasSymptom(name string) bool {
	return f.HasSignature(name) || history.IsVariant(f.Signature, name)
}

// holds reports whether a finding and each of its repeats meet a precondition.
func (k knownBugs) holds(p history.Precondition, f Finding) bool {
	if p == "" || p == f.Precondition {
		return true
	}
	unmet := func(o occurrence) bool { return !k.excuses.Meets(p, o.node, o.at) }
	return len(f.others) == f.Repeats && !unmet(f.occurrence()) && !slices.ContainsFunc(f.others, unmet)
}

// excess says which tolerated bug a checker has found more often than the bug's bounds allow, or returns "".
func excess(h *history.History, tolerated []Finding, tally *Tally) string {
	byBug := map[*history.KnownBug][]Finding{}
	for _, f := range tolerated {
		byBug[f.Known] = append(byBug[f.Known], f)
	}
	for _, f := range tolerated {
		if why := exceeded(h, f.Known, byBug[f.Known], tally); why != "" {
			return prose.Printable(f.Known.String()) + " " + why
		}
	}
	return ""
}

// exceeded says how the findings of a bug exceed its bounds, or returns "".
func exceeded(h *history.History, b *history.KnownBug, findings []Finding, tally *Tally) string {
	const tooMany = "showed %s in %s, but at most %d are tolerated; another bug may hide behind it"
	items := *cmp.Or(tally, &Tally{Unit: "item"})
	faults := len(h.Notes().Faults)
	maxTimes, timesErr := b.AtMost.Limit(items.total(), h.End())
	maxEpisodes, episodesErr := b.AtMostEpisodes.Limit(faults, h.End())
	if err := cmp.Or(timesErr, episodesErr); err != nil {
		return fmt.Sprintf("has a bound that cannot be read: %v", err)
	}
	if b.Ref != "" && tally != nil { // as with any excuse; what users accept has only their own bounds
		maxTimes = min(maxTimes, items.total()/2)
	}

	times := 0
	for _, f := range findings {
		times += 1 + f.Repeats
		if b.AtMost != "" && f.Anomaly.Name == Panic && sampled(h, f) {
			return "has a bound, but its node logged too many alarms to count them"
		}
	}
	switch episodes := Episodes(findings); {
	case times > maxTimes:
		return fmt.Sprintf(tooMany, prose.Count(times, "time"), prose.Count(items.total(), items.Unit), maxTimes)
	case episodes > maxEpisodes:
		return fmt.Sprintf(tooMany, prose.Count(episodes, "episode"), prose.Count(faults, "fault"), maxEpisodes)
	}
	return ""
}

// sampled reports whether the history lacks some alarms of a node that has a finding.
func sampled(h *history.History, f Finding) bool {
	all := append([]occurrence{f.occurrence()}, f.others...)
	return slices.ContainsFunc(h.Notes().Gaps, func(g history.Observed[history.Gap]) bool {
		ofNode := func(o occurrence) bool { return o.node == g.Node }
		return g.What.In == history.GapInAlarms && slices.ContainsFunc(all, ofNode)
	})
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
