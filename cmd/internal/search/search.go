// Package search makes the runs of 'sunder search': many short ones, each in its own process. A [ledger.Ledger]
// carries their counts of overlaps and stalls from run to run. Package record computes its result.
package search

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/sunder-dev/sunder/checkers/checking"
	"github.com/sunder-dev/sunder/cmd/internal/child"
	"github.com/sunder-dev/sunder/cmd/internal/coverage"
	"github.com/sunder-dev/sunder/cmd/internal/ledger"
	"github.com/sunder-dev/sunder/cmd/internal/record"
	"github.com/sunder-dev/sunder/cmd/internal/repeats"
	"github.com/sunder-dev/sunder/cmd/internal/reproducer"
	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/reports"
)

// A Search is one invocation of the command.
type Search struct {
	System record.System
	// Args are the arguments that all runs have. Tested identifies what they test.
	Args   []string
	Tested record.Identity
	// Pin are further arguments, which select the snapshot of a working tree and are left out of printed commands.
	Pin []string
	// Series names this search in the memory, and Build and Inputs identify its server and settings; see [record.Plan].
	Series string
	Build  string
	Inputs record.Identity
	Nights record.Nights
	// Repeater, if set, repeats the open findings of earlier nights first.
	Repeater *repeats.Repeater
	// Base may be nil.
	Base *Base
	// Target is the name under which the ledger knows the target.
	Target string
	// TimeLimit is the load of each run, and Longest the time after which a run is stopped.
	TimeLimit, Longest time.Duration
	// Settings returns the settings that the profile randomizes for a run with these arguments.
	Settings func(args []string) (map[string]string, error)
	// Flags returns the flags that repeat a run with these recorded options.
	Flags func(options map[string]string) reproducer.Flags
	// Shrinker makes the reproducers of findings. The search sets its Runner.
	Shrinker reproducer.Shrinker
	// Prepare, if set, builds the server. It may return arguments that replace --target to select a build with the race
	// detector, for one run in raceOneIn or, with EarlyRace, for runs 2, 6, 10 and so on.
	Prepare   func(context.Context) (raceArgs []string, err error)
	EarlyRace bool

	// Out is the directory of the search. Earlier, if set, is a ledger to continue from, besides the one in Out.
	Out     string
	Earlier *ledger.Ledger
	// Budget is the time after which no run should end. It includes Prepare. The first run starts in any case.
	Budget time.Duration
	// Began is the start of the budget. The default is the call of [Search.Run].
	Began time.Time
	Seed  uint64
	// Shard is the number of this search among Shards that run at once, from 1. Both are 0 if there is only one.
	Shard, Shards int
	// Jobs is the number of clusters that run at once. 0 means 1.
	Jobs int
	// FailFast ends the search at its first finding, which is not shrunk.
	FailFast bool
	// NoShrink spends no time on reproducers.
	NoShrink bool

	// Ended is called after each run, while its directory exists. Say receives other progress. Both may be nil.
	// No two calls of these or of Enough are concurrent.
	Ended func(Run)
	Say   func(format string, args ...any)
	// Show, if set, displays the final result.
	Show func(record.Result)
	// Enough, if set, is asked after each run whether that was the last. Its findings are still shrunk.
	Enough func(Run) bool
}

// A Run is a finished run of a search.
type Run struct {
	child.Ended
	// End omits the violations that the base is known to have too.
	End  record.End
	Args []string
	// Number counts from 1 as runs end, and Elapsed is the time since the search began.
	Number  int
	Elapsed time.Duration
	// New lists the violations that it is the first run of this search to have, unless they are ongoing or accepted.
	New []record.Violation
	// KnownBugs describes the known bugs that it is the first run of this search to find, tolerate or avoid.
	KnownBugs []string
	// Totals are those of the ledger after the run.
	Totals ledger.Sample
}

const (
	raceOneIn      = 10
	earlyRaceOneIn = 4
	// usualSlack is how long a run outlasts its load, until that has been measured.
	usualSlack = 10 * time.Second
)

// state is a search in progress.
type state struct {
	Search
	tasks
	dir      *record.Dir
	ledger   *ledger.Ledger
	coverage coverage.Sum
	entry    ledger.Search // this search in the ledger
	rand     *rand.Rand
	sizes    sizes
	raceArgs []string
	// earlierRuns counts the runs of earlier searches. begun and ended count those of this one, and lastKept is the
	// highest number of an attempt whose directory it has kept.
	earlierRuns, begun, ended, lastKept int
	// turnsTaken counts the runs that have advanced the rotation of the nemesis's scenarios.
	turnsTaken int
	// seen has the signatures of the runs that this search has kept, and examples counts its inconclusive runs.
	seen     map[string]bool
	examples map[checking.Reason]int
	// knownBugs has the descriptions of all known bugs that the runs have met.
	knownBugs []string
	// running and shrinking are the time that all tasks have spent on runs and on making reproducers.
	running, shrinking time.Duration
	// unconcluded has the runs that have ended, and from which the search has not learned yet.
	unconcluded []endedRun
	// pending has the findings to shrink, the oldest first.
	pending []pending
	// forBase has the new reproducers that the base has not had yet. baseIsBusy is set while a task tries the base.
	forBase    []baseTrial
	baseIsBusy bool
	// unpaired has the runs whose seeds the base has not had yet.
	unpaired []seededRun
	// mostEpisodes has the most episodes of each tolerated finding in one run.
	mostEpisodes map[string]int
}

