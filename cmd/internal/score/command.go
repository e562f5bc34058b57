package score

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	sunder "github.com/sunder-dev/sunder"
	"github.com/sunder-dev/sunder/cmd/internal/child"
	"github.com/sunder-dev/sunder/cmd/internal/cmdline"
	"github.com/sunder-dev/sunder/cmd/internal/console"
	"github.com/sunder-dev/sunder/cmd/internal/dirlock"
	"github.com/sunder-dev/sunder/cmd/internal/record"
	"github.com/sunder-dev/sunder/cmd/internal/search"
	"github.com/sunder-dev/sunder/cmd/internal/targetset"
	"github.com/sunder-dev/sunder/reports/score"
)

// Flags are the flags of the command, and the targets that it can score.
type Flags struct {
	targetset.Set
	System record.System
	// Tested returns the facts of a run that its arguments do not show.
	Tested func(ctx context.Context, args []string, say io.Writer) (map[string]string, error)
	// Try validates the arguments of a run.
	Try func(args []string) error
	// Prepare builds the servers of a run, and writes its progress to say.
	Prepare func(ctx context.Context, args []string, say io.Writer) error
	// NewSearch returns a search whose runs have these arguments.
	NewSearch func(args []string, budget time.Duration) (search.Search, error)

	target, bugs, out, shard, baseline string
	attempts                           string
	format                             cmdline.Format
	profiles                           []string
	seeds, controls                    int
	seed                               uint64
	limit, budget                      time.Duration
	list                               bool
}

// The groups of bugs that can be scored.
const (
	bugsAll     = "all"
	bugsTuned   = "tuned"
	bugsHeldOut = "held-out"
)

// Command returns the command, whose flags set f.
func (f *Flags) Command() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "score [SCORE...]",
		Short: "Measure how many planted bugs sunder finds, and how fast",
		Long: `Plant each bug and test it with several seeds, using settings that do not depend
on the bug. Also make the same number of control runs, without a bug.
score.json and score.html show the detection rate of each bug with its
confidence interval, the time to detection, false alarms, unknown verdicts and
coverage. With the defaults this takes hours; --time-budget limits it.
A search for a planted bug lists any other bug that it finds, and goes on.

Repeat the command to resume an interrupted score. Arguments are other scores,
such as shards, whose runs are added.

--attempts merges shards that a scheduler may have retried, and runs nothing.
Each run keeps its first result, unless a later one is a false alarm. Give it
the flags of the shards: a run that they plan and no attempt has is an error.

The exit code is 1 if a run within the time budget has no verdict, a run has a
violation that no planted bug explains, a control run lost a server, or a bug
was found less often than in --baseline.
A damaged file also gives 1, until you remove it. Otherwise the exit code is 0.`,
		Example: `  sunder score --bugs tuned --seeds 3 --time-limit 30s
  sunder score --profile swarm --profile fixed     # compare, on the same seeds
  sunder score --profile swarm --profile 'swarm --nemesis swarm'
  sunder score --target etcd --profile search --time-limit 5m
  sunder score --shard 1/4 -o part-1 --baseline old/score.json
  sunder score -o whole --list part-1 part-2       # merge without running`,
		RunE: func(cmd *cobra.Command, args []string) error { return f.run(cmd, args) },
	}
	flags := cmd.Flags()
	flags.StringVar(&f.target, "target", "raft", "target in which to plant the bugs")
	flags.StringVar(&f.bugs, "bugs", bugsAll,
		"bugs to plant: all, tuned, held-out (not used for tuning the defaults), or a list of names")
	flags.StringArrayVar(&f.profiles, "profile", []string{sunder.DefaultProfile},
		"`profile` of the runs, optionally followed by flags of 'sunder run'; may be repeated; "+
			"with search, each run is a whole 'sunder search'")
	flags.IntVar(&f.seeds, "seeds", 6, "runs for each bug and profile")
	flags.IntVar(&f.controls, "control-runs", -1, "runs without a bug for each profile; -1 means as many as with a bug")
	flags.Uint64Var(&f.seed, "seed", 1, "first seed; each bug adds its own offset")
	flags.DurationVar(&f.limit, "time-limit", time.Minute, "time limit of each run")
	flags.StringVar(&f.shard, "shard", "1/1", cmdline.ShardUsage)
	flags.DurationVar(&f.budget, "time-budget", 0, "do not start runs that may end after this time (default no limit)")
	flags.StringVarP(&f.out, "out", "o", filepath.Join(sunder.DefaultOut, "score"), "`directory` for results")
	flags.StringVar(&f.baseline, "baseline", "", "earlier score; fail if a bug is now found significantly less often")
	flags.StringVar(&f.attempts, "attempts", "", "merge the scores in this `directory`, one for each attempt of a shard")
	flags.BoolVar(&f.list, "list", false, "print the existing results without running anything")
	f.format.Add(flags)
	return cmd
}

