package targetset

import (
	"slices"
	"strings"

	"github.com/sunder-dev/sunder/harness/target"
)

// UnrelatedTo returns the checkers whose violations none of the named bugs can cause.
func (s Set) UnrelatedTo(bugs []string) []string {
	if len(bugs) == 0 {
		return nil
	}
	// Any bug may show in the answers to clients, whichever checker the workload has for them.
	unrelated := []string{"leader", "monotonic", "state", "log", "recovery", "wire", "stored"}
	for _, b := range s.Bugs() {
		if slices.Contains(bugs, b.Name) {
			unrelated = slices.DeleteFunc(unrelated, func(checker string) bool { return canCause(b.Bug, checker) })
		}
	}
	return unrelated
}

// Finders returns the checkers that are expected to find a bug.
func Finders(b target.Bug) []string { return strings.Split(b.Property, " or ") }

// canCause reports whether a bug can lead to a violation that a checker of the nodes finds. [target.Bug.Property]
// names only the checkers that usually see a bug first, so the consequences of their violations count too.
func canCause(b target.Bug, checker string) bool {
	seenBy := func(checkers ...string) bool {
		return slices.ContainsFunc(Finders(b), func(name string) bool {
			name, _, _ = strings.Cut(name, ":")
			return slices.Contains(checkers, name)
		})
	}
	// A node with wrong persistent state or a wrong list of members can break any property.
	if b.Property == "" || b.Layer == "log" || b.Layer == "members" || seenBy(checker) {
		return true
	}
	foreign := len(b.Edits) > 0 // sunder does not know which invariants of another program an edit breaks
	switch checker {
	case "state", "log":
		return foreign || seenBy("leader", "state", "log")
	case "wire", "stored": // these layers only consume the replicated log
		return !slices.Contains([]string{"store", "watch", "api"}, b.Layer)
	case "recovery":
		return seenBy("state", "log")
	case "leader":
		return foreign && seenBy("state", "log")
	}
	return false
}
