package targetset

import (
	"slices"
	"strings"

	"github.com/sunder-dev/sunder/checkers"
	"github.com/sunder-dev/sunder/checkers/checking"
	"github.com/sunder-dev/sunder/harness/target"
)

// UnrelatedTo returns the checkers whose violations none of the named bugs can cause.
func (s Set) UnrelatedTo(bugs []string, all checkers.Registry) []string {
	if len(bugs) == 0 {
		return nil
	}
	// Any bug may show in the answers to clients, whichever checker the workload has for them.
	unrelated := slices.DeleteFunc(all.Names(), func(name string) bool {
		facts := all[name].Facts
		return !facts.Internal && facts.Subject != checking.Recovery
	})
	for _, b := range s.Bugs() {
		if slices.Contains(bugs, b.Name) {
			unrelated = slices.DeleteFunc(unrelated, func(name string) bool {
				return canCause(b.Bug, all[name].Facts.Subject, all)
			})
		}
	}
	return unrelated
}

// Finders returns the checkers that are expected to find a bug.
func Finders(b target.Bug) []string { return strings.Split(b.Property, " or ") }

// canCause reports whether a bug can lead to a violation that a checker of the nodes finds. [target.Bug.Property]
// names only the checkers that usually see a bug first, so the consequences of their violations count too.
func canCause(b target.Bug, subject checking.Subject, all checkers.Registry) bool {
	seenBy := func(subjects ...checking.Subject) bool {
		return slices.ContainsFunc(Finders(b), func(name string) bool {
			name, _, _ = strings.Cut(name, ":")
			return slices.Contains(subjects, all[name].Facts.Subject)
		})
	}
	// A node with wrong persistent state or a wrong list of members can break any property.
	if b.Property == "" || b.Layer == "log" || b.Layer == "members" || seenBy(subject) {
		return true
	}
	foreign := len(b.Edits) > 0 // sunder does not know which invariants of another program an edit breaks
	corrupts := seenBy(checking.EqualReplicas, checking.CleanLogs)
	switch subject {
	case checking.EqualReplicas, checking.CleanLogs:
		return foreign || corrupts || seenBy(checking.OneLeaderPerTerm)
	case checking.RaftRules: // these layers only consume the replicated log
		return !slices.Contains([]string{"store", "watch", "api"}, b.Layer)
	case checking.Recovery:
		return corrupts
	case checking.OneLeaderPerTerm:
		return foreign && corrupts
	case checking.MonotonicTerms:
		return false
	default: // nothing is known that rules it out
		return true
	}
}