func (f *Flags) run(cmd *cobra.Command, parts []string) error {
	cases, former, err := f.Plan()
	if err != nil {
		return cmdline.Usage(cmd, err)
	}
	if f.attempts != "" && len(parts) > 0 {
		return cmdline.Usage(cmd, errors.New("--attempts cannot be combined with other scores"))
	}

	if err := os.MkdirAll(f.out, 0o755); err != nil {
		return cmdline.Usage(cmd, err)
	}
	unlock, err := dirlock.Try(f.out)
	if onlyLooks := f.list && f.attempts == "" && len(parts) == 0; onlyLooks && errors.Is(err, dirlock.ErrHeld) {
		return f.listRunning(cmd, former)
	}
	if err != nil {
		return cmdline.Usage(cmd, err)
	}
	defer func() { _ = unlock() }() // nothing is written after it

	runner := scoreRunner{System: f.System, Out: f.out, Limit: f.limit, Search: f.search}
	s, err := f.begin(cmd, parts, runner.Planned(cases...), former)
	if err != nil {
		return cmp.Or(cmd.Context().Err(), cmdline.Usage(cmd, err))
	}
	if f.makesRuns() {
		err = f.makeRuns(cmd, runner, cases, s)
	} else {
		err = s.Publish()
	}
	if err != nil {
		return err
	}
	return f.conclude(cmd, *s.Score, former)
}

func (f *Flags) makesRuns() bool { return !f.list && f.attempts == "" }

// listRunning prints the score that another process is writing.
func (f *Flags) listRunning(cmd *cobra.Command, former *score.Score) error {
	s, err := score.Read(f.out)
	if err != nil {
		return err
	}
	return f.conclude(cmd, s, former)
}

// makeRuns makes the runs that the score lacks.
func (f *Flags) makeRuns(cmd *cobra.Command, runner scoreRunner, cases []TestCase, s scoreRecord) error {
	var deadline time.Time
	if f.budget > 0 {
		deadline = time.Now().Add(f.budget)
	}
	prepare := func(ctx context.Context) error { return f.prepare(ctx, cmd, cases, s) }
	if err := record.PrepareBy(cmd.Context(), deadline, prepare); err != nil {
		return err
	}
	if f.budget > 0 {
		runner.Budget = max(time.Until(deadline), time.Nanosecond) // 0 would mean no limit
	}

	say := cmd.ErrOrStderr()
	runner.Ended = func(done, of int, r score.Run) {
		fmt.Fprintf(say, "%*d/%d  %-8s %-26s seed %-9d %6.1f s  %-9s %s\n", len(fmt.Sprint(of)), done, of,
			r.Status, cmp.Or(r.Bug, "(no bug)"), r.Seed, r.After.Seconds(), r.Checker, r.Profile)
		if r.Status == score.Alarm || r.Status == score.Broken || r.Status == score.Unsure {
			fmt.Fprintf(say, "        %s\n", console.OneLine(r.Why))
		}
	}
	err := runner.Run(cmd.Context(), cases, s.Score)
	if errors.Is(err, errSetUp) {
		fmt.Fprintln(say, err) // the runs without a verdict fail the score
		return nil
	}
	return err
}

