package checkers

import (
	"fmt"
	"slices"

	"github.com/sunder-dev/sunder/checkers/checking"
	"github.com/sunder-dev/sunder/checkers/internal/prose"
	"github.com/sunder-dev/sunder/harness/history"
)

// KnownBugs describes the known bugs that a run found, tolerated, avoided or no longer has, in one sentence each.
func KnownBugs(h *history.History, results []checking.Result) (sentences []string) {
	add := func(format string, bug fmt.Stringer, more string) {
		if s := prose.Printable(fmt.Sprintf(format, bug) + more); !slices.Contains(sentences, s) {
			sentences = append(sentences, s)
		}
	}
	t, _ := h.Test()
	var shown []checking.Finding
	var right []string
	for _, r := range results {
		for _, f := range r.Findings {
			for _, b := range matching(f, t.KnownBugs) {
				link := prose.IfSet("; see %s", b.Link)
				if b.Identifiable() {
					add("this matches %s", b, prose.IfSet(": upgrade to %s or later", b.FixedIn)+link)
					continue
				}
				add("this has the same symptom as %s, but may have another cause", b,
					prose.IfSet(": upgrade to %s or later to rule that bug out", b.FixedIn)+link)
			}
		}
		for _, f := range r.Tolerated {
			add("tolerated %s", f.Known, assumption(f.Known))
		}
		shown = slices.Concat(shown, r.Findings, r.Tolerated)
		right = append(right, r.AnsweredRightly...)
	}

	for _, b := range t.KnownBugs {
		found := slices.ContainsFunc(shown, func(f checking.Finding) bool { return b.Causes(f.Signature) })
		switch {
		case b.Avoided != "":
			add("avoided %s", b, prose.IfSet(", a bug of the library %s", b.Library)+assumption(&b))
		case b.Ref != "" && !found && slices.ContainsFunc(right, b.Causes):
			add("%s seems to be fixed: the server answered such requests rightly", b,
				prose.IfSet("; --known-bugs fail:%s reports its return", b.ID))
		}
	}
	return sentences
}

// matching returns the known bug of a finding, and the target's others that share its signature. Former signatures are
// broader, so they count only if that bug was found by one.
func matching(f checking.Finding, listed []history.KnownBug) []history.KnownBug {
	if f.Known == nil {
		return nil
	}
	all := []history.KnownBug{*f.Known}
	for _, b := range listed {
		candidate := b.Ref != "" && b.Avoided == "" && (b.When == "" || b.When == f.Precondition)
		formerly := !f.Known.Causes(f.Signature) && slices.ContainsFunc(b.Signatures, f.HasSignature)
		if candidate && (b.Causes(f.Signature) || formerly) {
			all = append(all, b)
		}
	}
	return all
}

// assumption returns a clause for a bug that has not been seen in the run's release. The bug may be nil.
func assumption(b *history.KnownBug) string {
	if b == nil || b.AssumedIn == "" {
		return ""
	}
	return fmt.Sprintf(", which was last seen in %s%s and may be fixed in %s",
		prose.IfSet("%s ", b.Library), b.LastSeen, b.AssumedIn)
}
