package cli

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/sunder-dev/sunder"
	"github.com/sunder-dev/sunder/cmd/internal/cmdline"
	"github.com/sunder-dev/sunder/cmd/internal/console"
	"github.com/sunder-dev/sunder/cmd/internal/ledger"
	"github.com/sunder-dev/sunder/cmd/internal/record"
	"github.com/sunder-dev/sunder/cmd/internal/search"
	"github.com/sunder-dev/sunder/cmd/internal/spec"
	"github.com/sunder-dev/sunder/cmd/internal/targetset"
	"github.com/sunder-dev/sunder/harness/programs"
	"github.com/sunder-dev/sunder/reports"
)

type searchFlags struct {
	app
	nights             nightFlags
	out, ledger, shard string
	base               string
	seed               uint64
	budget             time.Duration
	jobs               int
	failFast           bool
	format             cmdline.Format
	// jobsHint says how many jobs would fit, or is empty.
	jobsHint string
	// ofRuns are the flags that go to each run.
	ofRuns *pflag.FlagSet
}

// notForSearch are the flags of run that a search does not pass on.
var notForSearch = []string{"attach", "dry-run", "expect", "fail-fast-on", "lesson", "quiet", "schedule", "verbose"}

func newSearchCommand(a app) *cobra.Command {
	f := &searchFlags{app: a, ofRuns: pflag.NewFlagSet("run", pflag.ContinueOnError)}
	cmd := &cobra.Command{
		Use:   "search",
		Short: "Search for bugs with many short runs, night after night",
		Long: `Make short runs until the time budget is spent, each with other settings and
faults. A finding does not end the search: it is shrunk to a reproducer, which
'sunder repeat' runs.

The output directory gets search.html, junit.xml, coverage.out for 'go tool
cover', and ledger.json, which records what was tried. A search in the same
directory continues from it. Other flags of 'sunder run', such as --nodes or
--server-config, apply to each run.

Exit codes: 1 if a run was invalid; else 255 if one had an error; else 2 if one
is unknown; else 0. One run in ten may be unknown because it tested too little.`,
		Example: `  sunder search --target etcd --time-budget 8h --jobs 4 -o night
  sunder search --target consul --fleet docker --disk-faults
  sunder search --target etcd --source ~/etcd --base origin/main
  sunder search --target etcd --ledger last/ledger.json --shard 1/4 -o part-1
  sunder merge night part-1 part-2 part-3 part-4`,
		Args: a.noRunArguments,
		RunE: func(cmd *cobra.Command, _ []string) error { return f.run(cmd) },
	}
	flags := cmd.Flags()
	flags.DurationVar(&f.budget, "time-budget", 20*time.Minute, "do not start runs that would end after this time")
	flags.StringVarP(&f.out, "out", "o", "", "`directory` for results (default runs/search-<target>)")
	flags.StringVar(&f.ledger, "ledger", "", "also continue from this ledger `file`, which is only read")
	flags.StringVar(&f.shard, "shard", "1/1", "be search i of n that run at once, as `i/n`; 'sunder merge' joins them")
	flags.IntVar(&f.jobs, "jobs", 1, "clusters to run at once; allow two cores for each, or they may look broken")
	flags.Uint64Var(&f.seed, "seed", 0, "seed from which those of the runs are chosen (default random)")
	flags.BoolVar(&f.failFast, "fail-fast", false, "stop at the first finding, and do not shrink it")
	flags.StringVar(&f.base, "base", "", "git `revision` before your change, or its ./directory: stall in the changed "+
		"code first, name the changed lines that never ran, and leave out findings that it has too")
	f.nights.declare(flags, true)
	f.format.Add(flags)
	newRunCommand(a).Flags().VisitAll(func(flag *pflag.Flag) {
		if flags.Lookup(flag.Name) == nil && !slices.Contains(notForSearch, flag.Name) {
			flag.Hidden = !slices.Contains([]string{"target", "source", "fleet", "bug", "time-limit"}, flag.Name)
			flags.AddFlag(flag)
			f.ofRuns.AddFlag(flag)
		}
	})
	flags.Lookup("time-limit").Usage = "duration of the load of each run"
	return cmd
}

