package described

import (
	"github.com/sunder-dev/sunder/harness/programs"
	"github.com/sunder-dev/sunder/harness/target"
	"github.com/sunder-dev/sunder/targets/internal/libraries"
)

// UpstreamBugs implements [target.UpstreamBugLister] with the bugs of the consensus library in the members' program. A
// fork or a local copy of the library has none, because its author may be testing a fix.
func (t *Target) UpstreamBugs() ([]target.UpstreamBug, []string) {
	version := t.ReleaseOf(libraries.HashicorpRaft)
	if version == "" {
		return nil, nil
	}
	return libraries.HashicorpRaftBugs, []string{version}
}

// ReleaseOf returns the version of a module in the members' program, or "" if the program is not known to contain one.
func (t *Target) ReleaseOf(module string) string { return t.description.releaseOf(module) }

func (d *Description) releaseOf(module string) string {
	var versions map[string]string
	switch {
	case d.checkout != nil:
		versions, _ = d.checkout.Libraries() // the build reports the error
	case d.Image == "": // otherwise the program is not on this machine
		versions, _ = programs.Libraries(d.Program) // it need not be a Go program
	}
	return versions[module]
}
