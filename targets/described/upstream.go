package described

import (
	"cmp"
	"debug/buildinfo"

	"github.com/sunder-dev/sunder/harness/target"
	"github.com/sunder-dev/sunder/targets/internal/libraries"
)

// UpstreamBugs implements [target.UpstreamBugLister] with the bugs of the consensus library in the members' program. A
// fork or a local copy of the library has none, because its author may be testing a fix.
func (t *Target) UpstreamBugs() ([]target.UpstreamBug, []string) {
	version := t.description.releaseOf(libraries.HashicorpRaft)
	if version == "" {
		return nil, nil
	}
	return libraries.HashicorpRaftBugs, []string{version}
}

// releaseOf returns the version of a module in the members' program, or "" if the program is not known to contain one.
func (d *Description) releaseOf(module string) string {
	if d.checkout != nil {
		versions, _ := d.checkout.Libraries() // the build reports the error
		return versions[module]
	}
	if d.Image != "" { // the program is not on this machine
		return ""
	}
	info, err := buildinfo.ReadFile(d.Program)
	if err != nil { // it is not a Go program
		return ""
	}
	for _, m := range info.Deps {
		if used := cmp.Or(m.Replace, m); m.Path == module && used.Path == module {
			return used.Version
		}
	}
	return ""
}
