package checkflags

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"

	"golang.org/x/mod/semver"

	"github.com/sunder-dev/sunder/checkers/precondition"
	"github.com/sunder-dev/sunder/cmd/internal/cmdline"
	"github.com/sunder-dev/sunder/cmd/internal/tracking"
	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/prose"
	"github.com/sunder-dev/sunder/harness/yamlfile"
	"github.com/sunder-dev/sunder/reports"
)

// acceptFile is the file of findings, which --accept and --pass-despite take. See docs/reference/nights.md#tickets.
type acceptFile struct {
	// Findings lists the findings to tolerate, and those that are settled.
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
	// Reason says why the finding is acceptable, and is shown with it. It is required, unless the entry has ticket,
	// fixed or obsolete.
	Reason string `yaml:"reason"`
	// Ticket is the name or the URL of the bug's ticket.
	Ticket string `yaml:"ticket"`
	// Obsolete says why the finding no longer matters. Such an entry tolerates nothing.
	Obsolete string `yaml:"obsolete"`
	// Target limits the entry to one target, such as "etcd". That of a target file has the name in the file.
	Target string `yaml:"target"`
	// Library is the path of the Go module that has the bug. The versions are then those of that module.
	Library string `yaml:"library"`
	// Since is the first release that has the bug, such as "v3.6.0".
	Since string `yaml:"since"`
	// Fixed is the commit that has fixed the bug; the entry then tolerates nothing. Or it has the first fixed release of
	// each series that got a fix; the entry then tolerates the bug only in earlier releases. A list may have both.
	Fixed oneOrMore `yaml:"fixed"`
	// LastSeen is the newest release that has shown the bug. Runs of later ones accept it too, and say so.
	LastSeen string `yaml:"last_seen"`
	// When names the precondition that a finding must meet. See docs/reference/excuses.md#preconditions-of-known-bugs.
	When string `yaml:"when"`
	// AtMost limits how often each checker may find the bug in a run, beyond which the finding counts. It is a count,
	// a share of the checker's items, a count for each hour, or a sum of these: "3", "2%", "10/h" or "3+2%". The checker
	// linear stops at the first violation of a key, and so counts keys.
	AtMost string `yaml:"at_most"`
	// AtMostEpisodes does that for a bug that strikes many items at once. Findings within 3 s are one episode, and a
	// percentage is of the run's faults.
	AtMostEpisodes string `yaml:"at_most_episodes"`
}

// oneOrMore is a value or a list of values.
type oneOrMore []string

// UnmarshalYAML is called by [yamlfile.Document.Decode].
func (m *oneOrMore) UnmarshalYAML(decode func(any) error) error {
	var one string
	if decode(&one) == nil {
		*m = oneOrMore{one}
		return nil
	}
	return decode((*[]string)(m))
}

var (
	commit = regexp.MustCompile(`^[0-9a-fA-F]{6,64}$`)
	denial = regexp.MustCompile(`(?i)^(false|no|n|off)$`)
	// saysNothing matches the placeholders of a night's page, and "true".
	saysNothing = regexp.MustCompile(`^(NAME OR URL|REASON|(?i:true|yes|y|on))$`)
)

// checkValues refuses a field that would pass for absent, or whose "false" would count as a text. Unlike
// [yamlfile.Document.CheckPlain], it allows the aliases and the empty "findings:" that released files may have.
func checkValues(doc *yamlfile.Document) error {
	var file map[string][]map[string]oneOrMore
	if err := doc.Decode(&file); err != nil {
		return err
	}
	for i, entry := range file["findings"] {
		for _, field := range slices.Sorted(maps.Keys(entry)) {
			path := fmt.Sprintf("findings[%d].%s", i, field)
			switch text := oneLine(strings.Join(entry[field], " ")); {
			case text == "":
				return doc.Wrap(path, errors.New("the value is missing; give one, in quotes if it begins with #, "+
					"or remove the field"))
			case denial.MatchString(text) && field != "target" && field != "id": // those are names
				return doc.Wrap(path, fmt.Errorf("%q is a truth value; give a text, or remove the field", text))
			}
		}
	}
	return nil
}

