package cmdline

import (
	"fmt"
	"slices"
	"strings"
)

// NeedsValue reports whether a flag of a run names the server or the input to test. If such a flag were empty, as from
// an unset variable, the run would pass after testing something else.
func NeedsValue(flag string) bool {
	return slices.Contains([]string{"image", "program", "schedule", "server-config"}, flag)
}

// CheckValue returns an error if a flag that [NeedsValue] was given without one.
func CheckValue(flag, value string) error {
	if NeedsValue(flag) && strings.TrimSpace(value) == "" {
		return fmt.Errorf("--%s is empty; give it a value, or leave it out", flag)
	}
	return nil
}
