package cli

import (
	"cmp"
	"embed"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/sunder-dev/sunder/cmd/internal/checkflags"
	"github.com/sunder-dev/sunder/cmd/internal/cmdline"
	"github.com/sunder-dev/sunder/cmd/internal/console"
	"github.com/sunder-dev/sunder/cmd/internal/spec"
	"github.com/sunder-dev/sunder/cmd/internal/suite"
	"github.com/sunder-dev/sunder/reports"
)

//go:embed suites
var embeddedSuites embed.FS

// bugSuite names the suite that is generated from the list of planted bugs.
const bugSuite = "bugs"

func (a app) suiteNames() []string {
	entries, _ := embeddedSuites.ReadDir("suites") // embedded, so it cannot fail
	var names []string
	for _, e := range entries {
		names = append(names, strings.TrimSuffix(e.Name(), ".yaml"))
	}
	return slices.Sorted(slices.Values(append(names, bugSuite)))
}

// bugSuiteText generates a suite that runs each bug's reproduction command, and expects a violation.
func (a app) bugSuiteText() ([]byte, error) {
	type run struct {
		Target   string              `json:"target"`
		Workload string              `json:"workload"`
		Nemesis  string              `json:"nemesis"`
		Flags    map[string]string   `json:"flags"`
		Expect   reports.Expectation `json:"expect"`
	}
	var runs []run
	for _, b := range a.targets().Reproducible() {
		flags := newRunCommand(a).Flags()
		if err := flags.Parse(strings.Fields(b.ReproduceWith)); err != nil {
			return nil, fmt.Errorf("bug %s: %w", b.Name, err)
		}
		r := run{
			Target: b.Target,
			Flags:  map[string]string{"bug": b.Name, "profile": spec.ProfileFixed},
			Expect: reports.ExpectInvalid,
		}
		flags.Visit(func(f *pflag.Flag) { r.Flags[f.Name] = spec.FlagValue(f) })
		for name, field := range map[string]*string{"workload": &r.Workload, "nemesis": &r.Nemesis} {
			*field = spec.FlagValue(flags.Lookup(name))
			delete(r.Flags, name)
		}
		runs = append(runs, r)
	}
	return json.Marshal(map[string]any{ // JSON is YAML
		"about": "every planted bug that has a reproduction command", "runs": runs,
	})
}

type suiteFlags struct {
	app
	nights           nightFlags
	out, only, shard string
	fleet            string
	timeLimit        time.Duration
	format           cmdline.Format
	seed             uint64
	jobs             int
	budget           time.Duration
	list, resume     bool
	onlyChanges      bool
}

func newSuiteCommand(a app) *cobra.Command {
	f := suiteFlags{app: a}
	cmd := &cobra.Command{
		Use:   "suite FILE|NAME",
		Short: "Run a suite of tests",
		Long: `Run the tests of a suite, each in its own process. A suite is a YAML file with
lists of targets, fleets, workloads, nemeses and seeds; every combination is a
test. A test that expects a violation fails if it finds none. Failed tests are
not retried, because a failure that occurs only sometimes is a finding too.

Built-in suites:
` + strings.Join(a.suiteNames(), ", ") + `.

The output directory gets a directory per run, index.html, junit.xml, summary.md
and suite.json. On GitHub Actions, failures also appear as annotations, and
summary.md as the job summary.

Exit codes: 1 if a test failed; else 255 if one had an error; else 2 if one is
unknown or did not run; else 0.`,
		Example: `  sunder suite containers               # etcd, Consul and Raft in Docker
  sunder suite smoke --only /local/     # the tests that need no containers
  sunder suite nightly --seed 2026112200 --shard 1/4 --time-budget 40m
  sunder suite nightly -o tonight --resume
  sunder suite mine.yaml --list`,
		Args: cmdline.Arguments(cobra.ExactArgs(1)),
		RunE: func(cmd *cobra.Command, args []string) error { return f.run(cmd, args[0]) },
	}
	flags := cmd.Flags()
	flags.StringVarP(&f.out, "out", "o", "", "`directory` for results (default runs/suite-<time>-<name>)")
	flags.StringVar(&f.only, "only", "", "run only the tests with this name, or that match this regular expression")
	flags.StringVar(&f.shard, "shard", "1/1", cmdline.ShardUsage)
	flags.Uint64Var(&f.seed, "seed", 0, "number to add to the seed of every test, except to a reproducer's own")
	flags.StringVar(&f.fleet, "fleet", "", "run all tests on this fleet, whatever the file says")
	flags.DurationVar(&f.timeLimit, "time-limit", 0, "give all tests this duration of load, whatever the file says")
	flags.IntVar(&f.jobs, "jobs", 1, "tests to run at once; clusters that compete for CPU may look broken")
	flags.DurationVar(&f.budget, "time-budget", 0, "do not start tests that would end after this time (default no limit)")
	flags.BoolVar(&f.resume, "resume", false,
		"continue the suite in --out, if there is one; finished tests keep their results")
	flags.BoolVar(&f.list, "list", false, "list the tests without running them")
	flags.BoolVar(&f.onlyChanges, "only-changes", false,
		"print only warnings, what has changed since the last night of --memory, and a line if tests could not run")
	f.nights.declare(flags, true)
	f.format.Add(flags)
	return cmd
}

// run reads a suite, runs this shard of it, and returns the error for its exit code.
func (f *suiteFlags) run(cmd *cobra.Command, name string) error {
	s, err := f.readSuite(name)
	if err != nil {
		return cmdline.Usage(cmd, err)
	}
	all := s.TestCases // of all shards
	if s.TestCases, err = f.choose(all); err != nil {
		return cmdline.Usage(cmd, err)
	}
	if err := cmp.Or(f.validate(cmd), f.nights.readFindings(name, s.Findings)); err != nil {
		return cmdline.Usage(cmd, err)
	}

	checkflags.WarnOfSuite(cmd.ErrOrStderr(), f.Checkers, s.TestCases)
	f.describeReproducers(cmd, s.TestCases)
	if f.list {
		listTestCases(cmd.OutOrStdout(), s.TestCases)
		return nil
	}

	plan, err := f.plan(cmd, s, all)
	if err != nil {
		return err
	}
	plan.Series = suiteSeries(name)
	return f.execute(cmd, plan, s.TestCases, all)
}

// validate checks the flags that do not depend on the suite.
func (f *suiteFlags) validate(cmd *cobra.Command) error {
	switch {
	case f.resume && f.out == "":
		return errors.New("--resume needs the suite's directory; name it with --out")
	case cmd.Flags().Changed("time-limit") && f.timeLimit <= 0:
		return fmt.Errorf("--time-limit must be above 0, got %s", f.timeLimit)
	case f.onlyChanges && (f.nights.dir == "" || f.format == cmdline.JSON):
		return errors.New("--only-changes needs --memory, and the format text")
	case f.jobs < 1:
		return fmt.Errorf("--jobs must be at least 1, got %d", f.jobs)
	case f.budget < 0:
		return fmt.Errorf("--time-budget must not be negative, got %s; 0 means no limit", f.budget)
	}
	return nil
}

func listTestCases(w io.Writer, cases []suite.TestCase) {
	if console.IsTerminal(w) {
		fmt.Fprintln(w, "EXPECTS  NAME")
	}
	for _, c := range cases {
		fmt.Fprintf(w, "%-7s  %s\n", c.Expect, c.Name())
	}
}
