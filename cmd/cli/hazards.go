package cli

import (
	"slices"
	"strings"

	"github.com/sunder-dev/sunder/harness/history"
)

// hazardsOf returns the dangerous settings that a test's target declares, and that its servers have from a
// configuration file or from --target-flag.
func (c Catalogue) hazardsOf(t history.Test) []history.Hazard {
	given := strings.Split(t.Options["target-flag"], ",")
	for _, s := range t.Settings {
		given = append(given, s.Name+"="+s.Value)
	}
	target, _, _ := strings.Cut(t.Target, "@")
	return slices.DeleteFunc(slices.Clone(c.Targets[target].Hazards), func(h history.Hazard) bool {
		return !slices.ContainsFunc(given, func(pair string) bool { return strings.EqualFold(pair, h.Setting+"="+h.Value) })
	})
}
