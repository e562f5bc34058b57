package targetset

import (
	"slices"
	"strings"

	"github.com/sunder-dev/sunder/harness/history"
)

// HazardsOf returns the dangerous settings that a test's target declares, and that its servers have from a
// configuration file or from --target-flag.
func (s Set) HazardsOf(t history.Test) []history.Hazard {
	given := strings.Split(t.Options["target-flag"], ",")
	for _, setting := range t.Settings {
		given = append(given, setting.Name+"="+setting.Value)
	}
	target, _, _ := strings.Cut(t.Target, "@")
	return slices.DeleteFunc(slices.Clone(s.Entries[target].Hazards), func(h history.Hazard) bool {
		return !slices.ContainsFunc(given, func(pair string) bool { return strings.EqualFold(pair, h.Setting+"="+h.Value) })
	})
}
