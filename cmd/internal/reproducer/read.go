package reproducer

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/sunder-dev/sunder/cmd/internal/runflag"
	"github.com/sunder-dev/sunder/harness/yamlfile"
	"github.com/sunder-dev/sunder/reports"
)

// A file may come from a stranger, so these limits add to those of package yamlfile. The reference states them.
const (
	maxAliasBytes = 1 << 20
	maxFlags      = 200
	maxFlagBytes  = 64 << 10
	maxPaths      = 100
	maxStepDepth  = 20
)

// Read reads a user's file, or the one in a directory. It finds the paths, and checks that the secrets are set.
func Read(path string) (Reproducer, error) {
	if inside := filepath.Join(path, File); exists(inside) {
		path = inside
	}
	r, err := ReadStored(path)
	if err != nil {
		return r, err
	}
	if err := r.Flags.CheckSecrets(); err != nil {
		return r, fmt.Errorf("%s: %w", path, err)
	}

	located := r.Settings().locate(filepath.Dir(path))
	for _, name := range runflag.With(runflag.Pairs) { // a file may leave out the quotes that pflag needs
		located = located.withParts(name, located.parts(name))
	}
	r.Flags = located.without(slices.Collect(maps.Keys(r.fields()))...)
	r.Target = located["target"]
	if r.IsMeasured() { // the checksum changes if the file spells out a secret
		return r.With(located).WithRate(r.Rate), nil
	}
	return r.With(located), nil
}

// ReadStored reads a file as data: it consults neither the environment nor other files.
func ReadStored(path string) (r Reproducer, _ error) {
	text, err := yamlfile.Read(path)
	if err != nil {
		return r, err
	}
	doc, err := yamlfile.Parse(path, text)
	if err != nil {
		return r, err
	}
	if doc.AliasBytes() > maxAliasBytes {
		return r, fmt.Errorf("%s: the aliases of a reproducer may expand to at most %d MiB", path, maxAliasBytes>>20)
	}
	if err := cmp.Or(doc.TakeVersion(), doc.Decode(&r)); err != nil {
		return r, err
	}

	r.migrate()
	r.Version = version
	r.path = path
	r.wrap = doc.Wrap
	for _, name := range slices.Sorted(maps.Keys(r.Flags)) {
		if err := r.checkFlag(name); err != nil {
			return r, doc.Wrap("flags."+name, err)
		}
	}

	switch scheduleLine, _ := doc.Locate("schedule"); {
	case r.Finding == "":
		return r, fmt.Errorf("%s is not a reproducer: it names no finding", path)
	case r.Schedule == nil && scheduleLine > 0:
		return r, doc.Wrap("schedule", errors.New("it has no steps; for a run without faults, write nemesis: none"))
	case r.Schedule != nil && r.Nemesis != "":
		return r, doc.Wrap("nemesis", errors.New("a schedule replaces the nemesis; remove one of them"))
	case r.Rate.Hits < 0 || r.Rate.Hits > r.Rate.Tries:
		return r, doc.Wrap("rate", fmt.Errorf("%s is not a rate", r.Rate))
	}
	return r, nil
}

func (r Reproducer) checkFlag(name string) error {
	switch {
	case r.fields()[name] != nil || runflag.Has(name, runflag.NotStored):
		return errors.New("a reproducer cannot have this among its flags")
	case len(r.Flags[name]) > maxFlagBytes:
		return fmt.Errorf("a value may have at most %d KiB", maxFlagBytes>>10)
	case runflag.Has(name, runflag.Path) && strings.Count(r.Flags[name], ",") >= maxPaths:
		return fmt.Errorf("a flag may name at most %d files", maxPaths)
	case runflag.Has(name, runflag.Pairs):
		_, err := runflag.SplitPairs(r.Flags[name])
		return err
	}
	return nil
}

// Path returns the file from which the reproducer was read, or "".
func (r Reproducer) Path() string { return r.path }

// ReadChecked is [Read] with the checks of a catalogue, whose errors get their lines. It skips the flags that name a
// server or its hosts, because the user may replace those.
func ReadChecked(
	path string, flag func(name, value string) error, expectation func(reports.Expectation) error,
) (Reproducer, error) {
	r, err := Read(path)
	if err != nil {
		return r, err
	}

	naming := "lacks:"
	if !strings.Contains(r.Finding, "/") { // a checker without signatures stands for its own
		naming = "invalid:"
	}
	if err := expectation(reports.Expectation(naming + r.Finding)); err != nil {
		return r, r.wrap("finding", err)
	}

	for _, name := range slices.Sorted(maps.Keys(r.Flags.without(slices.Concat(serverFlags, hostFlags)...))) {
		if err := flag(name, r.Flags[name]); err != nil {
			return r, r.wrap("flags."+name, err)
		}
	}
	return r, nil
}

func exists(path string) bool {
	_, err := os.Stat(path)
	return err == nil
}
