package score

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"hash/crc32"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/sunder-dev/sunder/cmd/internal/child"
	"github.com/sunder-dev/sunder/cmd/internal/record"
	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/reports/score"
)

// TestCase is one planned run.
type TestCase struct {
	Profile string // a profile's name, optionally followed by flags
	// Bug is empty for a control run.
	Target, Bug string
	HeldOut     bool
	// Reports says that the bug logs when it is triggered.
	Reports bool
	Seed    uint64
}

// Args returns the arguments of 'sunder run'.
func (c TestCase) Args(limit time.Duration) []string {
	words := strings.Fields(c.Profile)
	args := append([]string{
		"--fail-fast", "--target", c.Target, "--time-limit", limit.String(), "--seed", fmt.Sprint(c.Seed),
		"--profile", words[0],
	}, words[1:]...)
	if c.Bug != "" {
		args = append(args, "--bug", c.Bug)
	}
	return args
}

// planRuns returns the runs of a score in order. controls is the number of control runs for each profile. Runs that are
// compared are adjacent, so that a score that ends early covers all bugs and profiles about equally.
func planRuns(
	profiles []string, bugs []TestCase, controls int, target string, first uint64, seeds int,
) (cases []TestCase) {
	controlRuns := 0
	for i := range seeds {
		for j, b := range bugs {
			for _, p := range profiles {
				b.Profile, b.Seed = p, seedsOf(b.Bug)+first+uint64(i)
				cases = append(cases, b)
			}
			// Spread the control runs evenly, each with its own seed.
			for due := controls * (i*len(bugs) + j + 1) / (seeds * len(bugs)); controlRuns < due; controlRuns++ {
				cases = appendControl(cases, profiles, target, first+uint64(controlRuns))
			}
		}
	}
	for ; controlRuns < controls; controlRuns++ {
		cases = appendControl(cases, profiles, target, first+uint64(controlRuns))
	}
	return cases
}

// shardOf returns the i-th of n parts of a plan, counting from 1. Runs that are compared stay together. The assignment
// is shuffled: a plan is periodic, so round-robin would give one part all runs of the same bugs, and the parts would
// differ greatly in duration.
func shardOf(cases []TestCase, profiles, i, n int) (part []TestCase) {
	for k, place := range rand.New(rand.NewPCG(0, 0)).Perm(len(cases) / profiles) {
		if place%n == i-1 {
			part = append(part, cases[k*profiles:(k+1)*profiles]...)
		}
	}
	return part
}

// seedsOf returns the offset of a bug's seeds. A seed decides the cluster's size, timeouts and load, so a score would
// try few settings if all bugs shared their seeds. The score's statistics also assume that runs are independent.
func seedsOf(bug string) uint64 { return uint64(crc32.ChecksumIEEE([]byte(bug))%100_000) * 10_000 }

func appendControl(cases []TestCase, profiles []string, target string, seed uint64) []TestCase {
	for _, p := range profiles {
		cases = append(cases, TestCase{Profile: p, Target: target, Seed: seed})
	}
	return cases
}

// scoreRunner executes the runs of a score one at a time, because concurrent runs would compete for CPU.
type scoreRunner struct {
	// Program is the path of the sunder binary, and Out the directory of the score.
	Program, Out string
	Limit        time.Duration
	// Budget limits the total time: no run starts that would end later. 0 means no limit.
	Budget time.Duration
	// Ended is called after each run.
	Ended func(done, of int, r score.Run)
	// Search, if set, makes a run of the profile "search". It searches in the directory out for the time limit, and
	// calls ended after each run. It stops when ctx ends or, if it has no planted bug, at the first finding.
	Search func(ctx context.Context, c TestCase, out string, ended func(child.Ended)) error
	// System, if set, replaces Program. The command line gives it the checkers and fleets of its catalogue.
	System record.System
}

// A run outlasts its load by at most slack, and typically by usualSlack.
const (
	slack      = 4 * time.Minute
	usualSlack = 20 * time.Second
)

// errSetUp means that a score was ended, because the runs of a profile keep failing before they start a cluster.
var errSetUp = errors.New("the score was ended, because its runs cannot be set up; fix that, and repeat the command")

// maxSetUpErrors is how many runs of a profile in a row may fail in this way. A single one may be an accident.
const maxSetUpErrors = 2

// Planned returns runs as the score lists them until they have a result.
func (r scoreRunner) Planned(cases ...TestCase) (plan []score.Planned) {
	for _, c := range cases {
		command := child.CommandLine(c.Args(r.Limit))
		if r.searches(c) {
			command = r.searchCommand(c)
		}
		plan = append(plan, score.Planned{
			Profile: c.Profile, Bug: c.Bug, HeldOut: c.HeldOut, Reports: c.Reports, Seed: c.Seed, Command: command,
		})
	}
	return plan
}

// Run executes the runs that the score lacks or that ended in an error, and saves the score before and after each.
func (r scoreRunner) Run(ctx context.Context, cases []TestCase, s *score.Score) error {
	if err := os.MkdirAll(r.Out, 0o755); err != nil {
		return err
	}
	s.Limit = r.Limit
	scores := scoreRecord{Score: s, Path: r.Out, System: r.System}
	if r.System == nil {
		scores.System = record.Machine{Program: r.Program}
	}
	plan := r.Planned(cases...)
	scores.Plan(plan...)

	began := time.Now()
	setUpErrors := map[string]int{}
	for i, c := range cases {
		if s.Has(c.Profile, c.Bug, c.Seed) {
			continue
		}
		if ctx.Err() != nil {
			break
		}
		if r.Budget > 0 && time.Since(began)+r.Limit+usualSlack > r.Budget {
			scores.Plan(overBudget(plan[i:])...)
			break
		}

		run, setUp, err := r.run(ctx, scores, c, plan[i])
		if err != nil {
			return err
		}
		if ctx.Err() != nil && run.Status != score.Alarm && run.Status != score.Found {
			break // it was cut short
		}
		if err := scores.End(run); err != nil {
			return err
		}
		r.Ended(i+1, len(cases), run)

		setUpErrors[c.Profile]++
		if setUp {
			setUpErrors[c.Profile] = 0
		}
		if setUpErrors[c.Profile] == maxSetUpErrors {
			return errSetUp
		}
	}
	return cmp.Or(scores.Publish(), ctx.Err())
}

func overBudget(plan []score.Planned) (marked []score.Planned) {
	for _, p := range plan {
		p.OverBudget = true
		marked = append(marked, p)
	}
	return marked
}

// run executes one run. An error means that it could not be recorded, and was not started.
func (r scoreRunner) run(
	ctx context.Context, scores scoreRecord, c TestCase, p score.Planned,
) (run score.Run, setUp bool, err error) {
	if r.searches(c) {
		return r.search(ctx, scores, c, p)
	}
	run, end, err := scores.Run(ctx, p, c.Args(r.Limit), r.Limit+slack)
	return run, r.wasSetUp(run, end), err
}

// wasSetUp is false if a run refused to start, or its cluster never served.
func (r scoreRunner) wasSetUp(run score.Run, end child.Ended) bool {
	failed := end.Code == child.Usage || end.Code == child.Error
	return !failed || served(r.Out, run.Dir)
}

// served reports whether the run in a directory got as far as its load.
func served(out, dir string) bool {
	if dir == "" {
		return false
	}
	h, _, err := history.ReadDir(filepath.Join(out, dir))
	if err != nil {
		return false
	}
	_, ok := h.Notes().Phase(history.PhaseLoad)
	return ok
}
