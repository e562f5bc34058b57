package compat

import (
	"errors"
	"flag"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
)

// The file names of the listings.
const (
	APIFile     = "api.txt"
	FormatsFile = "formats.txt"
	CLIFile     = "cli.txt"
)

// upgradePage lists the accepted incompatible changes, in one section for each release.
const upgradePage = "CHANGELOG.md"

// beforeGate is the release whose interfaces changed before this gate existed.
const beforeGate = "61f98e7"

var update = flag.Bool("compat.update", false, "rewrite the listings in cmd/internal/compat/testdata/current")

// Gate checks listings against the baselines of a source tree.
type Gate struct {
	Root string // of the source tree
}

func (g Gate) testdata(elem ...string) string {
	return filepath.Join(g.Root, "cmd", "internal", "compat", "testdata", filepath.Join(elem...))
}

// Releases returns the directories that match a pattern below each release's directory: "" for the releases
// themselves, "run/*" for their runs. It is an error if there are none.
func (g Gate) Releases(pattern string) ([]string, error) {
	paths, err := filepath.Glob(g.testdata("releases", "*", pattern))
	if err == nil && len(paths) == 0 {
		err = fmt.Errorf("no release has %q", pattern)
	}
	return paths, err
}

// Check compares today's listing with that of every release, and then with the checked-in one. The function broken
// returns the incompatible changes between two listings. With -compat.update, Check rewrites the checked-in listing,
// unless it is incompatible.
func (g Gate) Check(file, current string, broken func(released, current string) ([]string, error)) error {
	baselines, err := g.Releases(file)
	if err != nil {
		return err
	}
	var errs []error
	for _, path := range baselines {
		released, err := os.ReadFile(path)
		if err != nil {
			return err
		}
		changes, err := broken(string(released), current)
		if err != nil {
			return fmt.Errorf("comparing with %s: %w", path, err)
		}
		errs = append(errs, g.judge(filepath.Base(filepath.Dir(path)), file, changes))
	}
	if err := errors.Join(errs...); err != nil {
		return err
	}
	return g.checkCurrent(file, current)
}

// judge returns an error for each change that is not allowed, or that the upgrade page does not list.
func (g Gate) judge(release, file string, changes []string) error {
	documented, err := g.documented(release, file)
	if err != nil {
		return err
	}
	var errs []error
	var names []string
	for _, change := range changes {
		name := subject(change)
		names = append(names, name)
		switch {
		case release != beforeGate && !strings.Contains(change, ": value changed from "):
			errs = append(errs, fmt.Errorf("incompatible with %s: %s", release, change))
		case !slices.Contains(documented, name):
			errs = append(errs, fmt.Errorf("%s does not list this change since %s: %s", upgradePage, release, change))
		}
	}
	for _, name := range without(documented, names) {
		errs = append(errs, fmt.Errorf("%s lists %s, which is compatible with %s", upgradePage, name, release))
	}
	return errors.Join(errs...)
}

// subject returns the name under which the upgrade page lists a change.
func subject(change string) string {
	name, _, _ := strings.Cut(change, ": ")
	if path, ok := strings.CutPrefix(name, "package "); ok {
		return strings.TrimPrefix(path, "github.com/sunder-dev/sunder/")
	}
	return strings.TrimPrefix(name, "./")
}

var (
	headings = map[string]string{APIFile: "Go API", FormatsFile: "Formats", CLIFile: "Command line"}
	codeSpan = regexp.MustCompile("`([^`]+)`")
)

// documented returns the names in the first column of the tables under a heading such as "## Go API since 61f98e7".
func (g Gate) documented(release, file string) (names []string, err error) {
	page, err := os.ReadFile(filepath.Join(g.Root, upgradePage))
	if err != nil {
		return nil, err
	}
	_, section, _ := strings.Cut(string(page), "\n## "+headings[file]+" since "+release+"\n")
	section, _, _ = strings.Cut(section, "\n## ")
	for line := range strings.Lines(section) {
		if row, ok := strings.CutPrefix(line, "| "); ok {
			cell, _, _ := strings.Cut(row, " |")
			for _, span := range codeSpan.FindAllStringSubmatch(cell, -1) {
				names = append(names, span[1])
			}
		}
	}
	return names, nil
}

func (g Gate) checkCurrent(file, current string) error {
	path := g.testdata("current", file)
	if *update {
		return os.WriteFile(path, []byte(current), 0o644)
	}
	stored, err := os.ReadFile(path)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	if string(stored) == current {
		return nil
	}
	return fmt.Errorf("%s is out of date: run 'make api' and review the diff\nadded: %q\nremoved: %q",
		file, Missing(current, string(stored)), Missing(string(stored), current))
}
