package memory

import (
	"encoding/json"
	"errors"
	"path/filepath"
	"slices"
	"strings"

	"github.com/sunder-dev/sunder/cmd/internal/tracking"
)

// stateV1 is version 1 of [File], which has a list of findings in place of rows.
type stateV1 struct {
	state
	Findings []findingV1 `json:"findings"`
	// Linked says that the links of the stored pages have been repaired.
	Linked bool `json:"linked"`
}

// findingV1 has the fields of a [row] for one finding. Before is nil if the finding did not exist.
type findingV1 struct {
	tracking.FindingV1
	Added  string              `json:"added"`
	Before *tracking.FindingV1 `json:"before"`
}

// migrate decodes a state of version 1. It writes nothing: the file stays until a night replaces it.
func migrate(text []byte) (state, error) {
	var old stateV1
	if err := json.Unmarshal(text, &old); err != nil {
		return state{}, err
	}

	s := old.state
	s.deadLinks = !old.Linked
	var findings []tracking.FindingV1
	for _, f := range old.Findings {
		findings = append(findings, f.FindingV1)
	}
	rows := tracking.Migrate(findings)
	for _, r := range rows {
		s.Rows = append(s.Rows, old.withPast(r))
	}
	s.addAliasesOf(rows, s.Nights...)
	return s, nil
}

// withPast adds to a row the night that last changed its first finding, and its findings as they were until then.
func (old stateV1) withPast(r tracking.Row) row {
	var own []findingV1
	for _, f := range r.Findings {
		own = append(own, old.Findings[slices.IndexFunc(old.Findings, func(stored findingV1) bool {
			return stored.Target == r.Target && stored.Signature == f.Signature
		})])
	}

	night := own[0].Added
	var past []tracking.FindingV1
	for _, f := range old.Findings {
		if f.Added != night {
			past = append(past, f.FindingV1)
		} else if f.Before != nil {
			past = append(past, *f.Before)
		}
	}

	renamed := r.Clone()
	for i, f := range own {
		if f.Added == night && f.Before != nil {
			renamed.Findings[i].Replaces = []string{f.Before.Signature}
		}
	}
	before, _ := tracking.Migrate(past).Cut(renamed)
	return row{Row: r, Added: night, Before: before}
}

// addAliasesOf adds the aliases of all classes in some rows and nights. They are those of a migrated memory, or of a
// migrated record that the memory receives.
func (s *state) addAliasesOf(rows tracking.Rows, nights ...night) {
	if s.Aliases == nil {
		s.Aliases = map[string][]string{}
	}
	for _, r := range rows {
		for _, source := range r.Sources {
			s.addAliases(source.Class)
		}
		for _, e := range r.Examples() {
			s.addAliases(e.Class)
		}
	}
	for _, n := range nights {
		for class := range n.Cases {
			s.addAliases(class)
		}
	}
}

// addAliases notes the names that a class has if its suite's entry names no workload, no nemesis, or neither. Up to
// release f5fad85c, such an entry had "register" and "mix" in its name, and the nemesis "random-faults" was "watch".
func (s *state) addAliases(class string) {
	names := []string{class}
	changes := [][2]string{{"/register/", "/(default)/"}, {"/mix", "/(default)"}, {"watch", "random-faults"}}
	for _, change := range changes {
		for _, name := range names {
			for i := range name { // the path of a target file may have the same words
				if rest, ok := strings.CutPrefix(name[i:], change[0]); ok {
					names = append(names, name[:i]+change[1]+rest)
				}
			}
		}
	}
	if len(names) > 1 {
		s.Aliases[class] = names[1:]
	}
}

// repairEarlierLinks repairs the pages of a memory that is not [stateV1].Linked. It precedes the first write of the
// state, so it is repeated after a kill.
func (m *Memory) repairEarlierLinks() {
	for dir := range m.Sizes {
		files, err := m.manifest(dir)
		files = slices.DeleteFunc(files, func(name string) bool { return !filepath.IsLocal(name) })
		if err := errors.Join(err, m.repairLinks(dir, files)); err != nil {
			m.warn("the pages in %s may have dead links: %v", dir, err)
		}
	}
}