// errDirectory wraps the reasons why a search cannot use its directory or its ledger.
var errDirectory = errors.New("the search cannot begin")

// Run searches until the budget is spent or ctx ends, and returns its result. Once it has begun, errors are part of
// that result.
func (s Search) Run(ctx context.Context) (reports.Suite, error) {
	if s.Began.IsZero() {
		s.Began = time.Now()
	}
	st, damage, err := s.open(ctx)
	if err != nil {
		return reports.Suite{}, fmt.Errorf("%w: %w", errDirectory, err)
	}
	defer st.dir.Close()

	if err = st.recordPlan(ctx, damage); err == nil {
		err = errors.Join(st.search(ctx), st.saveLedger())
	}
	return st.dir.Finish(ctx, err, s.Show).Suite, nil
}

// BuildTime returns the time that the search has for its builds: its budget. A budget below the load of one run asks
// for just the first run, and cannot be kept. The builds then get as long as that run may take.
func (s Search) BuildTime() time.Duration {
	if s.Budget < s.TimeLimit {
		return s.Longest
	}
	return s.Budget
}

func (s *state) search(ctx context.Context) error {
	if s.Prepare != nil {
		err := record.PrepareBy(ctx, s.Began.Add(s.BuildTime()), func(ctx context.Context) (err error) {
			s.raceArgs, err = s.Prepare(ctx)
			return err
		})
		if err != nil {
			return err
		}
	}

	s.mostEpisodes = map[string]int{}
	if s.Repeater != nil {
		left := s.Budget - s.elapsed()
		s.Repeater.Budget = min(s.Repeater.Budget, left)
		s.Repeater.Grace = min(s.Repeater.Grace, left)
		if err := s.Repeater.Run(ctx, s.dir); err != nil {
			return err
		}
	}

	if err := s.runTasks(ctx); err != nil {
		return err
	}
	if err := s.compareCoverage(); err != nil {
		return err
	}
	return s.compareRates(ctx)
}

func (s *state) elapsed() time.Duration { return time.Since(s.Began) }

// usualRun returns how long the next run will probably take.
func (s *state) usualRun() time.Duration {
	if s.entry.Runs() == 0 {
		return s.TimeLimit + usualSlack
	}
	return max(s.TimeLimit, s.running/time.Duration(s.entry.Runs()))
}

func (s *state) hasTimeToRun() bool {
	return s.begun == 0 || s.elapsed()+s.usualRun() <= s.Budget
}

// An endedRun has its end in the record, but lacks the fields of [Run] that follow from it.
type endedRun struct {
	Run
	attempt record.Attempt
}

// runTask chooses the next run, and returns the task that makes it.
func (s *state) runTask(ctx context.Context) (task, error) {
	a, args, err := s.begin()
	if err != nil {
		return nil, err
	}
	return func() func() error {
		ended := s.dir.Await(ctx, a, slices.Concat(args, s.Pin), s.Longest)
		return func() error {
			a, process, err := s.dir.End(ctx, ended)
			if err == nil {
				s.running += a.End.Elapsed
				s.unconcluded = append(s.unconcluded, endedRun{Run{Ended: process, Args: args}, a})
			}
			return err
		}
	}, nil
}

// conclude learns from a run, keeps or removes its directory, and publishes the result.
func (s *state) conclude(run *Run, a record.Attempt) (err error) {
	run.End = a.End.Without(s.dir.Job().InBase())
	if run.End.Status != reports.NotRun {
		s.learn(run)
		if s.Ended != nil {
			s.Ended(*run)
		}
	}

	if keep := s.noteRun(a, run.End); keep {
		s.lastKept = max(s.lastKept, a.Number)
	} else {
		err = s.dir.Discard(a)
	}
	return errors.Join(err, s.save())
}

// noteRun remembers what a run has shown, and reports whether the outputs may name its directory. own is its end
// without the base's violations.
func (s *state) noteRun(a record.Attempt, own record.End) (keep bool) {
	example := s.noteInconclusive(own)
	worst := s.noteEpisodes(*a.End)
	first := s.noteSignatures(*a.End)

	// Of two runs that show the same, the outputs name the one that began first.
	overtaken := a.Number < s.lastKept
	isCompared := s.Base != nil && len(a.End.Counts) > 0
	showsSomething := a.End.Status != reports.Passed || isCompared
	return example || worst || first || overtaken && showsSomething
}

