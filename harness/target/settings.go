package target

import (
	"errors"

	"github.com/sunder-dev/sunder/harness/history"
)

// SettingsReporter is a target whose members may run from a user's configuration file.
type SettingsReporter interface {
	// Settings returns the effective settings, without secrets. It is nil if there is no such file.
	Settings() []history.Setting
}

// RejectionParser is a target that recognizes when a server refuses to start because of the user's settings.
type RejectionParser interface {
	// ParseRejection returns the server's reason, if a line of its output has one.
	ParseRejection(line []byte) (reason string, ok bool)
}

// ErrRejected is wrapped by the error of a launch in which a server exited after such a line, and by that of a
// target file that cannot interpret an answer. That is a mistake in the input, and not a failure of the harness.
var ErrRejected = errors.New("the server rejects your settings")

// HazardReporter is a target that finds its dangerous settings itself, including defaults and combinations. For other
// targets, the command line looks for those of [Entry].Hazards.
type HazardReporter interface {
	// Hazards returns the settings that endanger a cluster of this many nodes.
	Hazards(nodes int) []history.Hazard
}

// Warner is a target that can run as requested, although its vendor does not support that.
type Warner interface{ Warnings() []string }