func (f *searchFlags) run(cmd *cobra.Command) error {
	result, err := f.search(cmd)
	if err == nil {
		return exitOf(cmd.Context(), result)
	}
	name, _, _ := strings.Cut(f.ofRuns.Lookup("target").Value.String(), "@")
	if abandonErr := search.Abandon(cmd.Context(), f.system(), f.outOf(name), err); abandonErr != nil {
		console.Warn(cmd.ErrOrStderr(), "the results of the last search remain", []string{abandonErr.Error()})
	}
	return err
}

// outOf returns the directory of the search, if its target has this name.
func (f *searchFlags) outOf(target string) string {
	return cmp.Or(f.out, filepath.Join(sunder.DefaultOut, "search-"+target))
}

// search makes the search. An error means that it did not begin.
func (f *searchFlags) search(cmd *cobra.Command) (result reports.Suite, err error) {
	ctx, say := cmd.Context(), cmd.ErrOrStderr()
	s, err := f.plan(cmd)
	if err != nil {
		return result, cmdline.Usage(cmd, err)
	}
	s.Began = time.Now()
	pin := func(ctx context.Context) error { return f.pin(ctx, cmd, &s) }
	if err := record.PrepareBy(ctx, s.Began.Add(s.BuildTime()), pin); err != nil {
		return result, err
	}

	s.Series = searchSeries(f.ofRuns)
	s.Nights = f.nights.open(cmd, f.app, s.Shards > 0)
	defer f.nights.close()
	if f.nights.memory != nil {
		s.Repeater = f.repeater(say, s.Target, slices.Concat(s.Args, s.Pin))
		s.Earlier = cmp.Or(s.Earlier, ledger.New(s.Target))
		if err := s.Earlier.Merge(f.nights.memory.Ledger(s.Target)); err != nil {
			return result, cmdline.Usage(cmd, fmt.Errorf("--ledger: %w", err))
		}
	}

	s.Prepare = func(ctx context.Context) ([]string, error) { return f.prepareServers(ctx, s, say) }
	s.Say = func(format string, args ...any) { fmt.Fprintln(say, console.OneLine(fmt.Sprintf(format, args...))) }
	s.Ended = func(r search.Run) { printSearchRun(s.Say, r) }
	s.Show = display(cmd, s.Out, f.format)
	if result, err = s.Run(ctx); err != nil {
		return result, usageUnlessInterrupted(cmd, err)
	}
	return result, nil
}

// pin takes the snapshots of a search's working tree and of its base, and identifies what it tests.
func (f *searchFlags) pin(ctx context.Context, cmd *cobra.Command, s *search.Search) error {
	say := cmd.ErrOrStderr()
	source, err := f.inspect(s.Args, say)
	if err != nil {
		return err
	}
	if s.Pin, err = source.Pin(ctx, say); err != nil {
		return err
	}
	if cmd.Flags().Changed("base") {
		if s.Base, err = f.readBase(ctx, source, s.Args, say); err != nil {
			return cmdline.Usage(cmd, fmt.Errorf("--base: %w", err))
		}
	}
	s.Tested, err = f.identify(ctx, s, say)
	return err
}

// notIdentifying are the flags that do not change what counts as a violation, and --target, which [app.tested] covers.
var notIdentifying = []string{
	"--check-memory", "--check-timeout", "--engine", "--launch-timeout", "--min-rate", "--target", "--time-limit",
}