func (e acceptedFinding) ticket() (t tracking.Ticket, err error) {
	switch {
	case e.Obsolete != "" && len(e.Fixed) > 0:
		return t, errors.New("a finding is either fixed or obsolete")
	case e.Obsolete != "":
		t.Settles = reports.StateObsolete
		t.Claim = "obsolete: " + oneLine(e.Obsolete)
	case len(e.Fixed) > 0:
		t.Settles = reports.StateFixed
		t.Claim = "fixed in " + prose.List(e.Fixed)
	}
	e.Fixed = slices.DeleteFunc(e.Fixed, commit.MatchString) // only releases say where the bug is tolerated

	e.Reason = cmp.Or(oneLine(e.Ticket+" "+e.Reason), t.Claim)
	t.KnownBug, err = e.knownBug()
	return t, err
}

func oneLine(text string) string { return strings.Join(strings.Fields(text), " ") }

func (e acceptedFinding) knownBug() (history.KnownBug, error) {
	b := history.KnownBug{
		ID: e.ID, About: e.Reason, Signatures: e.Signatures, Target: e.Target,
		Library: e.Library, Since: e.Since, Fixed: e.Fixed, LastSeen: e.LastSeen, When: history.Precondition(e.When),
		AtMost: history.Bound(e.AtMost), AtMostEpisodes: history.Bound(e.AtMostEpisodes), Tolerated: true,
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
		return b, fmt.Errorf("give a reason for accepting %q, or a ticket", b.Signatures[0])
	case strings.ContainsAny(e.ID, ", "):
		return b, fmt.Errorf("an id has no commas or spaces, got %q", e.ID)
	case strings.Contains(e.Target, "@"):
		return b, errors.New("name only the target, and give its versions in since and fixed")
	case b.When != "" && !slices.Contains(precondition.All(), b.When):
		return b, fmt.Errorf("unknown precondition %q; choose from %s", e.When, cmdline.Join(precondition.All()))
	}
	return b, errors.Join(checkBound("at_most", b.AtMost), checkBound("at_most_episodes", b.AtMostEpisodes))
}

func checkBound(field string, bound history.Bound) error {
	if _, err := bound.Limit(0, 0); err != nil {
		return fmt.Errorf("%s: %w", field, err)
	}
	return nil
}

func (e acceptedFinding) checkVersions() error {
	for _, version := range []string{e.Since, e.LastSeen} {
		if semver.Canonical(version) != version {
			return fmt.Errorf("name a release as in v3.6.0, got %q", version)
		}
	}
	for _, fixed := range e.Fixed {
		if fixed == "" || semver.Canonical(fixed) != fixed {
			return fmt.Errorf("fixed takes the hash of a commit, or names a release as in v3.6.0, got %q", fixed)
		}
		if semver.Compare(fixed, e.Since) <= 0 {
			return fmt.Errorf("fixed must have releases after since, got %q", fixed)
		}
	}
	return nil
}

// Accept is a file of accepted findings; it implements [pflag.Value].
type Accept struct {
	path    string
	tickets []tracking.Ticket
	// warnings name the texts that say nothing. Released files may have them.
	warnings []string
}

func (a *Accept) String() string { return a.path }
func (a *Accept) Type() string   { return "file" }

// Tickets returns the entries.
func (a *Accept) Tickets() []tracking.Ticket { return a.tickets }

func (a *Accept) bugs() []history.KnownBug { return tracking.Bugs(a.tickets) }

// isConditional reports whether a finding needs more than its signature to be accepted.
func isConditional(b history.KnownBug) bool {
	return b.Settled || b.Target+b.Since+b.Library != "" || b.When != "" || b.AtMost+b.AtMostEpisodes != ""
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
	if err := checkValues(doc); err != nil {
		return err
	}
	for i, e := range file.Findings {
		line, _ := doc.Locate(fmt.Sprintf("findings[%d]", i))
		t, err := e.ticket()
		if err != nil {
			return fmt.Errorf("%s:%d: %w", path, line, err)
		}
		if slices.ContainsFunc([]string{e.Ticket, e.Reason, e.Obsolete}, saysNothing.MatchString) {
			a.warnings = append(a.warnings,
				fmt.Sprintf("line %d: replace the placeholder or truth value with your own text", line))
		}
		a.tickets = append(a.tickets, t)
	}
	return nil
}
