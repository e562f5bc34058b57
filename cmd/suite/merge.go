package suite

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/sunder-dev/sunder"
	"github.com/sunder-dev/sunder/cmd/internal/ledger"
	"github.com/sunder-dev/sunder/reports"
)

// Part is the output directory of a suite or of one shard.
type Part struct {
	dir   string
	suite reports.Suite
	err   error // why it cannot be read
	// search says that a search wrote it. Its first outcome is its only test; the others are what it happened to find.
	search bool
}

// Dir returns the part's directory.
func (p Part) Dir() string { return p.dir }

// tests returns the outcomes that every attempt of the part has.
func (p Part) tests() []reports.Outcome {
	if p.search {
		return p.suite.Outcomes[:min(1, len(p.suite.Outcomes))]
	}
	return p.suite.Outcomes
}

// broken returns the outcome that stands for a part with an error.
func (p Part) broken(why string) reports.Outcome {
	return reports.Outcome{Name: p.dir, Class: p.dir, Part: true, Status: reports.Broken, Why: why}
}

// ReadParts reads the output directories of suites, or directories that contain them. A missing or repeated directory
// is an error. A directory without results, as a killed suite leaves, is not: [Merge] reports it as an outcome. Several
// parts may be attempts of one shard, provided that they have the same tests.
func ReadParts(dirs []string) (parts []Part, err error) {
	var expanded []string
	for _, dir := range dirs {
		expanded = append(expanded, expand(dir)...)
	}
	for _, dir := range expanded {
		if info, err := os.Stat(dir); err != nil || !info.IsDir() {
			return nil, fmt.Errorf("%s: %w", dir, errors.Join(err, fs.ErrNotExist))
		}
		p := Part{dir: dir}
		p.suite, p.err = reports.ReadSuite(dir)
		_, err := os.Stat(filepath.Join(dir, ledger.File))
		p.search = err == nil
		for _, other := range parts {
			switch a, b := p.suite, other.suite; {
			case p.err != nil || other.err != nil || a.Name != b.Name:
			case a.Started.Equal(b.Started):
				return nil, fmt.Errorf("%s and %s are the same part of %s", other.dir, dir, a.Name)
			case a.Parts != b.Parts:
				return nil, fmt.Errorf("%s and %s split %s into %d and %d parts, so their runs overlap", other.dir, dir,
					a.Name, max(b.Parts, 1), max(a.Parts, 1))
			case p.sameShard(other) && !slices.EqualFunc(p.tests(), other.tests(), sameTest):
				return nil, fmt.Errorf("%s and %s are the same part of %s, but have different tests", other.dir, dir, a.Name)
			}
		}
		parts = append(parts, p)
	}
	return parts, nil
}

// expand returns the subdirectories of dir if it is not a part but contains one, and otherwise dir. A container without
// a shell cannot list them with a wildcard.
func expand(dir string) []string {
	isPart := func(dir string) bool {
		_, err := os.Lstat(filepath.Join(dir, reports.SuiteFile))
		return err == nil
	}
	entries, err := os.ReadDir(dir)
	var below []string
	for _, e := range entries {
		if !e.Type().IsRegular() { // a link may lead to a part
			below = append(below, filepath.Join(dir, e.Name()))
		}
	}
	if err != nil || isPart(dir) || !slices.ContainsFunc(below, isPart) {
		return []string{dir}
	}
	return below
}

