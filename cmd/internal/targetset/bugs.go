package targetset

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/sunder-dev/sunder/cmd/internal/suggest"
	"github.com/sunder-dev/sunder/harness/target"
)

// Bug is a bug that can be planted, with the name of its target.
type Bug struct {
	target.Bug
	Target string
}

// Command returns the bug's reproduction command.
func (b Bug) Command() string { return "sunder run " + strings.Join(b.Args(), " ") }

// Args returns the arguments of [Bug.Command].
func (b Bug) Args() []string {
	args := []string{"--target", b.Target, "--bug", b.Name}
	if b.ReproduceWith != "" { // the command specifies everything that matters
		args = append(args, "--profile", "fixed")
	}
	return append(args, strings.Fields(b.ReproduceWith)...)
}

// Bugs returns all bugs that can be planted, with the targets that have them, sorted by name.
func (s Set) Bugs() (all []Bug) {
	for _, name := range slices.Sorted(maps.Keys(s.Entries)) {
		for _, b := range s.Entries[name].Bugs {
			all = append(all, Bug{b, name})
		}
	}
	slices.SortStableFunc(all, func(a, b Bug) int { return strings.Compare(a.Name, b.Name) })
	return all
}

// UnknownBug returns an error that suggests a remedy if a target lacks one of the named bugs.
func (s Set) UnknownBug(target string, bugs []string) error {
	owners := map[string]string{}
	var own []string
	for _, b := range s.Bugs() {
		owners[b.Name] = b.Target
		if b.Target == target {
			own = append(own, b.Name)
		}
	}
	for _, name := range bugs {
		switch other := owners[name]; {
		case slices.Contains(own, name):
		case other != "":
			return fmt.Errorf("bug %s belongs to target %s, not to %s; use --target %[2]s", name, other, target)
		default:
			return fmt.Errorf("unknown bug %q%s", name,
				cmp.Or(suggest.DidYouMean(name, own), "; 'sunder list bugs --target "+target+"' shows the names"))
		}
	}
	return nil
}

// Reproducible returns the bugs that have a reproduction command.
func (s Set) Reproducible() []Bug {
	return slices.DeleteFunc(s.Bugs(), func(b Bug) bool { return b.ReproduceWith == "" })
}

// ReproCommand returns the reproduction command of a single planted bug, or "".
func (s Set) ReproCommand(bugs []string) string {
	for _, b := range s.Bugs() {
		if slices.Equal(bugs, []string{b.Name}) && b.ReproduceWith != "" {
			return b.Command()
		}
	}
	return ""
}
