package search

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/sunder-dev/sunder/cmd/internal/coverage"
	"github.com/sunder-dev/sunder/cmd/internal/record"
	"github.com/sunder-dev/sunder/harness/failpoint"
)

// addCoverage adds the blocks that a run has passed to those of the search and of the ledger. Replays and runs of the
// base do not count.
func (s *state) addCoverage(runDir string) {
	ran, err := coverage.Read(filepath.Join(s.Out, runDir))
	if errors.Is(err, fs.ErrNotExist) { // its server has no counters
		return
	}
	if err == nil {
		s.ledger.AddBlocks(ran)
		err = s.coverage.Add(ran)
	}
	if err != nil {
		s.say("the coverage lacks this run: %v", err)
	}
}

// saveCoverage writes the profile of a search or a merge. An empty one removes that of an earlier search.
func saveCoverage(sys record.System, out string, sum coverage.Sum) error {
	stored := filepath.Join(out, failpoint.ProfileFile)
	forGo := filepath.Join(out, coverage.File)
	if !sum.Empty() {
		return errors.Join(sys.Replace(stored, sum.Encode), sys.Replace(forGo, sum.WriteProfile))
	}
	if _, err := os.Stat(stored); err == nil { // otherwise a file of that name is not a search's
		return errors.Join(sys.Remove(forGo), sys.Remove(stored))
	}
	return nil
}

// compareCoverage records the changed lines that no run has executed.
func (s *state) compareCoverage() error {
	switch {
	case s.Base == nil || len(s.Base.Change.Lines) == 0:
		return nil
	case s.coverage.Empty():
		return s.dir.AddWarning("no run of this search has counted its blocks, so the changed code may not have run")
	}
	for _, path := range s.Base.Change.Uncounted(s.coverage) {
		if err := s.dir.AddWarning(path + " has changed, but has no counters, so its code may not have run"); err != nil {
			return err
		}
	}
	return s.dir.SetUnexecuted(s.Base.Change.Unexecuted(s.coverage))
}

// mergeCoverage adds up the profiles of the parts. One that cannot be added becomes a warning of its part.
func mergeCoverage(parts []record.Part) (sum coverage.Sum) {
	for i, p := range parts {
		own, err := coverage.Read(p.Dir)
		if err == nil {
			err = sum.Add(own)
		}
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			parts[i].Warnings = append(p.Warnings, fmt.Sprintf("the merged coverage lacks %s: %v", p.Dir, err))
		}
	}
	return sum
}
