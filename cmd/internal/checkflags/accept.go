package checkflags

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"golang.org/x/mod/semver"

	"github.com/sunder-dev/sunder/checkers/precondition"
	"github.com/sunder-dev/sunder/cmd/internal/cmdline"
	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/yamlfile"
)

// acceptFile is the file of --accept. See docs/etcd-consul/nightly.md#known-bugs.
type acceptFile struct {
	// Findings lists the findings to tolerate.
	Findings []acceptedFinding `yaml:"findings"`
}

// acceptedFinding is a [history.KnownBug] as a user writes it.
type acceptedFinding struct {
	// ID names the bug in reports and for --known-bugs, such as "OPS-112".
	ID string `yaml:"id"`
	// Signature is the exact signature that a run prints, such as "lease/broken-lease/early-expiry". It or signatures is
	// required.
	Signature string `yaml:"signature"`
	// Signatures lists them, for a bug that has several.
	Signatures []string `yaml:"signatures"`
	// Reason says why the finding is acceptable, and is shown with it. It is required.
	Reason string `yaml:"reason"`
	// Target limits the entry to one target, such as "etcd". That of a target file has the name in the file.
	Target string `yaml:"target"`
	// Library is the path of the Go module that has the bug. The versions are then those of that module.
	Library string `yaml:"library"`
	// Since is the first release that has the bug, such as "v3.6.0".
	Since string `yaml:"since"`
	// Fixed lists the first fixed release of each series that got a fix. Later series do not have the bug.
	Fixed []string `yaml:"fixed"`
	// LastSeen is the newest release that has shown the bug. Runs of later ones accept it too, and say so.
	LastSeen string `yaml:"last_seen"`
	// When names the precondition that a finding must meet. See docs/reference/excuses.md#preconditions-of-known-bugs.
	When string `yaml:"when"`
	// AtMost limits how often each checker may find the bug in a run, beyond which the verdict is unknown. It is a count,
	// a share of the checker's items, a count for each hour, or a sum of these: "3", "2%", "10/h" or "3+2%".
	AtMost *string `yaml:"at_most"`
	// AtMostEpisodes does that for a bug that strikes many items at once. Findings within 3 s are one episode, and a
	// percentage is of the run's faults.
	AtMostEpisodes *string `yaml:"at_most_episodes"`
}

func (e acceptedFinding) knownBug() (history.KnownBug, error) {
	b := history.KnownBug{
		ID: e.ID, About: strings.Join(strings.Fields(e.Reason), " "), Signatures: e.Signatures, Target: e.Target,
		Library: e.Library, Since: e.Since, Fixed: e.Fixed, LastSeen: e.LastSeen, When: history.Precondition(e.When),
		Tolerated: true,
	}
	if e.Signature != "" || len(e.Signatures) == 0 {
		b.Signatures = slices.Insert(b.Signatures, 0, e.Signature)
	}

	for _, signature := range b.Signatures {
		if !strings.Contains(signature, "/") {
			return b, fmt.Errorf("a finding needs its signature as a run prints it, such as "+
				"lease/broken-lease/early-expiry, got %q", signature)
		}
	}
	if err := e.checkVersions(); err != nil {
		return b, err
	}
	switch {
	case b.About == "":
		return b, fmt.Errorf("give a reason for accepting %q", b.Signatures[0])
	case strings.ContainsAny(e.ID, ", "):
		return b, fmt.Errorf("an id has no commas or spaces, got %q", e.ID)
	case strings.Contains(e.Target, "@"):
		return b, errors.New("name only the target, and give its versions in since and fixed")
	case b.When != "" && !slices.Contains(precondition.All(), b.When):
		return b, fmt.Errorf("unknown precondition %q; choose from %s", e.When, cmdline.Join(precondition.All()))
	}

	var timesErr, episodesErr error
	b.AtMost, timesErr = boundOf("at_most", e.AtMost)
	b.AtMostEpisodes, episodesErr = boundOf("at_most_episodes", e.AtMostEpisodes)
	return b, errors.Join(timesErr, episodesErr)
}

func boundOf(field string, text *string) (history.Bound, error) {
	if text == nil {
		return "", nil
	}
	if *text == "" {
		return "", fmt.Errorf("%s is empty; leave it out to accept any number", field)
	}
	if _, err := history.Bound(*text).Limit(0, 0); err != nil {
		return "", fmt.Errorf("%s: %w", field, err)
	}
	return history.Bound(*text), nil
}

func (e acceptedFinding) checkVersions() error {
	for _, version := range append([]string{e.Since, e.LastSeen}, e.Fixed...) {
		if semver.Canonical(version) != version {
			return fmt.Errorf("name a release as in v3.6.0, got %q", version)
		}
	}
	for _, fixed := range e.Fixed {
		if semver.Compare(fixed, e.Since) <= 0 {
			return fmt.Errorf("fixed must have releases after since, got %q", fixed)
		}
	}
	return nil
}

// Accept is a file of accepted findings; it implements [pflag.Value].
type Accept struct {
	path     string
	findings []history.KnownBug
}

func (a *Accept) String() string { return a.path }
func (a *Accept) Type() string   { return "file" }

// Reasons returns the reasons by signature. It leaves out the entries that apply only to some runs.
func (a *Accept) Reasons() map[string]string {
	reasons := map[string]string{}
	for _, b := range a.findings {
		if isConditional(b) {
			continue
		}
		for _, signature := range b.Signatures {
			reasons[signature] = b.About
		}
	}
	return reasons
}

// Limited returns the entries whose only conditions are a target and its versions.
func (a *Accept) Limited() []history.KnownBug {
	return slices.DeleteFunc(slices.Clone(a.findings), func(b history.KnownBug) bool {
		return !isConditional(b) || needsHistory(b)
	})
}

// needsHistory reports whether the name and the version of a server cannot decide the conditions of a finding.
func needsHistory(b history.KnownBug) bool {
	return b.Library != "" || b.When != "" || b.AtMost != "" || b.AtMostEpisodes != ""
}

// isConditional reports whether a finding needs more than its signature to be accepted.
func isConditional(b history.KnownBug) bool {
	return b.Target+b.Since != "" || len(b.Fixed) > 0 || needsHistory(b)
}

func (a *Accept) Set(path string) error {
	*a = (Accept{path: path})
	if path == "" { // the default, which a run records like any other value
		return nil
	}
	var file acceptFile
	doc, err := yamlfile.Load(path, &file)
	if err != nil {
		return err
	}
	for i, e := range file.Findings {
		b, err := e.knownBug()
		if err != nil {
			line, _ := doc.Locate(fmt.Sprintf("findings[%d]", i))
			return fmt.Errorf("%s:%d: %w", path, line, err)
		}
		a.findings = append(a.findings, b)
	}
	return nil
}
