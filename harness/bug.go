package harness

import (
	"fmt"
	"slices"
	"strings"

	"github.com/sunder-dev/sunder/harness/programs"
)

// Bug is a mistake that can be planted in a target, and how it is found.
type Bug struct {
	Name  string
	Layer string // "core", "log", "api": the part of the target that has it
	// Source is the paper's section or the issue that it is after.
	Source string
	About  string
	// Property is the checker that sees it, or several: "linear", "leader or linear". With Layer, it decides
	// which violations count as finding the bug; docs/scoring.md has the rules.
	Property string
	// Hunt contains the flags, in addition to --bug, of a run that is designed to find the bug within about a minute.
	// If it is empty, there is no such run, and the default run is expected to find the bug.
	Hunt string
	// HeldOut says that this bug is ignored when default settings are chosen. How often runs with default settings
	// find such bugs shows how well these settings work for unknown bugs.
	HeldOut bool
	// NotByDefault says that the faults of a default run cannot show the bug: only tests of the target's core do, or its
	// Hunt. Scores leave it out unless it is named.
	NotByDefault bool
	// Breaks lists the properties of the protocol that a simulation of the target may find violated because of the
	// bug. One violated property is enough to show the bug. Breaks is nil if only clients can observe the bug.
	Breaks []string
	// Edits plant the bug in the source of a program that is not part of sunder. The changed code has an effect only
	// if the switch with the bug's name is on. Edits is nil if the bug is in sunder's own code.
	Edits []programs.Edit
}

// BugsEdition names the edition of a server that is built with all bugs that can be planted in it, as in
// "v3.6.16+bugs". Each bug is inactive until a run switches it on.
const BugsEdition = "bugs"

// Built returns the version of the program that a run with the given bugs uses. This is the "+bugs" edition of
// version if there are bugs to plant and the program is built from source, and version itself otherwise.
func (e TargetEntry) Built(version string, bugs []string) string {
	edition := "+" + BugsEdition
	if len(bugs) == 0 || e.Recipe == nil || strings.HasSuffix(version, edition) {
		return version
	}
	return version + edition
}

// Source says how a version is built from source, "v3.6.16" or, with all bugs that can be planted, "v3.6.16+bugs". The
// target must have a Recipe.
func (e TargetEntry) Source(version string) programs.Recipe {
	plain, buggy := strings.CutSuffix(version, "+"+BugsEdition)
	if !buggy || len(e.Bugs) == 0 {
		return e.Recipe(version)
	}
	r := e.Recipe(plain)
	r.Edition = BugsEdition
	for _, b := range e.Bugs {
		r.Edits = append(r.Edits, b.Edits...)
	}
	return r
}

// SwitchOn returns the environment of members that have the named ones of some bugs, which are planted by edits.
func SwitchOn(bugs []Bug, names []string) (env []string, err error) {
	for _, name := range names {
		if !slices.ContainsFunc(bugs, func(b Bug) bool { return b.Name == name }) {
			return nil, fmt.Errorf("it has no bug %q; 'sunder list bugs' shows those that can be planted", name)
		}
	}
	if len(names) == 0 {
		return nil, nil
	}
	return []string{programs.SwitchEnv + "=" + strings.Join(names, ",")}, nil
}
