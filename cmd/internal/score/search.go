package score

import (
	"context"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/sunder-dev/sunder/checkers/checking"
	"github.com/sunder-dev/sunder/cmd/internal/child"
	"github.com/sunder-dev/sunder/cmd/internal/record"
	"github.com/sunder-dev/sunder/cmd/internal/spec"
	"github.com/sunder-dev/sunder/harness/foreign"
	"github.com/sunder-dev/sunder/reports"
	"github.com/sunder-dev/sunder/reports/score"
)

// searches reports whether the run is a whole search, with an empty ledger.
func (r scoreRunner) searches(c TestCase) bool {
	return r.Search != nil && strings.Fields(c.Profile)[0] == spec.ProfileSearch
}

// searchArgs returns the arguments that all runs of its search have.
func (c TestCase) searchArgs() []string {
	args := append([]string{"--target", c.Target, "--profile"}, strings.Fields(c.Profile)...)
	if c.Bug != "" {
		args = append(args, "--bug", c.Bug)
	}
	return args
}

// search makes a search, and counts it as one run. Its time to detection includes the set-up and the checking of all
// its runs. It goes on after a violation that the planted bug does not explain.
func (r scoreRunner) search(
	ctx context.Context, scores scoreRecord, c TestCase, p score.Planned,
) (sum score.Run, setUp bool, err error) {
	dir, err := scores.BeginSearch(p)
	if err != nil {
		return sum, false, err
	}

	sum = score.Run{
		Profile: c.Profile, Bug: c.Bug, HeldOut: c.HeldOut, Seed: c.Seed,
		Status: score.Broken, Command: p.Command, Dir: dir,
	}
	began := time.Now()
	var runs, unsure int
	var unforgiven *score.Run
	searching, stop := context.WithCancel(ctx)
	defer stop()
	err = r.Search(searching, c, filepath.Join(r.Out, dir), func(end child.Ended) {
		run := scores.JudgeInSearch(ctx, p, dir, end)
		runs++
		setUp = setUp || r.wasSetUp(run, end)
		if run.Status == score.Found && runs > 1 && time.Since(began) > r.Limit { // too late
			run.Status = score.Missed
		}
		if run.Status == score.Found {
			stop()
		}
		if run.Status == score.Unsure {
			unsure++
			if unforgiven == nil && !isForgivable(end.Summary) {
				unforgiven = &run
			}
		}
		sum = add(sum, run, runs)
	})
	if sum.Status == score.Passed && record.TooManyUnknown(unsure, runs) {
		sum.Status = score.Unsure
	}
	if foundNothing := sum.Status == score.Passed || sum.Status == score.Missed; foundNothing && unforgiven != nil {
		sum.Status = score.Unsure
		sum.Why = unforgiven.Why
		sum.Dir = unforgiven.Dir
	}

	sum.After = r.Limit
	if sum.Status == score.Found || sum.Status == score.Alarm {
		sum.After = min(time.Since(began), r.Limit)
	} else if err != nil {
		sum.Status = score.Broken
		sum.Why = err.Error()
		p.Dir = dir
		return sum, setUp, scores.RecoverAttempt(ctx, p) // the search may have failed before it passed on its last run
	}
	return sum, setUp, nil
}

// isForgivable reports whether a search may have a few unknown runs like this one.
func isForgivable(run *reports.Summary) bool {
	if run == nil || len(run.Exits) > 0 {
		return false
	}
	onlyShortened := run.Counted().Verdict == checking.Valid && run.Shortened != ""
	return onlyShortened || run.Reason.TooFewCalls()
}

func (r scoreRunner) searchCommand(c TestCase) string {
	command := fmt.Sprintf("sunder search --time-budget %s --seed %d", r.Limit, c.Seed)
	for _, arg := range c.searchArgs() {
		command += " " + foreign.Quote(arg)
	}
	return command
}

// add adds the n-th run of a search to the sum of the earlier ones. The sum has the result of the most telling run.
func add(sum, run score.Run, n int) score.Run {
	order := []score.Status{score.Alarm, score.Found, score.Broken, score.Missed, score.Passed, score.Unsure}
	next := sum
	if n == 1 || slices.Index(order, run.Status) < slices.Index(order, sum.Status) {
		next = run
	}
	next.CPU, next.Rate = sum.CPU+run.CPU, sum.Rate+(run.Rate-sum.Rate)/float64(n)
	next.Reached = slices.Compact(slices.Sorted(slices.Values(slices.Concat(sum.Reached, run.Reached))))
	next.Triggered = sum.Triggered
	if run.Triggered != nil && (sum.Triggered == nil || *run.Triggered) {
		next.Triggered = run.Triggered
	}
	return next
}
