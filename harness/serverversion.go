package harness

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"golang.org/x/mod/module"
	"golang.org/x/mod/semver"

	"github.com/sunder-dev/sunder/harness/foreign"
	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/internal/control"
	"github.com/sunder-dev/sunder/harness/target"
	"github.com/sunder-dev/sunder/harness/wait"
)

const (
	// versionTimeout limits the wait for the version of one member.
	versionTimeout = 3 * time.Second
	maxVersionLen  = 64
)

// serverVersions is what the members of a cluster report after their launch.
type serverVersions struct {
	reported []string // sorted and distinct
	silent   []string // the members that did not answer
}

func askVersions(ctx context.Context, c *control.Cluster) (s serverVersions) {
	reporter, ok := c.Target.(target.VersionReporter)
	if !ok {
		return s
	}

	for _, name := range c.Nodes() {
		var version string
		asking, cancel := context.WithTimeout(ctx, versionTimeout)
		err := wait.Retry(asking, control.PollInterval, func(ctx context.Context) (err error) {
			version, err = reporter.VersionOf(ctx, c.Node(name))
			return err
		})
		cancel()

		if err != nil {
			s.silent = append(s.silent, name)
		} else if version != "" {
			s.reported = append(s.reported, foreign.Printable(version, maxVersionLen))
		}
	}
	slices.Sort(s.reported)
	s.reported = slices.Compact(s.reported)
	return s
}

// contradict reports whether some member runs another release than the assumed one. Servers may omit editions and
// pre-release suffixes, and a working tree or an untagged commit may call itself anything.
func (s serverVersions) contradict(assumed string) bool {
	if releaseOf(assumed) == "" || strings.Contains(assumed, target.SourceSuffix) || module.IsPseudoVersion(assumed) {
		return false
	}
	return slices.ContainsFunc(s.reported, func(v string) bool {
		return releaseOf(v) != "" && releaseOf(v) != releaseOf(assumed)
	})
}

// releaseOf returns the three numbers of a version, or "" if it is not a semantic version.
func releaseOf(version string) string {
	return semver.Canonical(version[:strings.IndexAny(version+"+", "+-")])
}

// require returns an error if the members contradict a version, which may be empty.
func (s serverVersions) require(version string) error {
	if !s.contradict(version) {
		return nil
	}
	return fmt.Errorf("the test names version %s, but the server reports %s; name that version, or use another server",
		version, strings.Join(s.reported, ","))
}

// correct replaces the first of a test's versions, which is the launched one, if the members contradict it.
func (s serverVersions) correct(versions []string) []string {
	if len(versions) == 0 || !s.contradict(versions[0]) {
		return versions
	}
	return slices.Concat(s.reported, versions[1:])
}

// describe adds the versions to the description of a test.
func (s serverVersions) describe(t *Test, about *history.Test) {
	about.ServerVersion = strings.Join(s.reported, ",")
	if name, assumed, ok := strings.Cut(about.Target, "@"); ok {
		about.Target = name + "@" + strings.Join(s.correct(strings.Split(assumed, ",")), ",")
	}
	if r, ok := t.Target.(target.ReleaseTraits); ok && len(s.reported) > 0 {
		about.Traits = r.TraitsOf(slices.Concat(s.reported, t.OtherVersions))
	}
	if len(s.silent) > 0 {
		about.Unchecked = append(slices.Clip(about.Unchecked),
			"the version of "+strings.Join(s.silent, ", ")+", which did not report it")
	}
}
