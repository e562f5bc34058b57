package target

import (
	"fmt"
	"slices"
	"strings"

	"github.com/sunder-dev/sunder/harness/programs"
)

// Bug describes a bug that can be planted in a target, and how a run finds it.
type Bug struct {
	Name  string
	Layer string // the affected part of the target: "core", "log" or "api"
	// Source is the section of a paper, or the upstream issue, that the bug is modelled on.
	Source string
	About  string
	// Property names the checkers that detect the bug: "linear", "leader or linear". With Layer, it decides which
	// violations count as finding the bug; cmd/internal/targetset has the rules.
	Property string
	// ReproduceWith is the reproduction command: the flags, in addition to --bug, of a run that should find the bug within
	// about a minute. If it is empty, the default run is expected to find the bug.
	ReproduceWith string
	// HeldOut says that the defaults were not tuned on this bug. Such bugs show how well the defaults work on unknown
	// bugs.
	HeldOut bool
	// NotByDefault says that a default run is not expected to find the bug. Only its ReproduceWith or tests of the
	// target's core do, or, if it has Edits and no ReproduceWith, no run is known to find it reliably. Scores leave it out
	// unless it is asked for.
	NotByDefault bool
	// Breaks lists the properties of the protocol that a simulation of the target may find violated because of the
	// bug. One violated property is enough to show the bug. Breaks is nil if only clients can observe the bug.
	Breaks []string
	// Edits plant the bug in the source of a program that is not part of sunder. The changed code has an effect only
	// if the switch with the bug's name is on, and a run records when it first has one; see [programs.SwitchEnv]. Edits
	// is nil if the bug is in sunder's own code.
	Edits []programs.Edit
}

// BugsEdition names the edition of a server that is built with all bugs that can be planted in it, as in
// "v3.6.16+bugs". Each bug is inactive until a run switches it on.
const BugsEdition = "bugs"

// SwitchOn returns the environment variables that activate the named bugs in a server's "+bugs" edition.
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
