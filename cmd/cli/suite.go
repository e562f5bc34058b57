package cli

import (
	"embed"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/sunder-dev/sunder"
	"github.com/sunder-dev/sunder/cmd/child"
	"github.com/sunder-dev/sunder/cmd/internal/checkflags"
	"github.com/sunder-dev/sunder/cmd/internal/cmdline"
	"github.com/sunder-dev/sunder/cmd/internal/console"
	"github.com/sunder-dev/sunder/cmd/internal/search"
	"github.com/sunder-dev/sunder/cmd/internal/spec"
	"github.com/sunder-dev/sunder/cmd/suite"
	"github.com/sunder-dev/sunder/reports"
	"github.com/sunder-dev/sunder/reports/index"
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
		if err := flags.Parse(strings.Fields(b.Hunt)); err != nil {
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
	out, only, shard string
	format           cmdline.Format
	seed             uint64
	jobs             int
	budget           time.Duration
	list             bool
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

Built-in suites: ` + strings.Join(a.suiteNames(), ", ") + `.

The output directory gets a directory per run, index.html, junit.xml, summary.md
and suite.json. On GitHub Actions, failures also appear as annotations, and
summary.md as the job summary.

Exit codes: 1 if a test failed; else 255 if one had an error; else 2 if one is
unknown or did not run; else 0.`,
		Example: `  sunder suite smoke
  sunder suite smoke --only /local/     # the tests that need no containers
  sunder suite nightly --seed 2026112200 --shard 1/4 --time-budget 40m
  sunder suite mine.yaml --list`,
		Args: cmdline.Arguments(cobra.ExactArgs(1)),
		RunE: func(cmd *cobra.Command, args []string) error { return f.run(cmd, args[0]) },
	}
	flags := cmd.Flags()
	flags.StringVarP(&f.out, "out", "o", "", "`directory` for results (default runs/suite-<time>-<name>)")
	flags.StringVar(&f.only, "only", "", "run only the tests whose names match this regular expression")
	flags.StringVar(&f.shard, "shard", "1/1", cmdline.ShardUsage)
	flags.Uint64Var(&f.seed, "seed", 0, "number to add to the seed of every test")
	flags.IntVar(&f.jobs, "jobs", 1, "tests to run at once; clusters that compete for CPU may look broken")
	flags.DurationVar(&f.budget, "time-budget", 0, "do not start tests that would end after this time (default no limit)")
	flags.BoolVar(&f.list, "list", false, "list the tests without running them")
	f.format.Add(flags)
	return cmd
}

func (f *suiteFlags) run(cmd *cobra.Command, name string) error {
	s, err := f.readSuite(name)
	if err == nil {
		s.Cells, err = f.choose(s.Cells)
	}
	if err == nil && f.jobs < 1 {
		err = fmt.Errorf("--jobs must be at least 1, got %d", f.jobs)
	}
	if err == nil && f.budget < 0 {
		err = fmt.Errorf("--time-budget must not be negative, got %s; 0 means no limit", f.budget)
	}
	if err != nil {
		return cmdline.Usage(cmd, err)
	}
	checkflags.WarnOfSuite(cmd.ErrOrStderr(), f.Checkers, s.Cells)
	if f.list {
		for _, c := range s.Cells {
			fmt.Fprintf(cmd.OutOrStdout(), "%-7s  %s\n", c.Expect, c.Name())
		}
		return nil
	}
	result, err := f.begin(s)
	if errors.Is(err, fs.ErrExist) {
		err = fmt.Errorf("%s already contains a suite; choose another directory with --out", f.out)
	}
	if err != nil {
		return cmdline.Usage(cmd, err)
	}
	if err := f.runAll(cmd, s.Cells, &result); err != nil {
		return err
	}
	result.Took = time.Since(result.Started)
	return conclude(cmd, result, publish(cmd, f.out, result, f.format, reports.IndexFile))
}

// conclude returns the error for the exit code of a suite, given any error in writing its results.
func conclude(cmd *cobra.Command, result reports.Suite, err error) error {
	if verdict := verdictOf(result); result.Worst() == reports.Failed || err == nil && cmd.Context().Err() == nil {
		if err != nil {
			fmt.Fprintf(cmd.ErrOrStderr(), "sunder: %v\n", err) // a failed test takes precedence over a write error
		}
		return verdict
	}
	return errors.Join(err, cmd.Context().Err())
}

// begin claims the suite's directory, and records all its tests there as not yet run.
func (f *suiteFlags) begin(s *suite.Suite) (reports.Suite, error) {
	result := reports.Suite{Name: s.Name, Started: time.Now()}
	if i, n, err := cmdline.ParseShard(f.shard); err == nil && n > 1 {
		result.Part, result.Parts = i, n
	}
	for _, c := range s.Cells {
		result.Outcomes = append(result.Outcomes, reports.Outcome{
			Name: c.Name(), Suite: s.Name, Class: c.Class(), Expect: string(c.Expect), Command: child.CommandLine(c.Args()),
			Status: reports.NotRun, Why: "the suite ended before this test started",
		})
	}
	if f.out == "" {
		f.out = filepath.Join(sunder.DefaultOut, "suite-"+result.Started.UTC().Format("20060102T150405.000")+"-"+s.Name)
	}
	if err := os.MkdirAll(f.out, 0o755); err != nil {
		return result, err
	}
	return result, result.Claim(f.out)
}

// verdictOf turns the worst outcome of a suite into an exit code.
func verdictOf(s reports.Suite) error {
	switch s.Worst() {
	case reports.Failed:
		return cmdline.ExitCode(child.Invalid)
	case reports.Broken:
		return cmdline.ExitCode(child.Error)
	case reports.Unknown, reports.NotRun:
		return cmdline.ExitCode(child.Unknown)
	default:
		return nil
	}
}

// publish prints the outcome of a suite, and writes its files. It prints the outcome even if writing fails. The
// last line is the path of the page with the given name.
func publish(cmd *cobra.Command, dir string, s reports.Suite, format cmdline.Format, page string) error {
	w := cmd.OutOrStdout()
	if os.Getenv("GITHUB_ACTIONS") == "true" {
		fmt.Fprint(cmd.ErrOrStderr(), index.Annotations(s))
		if path := os.Getenv("GITHUB_STEP_SUMMARY"); path != "" {
			if err := appendFile(path, index.Markdown(s)); err != nil {
				fmt.Fprintf(cmd.ErrOrStderr(), "warning: the job's summary: %v\n", err)
			}
		}
	}
	if format == cmdline.JSON {
		return errors.Join(console.WriteJSON(w, s), index.WriteSuite(dir, s), writeIndexes(dir))
	}
	for _, o := range s.Outcomes {
		if o.Status == reports.Passed && page == search.PageFile { // one test stands for all runs of a search
			fmt.Fprintf(w, "%-8s %s: %s\n", o.Status, o.Name, console.OneLine(o.Why))
		} else if o.Status != reports.Passed {
			fmt.Fprintf(w, "%-8s %s\n         %s\n         %s\n", o.Status, o.Name, console.OneLine(o.Why), o.Command)
		}
	}
	fmt.Fprintf(w, "%s: %d passed, %d failed, %d unknown, %d errors, %d not run, in %s\n",
		s.Name, s.Count(reports.Passed), s.Count(reports.Failed), s.Count(reports.Unknown), s.Count(reports.Broken),
		s.Count(reports.NotRun), s.Took.Round(time.Second))
	err := errors.Join(index.WriteSuite(dir, s), writeIndexes(dir))
	fmt.Fprintln(w, filepath.Join(dir, page))
	return err
}

// writeIndexes writes the index of a suite's runs, and updates the parent directory's index if there is one.
func writeIndexes(dir string) error {
	err := index.Write(dir)
	dir = filepath.Clean(dir)
	if above := filepath.Dir(dir); above != dir && exists(filepath.Join(above, reports.IndexFile)) {
		err = errors.Join(err, index.Write(above))
	}
	return err
}

func appendFile(path, text string) error {
	f, err := os.OpenFile(path, os.O_APPEND|os.O_CREATE|os.O_WRONLY, 0o644)
	if err != nil {
		return err
	}
	_, err = f.WriteString(text)
	return errors.Join(err, f.Close())
}
