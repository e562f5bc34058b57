package checkers

import (
	"fmt"
	"slices"

	"github.com/sunder-dev/sunder/checkers/checking"
	"github.com/sunder-dev/sunder/checkers/internal/prose"
	"github.com/sunder-dev/sunder/harness/history"
)

// KnownBugs describes the known bugs that a run found, tolerated or avoided, in one sentence each.
func KnownBugs(h *history.History, results []checking.Result) (sentences []string) {
	add := func(format string, bug fmt.Stringer, more string) {
		if s := prose.Printable(fmt.Sprintf(format, bug) + more); !slices.Contains(sentences, s) {
			sentences = append(sentences, s)
		}
	}
	t, _ := h.Test()
	for _, r := range results {
		for _, f := range r.Findings {
			if f.Known == nil {
				continue
			}
			for _, b := range append([]history.KnownBug{*f.Known}, t.KnownBugs...) { // several may share a signature
				if b.Avoided == "" && b.Causes(f.Signature) {
					add("this matches %s", b, prose.IfSet(": upgrade to %s or later", b.FixedIn))
				}
			}
		}
		for _, f := range r.Tolerated {
			add("tolerated %s", f.Known, "")
		}
	}
	for _, b := range t.KnownBugs {
		if b.Avoided != "" {
			add("avoided %s", b, "")
		}
	}
	return sentences
}
