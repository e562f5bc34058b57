package score

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/sunder-dev/sunder/cmd/child"
	"github.com/sunder-dev/sunder/cmd/internal/record"
	"github.com/sunder-dev/sunder/cmd/internal/spec"
	"github.com/sunder-dev/sunder/reports/score"
)

// searches reports whether the run is a whole search, with an empty ledger.
func (c Cell) searches() bool { return strings.Fields(c.Profile)[0] == spec.ProfileSearch }

// SearchArgs returns the arguments that all runs of its search have.
func (c Cell) SearchArgs() []string {
	args := append([]string{"--target", c.Target, "--profile"}, strings.Fields(c.Profile)...)
	if c.Bug != "" {
		args = append(args, "--bug", c.Bug)
	}
	return args
}

// search makes a search, and counts it as one run. Its time to detection includes the set-up and the checking of all
// its runs.
func (r Runner) search(ctx context.Context, c Cell) (sum score.Run, setUp bool) {
	sum = score.Run{Profile: c.Profile, Bug: c.Bug, HeldOut: c.HeldOut, Seed: c.Seed, Status: score.Broken}
	dir, err := os.MkdirTemp(r.Out, "search-")
	if err != nil {
		sum.Why = err.Error()
		return sum, false
	}
	inner, began, runs, unsure := r, time.Now(), 0, 0
	inner.Out = dir
	err = r.Search(ctx, c, dir, func(end child.Ended) {
		run, ok := inner.judge(c, end, nil)
		runs, setUp = runs+1, setUp || ok
		if run.Status == score.Found && runs > 1 && time.Since(began) > r.Limit { // too late
			run.Status = score.Missed
		}
		if run.Status == score.Unsure {
			unsure++
		}
		sum = add(sum, run, runs)
	})
	if sum.Status == score.Passed && record.TooManyUnknown(unsure, runs) {
		sum.Status = score.Unsure
	}
	sum.After = r.Limit
	if sum.Status == score.Found || sum.Status == score.Alarm {
		sum.After = min(time.Since(began), r.Limit)
	} else if err != nil {
		sum.Status, sum.Why = score.Broken, err.Error()
	}
	sum.Command = fmt.Sprintf("sunder search --fail-fast --time-budget %s --seed %d", r.Limit, c.Seed)
	for _, arg := range c.SearchArgs() {
		sum.Command += " " + child.Quote(arg)
	}
	sum.Dir = filepath.Join(filepath.Base(dir), sum.Dir)
	if sum.Status == score.Found || sum.Status == score.Missed || sum.Status == score.Passed {
		_ = os.RemoveAll(dir) // only other searches need inspection; a leftover is harmless
		sum.Dir = ""
	}
	return sum, setUp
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
