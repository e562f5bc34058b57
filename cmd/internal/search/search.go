// Package search makes the runs of 'sunder search': many short ones, each in its own process and each spent on what the
// [ledger.Ledger] lists as least tried. Its result is that of a suite with one test for the runs, and one more for each
// finding.
package search

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"time"

	"github.com/sunder-dev/sunder/checkers/checking"
	"github.com/sunder-dev/sunder/cmd/child"
	"github.com/sunder-dev/sunder/cmd/internal/ledger"
	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/reports"
)

// A Search is one invocation of the command.
type Search struct {
	// Program is the path of the sunder binary, and Args are the arguments that all runs have.
	Program string
	Args    []string
	// Pin are further arguments, which select the snapshot of a working tree and are no part of any command.
	Pin []string
	// Base may be nil.
	Base *Base
	// Target is the name under which the ledger knows the target.
	Target string
	// TimeLimit is the load of each run, and Longest the time after which a run is stopped.
	TimeLimit, Longest time.Duration
	// Settings returns the settings that the profile randomizes for a run with these arguments.
	Settings func(args []string) (map[string]string, error)
	// Flags returns the flags that repeat a run with these recorded options.
	Flags func(options map[string]string) map[string]string
	// RaceArgs, if set, are added to the arguments of one run in raceOneIn. They select a build with the race detector.
	RaceArgs []string

	// Out is the directory of the search. Earlier, if set, is a ledger to continue from, besides the one in Out.
	Out     string
	Earlier *ledger.Ledger
	// Budget is the time after which no run should end. The first run starts in any case.
	Budget time.Duration
	Seed   uint64
	// Shard is the number of this search among Shards that run at once, from 1. Both are 0 if there is only one.
	Shard, Shards int
	// FailFast ends the search at its first finding, which is not replayed.
	FailFast bool

	// Ended is called after each run, while its directory exists. Say receives other progress. Both may be nil.
	Ended func(Run)
	Say   func(format string, args ...any)
	// Enough, if set, is asked after each run whether that was the last. Its findings are still replayed.
	Enough func(Run) bool
}

// A Run is a finished run of a search.
type Run struct {
	child.Ended
	Status reports.Status
	Why    string
	Args   []string
	// Number counts from 1, and Elapsed is the time since the search began.
	Number  int
	Elapsed time.Duration
	// New lists the signatures that the ledger did not have.
	New []string
	// KnownBugs describes the known bugs that it is the first run of this search to find, tolerate or avoid.
	KnownBugs []string
	// Totals are those of the ledger after the run.
	Totals ledger.Sample
}

const (
	// candidates is how many seeds are compared for each run. With many more, rare settings would crowd out common ones.
	candidates = 4
	raceOneIn  = 10
	// maxErrorsInARow ends a search whose runs cannot be set up. A single error may be an accident.
	maxErrorsInARow = 3
	// usualSlack is how long a run outlasts its load, until that has been measured.
	usualSlack = 10 * time.Second
)

// state is a search in progress.
type state struct {
	Search
	ledger *ledger.Ledger
	this   ledger.Search
	result result
	base   comparison
	rand   *rand.Rand
	// knownBugs has the descriptions of all known bugs that the runs have met.
	knownBugs []string
	// running and replaying are the time spent on runs and on replays of findings.
	running, replaying time.Duration
	// pending has the findings that wait for their replay, the oldest first.
	pending []pendingReplay
}

// ErrDirectory wraps the reasons why a search cannot use its directory or its ledger.
var ErrDirectory = errors.New("the search cannot begin")

// Run searches until the budget is spent or ctx ends, and returns its result. It saves the ledger, the result and the
// page after each run, so a search that is killed loses only its last run.
func (s Search) Run(ctx context.Context) (_ reports.Suite, err error) {
	l, unlock, err := s.open()
	if err != nil {
		return reports.Suite{}, fmt.Errorf("%w: %w", ErrDirectory, err)
	}
	defer func() { err = errors.Join(err, unlock()) }()
	st := &state{Search: s, ledger: l, this: ledger.Search{Started: time.Now(), Seed: s.Seed, Shard: s.Shard}}
	st.rand = rand.New(rand.NewPCG(s.Seed, uint64(s.Shard)<<32+uint64(l.Runs()))) // another night has other seeds
	st.base = comparison{shown: map[string]bool{}, lacks: map[string]string{}}
	st.carryOver()
	for errorsInARow := 0; errorsInARow < maxErrorsInARow && ctx.Err() == nil && st.hasTimeToRun(); {
		if err := st.save(); err != nil {
			return st.suite(), err
		}
		run, err := st.step(ctx)
		if err == nil {
			err = st.replayPending(ctx, false)
		}
		if err != nil {
			return st.suite(), errors.Join(err, st.save())
		}
		if errorsInARow++; run.Status != reports.Broken {
			errorsInARow = 0
		}
		if s.FailFast && run.Status == reports.Failed || s.Enough != nil && s.Enough(run) {
			break
		}
	}
	err = st.replayPending(ctx, true)
	st.result.finished = ctx.Err() == nil && err == nil
	return st.suite(), errors.Join(err, st.save())
}

func (s *state) elapsed() time.Duration { return time.Since(s.this.Started) }

// usualRun returns how long the next run will probably take.
func (s *state) usualRun() time.Duration {
	if s.this.Runs() == 0 {
		return s.TimeLimit + usualSlack
	}
	return max(s.TimeLimit, s.running/time.Duration(s.this.Runs()))
}