// search implements [scoreRunner].Search.
func (f *Flags) search(ctx context.Context, c TestCase, out string, ended func(child.Ended)) error {
	s, err := f.NewSearch(c.searchArgs(), f.limit)
	if err != nil {
		return err
	}

	s.Out = out
	s.Seed = c.Seed
	s.Ended = func(r search.Run) { ended(r.Ended) }
	s.FailFast = c.Bug == "" // a server's own bug must end neither a search for a planted one, nor any of its runs
	s.NoShrink = true

	result, err := s.Run(ctx)
	for _, o := range result.Outcomes {
		if o.Part { // an error of the search itself
			err = errors.Join(err, errors.New(o.Why))
		}
	}
	return err
}

// prepare records which servers the score tests, and builds those of the missing runs.
func (f *Flags) prepare(ctx context.Context, cmd *cobra.Command, cases []TestCase, s scoreRecord) error {
	for _, c := range onePerServer(cases) {
		tested, err := f.Tested(ctx, c.Args(f.limit), cmd.ErrOrStderr())
		if err != nil {
			return fmt.Errorf("--profile %q: %w", c.Profile, err)
		}
		if err := s.Identify(tested); err != nil {
			return cmdline.Usage(cmd, fmt.Errorf("cannot continue %s: %w; use another directory", f.out, err))
		}
	}

	missing := slices.DeleteFunc(slices.Clone(cases), func(c TestCase) bool {
		return s.Has(c.Profile, c.Bug, c.Seed)
	})
	for _, c := range onePerServer(missing) {
		if err := f.Prepare(ctx, c.Args(f.limit), cmd.ErrOrStderr()); err != nil {
			return fmt.Errorf("--profile %q: %w", c.Profile, err)
		}
	}
	return nil
}

// onePerServer returns the first run of each server. A profile has at most two: one with the planted bugs, and one
// without.
func onePerServer(cases []TestCase) (first []TestCase) {
	for _, c := range cases {
		sameServer := func(other TestCase) bool {
			return other.Profile == c.Profile && (other.Bug == "") == (c.Bug == "")
		}
		if !slices.ContainsFunc(first, sameServer) {
			first = append(first, c)
		}
	}
	return first
}

// Plan returns the runs of this shard, and the baseline if there is one.
func (f *Flags) Plan() (cases []TestCase, former *score.Score, err error) {
	i, n, err := cmdline.ParseShard(f.shard)
	switch {
	case err != nil:
		return nil, nil, err
	case f.seeds < 1:
		return nil, nil, fmt.Errorf("--seeds must be at least 1, got %d", f.seeds)
	case f.budget < 0:
		return nil, nil, fmt.Errorf("--time-budget must not be negative, got %s; 0 means no limit", f.budget)
	}
	bugs, err := f.choose()
	if err != nil {
		return nil, nil, fmt.Errorf("--bugs: %w", err)
	}
	if f.baseline != "" {
		s, err := score.Read(f.baseline)
		if err != nil {
			return nil, nil, fmt.Errorf("--baseline: %w", err)
		}
		former = &s
	}
	for i, p := range f.profiles {
		f.profiles[i] = score.CurrentProfile(p)
		if strings.TrimSpace(p) == "" {
			return nil, nil, errors.New("--profile must not be empty")
		}
		if err := f.Try(TestCase{Profile: p, Target: f.target, Seed: f.seed}.Args(f.limit)); err != nil {
			return nil, nil, fmt.Errorf("--profile %q: %w", p, err)
		}
	}
	controls := f.controls
	if controls < 0 {
		controls = len(bugs) * f.seeds
	}
	cases = planRuns(f.profiles, bugs, controls, f.target, f.seed, f.seeds)
	return shardOf(cases, len(f.profiles), i, n), former, nil
}

// choose returns the bugs that --bugs selects.
func (f *Flags) choose() (cases []TestCase, err error) {
	names := strings.Split(f.bugs, ",")
	for _, b := range f.Bugs() {
		if b.Target != f.target {
			continue
		}
		if slices.Contains(groupsOf(b), f.bugs) || slices.Contains(names, b.Name) {
			cases = append(cases, TestCase{Target: b.Target, Bug: b.Name, HeldOut: b.HeldOut, Reports: len(b.Edits) > 0})
		}
	}
	groups := []string{bugsAll, bugsTuned, bugsHeldOut}
	if !slices.Contains(groups, f.bugs) && len(cases) != len(names) {
		return nil, fmt.Errorf("%q is not %s, or a list of bugs of %s; 'sunder list bugs' has their names",
			f.bugs, strings.Join(groups, ", "), f.target)
	}
	if len(cases) == 0 {
		return nil, fmt.Errorf("no bugs can be planted in %s", f.target)
	}
	return cases, nil
}