// begin chooses the next run, and records it.
func (s *state) begin() (a record.Attempt, args []string, err error) {
	isDue := s.begun%raceOneIn == raceOneIn-1
	if s.EarlyRace {
		isDue = s.begun%earlyRaceOneIn == 1
	}
	race := isDue && s.raceArgs != nil
	seed, err := s.nextSeed(race)
	if err != nil {
		return a, nil, err
	}
	args = s.argsOf(seed)
	if race { // a run refuses a second target file
		args = slices.DeleteFunc(args, func(arg string) bool { return strings.HasPrefix(arg, "--target=") })
		args = append(args, s.raceArgs...)
	}
	a = record.Attempt{Role: record.OfSearch, Command: child.CommandLine(args)}
	if a, err = s.dir.Begin(a, "", slices.Concat(args, s.Pin)); err != nil {
		return a, nil, err
	}
	if s.Base != nil && !race {
		s.unpaired = append(s.unpaired, seededRun{a.Number, seed})
	}

	flag, err := s.copyLedger(a)
	s.begun++
	return a, append(args, flag), err
}

// copyLedger gives an attempt a copy of its own, because the ledger changes. It returns the flag that names it.
func (s *state) copyLedger(a record.Attempt) (flag string, err error) {
	tried := ledger.New(s.ledger.Target)
	tried.Inside.Merge(s.ledger.Inside)
	tried.Blocks = s.ledger.Blocks
	if s.Base != nil {
		tried.Preferred = s.Base.Changed
		tried.Changed = s.Base.Change.Lines
	}
	input := filepath.Join(s.Out, a.Dir, ledger.InputFile)
	return "--ledger=" + input, s.System.Replace(input, tried.Encode)
}

// noteSignatures remembers the signatures of a run, and reports whether this search had no run with one of them.
func (s *state) noteSignatures(end record.End) (first bool) {
	for _, signature := range end.Signatures() {
		first = first || !s.seen[signature]
		s.seen[signature] = true
	}
	return first
}

// noteEpisodes remembers the episodes of a run's tolerated findings, and reports whether they set a record.
// Such a run is the example if the base turns out to have fewer.
func (s *state) noteEpisodes(end record.End) (worst bool) {
	for signature, count := range end.Counts {
		worst = worst || count.Episodes > s.mostEpisodes[signature]
		s.mostEpisodes[signature] = max(count.Episodes, s.mostEpisodes[signature])
	}
	return worst && s.Base != nil
}

// noteInconclusive counts an inconclusive run, and reports whether it is one of the first few with its reason.
func (s *state) noteInconclusive(end record.End) (example bool) {
	reason := end.Reason
	if end.Exits != "" {
		reason = checking.NodeExited
	} else if end.Status != reports.Unknown && end.Status != reports.Broken {
		return false
	}
	s.examples[reason]++
	return s.examples[reason] <= record.MaxExamples
}

func (s *state) argsOf(seed uint64) []string {
	args := append(slices.Clone(s.Args), "--seed="+strconv.FormatUint(seed, 10))
	excuses := s.Base != nil || len(s.Nights.Tickets) > 0
	if s.FailFast && !excuses { // an excused bug must not cut the runs short
		args = append(args, "--fail-fast")
	}
	return args
}

// learn adds a run to the ledger, plans to shrink its finding, and completes its description.
func (s *state) learn(run *Run) {
	result := s.dir.Result()
	for _, v := range run.End.Violations {
		f := findingOf(result, v.Signature)
		if !s.seen[v.Signature] && f.Open() && f.State != reports.StateOngoing {
			run.New = append(run.New, v)
		}
	}

	if run.Summary != nil {
		s.addCoverage(run.Dir)
		for _, bug := range run.Summary.KnownBugs {
			if !slices.Contains(s.knownBugs, bug) {
				s.knownBugs = append(s.knownBugs, bug)
				run.KnownBugs = append(run.KnownBugs, bug)
			}
		}
		if h, _, err := history.ReadDir(filepath.Join(s.Out, run.Dir)); err == nil {
			s.ledger.RecordFor(&s.entry, h, *run.Summary)
			s.queue(*run, h, result)
		} else {
			s.say("the ledger lacks what this run has tried: %v", err)
		}
	}

	s.updateLedger(result)
	s.ledger.Sample(&s.entry)
	s.ended++
	run.Number = s.ended
	run.Elapsed = s.elapsed()
	run.Totals = s.ledger.Totals()
}

func (s *state) say(format string, args ...any) {
	if s.Say != nil {
		s.Say(format, args...)
	}
}
