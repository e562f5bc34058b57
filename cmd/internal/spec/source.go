package spec

import (
	"context"
	"errors"
	"fmt"
	"io"
	"path/filepath"
	"slices"
	"strings"

	"github.com/sunder-dev/sunder/harness/programs"
	"github.com/sunder-dev/sunder/harness/target"
)

// A Source is the working tree from which a run's server is built: that of --source, or the package of a target file.
type Source struct {
	// Dir is the value of --source, or the directory of the package.
	Dir    string
	Recipe programs.Recipe
	// find is [target.Entry].WorkTree, and nil for a target file.
	find func(dir string) (mainDir, version string, err error)
}

// PinFlag is hidden, and no part of a recorded command: a user who repeats that after a fix means the fixed code.
const PinFlag = "pinned-source"

// Pin takes a snapshot of the tree. It returns the arguments with which other processes test that snapshot, even if the
// user goes on editing. They are nil if s is.
func (s *Source) Pin(ctx context.Context, say io.Writer) (args []string, err error) {
	if s == nil {
		return nil, nil
	}
	snapshot, err := s.Recipe.Checkout.Snapshot(ctx, say)
	if err != nil {
		return nil, err
	}
	return []string{fmt.Sprintf("--%s=%s=%s", PinFlag, s.Recipe.Version, snapshot)}, nil
}

// In returns the same server in another tree, where dir corresponds to Dir.
func (s Source) In(dir string) (_ *Source, err error) {
	own := s.Recipe.Checkout
	s.Dir, s.Recipe.Checkout = dir, &programs.Checkout{Dir: dir, Tags: own.Tags, Cgo: own.Cgo}
	if s.find != nil {
		s.Recipe.Checkout.Dir, s.Recipe.Version, err = s.find(dir)
	}
	return &s, err
}

// keptLimits returns those of the pairs in a value of --limits whose limits the tree has not renamed or removed.
func (s *Source) keptLimits(pairs string) string {
	return strings.Join(slices.DeleteFunc(strings.Split(pairs, ","), func(pair string) bool {
		name, _, _ := strings.Cut(pair, "=")
		return !s.Recipe.HasLimit(name)
	}), ",")
}

// resolveSource sets the source of a target, if it has one.
func (s *Spec) resolveSource(t *Target) error {
	if s.Source == "" && s.Given["source"] && s.Parts.Owners["source"] == nil { // as from a variable that is not set
		return errors.New("--source: name a directory")
	}
	if s.Source != "" && t.Entry.WorkTree == nil {
		return fmt.Errorf("--source: sunder cannot build %s from a working tree; use --target etcd or consul, or a "+
			"target file with the field build", t.Name)
	}
	if t.Entry.Recipe == nil {
		return nil
	}
	if s.Source != "" && !strings.Contains(s.Target, "@") {
		t.Versions = []string{programs.SourceEdition}
	}
	version, snapshot, _ := strings.Cut(s.pinned, "=")
	i := slices.IndexFunc(t.Versions, func(v string) bool { return release(v) == programs.SourceEdition })
	switch recipe := t.Entry.Recipe(t.Entry.Version); {
	case recipe.Checkout != nil:
		t.Source, i = &Source{Dir: recipe.Checkout.Dir, Recipe: recipe}, 0
	case slices.ContainsFunc(t.Versions, func(v string) bool { return strings.Contains(v, target.SourceSuffix) }),
		s.Source == "" && i >= 0:
		return fmt.Errorf("name a working tree as in --target %s@source --source DIR", t.Name)
	case s.Source == "":
		return nil
	case i < 0:
		return fmt.Errorf("--target names only releases, so --source would not be tested; use --target %s or, for an "+
			"upgrade, --target %s,source", t.Name, s.Target)
	default:
		if err := t.addWorkTree(s.Source, version, i); err != nil {
			return fmt.Errorf("--source: %w", err)
		}
	}
	t.Source.Recipe.Checkout.Pinned = snapshot
	return s.checkSourceIsUsed(*t, t.Versions[i])
}

// addWorkTree makes the i-th version the one in dir. pinned, if set, replaces the version that the tree declares.
func (t *Target) addWorkTree(dir, pinned string, i int) error {
	dir, err := filepath.Abs(dir)
	if err != nil {
		return err
	}
	checkout, version := &programs.Checkout{Dir: dir}, pinned
	if pinned == "" {
		if checkout.Dir, version, err = t.Entry.WorkTree(dir); err != nil {
			return err
		}
	}
	released, called := t.Entry.Recipe, version+target.SourceSuffix
	t.Entry.Recipe = func(v string) programs.Recipe {
		r := released(v)
		if v == called {
			r.Version, r.Edition, r.Checkout = version, programs.SourceEdition, checkout
		}
		return r
	}
	t.Versions[i] = version + "+" + t.Versions[i]
	t.Source = &Source{Dir: dir, Recipe: t.Entry.Recipe(called), find: t.Entry.WorkTree}
	return nil
}

// checkSourceIsUsed returns an error if another flag would replace the server that is built from the tree.
func (s *Spec) checkSourceIsUsed(t Target, version string) error {
	if s.option("attach") != "" {
		return errors.New("--attach tests a running cluster, and not a server that sunder builds")
	}
	flag := strings.TrimPrefix(s.supplied(), "--")
	if flag == "" {
		return nil
	}
	supplied := programs.Supplied(programs.SplitPaths(s.option(flag)))
	if named, err := supplied.ByVersion(flag, t.Versions[0], t.Versions[1:]); err != nil || named[version] != "" {
		return errors.Join(err, fmt.Errorf("--%s would replace the server that is built from %s", flag, t.Source.Dir))
	}
	return nil
}
