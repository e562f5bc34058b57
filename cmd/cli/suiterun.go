package cli

import (
	"context"
	"crypto/sha256"
	"fmt"
	"io"
	"maps"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	sunder "github.com/sunder-dev/sunder"
	"github.com/sunder-dev/sunder/cmd/internal/child"
	"github.com/sunder-dev/sunder/cmd/internal/cmdline"
	"github.com/sunder-dev/sunder/cmd/internal/console"
	"github.com/sunder-dev/sunder/cmd/internal/record"
	"github.com/sunder-dev/sunder/cmd/internal/reproducer"
	"github.com/sunder-dev/sunder/cmd/internal/spec"
	"github.com/sunder-dev/sunder/cmd/internal/suite"
	"github.com/sunder-dev/sunder/harness/fleet/docker"
	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/reports"
)

// plan returns the plan of this shard of a suite. all has the test cases of the file.
func (f *suiteFlags) plan(cmd *cobra.Command, s *suite.Suite, all []suite.TestCase) (p record.Plan, err error) {
	p = record.Plan{Kind: record.Suite, Name: s.Name, Started: time.Now(), Partial: f.only != ""}
	if i, n, err := cmdline.ParseShard(f.shard); err == nil && n > 1 {
		p.Shard = i
		p.Shards = n
	}
	for _, c := range s.TestCases {
		p.Cases = append(p.Cases, reports.Outcome{
			Name: c.Name(), Suite: s.Name, Class: c.Class(), Expect: string(c.Expect), Command: child.CommandLine(c.Args()),
			ID: f.idOf(c), Entry: c.Entry,
		})
	}

	whole := *f
	whole.shard = "1/1"
	if all, err = whole.choose(all); err != nil {
		return p, err
	}
	f.identify(cmd, all, &p)
	return p, cmd.Context().Err()
}

// identify sets the identity of a suite with these test cases, and the builds and inputs of their classes.
func (f *suiteFlags) identify(cmd *cobra.Command, cases []suite.TestCase, p *record.Plan) {
	p.Tested = record.Identity{}
	p.Builds = map[string]string{}
	p.Inputs = map[string]record.Identity{}
	plan := sha256.New()
	byInputs := map[string]string{}
	for _, c := range cases {
		hashed := c
		hashed.Nemesis = history.FormerNemesis(c.Nemesis) // stored shards have this checksum
		fmt.Fprintf(plan, "%q %q\n", portable(hashed.Args()), c.Expect)

		inputs := fmt.Sprint(c.Target, c.Flags)
		if class, seen := byInputs[inputs]; seen {
			p.Builds[c.Class()] = p.Builds[class]
			p.Inputs[c.Class()] = p.Inputs[class]
			continue
		}
		facts, err := f.tested(cmd.Context(), c.Args(), f.progress(cmd))
		if err != nil { // its runs will report the error, and the others can still be made
			facts = map[string]string{"target " + c.Target: "unreadable"}
		}
		maps.Copy(p.Tested, facts)
		byInputs[inputs] = c.Class()
		p.Builds[c.Class()], p.Inputs[c.Class()] = f.buildOf(c.Args(), facts)
	}
	p.Tested["test cases, seeds and flags"] = fmt.Sprintf("%.8x", plan.Sum(nil))
}

// execute runs a suite, or the rest of it, and returns the error for its exit code.
func (f *suiteFlags) execute(cmd *cobra.Command, plan record.Plan, cases, all []suite.TestCase) error {
	ctx := cmd.Context()
	if f.out == "" {
		f.out = filepath.Join(sunder.DefaultOut, "suite-"+plan.Started.UTC().Format("20060102T150405.000")+"-"+plan.Name)
	}
	if err := f.nights.check(f.out); err != nil {
		return cmdline.Usage(cmd, err)
	}
	var deadline time.Time // the budget includes every wait for a lock
	opening := ctx
	if f.budget > 0 {
		deadline = time.Now().Add(f.budget)
		var cancel context.CancelFunc
		opening, cancel = context.WithDeadline(ctx, deadline)
		defer cancel()
	}
	d, err := record.Open(opening, f.system(), f.out)
	if err != nil {
		return usageUnlessInterrupted(cmd, err)
	}
	defer d.Close()

	if record.Exists(f.out) && !f.resume {
		return cmdline.Usage(cmd, fmt.Errorf(
			"%s already contains a suite; continue it with --resume, or choose another directory with --out", f.out))
	}
	if err := d.CheckResume(plan); err != nil {
		return cmdline.Usage(cmd, fmt.Errorf("cannot resume %s: %w", f.out, err))
	}
	d.Nights = f.nights.open(cmd, f.app, plan.Shards > 0)
	defer f.nights.close()

	show := display(cmd, f.out, f.format)
	if f.onlyChanges {
		show = displayChanges(cmd, f.nights.dir, f.nights.memory.Latest[plan.Series])
	}

	runner := f.suiteRunner(f.progress(cmd), cases)
	runner.Deadline = deadline
	runner.Warn = func(err error) { fmt.Fprintf(cmd.ErrOrStderr(), "warning: %v\n", err) }
	err = runner.Run(ctx, d, plan)
	if err == nil && d.Nights.Memory != nil {
		err = f.repeatFindings(cmd, d, runner.Deadline, cases, all)
	}
	return exitOf(ctx, d.Finish(ctx, err, show).Suite)
}

