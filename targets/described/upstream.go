package described

import (
	"github.com/sunder-dev/sunder/harness/programs"
	"github.com/sunder-dev/sunder/harness/target"
	"github.com/sunder-dev/sunder/targets/internal/libraries"
)

// UpstreamBugs implements [target.UpstreamBugLister] with the bugs of the consensus library in the members' program. A
// fork or a local copy of the library has none, because its author may be testing a fix. If the program
// cannot be read, the field raft names the library.
func (t *Target) UpstreamBugs() ([]target.UpstreamBug, []string) {
	versions, readable := t.description.releases()
	version := versions[libraries.HashicorpRaft]
	named := t.description.Raft != nil && t.description.library == target.HashicorpRaft
	if version == "" && (readable || !named) {
		return nil, nil
	}
	return libraries.HashicorpRaftBugs, []string{version}
}

// ReleaseOf returns the version of a module in the members' program, or "" if the program is not known to contain one.
func (t *Target) ReleaseOf(module string) string { return t.description.releaseOf(module) }

func (d *Description) releaseOf(module string) string {
	versions, _ := d.releases()
	return versions[module]
}

// releases returns the versions of the modules in the members' program, if that can be read.
func (d *Description) releases() (versions map[string]string, readable bool) {
	var err error
	switch {
	case d.checkout != nil:
		versions, err = d.checkout.Libraries() // the build reports the error
	case d.Image != "": // the program is not on this machine
		return nil, false
	default:
		versions, err = programs.Libraries(d.Program) // it need not be a Go program
	}
	return versions, err == nil
}