// identify returns the identity of a search. Its seed and its budget are no part of that.
func (f *searchFlags) identify(ctx context.Context, s *search.Search, say io.Writer) (record.Identity, error) {
	id, err := f.tested(ctx, slices.Concat(s.Args, s.Pin), say)
	if err != nil {
		return nil, err
	}
	s.Build, s.Inputs = f.buildOf(slices.Concat(s.Args, s.Pin), id)
	id["flags"] = strings.Join(slices.DeleteFunc(portable(s.Args), func(arg string) bool {
		flag, _, _ := strings.Cut(arg, "=")
		return slices.Contains(notIdentifying, flag)
	}), " ")
	if s.Base == nil {
		return id, nil
	}

	base, err := f.tested(ctx, slices.Concat(s.Args, s.Base.Pin), say)
	for key, value := range base {
		id["base: "+key] = value
	}
	return id, err
}

// prepareServers implements [search.Search].Prepare.
func (f *searchFlags) prepareServers(ctx context.Context, s search.Search, say io.Writer) ([]string, error) {
	if err := f.prepare(ctx, slices.Concat(s.Args, s.Pin), say); err != nil {
		if ctx.Err() == nil {
			printError(say, err) // the result has the compiler's messages on one line
		}
		return nil, err
	}
	raceArgs, err := f.prepareRace(ctx, s, say)
	if err != nil {
		fmt.Fprintf(say, "No run will use the race detector: %s\n", console.OneLine(err.Error()))
	}
	fmt.Fprintf(say, "Searching %s for %s with seed %d. The results are in %s.\n", s.Target, s.Budget, s.Seed, s.Out)
	fmt.Fprint(say, f.jobsHint)
	return raceArgs, nil
}

// inspect prints once the warnings about the settings that the user gave. It returns their working tree, or nil.
func (f *searchFlags) inspect(args []string, say io.Writer) (*spec.Source, error) {
	run := &runFlags{app: f.app}
	p, err := run.parse(append(slices.Clip(args), "--profile="+spec.ProfileFixed))
	if err != nil {
		return nil, err
	}
	warnOfSettings(console.New(say), p)
	run.check.Accept.WarnOfMistakes(say, f.Checkers)
	return p.Source, targetset.Close(p.Test.Target)
}

// raceBudget is the least budget for which a second build of a large server, with the race detector, is worth its time.
const raceBudget = 30 * time.Minute

// prepareRace builds the server with the race detector, and returns the arguments that select it. They are nil if the
// search is short, or if its server has no such edition.
func (f *searchFlags) prepareRace(ctx context.Context, s search.Search, say io.Writer) ([]string, error) {
	leastBudget := raceBudget
	if s.EarlyRace {
		leastBudget = 2 * s.TimeLimit
	}
	if s.Budget < leastBudget || f.ofRuns.Changed("bug") {
		return nil, nil
	}
	race, err := f.raceArgs(f.ofRuns.Lookup("target").Value.String(), s.Pin != nil)
	if race == nil {
		return nil, err
	}
	if f.ofRuns.Changed("threshold") {
		return nil, errors.New("it makes the server several times slower, which --threshold would measure")
	}

	// The search can do without this build, so half of the remaining time stays for its runs.
	left := s.Budget - time.Since(s.Began)
	build := func(ctx context.Context) error { return f.prepare(ctx, slices.Concat(s.Args, s.Pin, race), say) }
	if err := record.PrepareBy(ctx, time.Now().Add(left/2), build); err != nil {
		return nil, err
	}
	return race, nil
}

// raceArgs returns the arguments that add the race detector to a value of --target, or nil if none do.
func (a app) raceArgs(server string, fromSource bool) ([]string, error) {
	name, versions, entry, err := a.targets().Find(server)
	if err != nil || entry.Recipe == nil || strings.Contains(versions[0], "+") || len(versions) > 1 {
		return nil, err
	}
	if a.targets().IsFile(server) && !entry.Recipe("").Race {
		return []string{"--target=" + server + targetset.RaceSuffix}, nil
	}
	if entry.Version == "" {
		return nil, nil
	}
	if fromSource {
		versions[0] = programs.SourceEdition
	}
	return []string{"--target=" + name + "@" + versions[0] + targetset.RaceSuffix}, nil
}

