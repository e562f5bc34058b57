package cmdline

import (
	"fmt"
	"slices"
	"strings"
)

// NeedsValue reports whether a flag of a run says what to test or to require. If such a flag were empty, as from an
// unset variable, the run could pass without that.
func NeedsValue(flag string) bool {
	return slices.Contains([]string{
		"attach", "bug", "consistency-model", "expect", "hosts", "image", "program", "schedule", "server-config", "source",
		"threshold",
	}, flag)
}

// CheckValue returns an error if a flag that [NeedsValue] was given without one.
func CheckValue(flag, value string) error {
	if NeedsValue(flag) && strings.TrimSpace(value) == "" {
		return fmt.Errorf("--%s is empty; give it a value, or leave it out", flag)
	}
	return nil
}
