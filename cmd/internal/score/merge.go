package score

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/spf13/cobra"

	"github.com/sunder-dev/sunder"
	"github.com/sunder-dev/sunder/cmd/internal/outdir"
	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/reports/score"
)

// begin loads the score in the output directory, or creates one, and merges the other scores into it.
func (f *Flags) begin(
	cmd *cobra.Command, paths []string, plan []score.Planned, former *score.Score,
) (scoreRecord, error) {
	s, err := f.resume(cmd.Context(), cmd.ErrOrStderr(), plan)
	if err != nil {
		return s, err
	}
	parts, err := f.readParts(cmd.Context(), paths, plan)
	if err != nil {
		return s, err
	}

	if !s.Described() && former != nil {
		s.Former = append(former.Former, former.InShort()...)
	}
	if isEmpty := len(s.Runs)+len(s.Missing) == 0; isEmpty || !s.Described() {
		f.describe(s.Score, parts, cmd.Flags().Changed("target"))
		if makesRuns := !f.list && f.attempts == "" && len(parts) == 0; makesRuns && s.Build["revision"] == "" {
			fmt.Fprintln(cmd.ErrOrStderr(), "note: the score will not record sunder's commit; for a figure that "+
				"others can verify, use a binary from 'go build -buildvcs=true'")
		}
	}

	if f.attempts != "" {
		return s, f.mergeAttempts(cmd.ErrOrStderr(), s, parts, plan)
	}
	return s, join(s, parts, byUser)
}

// resume loads the score in the output directory. The result is empty if there is none.
func (f *Flags) resume(ctx context.Context, say io.Writer, plan []score.Planned) (scoreRecord, error) {
	s, err := readScores(f.System, f.out)
	if !s.HasBegun() && !errors.Is(err, history.ErrNewer) {
		if err := outdir.CheckFree(f.out, score.File, score.HTMLFile); err != nil {
			return s, err
		}
	}
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return s, nil
	case err != nil:
		return s, err
	case f.attempts != "" && len(s.Runs) > 0:
		return s, fmt.Errorf("%s already contains a score; choose another directory with --out", f.out)
	case f.list || !s.Described():
	case s.Target != f.target:
		return s, fmt.Errorf("%s contains a score of %s, not of %s; use another directory", f.out, s.Target, f.target)
	case s.Limit != f.limit:
		return s, fmt.Errorf("%s contains a score with runs of %s; use --time-limit %s, or another directory",
			f.out, s.Limit, s.Limit)
	case s.Build["revision"] != sunder.BuildInfo()["revision"]:
		return s, fmt.Errorf("%s contains a score of revision %.12s; use another directory", f.out, s.Build["revision"])
	}
	return s, s.Resume(ctx, plan, func(err error) { fmt.Fprintln(say, "warning:", err) })
}

// describe says what a new score measures. As far as the flags do not plan its runs, the first part decides that.
func (f *Flags) describe(s *score.Score, parts []scoreRecord, targetGiven bool) {
	s.Started = time.Now()
	s.Build = sunder.BuildInfo()
	s.Limit = f.limit
	s.Target = f.target

	i := slices.IndexFunc(parts, scoreRecord.Described)
	if i < 0 {
		return
	}
	first := parts[i]
	s.Started = first.Started
	if f.makesRuns() {
		return
	}
	s.Build = first.Build
	if f.attempts != "" {
		return
	}
	s.Limit = first.Limit
	if !targetGiven && first.Target != "" {
		s.Target = first.Target
	}
}

// readParts returns the scores at the paths, or those of --attempts with the oldest first.
func (f *Flags) readParts(ctx context.Context, paths []string, plan []score.Planned) ([]scoreRecord, error) {
	if f.attempts != "" {
		entries, err := os.ReadDir(f.attempts)
		if err != nil {
			return nil, fmt.Errorf("--attempts: %w", err)
		}
		for _, e := range entries {
			if !e.Type().IsRegular() {
				paths = append(paths, filepath.Join(f.attempts, e.Name(), score.File))
			}
		}
	}

	var parts []scoreRecord
	for _, path := range paths {
		part, err := readScores(f.System, path)
		killedEarly := f.attempts != "" && errors.Is(err, fs.ErrNotExist)
		if err != nil && !killedEarly {
			return nil, err
		}
		if err := part.Recover(ctx, plan); err != nil {
			return nil, err
		}
		parts = append(parts, part)
	}

	if f.attempts != "" {
		slices.SortStableFunc(parts, func(a, b scoreRecord) int { return a.Started.Compare(b.Started) })
	}
	return parts, nil
}

func join(s scoreRecord, parts []scoreRecord, by retry) error {
	for _, part := range parts {
		if err := s.Join(part, by); err != nil {
			return fmt.Errorf("cannot merge %s: %w", part.Path, err)
		}
	}
	return nil
}

// mergeAttempts fills a new score with the runs of all attempts. A planned run that none of them has becomes a run
// without a verdict, so that a missing or unfinished shard fails the score.
func (f *Flags) mergeAttempts(
	say io.Writer, s scoreRecord, attempts []scoreRecord, plan []score.Planned,
) error {
	s.Plan(plan...)
	if err := join(s, attempts, byScheduler); err != nil {
		return fmt.Errorf("--attempts: %w; all shards and this command need the same flags", err)
	}

	missing, err := s.Require(plan)
	if err != nil {
		return fmt.Errorf("--attempts: %w; use the flags of the shards", err)
	}
	if missing > 0 {
		fmt.Fprintf(say, "%d of %d runs are in no attempt: a shard is missing or did not finish\n", missing, len(plan))
	}
	return nil
}