// progress returns the writer for what the suite is doing.
func (f *suiteFlags) progress(cmd *cobra.Command) io.Writer {
	if f.onlyChanges {
		return io.Discard
	}
	return cmd.ErrOrStderr()
}

// suiteRunner returns a runner that prints each outcome as soon as it is known.
func (f *suiteFlags) suiteRunner(say io.Writer, cases []suite.TestCase) record.Runner {
	terminal := console.IsTerminal(say)
	return record.Runner{
		Jobs:    f.jobs,
		Args:    func(i int) []string { return argsOfChild(cases[i]) },
		Seeks:   func(i int) ([]string, *reports.Conditions) { return soughtBy(cases[i]) },
		AtLeast: func(i int) time.Duration { return f.atLeast(cases[i]) },
		AtMost:  func(i int) time.Duration { return f.atMost(cases[i]) },
		Ready:   func(ctx context.Context) error { return checkEngine(ctx, cases) },
		Prepare: func(ctx context.Context, i int) error { return f.prepare(ctx, cases[i].Args(), say) },
		Began: func(i int, o reports.Outcome) {
			if terminal {
				fmt.Fprintf(say, "%s[%d/%d] … %s", console.ClearLine, i+1, len(cases), o.Name)
			}
		},
		Ended: func(done int, o reports.Outcome) {
			if terminal {
				fmt.Fprint(say, console.ClearLine)
			}
			fmt.Fprintf(say, "[%*d/%d] %-7s %5.1f s  %s%s\n", len(fmt.Sprint(len(cases))), done, len(cases), o.Status,
				o.Elapsed.Seconds(), o.Name, asExpected(o))
		},
	}
}

// argsOfChild returns the arguments of a test case's process.
func argsOfChild(c suite.TestCase) []string {
	if !c.Expect.AllowsViolation() {
		return c.Args()
	}
	return append(c.Args(), fmt.Sprintf("--%s=%s", child.ControlFlag, c.Expect))
}

// soughtBy returns the finding that a test case must rule out, if it is the regression test of a reproducer.
func soughtBy(c suite.TestCase) ([]string, *reports.Conditions) {
	if c.Reproducer == "" || c.Expect != reports.ExpectValid {
		return nil, nil
	}
	r, _ := reproducer.ReadStored(c.Reproducer) // it was read with the suite
	return []string{r.Finding}, r.Conditions()
}

// describeReproducers warns of the reproducers that some test cases may weaken.
func (f *suiteFlags) describeReproducers(cmd *cobra.Command, cases []suite.TestCase) {
	described := map[string]bool{}
	for _, c := range cases {
		if c.Reproducer == "" || described[c.Class()] {
			continue
		}
		described[c.Class()] = true
		r, _ := reproducer.Read(c.Reproducer) // it was read with the suite

		run := reproducer.Flags(c.Flags).Merge(reproducer.Flags{"target": c.Target, "fleet": c.Fleet})
		if r.Workload != "" || c.Workload != "(default)" {
			run["workload"] = c.Workload
		}
		if r.Nemesis != "" || c.Nemesis != "(default)" {
			run["nemesis"] = c.Nemesis
		}

		if doubts := r.Doubts(run); doubts != nil {
			console.Warn(cmd.ErrOrStderr(), c.Class(), []string{fmt.Sprintf(
				"it may miss %s, because %s; 'sunder repeat --measure' says how often a reproducer works",
				r.Finding, strings.Join(doubts, ", and "))})
		}
	}
}

// checkEngine returns an error if all test cases need a container engine, and none answers.
func checkEngine(ctx context.Context, cases []suite.TestCase) error {
	if slices.ContainsFunc(cases, func(c suite.TestCase) bool { return c.Fleet != "docker" }) {
		return nil
	}
	engine, err := docker.Connect(ctx)
	if err != nil {
		return fmt.Errorf("%w\nStart Docker or set DOCKER_HOST; on Linux, --fleet netns needs no containers", err)
	}
	_ = engine.Close() // an idle connection
	return nil
}

func asExpected(o reports.Outcome) string {
	if o.Status == reports.Passed && o.Signatures != "" {
		return " (invalid, but accepted)"
	}
	if o.Status == reports.Passed && reports.Expectation(o.Expect).Violation() {
		return " (invalid, as expected)"
	}
	if o.Status == reports.Passed && o.Invalid() {
		return " (invalid, through known bugs)"
	}
	return ""
}

// duration returns the value of a test case's duration flag, or the flag's default.
func (a app) duration(c suite.TestCase, flag string) time.Duration {
	flags := newRunCommand(a).Flags()
	if v, ok := c.Flags[flag]; ok {
		_ = flags.Set(flag, v) // validated when the suite was read
	}
	d, _ := flags.GetDuration(flag) // the flag exists
	return d
}

// atLeast and atMost return the expected and the worst-case duration of a test case.
func (a app) atLeast(c suite.TestCase) time.Duration {
	return a.duration(c, "time-limit") + 5*time.Second
}

func (a app) atMost(c suite.TestCase) time.Duration {
	const slack, most = 5 * time.Minute, 100 * 24 * time.Hour
	sum := slack
	for _, flag := range []string{"time-limit", "launch-timeout", "recover-timeout", "check-timeout"} {
		sum += min(max(a.duration(c, flag), 0), most)
	}
	if test, ok := a.describe(c.Args()); ok { // otherwise the run fails at once
		sum += min(max(test.TimeLimit-a.duration(c, "time-limit"), spec.Overtime(&test), 0), most)
	}
	return sum
}