// plan validates the flags, and returns the search.
func (f *searchFlags) plan(cmd *cobra.Command) (s search.Search, err error) {
	args := []string{"--profile=" + spec.ProfileSearch}
	f.ofRuns.VisitAll(func(flag *pflag.Flag) {
		if flag.Changed {
			args = append(args, "--"+flag.Name+"="+spec.FlagValue(flag))
		}
	})
	if s, err = f.newSearch(args, f.budget); err != nil {
		return s, err
	}
	f.out = f.outOf(s.Target) // a target file has a name of its own
	if err := cmp.Or(f.checkBase(args), f.nights.check(f.out)); err != nil {
		return s, err
	}
	cores := runtime.GOMAXPROCS(0) // unlike NumCPU, it respects the CPU limit of a container
	if f.jobsHint, err = f.checkJobs(args, cmd.Flags().Changed("jobs"), cores); err != nil {
		return s, err
	}
	s.EarlyRace = f.targets().IsFile(f.ofRuns.Lookup("target").Value.String()) // a user's service builds sooner
	s.Jobs = f.jobs
	s.Out = f.out
	s.Seed, s.FailFast = f.seed, f.failFast
	if !cmd.Flags().Changed("seed") {
		s.Seed = uint64(rand.Uint32()) // it is printed and recorded
	}
	if s.Shard, s.Shards, err = cmdline.ParseShard(f.shard); err != nil {
		return s, err
	}
	if s.Shards == 1 {
		s.Shard, s.Shards = 0, 0
	}
	if f.ledger != "" {
		if s.Earlier, err = ledger.Read(f.ledger); err != nil {
			return s, fmt.Errorf("--ledger: %w", err)
		}
	}
	return s, nil
}

// newSearch validates the arguments of a search's runs, and returns a search that lacks only its directory.
func (a app) newSearch(args []string, budget time.Duration) (s search.Search, err error) {
	if budget <= 0 {
		return s, fmt.Errorf("--time-budget must be above 0, got %s", budget)
	}
	f := &runFlags{app: a}
	p, err := f.parse(args)
	if err != nil {
		return s, err
	}
	defer func() { _ = targetset.Close(p.Test.Target) }() // idle connections
	if p.Mode != nil {
		return s, errors.New("a search needs clusters of its own, and cannot use one that already runs")
	}
	t := p.Test
	s = search.Search{
		System: a.system(), Args: args, Budget: budget, Flags: a.changed, Shrinker: a.shrinker(),
		TimeLimit: t.TimeLimit, Longest: longest(t),
		Settings: func(args []string) (map[string]string, error) {
			p, err := a.planOf(args)
			if err != nil {
				return nil, err
			}
			return p.Randomized, targetset.Close(p.Test.Target)
		},
	}
	s.Target, _, _ = strings.Cut(t.About.Target, "@")
	return s, nil
}

// printSearchRun prints a line of progress, and what is new or wrong in a run.
func printSearchRun(say func(format string, args ...any), r search.Run) {
	verdict := map[reports.Status]string{reports.Passed: "valid", reports.Failed: "invalid"}[r.End.Status]
	if r.End.Status == reports.Passed && r.End.Invalid() {
		verdict = "invalid, through known bugs"
	}
	line := fmt.Sprintf("[%s] run %d: %s", r.Elapsed.Round(time.Second), r.Number, cmp.Or(verdict, string(r.End.Status)))
	if t := r.Totals; t.Blocks > 0 {
		line += fmt.Sprintf("; %d blocks of code reached and %d overlaps tried so far", t.Blocks, t.Overlaps)
	}
	say("%s", line)
	for _, v := range r.New {
		say("new: %s: %s", v.Signature, v.Why)
	}
	if len(r.New) > 0 && r.Summary != nil && r.Summary.Story != nil {
		for line := range strings.SplitSeq(r.Summary.Story.Headline+r.Summary.Story.Lines(), "\n") {
			say("    %s", line)
		}
	}
	if verdict == "" {
		say("%s", r.End.Why)
	}
	for _, bug := range r.KnownBugs {
		say("%s", bug)
	}
}