// Merge copies the run directories of the parts to out, and combines their outcomes. A test that ran in several
// attempts of a shard gets its worst outcome, so that a retry cannot hide a failure.
func Merge(out string, parts []Part) (joined reports.Suite, err error) {
	if err := os.MkdirAll(out, 0o755); err != nil {
		return joined, err
	}
	var names []string
	missing := make(map[string][]int) // by suite: the shards that were not given
	for _, p := range parts {
		if p.err != nil {
			joined.Outcomes = append(joined.Outcomes, p.broken("the suite left nothing: "+p.err.Error()))
			continue
		}
		if joined.Started.IsZero() || p.suite.Started.Before(joined.Started) {
			joined.Started = p.suite.Started
		}
		joined.Took = max(joined.Took, p.suite.Took) // shards run concurrently
		if !slices.Contains(names, p.suite.Name) {
			names = append(names, p.suite.Name)
			for i := range p.suite.Parts {
				missing[p.suite.Name] = append(missing[p.suite.Name], i+1)
			}
		}
		missing[p.suite.Name] = slices.DeleteFunc(missing[p.suite.Name], func(i int) bool { return i == p.suite.Part })
	}
	for _, name := range names {
		for _, i := range missing[name] {
			joined.Outcomes = append(joined.Outcomes, reports.Outcome{
				Name: fmt.Sprintf("part %d of %s", i, name), Suite: name, Class: fmt.Sprintf("part %d of %s", i, name), Part: true,
				Status: reports.Broken, Why: "this shard was not given, so its results are missing",
			})
		}
	}
	joined.Name = strings.Join(names, "+")
	starts := make([]int, len(parts)) // where the outcomes of each part begin
	for i, p := range parts {
		tests := len(p.tests())
		p.suite.Outcomes = slices.Concat(p.suite.Outcomes, p.unrecorded())
		outcomes, err := copyRuns(out, p)
		if first := slices.IndexFunc(parts[:i], p.sameShard); first >= 0 {
			for j, o := range outcomes[:tests] {
				joined.Outcomes[starts[first]+j] = worse(joined.Outcomes[starts[first]+j], o)
			}
			outcomes = outcomes[tests:]
		}
		starts[i] = len(joined.Outcomes)
		joined.Outcomes = append(joined.Outcomes, outcomes...)
		if err != nil { // keep the outcomes even so
			joined.Outcomes = append(joined.Outcomes, p.broken("some of its files could not be copied: "+err.Error()))
		}
	}
	return joined, nil
}

// copyRuns copies all runs of a part, listed or not, and returns its outcomes with their new directories.
func copyRuns(out string, p Part) ([]reports.Outcome, error) {
	outcomes := slices.Clone(p.suite.Outcomes)
	entries, err := os.ReadDir(p.dir)
	for _, e := range entries {
		// The link to the newest run becomes a second copy of that run if an archiver follows links.
		if !e.IsDir() || e.Name() == "latest" {
			continue
		}
		dir, makeErr := sunder.MakeDir(filepath.Join(out, e.Name()))
		if makeErr != nil {
			err = errors.Join(err, makeErr)
			continue
		}
		err = errors.Join(err, copyTree(dir, filepath.Join(p.dir, e.Name())))
		for i, o := range p.suite.Outcomes {
			if o.Dir == e.Name() {
				outcomes[i].Dir = filepath.Base(dir)
			}
		}
	}
	return outcomes, err
}

// copyTree copies files, directories and links, and continues after errors. It skips pipes and sockets, which a target
// may have left.
func copyTree(to, from string) (failed error) {
	_ = filepath.WalkDir(from, func(path string, d fs.DirEntry, err error) error {
		rel, relErr := filepath.Rel(from, path)
		if err = errors.Join(err, relErr); err == nil {
			switch target := filepath.Join(to, rel); {
			case d.IsDir():
				err = os.MkdirAll(target, 0o755)
			case d.Type()&fs.ModeSymlink != 0:
				var link string
				if link, err = os.Readlink(path); err == nil {
					err = os.Symlink(link, target)
				}
			case d.Type().IsRegular():
				err = copyFile(target, path)
			}
		}
		failed = errors.Join(failed, err)
		return nil
	})
	return failed
}

func copyFile(to, from string) error {
	in, err := os.Open(from)
	if err != nil {
		return err
	}
	defer in.Close()
	file, err := os.Create(to)
	if err != nil {
		return err
	}
	_, err = io.Copy(file, in)
	return errors.Join(err, file.Close())
}
