package scorecmd

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"

	"github.com/sunder-dev/sunder/checkers/checking"
	"github.com/sunder-dev/sunder/cmd/child"
	scoring "github.com/sunder-dev/sunder/cmd/score"
	"github.com/sunder-dev/sunder/reports"
	"github.com/sunder-dev/sunder/reports/score"
)

// mergeAttempts fills a new score with the runs of all attempts. A planned run that none of them has becomes a run
// without a verdict, so that a missing or unfinished shard fails the score.
func (f *Flags) mergeAttempts(say io.Writer, s *score.Score, plan []scoring.Cell) error {
	if len(s.Runs) > 0 {
		return fmt.Errorf("%s already contains a score; choose another directory with --out", f.out)
	}
	attempts, err := f.readAttempts(plan)
	if err != nil {
		return fmt.Errorf("--attempts: %w", err)
	}
	for _, c := range plan {
		if !slices.Contains(s.Profiles, c.Profile) {
			s.Profiles = append(s.Profiles, c.Profile)
		}
	}
	first := true
	for _, a := range attempts {
		if a.Schema != 0 { // it has a score.json
			if first {
				s.Started, s.Build, first = a.Started, a.Build, false
			}
			if a.Target != s.Target || a.Limit != s.Limit {
				return fmt.Errorf("--attempts: %s is a score with --target %s --time-limit %s; use the flags of the shards",
					a.dir, a.Target, a.Limit)
			}
			if a.Build["revision"] != s.Build["revision"] {
				return fmt.Errorf("--attempts: %s is from another revision of sunder than the first attempt", a.dir)
			}
		}
		for _, r := range a.Runs {
			if !slices.ContainsFunc(plan, func(c scoring.Cell) bool { return sameRun(r, plannedRun(c)) }) {
				return fmt.Errorf("--attempts: %s has a run that these flags do not plan (%s); use the flags of the shards",
					a.dir, r.Command)
			}
			if r.Dir != "" {
				if r.Dir, err = relativePath(f.out, filepath.Join(a.dir, r.Dir)); err != nil {
					return err
				}
			}
			addAttempt(s, r)
		}
	}
	had := len(s.Runs)
	for _, c := range plan {
		r := plannedRun(c)
		r.Status, r.Why, r.Command = score.Broken, "no attempt finished this run", child.CommandLine(c.Args(f.limit))
		addAttempt(s, r)
	}
	if missing := len(s.Runs) - had; missing > 0 {
		fmt.Fprintf(say, "%d of %d runs are in no attempt: a shard is missing or did not finish\n", missing, len(plan))
	}
	return nil
}

// scoreAttempt is the output directory of one attempt of a shard.
type scoreAttempt struct {
	score.Score
	dir string
}

// readAttempts returns the attempts, oldest first.
func (f *Flags) readAttempts(plan []scoring.Cell) (attempts []scoreAttempt, err error) {
	entries, err := os.ReadDir(f.attempts)
	if err != nil {
		return nil, err
	}
	for _, e := range entries {
		if e.Type().IsRegular() {
			continue
		}
		a := scoreAttempt{dir: filepath.Join(f.attempts, e.Name())}
		// An attempt that was killed during its first run has no score.json.
		a.Score, err = score.Read(filepath.Join(a.dir, score.File))
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			return nil, err
		}
		if err := a.addUnrecordedAlarm(plan); err != nil {
			return nil, err
		}
		attempts = append(attempts, a)
	}
	slices.SortStableFunc(attempts, func(a, b scoreAttempt) int { return a.Started.Compare(b.Started) })
	return attempts, nil
}

// addUnrecordedAlarm adds a false alarm that a run had raised, but that the attempt had not yet recorded when it was
// killed.
func (a *scoreAttempt) addUnrecordedAlarm(plan []scoring.Cell) error {
	entries, err := os.ReadDir(a.dir)
	for _, e := range entries {
		if !e.IsDir() || e.Name() == "latest" ||
			slices.ContainsFunc(a.Runs, func(r score.Run) bool { return r.Dir == e.Name() }) {
			continue
		}
		s, err := reports.ReadSummary(filepath.Join(a.dir, e.Name()))
		if err != nil || s.Verdict != checking.Invalid || s.Bug != "" && !s.Unrelated {
			continue
		}
		// Runs follow the order of the plan, so the profile is the first one that lacks this run.
		if i := slices.IndexFunc(plan, func(c scoring.Cell) bool {
			return c.Bug == s.Bug && c.Seed == s.Seed && !a.Has(c.Profile, c.Bug, c.Seed)
		}); i >= 0 {
			r := plannedRun(plan[i])
			r.Status, r.Why, r.Command, r.Dir, r.After = score.Alarm, s.Why, s.Command, e.Name(), s.Duration
			a.Add(r)
		}
	}
	return err
}

// addAttempt adds a run to a score. If the score has the run already, its first result stands, because choosing the
// better or the worse one would bias the detection rate. Only a false alarm replaces it.
func addAttempt(s *score.Score, run score.Run) {
	switch i := slices.IndexFunc(s.Runs, func(r score.Run) bool { return sameRun(r, run) }); {
	case i < 0:
		s.Runs = append(s.Runs, run)
	case run.Status == score.Alarm && s.Runs[i].Status != score.Alarm:
		s.Runs[i] = run
	}
}

func plannedRun(c scoring.Cell) score.Run {
	return score.Run{Profile: c.Profile, Bug: c.Bug, HeldOut: c.HeldOut, Seed: c.Seed}
}

func sameRun(a, b score.Run) bool {
	return a.Seed == b.Seed && a.Bug == b.Bug && a.Profile == b.Profile
}

// relativePath is [filepath.Rel] for paths of which only one may be absolute.
func relativePath(base, target string) (string, error) {
	base, baseErr := filepath.Abs(base)
	target, targetErr := filepath.Abs(target)
	if err := errors.Join(baseErr, targetErr); err != nil {
		return "", err
	}
	return filepath.Rel(base, target)
}
