package score

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/sunder-dev/sunder/cmd/internal/dirlock"
	"github.com/sunder-dev/sunder/cmd/internal/record"
	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/reports"
	"github.com/sunder-dev/sunder/reports/score"
)

// damagedScoreFile is the name under which a damaged file is kept.
const damagedScoreFile = score.File + ".damaged"

// readScores reads a score from its file or its directory. Damage is not an error, but part of the score. If there is
// no file, it returns an empty score and [fs.ErrNotExist].
func readScores(sys record.System, path string) (scoreRecord, error) {
	if info, err := os.Stat(path); err == nil && info.IsDir() {
		path = filepath.Join(path, score.File)
	}
	s := scoreRecord{Score: &score.Score{}, Path: filepath.Dir(path), System: sys}

	switch stored, err := score.Read(path); {
	case err == nil:
		s.Score = &stored
	case errors.Is(err, fs.ErrNotExist), errors.Is(err, history.ErrNewer):
		return s, err
	default:
		s.damage(filepath.Base(path), err.Error())
	}
	return s, nil
}

// HasBegun reports whether the directory is that of a score: it has at least the start of the file, or some runs.
func (s scoreRecord) HasBegun() bool {
	text, _ := os.ReadFile(filepath.Join(s.Path, score.File)) // there may be none
	names, _ := record.Subdirs(s.Path)
	return startOfFile.Match(text) || slices.ContainsFunc(names, func(name string) bool {
		has := func(file string) bool { return exists(filepath.Join(s.Path, name, file)) }
		return has(reports.RecordFile) || has(history.TestFile) || has(reports.ResultsFile)
	})
}

var startOfFile = regexp.MustCompile(`^\{\s*"schema": ?\d`)

// Described reports whether the score's target, time limit and revision are known. They are lost with its file.
func (s scoreRecord) Described() bool { return s.Schema != 0 }

// Recover adds the false alarms and the other bugs of the attempts that have no result. Their other results do not
// count: finding a bug ends a run sooner than missing it, so they would bias the detection rate. It writes nothing.
//
// If the file is damaged or does not name the attempts, they are looked for among the subdirectories. The plan, which
// may be incomplete, then helps to name their runs.
func (s scoreRecord) Recover(ctx context.Context, plan []score.Planned) error {
	known := map[string]bool{}
	for _, r := range s.Runs {
		known[topDir(r.Dir)] = true
	}
	for _, p := range s.begun() {
		known[p.Dir] = true
		if err := s.RecoverAttempt(ctx, p); err != nil {
			return err
		}
	}
	if s.Described() && !s.AttemptsUnlisted {
		return nil
	}

	names, err := record.Subdirs(s.Path)
	if err != nil {
		s.damage(".", err.Error())
	}
	for _, name := range names {
		if known[name] {
			continue
		}
		for _, dir := range s.runDirs(name) {
			if err := s.adopt(ctx, dir, plan); err != nil {
				return err
			}
		}
	}
	return nil
}

// begun returns the missing runs that have an attempt.
func (s scoreRecord) begun() []score.Planned {
	return slices.DeleteFunc(slices.Clone(s.Missing), func(p score.Planned) bool { return !filepath.IsLocal(p.Dir) })
}

// runDirs returns the run directories of the attempt in a subdirectory: that itself, or those of its search.
func (s scoreRecord) runDirs(name string) (dirs []string) {
	if !strings.HasPrefix(name, searchPrefix) {
		return []string{name}
	}

	below, err := record.Subdirs(filepath.Join(s.Path, name))
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		s.damage(name, err.Error())
	}
	for _, run := range below {
		dirs = append(dirs, filepath.Join(name, run))
	}
	return dirs
}