// groupsOf returns the values of --bugs that select a bug without naming it.
func groupsOf(b targetset.Bug) []string {
	switch {
	case b.NotByDefault:
		return nil
	case b.HeldOut:
		return []string{bugsAll, bugsHeldOut}
	}
	return []string{bugsAll, bugsTuned}
}

// conclude prints the score, and returns an error if it is incomplete, has false alarms, or is worse than the baseline.
func (f *Flags) conclude(cmd *cobra.Command, s score.Score, former *score.Score) error {
	w := cmd.OutOrStdout()
	if f.format == cmdline.JSON {
		if err := console.WriteJSON(w, s); err != nil {
			return err
		}
		w = cmd.ErrOrStderr()
	}
	failed := !s.Whole() || len(s.OtherBugs) > 0
	for _, p := range s.Profiles {
		for _, r := range s.Rows(p) {
			mark := ""
			if r.HeldOut {
				mark = "held out"
			}
			fmt.Fprintf(w, "%-28s found in %2d of %-2d runs (%s to %s)  median %-7s %-9s %s\n", r.Bug, r.Found, r.Runs,
				score.Percent(r.Low), score.Percent(r.High), score.Seconds(r.Median), mark, strings.Join(r.First, ", "))
			if how := r.Outcomes.String(); how != "" {
				fmt.Fprintf(w, "%-28s %s\n", "", how)
			}
		}
		for _, held := range []bool{false, true} {
			if t := s.Totals(p, held); t.Bugs > 0 {
				name := map[bool]string{false: "bugs", true: "held-out bugs"}[held]
				fmt.Fprintf(w, "%s: %s of %d %s found (%d of %d runs: %s to %s), %d of them by at least 90 %% of "+
					"their runs; median time %s, 90th percentile %s\n",
					p, score.Percent(t.Recall), t.Bugs, name, t.Found, t.Runs, score.Percent(t.Low), score.Percent(t.High), t.Sure,
					score.Seconds(t.Median), score.Seconds(t.P90))
				if how := t.Outcomes.String(); how != "" {
					fmt.Fprintf(w, "%s: runs with %s: %s\n", p, name, how)
				}
			}
		}
		controls := s.Controls(p)
		if controls.Runs > 0 {
			fmt.Fprintf(w, "%s: without a bug: %d runs, %d false alarms (95 %% confidence: at most %s), %d unknown, "+
				"%d errors; %.0f operations a second\n",
				p, controls.Runs, controls.Alarms, score.Percent(controls.Most), controls.Unsure, controls.Broken, controls.Rate)
		}
		failed = failed || slices.ContainsFunc(s.Of(p), func(r score.Run) bool { return r.Status == score.Alarm })
		if former != nil {
			for _, bug := range s.Lost(*former, p) {
				fmt.Fprintf(w, "%s: %s is found significantly less often than in the baseline\n", p, bug)
				failed = true
			}
		}
	}
	for i, second := range s.Profiles {
		for _, first := range s.Profiles[:i] {
			c := s.Compare(first, second)
			fmt.Fprintf(w, "%s and %s: %d pairs; %d were found by the first alone, %d by the second alone (p = %.3g); "+
				"mean time %s and %s (log-rank p = %.3g)\n",
				first, second, c.Pairs, c.Only1, c.Only2, c.P, score.Seconds(c.Mean1), score.Seconds(c.Mean2), c.PTime)
		}
	}
	for _, b := range s.OtherBugs {
		fmt.Fprintln(w, console.EscapeLine(fmt.Sprintf("%s: the search for %s also found %s: %s",
			b.Profile, b.Bug, b.Signature, filepath.Join(f.out, b.Dir))))
	}
	for _, gap := range s.Gaps() {
		fmt.Fprintln(w, console.EscapeLine(gap))
	}
	fmt.Fprintln(w, filepath.Join(f.out, score.HTMLFile))
	if failed {
		return cmdline.ExitCode(child.Invalid)
	}
	return nil
}
