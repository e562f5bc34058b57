package score

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/sunder-dev/sunder/cmd/internal/child"
	"github.com/sunder-dev/sunder/cmd/internal/record"
	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/reports"
	"github.com/sunder-dev/sunder/reports/score"
)

// Publish writes the score and its page. A page that cannot be replaced is removed.
func (s scoreRecord) Publish() error {
	s.Schema = score.Schema
	err := s.System.Replace(filepath.Join(s.Path, score.File), func(w io.Writer) error {
		encoder := json.NewEncoder(w)
		encoder.SetIndent("", " ")
		return encoder.Encode(s.Score)
	})

	page := filepath.Join(s.Path, score.HTMLFile)
	if pageErr := s.System.Replace(page, s.WritePage); pageErr != nil {
		return errors.Join(err, pageErr, s.System.Remove(page))
	}
	return err
}

// begin records the attempt of a run with its directory. If that fails, the attempt must not be run.
func (s scoreRecord) begin(p score.Planned, dir string) error {
	p.Dir = filepath.Base(dir)
	s.Plan(p)
	return s.Publish()
}

// searchPrefix begins the name of the directory of a run that is a whole search.
const searchPrefix = "search-"

// BeginSearch records an attempt that is a whole search, and returns the name of its new directory.
func (s scoreRecord) BeginSearch(p score.Planned) (string, error) {
	dir, err := os.MkdirTemp(s.Path, searchPrefix)
	if err != nil {
		return "", err
	}
	return filepath.Base(dir), s.begin(p, dir)
}

// Run records an attempt and runs it, for at most limit. The attempt counts once it is passed to [scoreRecord.End].
func (s scoreRecord) Run(
	ctx context.Context, p score.Planned, args []string, limit time.Duration,
) (score.Run, child.Ended, error) {
	dir, err := s.System.NewDir(s.Path, args)
	if err == nil {
		err = s.begin(p, dir)
	}
	if err != nil {
		return score.Run{}, child.Ended{}, err
	}

	seen := record.Observe(ctx, s.System, dir, args, limit)
	s.noteDamage(filepath.Base(dir), seen)
	run := s.judge(p, filepath.Base(dir), seen)
	if seen.Rechecked {
		if err := s.System.Sweep(context.WithoutCancel(ctx), dir); err != nil {
			run.Why += fmt.Sprintf("; clean up: %v; run 'sunder clean'", err)
		}
		_ = os.Remove(dir) // only if it is empty
	}
	if !exists(dir) {
		run.Dir = ""
	}
	return run, seen.Process, nil
}

// JudgeInSearch returns the result of one process of the search in the subdirectory below.
func (s scoreRecord) JudgeInSearch(ctx context.Context, p score.Planned, below string, end child.Ended) score.Run {
	dir := filepath.Join(below, end.Dir)
	return s.judge(p, dir, record.Examine(ctx, s.System, filepath.Join(s.Path, dir), &end))
}

// End records the result of an attempt. Only then does it remove a directory that needs no inspection.
func (s scoreRecord) End(run score.Run) error {
	var discarded string
	if slices.Contains([]score.Status{score.Found, score.Missed, score.Passed}, run.Status) {
		discarded = topDir(run.Dir)
		run.Dir = ""
	}

	s.count(run, byUser)
	if err := s.Publish(); err != nil {
		return err
	}
	isEvidence := slices.ContainsFunc(s.OtherBugs, func(b score.OtherBug) bool { return topDir(b.Dir) == discarded })
	if discarded != "" && !isEvidence {
		_ = s.System.Remove(filepath.Join(s.Path, discarded)) // a leftover is harmless
	}
	return nil
}

func topDir(path string) string {
	top, _, _ := strings.Cut(path, string(filepath.Separator))
	return top
}

// judge translates the end of the process in a subdirectory into the terms of a score. If that is a run of a search
// for a planted bug, it also lists the other bugs of the run.
func (s scoreRecord) judge(p score.Planned, dir string, seen record.Observation) score.Run {
	end := seen.End
	run := brokenRun(p)
	run.Dir = dir
	run.Why = strings.TrimSpace(end.Why + "\n" + end.Exits)
	run.CPU = seen.Process.CPU
	if end.Status == reports.Broken || end.Status == reports.NotRun {
		return run
	}

	summary := seen.Results.Summary
	run.Status = scoreStatus(p, end, summary)
	if run.Status != score.Unsure { // the others need no remedy
		run.Why = strings.TrimSpace(summary.Why + "\n" + end.Exits)
	}
	run.Rate = summary.Rate
	run.Reached = summary.Coverage.Reached()
	run.After = s.Limit
	if found := summary.Found; found != nil {
		run.After = min(found.After, s.Limit) // runs that missed the bug were not observed for longer either
		run.Checker = found.Checker
	}
	if p.Bug == "" {
		return run
	}

	switch h, _, err := history.ReadDir(filepath.Join(s.Path, dir)); {
	case err == nil && end.Status == reports.Failed && strings.HasPrefix(dir, searchPrefix):
		explain(&run, p, s.listOtherBugs(&run, p, seen.Results.Results, h), h)
	case err == nil:
		explain(&run, p, seen.Results.Results, h)
	case run.Status != score.Alarm:
		run.Status = score.Broken
		run.Why = fmt.Sprintf("read the history: %v", err)
	}
	return run
}

func scoreStatus(p score.Planned, end record.End, summary reports.Summary) score.Status {
	bugExplains := p.Bug != "" && !summary.Unrelated
	switch {
	case end.Status == reports.Failed && bugExplains:
		return score.Found
	case end.Status == reports.Failed, p.Bug == "" && end.Exits != "":
		return score.Alarm
	case end.Status == reports.Passed && summary.CouldMiss("", &reports.Conditions{}) == nil:
		return score.Passed
	case summary.Missed && end.Exits == "":
		return score.Missed
	}
	return score.Unsure
}