func (s *state) hasTimeToRun() bool {
	return s.this.Runs() == 0 || s.elapsed()+s.usualRun() <= s.Budget
}

// step makes one run and records it.
func (s *state) step(ctx context.Context) (Run, error) {
	seed, err := s.nextSeed()
	if err != nil {
		return Run{}, err
	}
	// The ledger changes, so each run gets a copy of its own. The report of a run that is kept names that.
	input := filepath.Join(s.Out, fmt.Sprintf("ledger-%d-%d.json", s.ledger.Runs(), seed))
	tried := ledger.New(s.ledger.Target)
	tried.Overlaps = s.ledger.Overlaps
	if s.Base != nil {
		tried.Preferred = s.Base.Changed
	}
	if err := tried.Write(input); err != nil {
		return Run{}, err
	}
	args := append(s.argsOf(seed), "--ledger="+input)
	if s.this.Runs()%raceOneIn == raceOneIn-1 {
		args = append(args, s.RaceArgs...)
	}
	run := s.execute(ctx, args)
	if s.Base != nil && run.Status == reports.Failed {
		s.compare(ctx, &run)
	}
	keep := false
	if run.Status != reports.NotRun {
		keep = s.record(&run)
		if s.Ended != nil {
			s.Ended(run)
		}
	}
	if keep && run.Dir != "" { // the directory may be moved without the search
		err = copyFile(filepath.Join(s.Out, run.Dir, ledger.InputFile), input)
	}
	if keep {
		return run, errors.Join(err, s.save())
	}
	if run.Dir != "" {
		err = os.RemoveAll(filepath.Join(s.Out, run.Dir))
		_ = os.Remove(filepath.Join(s.Out, "latest")) // the run's link, if it could make one
	}
	return run, errors.Join(err, os.Remove(input))
}

func copyFile(to, from string) error {
	text, err := os.ReadFile(from)
	if err != nil {
		return err
	}
	return os.WriteFile(to, text, 0o644)
}

func (s *state) argsOf(seed uint64) []string {
	args := append(slices.Clone(s.Args), "--seed="+strconv.FormatUint(seed, 10))
	if s.FailFast && s.Base == nil { // a bug of the base must not cut the runs short
		args = append(args, "--fail-fast")
	}
	return args
}

// nextSeed returns the seed, of a few, whose settings have been tried least.
func (s *state) nextSeed() (best uint64, err error) {
	most := -1.0
	for range candidates {
		seed := uint64(s.rand.Uint32())
		settings, err := s.Settings(append(s.argsOf(seed), s.Pin...))
		if err != nil {
			return 0, fmt.Errorf("seed %d: %w", seed, err)
		}
		if novelty := s.ledger.Novelty(settings); novelty > most {
			best, most = seed, novelty
		}
	}
	return best, nil
}

// execute makes a run. A violation counts however the run ended.
func (s *state) execute(ctx context.Context, args []string) Run {
	limited, stop := context.WithTimeout(ctx, s.Longest)
	defer stop()
	began := time.Now()
	end, err := child.Run(limited, s.Program, s.Out, slices.Concat(args, s.Pin))
	s.running += time.Since(began)
	run := Run{Ended: end, Args: args, Status: reports.Broken}
	switch verdict, agreed := end.Says(); {
	case verdict == checking.Invalid:
		run.Status, run.Why = reports.Failed, end.Summary.Why
	case ctx.Err() != nil:
		run.Status = reports.NotRun
	case limited.Err() != nil:
		run.Why = fmt.Sprintf("it did not finish in %s, and was stopped", s.Longest)
	case err != nil:
		run.Why = err.Error()
	case !agreed:
		run.Why = fmt.Sprintf("exit code %d: %s", end.Code, end.Stderr)
	case verdict == checking.Valid:
		run.Status = reports.Passed
	default:
		run.Status, run.Why = reports.Unknown, end.Summary.Why
	}
	return run
}

// record enters a run into the ledger and the result. It reports whether the run's files are worth keeping.
func (s *state) record(run *Run) (keep bool) {
	var h *history.History
	if run.Summary != nil {
		var err error
		switch h, _, err = history.ReadDir(filepath.Join(s.Out, run.Dir)); {
		case err == nil:
			s.ledger.Record(h, *run.Summary)
			s.this.AddCaveats(*run.Summary)
			for _, bug := range run.Summary.KnownBugs {
				if !slices.Contains(s.knownBugs, bug) {
					s.knownBugs, run.KnownBugs = append(s.knownBugs, bug), append(run.KnownBugs, bug)
				}
			}
		case run.Status != reports.Failed:
			run.Status, run.Why = reports.Broken, fmt.Sprintf("read the history: %v", err)
		}
	}
	switch run.Status {
	case reports.Passed:
		s.this.Valid++
	case reports.Failed:
		s.this.Invalid++
		var first string
		if first, keep = s.recordFindings(run); first != "" && h != nil {
			s.queueReplay(first, *run, h)
		}
	case reports.Unknown:
		s.this.Unknown++
		keep = s.result.addTrouble(*run)
	default:
		s.this.Errors++
		keep = s.result.addTrouble(*run)
	}
	s.ledger.Sample(&s.this)
	s.this.Took = s.elapsed()
	s.ledger.PutSearch(s.this)
	run.Number, run.Elapsed, run.Totals = s.this.Runs(), s.elapsed(), s.ledger.Totals()
	return keep
}

func (s *state) say(format string, args ...any) {
	if s.Say != nil {
		s.Say(format, args...)
	}
}
