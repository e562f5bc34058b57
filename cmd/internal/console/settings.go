package console

import (
	"slices"
	"strings"

	"github.com/sunder-dev/sunder/harness/history"
)

// Settings prints what became of the settings in a user's configuration file. The values that sunder chose are printed
// only if verbose is set.
func (p Printer) Settings(settings []history.Setting, verbose bool) {
	for _, group := range []struct{ source, title string }{
		{history.FromFile, "From your file: "}, {history.FromSunder, "Set by sunder: "}, {history.Removed, "Left out: "},
	} {
		var reasons []string
		words := map[string][]string{} // by reason
		for _, s := range settings {
			if s.Source != group.source {
				continue
			}
			word := s.Name
			if s.Value != "" && (verbose || s.Source == history.FromFile) {
				word += "=" + s.Value
			}
			if !slices.Contains(reasons, s.Reason) {
				reasons = append(reasons, s.Reason)
			}
			words[s.Reason] = append(words[s.Reason], word)
		}

		var parts []string
		for _, reason := range reasons {
			part := strings.Join(words[reason], ", ")
			if reason != "" {
				part += " (" + reason + ")"
			}
			parts = append(parts, part)
		}
		if parts != nil {
			p.Item(group.title, OneLine(strings.Join(parts, "; ")))
		}
	}
}

// UnverifiedSettings names the settings that only the servers can judge.
func (p Printer) UnverifiedSettings(settings []history.Setting) {
	var names []string
	for _, s := range settings {
		if s.Unverified {
			names = append(names, s.Name)
		}
	}
	if names != nil {
		p.Item("Only a run can tell whether the servers accept: ", OneLine(strings.Join(names, ", ")))
	}
}
