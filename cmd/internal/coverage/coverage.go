// Package coverage says which of a server's code the runs of a search have executed, and which lines of a change they
// have not.
package coverage

import (
	"bufio"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"iter"
	"maps"
	"os"
	"path"
	"path/filepath"
	"slices"

	"github.com/sunder-dev/sunder/harness/failpoint"
	"github.com/sunder-dev/sunder/harness/history"
)

// File is the name of the profile for "go tool cover" in the directory of a search.
const File = "coverage.out"

// version is the version of [failpoint.ProfileFile]. A file without the key "version" has version 1.
const version = 1

// A Sum adds up the profiles of runs or searches of one program. The zero value is empty.
type Sum struct {
	profile failpoint.Profile
	blocks  []failpoint.Block
}

// Read returns the profile in the directory of a run or a search.
func Read(dir string) (s Sum, err error) {
	name := filepath.Join(dir, failpoint.ProfileFile)
	text, err := os.ReadFile(name)
	if err != nil {
		return s, err
	}
	err = cmp.Or(history.CheckVersion(history.VersionOf(text, "version"), version), json.Unmarshal(text, &s.profile))
	if err == nil {
		s.blocks, err = s.profile.Blocks()
	}
	if err == nil && (s.profile.Program == "" || s.Empty()) {
		err = errors.New("it is not a profile")
	}
	if err != nil {
		return Sum{}, fmt.Errorf("%s: %w", name, err)
	}
	return s, nil
}

// Add adds another sum. It fails if that is of another program.
func (s *Sum) Add(other Sum) error {
	if err := s.profile.Add(other.profile); err != nil {
		return err
	}
	s.blocks = other.blocks
	return nil
}

// Empty reports whether no profile has been added.
func (s Sum) Empty() bool { return len(s.blocks) == 0 }

// Passes yields the name and the count of each block.
func (s Sum) Passes() iter.Seq2[string, uint64] {
	return func(yield func(string, uint64) bool) {
		for i, b := range s.blocks {
			if !yield(b.Name(), uint64(s.profile.Passes[i])) {
				return
			}
		}
	}
}

// Encode writes the file that [Read] reads.
func (s Sum) Encode(w io.Writer) error { return json.NewEncoder(w).Encode(s.profile) }

// WriteProfile writes the format of "go test -coverprofile".
func (s Sum) WriteProfile(to io.Writer) error {
	w := bufio.NewWriter(to)
	fmt.Fprintln(w, "mode: count")
	for i, b := range s.blocks {
		fmt.Fprintf(w, "%s:%d.%d,%d.%d %d %d\n",
			b.File, b.Line, b.Column, b.EndLine, b.EndColumn, b.Statements, s.profile.Passes[i])
	}
	return w.Flush()
}

// A Package is the coverage of one Go package.
type Package struct {
	Path            string
	Statements, Ran int
	// NeverRan has the functions of which no block ran, sorted.
	NeverRan []string
}

// Percent returns the share of its statements that ran, rounded down.
func (p Package) Percent() int { return 100 * p.Ran / max(1, p.Statements) }

// Packages returns the packages of which some code ran, and those of which none did, each sorted by path.
func (s Sum) Packages() (ran, neverRan []Package) {
	packages := map[string]*Package{}
	functions := map[[2]string]bool{} // whether it ran, by package and name
	for i, b := range s.blocks {
		dir := path.Dir(b.File)
		packages[dir] = cmp.Or(packages[dir], &Package{Path: dir})
		packages[dir].Statements += b.Statements
		passed := s.profile.Passes[i] > 0
		if passed {
			packages[dir].Ran += b.Statements
		}
		key := [2]string{dir, b.Function}
		functions[key] = functions[key] || passed
	}
	for key, passed := range functions {
		if p := packages[key[0]]; !passed {
			p.NeverRan = append(p.NeverRan, key[1])
		}
	}

	for _, dir := range slices.Sorted(maps.Keys(packages)) {
		p := packages[dir]
		slices.Sort(p.NeverRan)
		if p.Ran > 0 {
			ran = append(ran, *p)
		} else {
			neverRan = append(neverRan, *p)
		}
	}
	return ran, neverRan
}
