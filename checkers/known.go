package checkers

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/sunder-dev/sunder/checkers/checking"
	"github.com/sunder-dev/sunder/checkers/internal/prose"
	"github.com/sunder-dev/sunder/harness/history"
)

// KnownBugsOf says which known bugs a finding is, or may be, in one sentence each.
func KnownBugsOf(h *history.History, f checking.Finding) (sentences []string) {
	add := func(format string, args ...any) {
		if s := prose.Printable(fmt.Sprintf(format, args...)); !slices.Contains(sentences, s) {
			sentences = append(sentences, s)
		}
	}
	switch b := f.Known; {
	case b == nil:
		return nil
	case f.Tolerated && b.Ref == "":
		add("%s, which you have accepted: %s%s%s", f.Signature, prose.IfSet("%s, ", b.ID), b.About,
			prose.IfSet("; it is still there in %s", b.AssumedIn))
		return sentences
	case f.Tolerated && b.SpoiledFrom > 0:
		add("%s, which counts as a consequence of %s: it came after the run had provoked that bug", f.Signature, b.Name())
		return sentences
	case f.Tolerated:
		add("%s; upstream %s (%s%s)", b.About, upstreamState(*b), b.Name(), prose.IfSet(", in %s", b.Library))
		return sentences
	case f.Excess != "":
		add("this matches %s, but %s, so another bug may hide behind it", b, f.Excess)
		return sentences
	}

	t, _ := h.Test()
	for _, b := range matching(f, t.KnownBugs) {
		link := prose.IfSet("; see %s", b.Link)
		switch {
		case b.Settled && len(b.Fixed) == 0:
			add("this is back, although your file of findings has settled it: %s", b.About)
		case b.Identifiable():
			add("this matches %s%s%s", b, prose.IfSet(": upgrade to %s or later", b.FixedIn), link)
		default:
			add("this has the same symptom as %s, but may have another cause%s%s", b,
				prose.IfSet(": upgrade to %s or later to rule that bug out", b.FixedIn), link)
		}
	}
	return sentences
}

func upstreamState(b history.KnownBug) string {
	switch {
	case b.FixedIn != "":
		return "has fixed this bug in " + b.FixedIn
	case b.AssumedIn != "":
		return "still has this bug in " + b.AssumedIn
	}
	return "has this bug"
}

// matching returns the known bug of a finding, and the target's others that share its signature. Former signatures are
// broader, so they count only if that bug was found by one.
func matching(f checking.Finding, listed []history.KnownBug) []history.KnownBug {
	all := []history.KnownBug{*f.Known}
	for _, b := range listed {
		candidate := b.Ref != "" && b.Avoided == "" && f.Circumstances.Meets(b.When)
		formerly := !f.Known.Causes(f.Signature) && slices.ContainsFunc(b.Signatures, f.HasSignature)
		if candidate && (b.Causes(f.Signature) || formerly) {
			all = append(all, b)
		}
	}
	return all
}

// Unprovoked describes the bugs that the server is known to have, and whose triggers the run left out. The worst comes
// first.
func Unprovoked(h *history.History) (bugs []string) {
	t, _ := h.Test()
	worstFirst := func(a, b history.KnownBug) int { return cmp.Compare(b.Harm, a.Harm) }
	for _, b := range slices.SortedStableFunc(slices.Values(t.KnownBugs), worstFirst) {
		text := prose.Printable(fmt.Sprintf("%s (%s)", b.About, b.Name()))
		if b.Avoided != "" && !slices.Contains(bugs, text) {
			bugs = append(bugs, text)
		}
	}
	return bugs
}

// SeemFixed has a sentence for each known bug that did not show, although the run sent the requests that show it.
func SeemFixed(h *history.History, results []checking.Result) (sentences []string) {
	var shown []checking.Finding
	var right []string
	for _, r := range results {
		shown = slices.Concat(shown, r.Findings, r.Tolerated)
		right = append(right, r.AnsweredRightly...)
	}

	t, _ := h.Test()
	for _, b := range t.KnownBugs {
		found := slices.ContainsFunc(shown, func(f checking.Finding) bool { return b.Causes(f.Signature) })
		if b.Ref != "" && b.Avoided == "" && !found && slices.ContainsFunc(right, b.Causes) {
			sentences = append(sentences, prose.Printable(fmt.Sprintf(
				"%s seems to be fixed: the server answered such requests rightly%s", b,
				prose.IfSet("; --known-bugs fail:%s reports its return", b.ID))))
		}
	}
	return sentences
}
