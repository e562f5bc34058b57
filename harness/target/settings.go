package target

import "github.com/sunder-dev/sunder/harness/history"

// SettingsReporter is a target whose members may run from a user's configuration file.
type SettingsReporter interface {
	// Settings returns the effective settings, without secrets. It is nil if there is no such file.
	Settings() []history.Setting
}

// HazardReporter is a target that finds its dangerous settings itself, including defaults and combinations. For other
// targets, the command line looks for those of [Entry].Hazards.
type HazardReporter interface {
	// Hazards returns the settings that endanger a cluster of this many nodes.
	Hazards(nodes int) []history.Hazard
}

// Warner is a target that can run as requested, although its vendor does not support that.
type Warner interface{ Warnings() []string }