// RecoverAttempt is [scoreRecord.Recover] for one attempt. It also counts a run in which a server exited by itself.
func (s scoreRecord) RecoverAttempt(ctx context.Context, p score.Planned) error {
	for _, dir := range s.runDirs(p.Dir) {
		// The run may have outlived its score, and still be writing its results.
		if err := dirlock.Wait(ctx, filepath.Join(s.Path, dir)); errors.Is(err, dirlock.ErrHeld) {
			return err
		}

		seen := record.Examine(ctx, s.System, filepath.Join(s.Path, dir), nil)
		if errors.Is(seen.Damage, history.ErrNewer) {
			return seen.Damage
		}
		s.noteDamage(dir, seen)
		run := s.judge(p, dir, seen)
		serverExited := run.Status == score.Unsure && len(seen.Results.Summary.Exits) > 0
		if run.Status == score.Alarm || serverExited {
			s.count(run, byUser)
		}
	}
	return nil
}

// noteDamage records the damage of the run in a subdirectory, because it may hide a false alarm.
func (s scoreRecord) noteDamage(dir string, seen record.Observation) {
	if seen.Damage != nil {
		s.damage(dir, seen.Damage.Error())
	}
}

// adopt counts the false alarm of a run that the file does not name, unless another command has made that run.
func (s scoreRecord) adopt(ctx context.Context, dir string, plan []score.Planned) error {
	seen := record.Examine(ctx, s.System, filepath.Join(s.Path, dir), nil)
	if errors.Is(seen.Damage, history.ErrNewer) {
		return seen.Damage
	}
	if isRun := exists(filepath.Join(s.Path, dir, history.TestFile)); isRun {
		s.noteDamage(dir, seen)
	}
	if seen.Results == nil {
		return nil
	}

	p, ours := s.plannedAs(dir, seen.Results.Summary, plan)
	if !ours {
		return nil
	}
	if run := s.judge(p, dir, seen); run.Status == score.Alarm {
		s.count(run, byUser)
	}
	return nil
}

// unknownProfile stands for a profile that is lost with the file.
const unknownProfile = "unrecorded"

// plannedAs returns the planned run of which a directory is an attempt.
func (s scoreRecord) plannedAs(dir string, run reports.Summary, plan []score.Planned) (_ score.Planned, ok bool) {
	// Runs follow the order of the plan, so the profile is the first one that lacks this run.
	for _, p := range plan {
		hasProfile := !s.Described() || slices.Contains(s.Profiles, p.Profile)
		if hasProfile && p.Bug == run.Bug && p.Seed == run.Seed && !s.Has(p.Profile, p.Bug, p.Seed) {
			p.Command = cmp.Or(run.Command, p.Command)
			return p, true
		}
	}

	p := score.Planned{Profile: unknownProfile, Bug: run.Bug, Seed: run.Seed, Command: run.Command}
	if s.Described() && len(s.Profiles) == 1 {
		p.Profile = s.Profiles[0]
	}
	likeOurs := strings.HasPrefix(dir, searchPrefix) || slices.Contains(strings.Fields(run.Command), "--fail-fast")
	return p, likeOurs && !run.Started.Before(s.Started)
}

// Resume is [scoreRecord.Recover] for the directory that is about to be written. It also cleans up after killed runs,
// and keeps a copy of a damaged score.json. Damage in the directory fails the score until the user removes the file.
func (s scoreRecord) Resume(ctx context.Context, plan []score.Planned, warn func(error)) error {
	if why, damaged := s.Damaged[score.File]; damaged {
		if err := s.System.Copy(filepath.Join(s.Path, damagedScoreFile), filepath.Join(s.Path, score.File)); err != nil {
			return err
		}
		delete(s.Damaged, score.File)
		s.damage(damagedScoreFile, why)
	}
	maps.DeleteFunc(s.Damaged, func(path, _ string) bool {
		return filepath.IsLocal(path) && !exists(filepath.Join(s.Path, path))
	})

	killed := s.begun()
	if err := s.Recover(ctx, plan); err != nil {
		return err
	}
	for _, p := range killed {
		for _, dir := range s.runDirs(p.Dir) {
			if err := s.System.Sweep(ctx, filepath.Join(s.Path, dir)); err != nil {
				warn(fmt.Errorf("clean up after %s: %w; run 'sunder clean'", dir, err))
			}
		}
	}
	return nil
}

func exists(path string) bool {
	_, err := os.Lstat(path)
	return err == nil
}
