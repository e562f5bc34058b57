package spec

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/sunder-dev/sunder/harness/capability"
	"github.com/sunder-dev/sunder/harness/target"
)

// This file has the rules for settings that need a server that sunder builds.

// ownBuild is the capability by which a fleet shows that this sunder built the servers: only those have failpoints.
const ownBuild = capability.NodeFailpoint

// release returns a version without its editions.
func release(version string) string {
	return strings.TrimSuffix(strings.TrimSuffix(version, "+"+target.BugsEdition), "+"+target.RaceEdition)
}

// hasRace reports whether a version, or a target file, names the edition with the race detector.
func hasRace(version string) bool {
	return strings.HasSuffix(strings.TrimSuffix(version, "+"+target.BugsEdition), "+"+target.RaceEdition)
}

// hosted returns the value of --target for client processes, which know no editions.
func (s *Spec) hosted(t Target) string {
	if s.Source != "" {
		return t.Name + "@" + release(t.Versions[0])
	}
	return strings.Replace(s.Target, "@"+t.Versions[0], "@"+release(t.Versions[0]), 1)
}

// option returns the value of an entry's option, or "" if the catalogue has none of that name.
func (s *Spec) option(name string) string {
	if flag := s.flags.Lookup(name); flag != nil {
		return flag.Value.String()
	}
	return ""
}

// limits returns the value of --limits, unless it is the option of a user's catalogue entry.
func (s *Spec) limits() string {
	name, _, _ := strings.Cut(s.Target, "@")
	if e := s.Parts.Targets.Entries[name]; e.Recipe == nil || e.Search == nil {
		return ""
	}
	return s.option("limits")
}

// supplied returns the flag with which the user has named a server, or "".
func (s *Spec) supplied() string {
	for _, name := range []string{"program", "image"} {
		if s.option(name) != "" {
			return "--" + name
		}
	}
	return ""
}

// checkBuild returns an error if the given settings need a build that the run would not use.
func (s *Spec) checkBuild(t Target) error {
	switch race, supplied := slices.ContainsFunc(t.Versions, hasRace), s.supplied(); {
	case race && t.Entry.Recipe == nil:
		return fmt.Errorf("--target: sunder does not build %s, so it has no edition +race", t.Name)
	case race && len(t.Versions) > 1:
		return errors.New("--target: the edition +race cannot be mixed with other versions")
	case race && strings.Contains(strings.TrimSuffix(release(t.Versions[0]), target.SourceSuffix), "+"):
		return errors.New("--target: +race must directly follow the version, as in v3.6.16+race+bugs")
	case race && supplied != "":
		return fmt.Errorf("the edition +race is a server that sunder builds; remove it or %s", supplied)
	case s.limits() != "" && supplied != "":
		return fmt.Errorf("--limits needs a server that sunder builds; remove it or %s", supplied)
	}
	return nil
}

// fitLimits handles an opened fleet whose servers would ignore the limits.
func (s *Spec) fitLimits(p *Plan) error {
	t := p.Test
	switch {
	case s.limits() == "" || slices.Contains(t.Fleet.Can(), ownBuild):
		return nil
	case !s.randomLimits:
		return errors.New("--limits needs a server that sunder builds, but the fleet has found another; install Go")
	}
	err := s.flags.Set("limits", "")
	delete(p.Randomized, "limits")
	t.About.Randomized = slices.DeleteFunc(t.About.Randomized, func(name string) bool { return name == "limits" })
	t.About.Command, t.About.Options = s.command(), optionsOf(s.flags)
	t.About.Unchecked = append(t.About.Unchecked, "small internal limits, because sunder did not build the server")
	return err
}
