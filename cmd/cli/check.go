package cli

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"runtime/debug"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/sunder-dev/sunder/checkers"
	"github.com/sunder-dev/sunder/checkers/checking"
	"github.com/sunder-dev/sunder/cmd/internal/checkflags"
	"github.com/sunder-dev/sunder/cmd/internal/cmdline"
	"github.com/sunder-dev/sunder/cmd/internal/console"
	"github.com/sunder-dev/sunder/cmd/internal/input"
	"github.com/sunder-dev/sunder/cmd/internal/memory"
	"github.com/sunder-dev/sunder/cmd/internal/outdir"
	"github.com/sunder-dev/sunder/cmd/internal/record"
	"github.com/sunder-dev/sunder/cmd/internal/suggest"
	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/reports"
	"github.com/sunder-dev/sunder/reports/page"
	"github.com/sunder-dev/sunder/reports/story"
)

func newCheckCommand(a app) *cobra.Command {
	check := checkflags.Flags{}
	from := input.Auto
	var format cmdline.Format
	var only []string
	var verbose bool
	var initial, workload string
	cmd := &cobra.Command{
		Use:   "check DIR|FILE|-",
		Short: "Check a recorded history, from sunder or from Jepsen",
		Long: `Check a recorded history, without a cluster. Nothing is written.

The argument is a run directory, a history file, or "-" for standard input. The
file is in sunder's JSON lines format or in one of Jepsen's (history.edn,
history.txt, log lines or JSON), and may be compressed with gzip or zstd.
The report directory of one of etcd's robustness tests is read as well.`,
		Example: `  sunder check runs/latest
  sunder check store/latest/history.edn               # a Jepsen register test
  sunder check store/latest/history.edn --initial 0   # registers start at 0
  sunder check list-append.edn --consistency-model snapshot-isolation
  sunder check history.jsonl --checker linear --engine porcupine`,
		Args: cmdline.Arguments(cobra.ExactArgs(1)),
		RunE: func(cmd *cobra.Command, args []string) error {
			for _, name := range only {
				if _, _, err := a.Checkers.Find(name); err != nil {
					family, _, _ := strings.Cut(name, ":")
					return cmdline.Usage(cmd, fmt.Errorf("--checker: %w%s", err, suggest.DidYouMean(family, sorted(a.Checkers))))
				}
			}
			h, _, err := openUntilInterrupted(cmd, args[0], from)
			if err != nil {
				return err
			}
			if h, err = input.ViewOf(h, workload); err != nil {
				return cmdline.Usage(cmd, err)
			}
			if len(only) == 0 {
				only = checkers.ForHistory(h)
			}
			if err := check.AppliesTo(only); err != nil {
				return cmdline.Usage(cmd, err)
			}
			o := check.Options(cmd.ErrOrStderr())
			if o.Initial, err = parseInitial(initial); err != nil {
				return cmdline.Usage(cmd, err)
			}
			results, err := a.recheck(cmd, h, only, o, &check)
			if err != nil {
				return err
			}
			if format == cmdline.JSON {
				return printJSON(cmd, h, results, check.ExitVerdict(results))
			}
			return printResults(cmd, h, results, check.ExitVerdict(results), verbose)
		},
	}
	flags := cmd.Flags()
	flags.StringSliceVar(&only, "checker", nil,
		"checkers to run: "+names(a.Checkers)+" (default: those that the history names)")
	flags.StringVar(&initial, "initial", "",
		"initial value of registers and counters, or the total of a bank, as JSON (default null)")
	flags.StringVar(&workload, "workload", "", "check only this workload of a run that has several")
	flags.Var(&from, "input", "format of the history: "+input.FormatNames())
	format.Add(flags)
	cmd.Flags().BoolVarP(&verbose, "verbose", "v", false, "print all checkers, evidence and timings")
	check.Add(cmd.Flags())
	return cmd
}

func parseInitial(text string) (json.RawMessage, error) {
	if text != "" && !json.Valid([]byte(text)) {
		return nil, fmt.Errorf("--initial must be a JSON value such as 0 or '\"a\"', got %s", text)
	}
	return json.RawMessage(text), nil
}

func newReportCommand(a app) *cobra.Command {
	check := checkflags.Flags{}
	var verbose bool
	var memoryDir string
	var memoryLimit uint32
	cmd := &cobra.Command{
		Use:   "report DIR",
		Short: "Check a recorded run again and rewrite its report",
		Long: `Check a recorded run again, and rewrite its report and the index next to it.
For a directory that contains runs or suites, rewrite the index. A suite or
search that was killed gets its final result, which includes its last run. With
--memory, so does the memory that it used.`,
		Example: `  sunder report runs/latest
  sunder report runs     # writes runs/index.html`,
		Args: cmdline.Arguments(cobra.ExactArgs(1)),
		RunE: func(cmd *cobra.Command, args []string) error {
			remembers := cmd.Flags().Changed("memory") || cmd.Flags().Changed("memory-limit")
			if remembers && (memoryDir == "" || memoryLimit == 0 || !record.Exists(args[0])) {
				return cmdline.Usage(cmd,
					errors.New("a memory needs --memory, a --memory-limit above 0, and the directory of a suite or search"))
			}
			if hasRuns(args[0]) {
				cmd.Flags().Visit(func(f *pflag.Flag) {
					if !strings.HasPrefix(f.Name, "memory") {
						console.Warn(cmd.ErrOrStderr(), "--"+f.Name,
							[]string{"it has no effect on an index; name one run to check it again"})
					}
				})
				err := a.refreshIndex(cmd.Context(), args[0])
				if remembers { // after the refresh, so that the memory gets the last run's report
					err = errors.Join(err, a.completeNights(cmd, args[0], memoryDir, memoryLimit))
				}
				if err != nil {
					return cmdline.Usage(cmd, err)
				}
				fmt.Fprintln(cmd.OutOrStdout(), filepath.Join(args[0], reports.IndexFile))
				return nil
			}
			h, dir, err := openUntilInterrupted(cmd, args[0], input.Sunder)
			if err != nil {
				return err
			}
			names := checkers.ForHistory(h)
			if err := cmp.Or(check.AppliesTo(names), checkReportable(dir, h)); err != nil {
				return cmdline.Usage(cmd, err)
			}
			options := check.Options(cmd.ErrOrStderr())
			options.CrossCheck = true // as in the run whose results are replaced
			results, err := a.recheck(cmd, h, names, options, &check)
			if err != nil {
				return err
			}
			verdict := printResults(cmd, h, results, check.ExitVerdict(results), verbose)
			if cmd.Context().Err() != nil {
				return verdict // keep the earlier results
			}
			run := reports.Run{Dir: dir, History: h, Results: results, Trouble: reports.Trouble(dir)}
			if err := errors.Join(run.WriteResults(), page.Write(run, a.Renderers)); err != nil {
				return err
			}
			// Update the indexes, if any, because they show the verdict too.
			if whole, err := filepath.EvalSymlinks(dir); err == nil { // it may be runs/latest
				if whole, err = filepath.Abs(whole); err == nil && exists(filepath.Join(filepath.Dir(whole), reports.IndexFile)) {
					err = a.refreshIndex(cmd.Context(), filepath.Dir(whole))
				}
				if err != nil {
					fmt.Fprintf(cmd.ErrOrStderr(), "warning: index: %v\n", err)
				}
			}
			fmt.Fprintln(cmd.OutOrStdout(), filepath.Join(dir, reports.HTMLFile))
			return verdict
		},
	}
	cmd.Flags().BoolVarP(&verbose, "verbose", "v", false, "print all checkers, evidence and timings")
	cmd.Flags().StringVar(&memoryDir, "memory", "", "memory `directory` of a killed suite or search, to add its last run")
	cmd.Flags().Uint32Var(&memoryLimit, "memory-limit", 500, "size of that directory in `MiB`")
	check.Add(cmd.Flags())
	return cmd
}

// checkReportable returns an error if the report of a history would replace a user's file beside it, or the results
// of a newer sunder.
func checkReportable(dir string, h *history.History) error {
	_, isDescribed := h.Test()
	isOfRun := isDescribed && exists(filepath.Join(dir, history.TestFile))
	switch _, err := reports.ReadSummary(dir); {
	case errors.Is(err, history.ErrNewer):
		return err
	case err == nil || isOfRun:
		return nil
	}
	return outdir.CheckFree(dir, reports.ResultsFile, reports.HTMLFile, reports.PorcupineFile)
}

// completeNights adds the last run of the killed job in dir to its memory. The next night would do the same, but on
// another machine it lacks dir.
func (a app) completeNights(cmd *cobra.Command, dir, path string, limitMiB uint32) error {
	if _, err := os.Stat(filepath.Join(path, memory.File)); err != nil {
		return fmt.Errorf("--memory: %w", err)
	}
	m := memory.Open(cmd.Context(), a.system(), path, memory.Options{Limit: int64(limitMiB) << 20})
	if err := m.Newer(); err != nil {
		return errors.Join(err, m.Close())
	}
	console.Warn(cmd.ErrOrStderr(), "--memory", m.Recall(dir, "", nil).Warnings)
	return m.Close()
}

// readGrace is how long reading may go on after a signal, so that a short history still gets its summary.
const readGrace = time.Second

// openUntilInterrupted reads a history. A read from a pipe cannot be cancelled, so a signal abandons it.
func openUntilInterrupted(cmd *cobra.Command, path string, from input.Format) (*history.History, string, error) {
	var h *history.History
	var dir string
	var warnings strings.Builder
	done := make(chan error, 1)
	go func() {
		defer func() {
			if p := recover(); p != nil { // out of the reach of Execute
				done <- fmt.Errorf("crashed: %v\n%s", p, debug.Stack())
			}
		}()
		var err error
		h, dir, err = input.Open(path, from, &warnings)
		if err != nil {
			err = cmdline.Usage(cmd, err)
		}
		done <- err
	}()
	abandon := make(chan struct{})
	stop := context.AfterFunc(cmd.Context(), func() { time.AfterFunc(readGrace, func() { close(abandon) }) })
	defer stop()
	select {
	case <-abandon:
		return nil, "", cmd.Context().Err()
	case err := <-done:
		fmt.Fprint(cmd.ErrOrStderr(), warnings.String())
		return h, dir, err
	}
}

// hasRuns reports whether a directory contains runs or suites, and is not itself a run.
func hasRuns(dir string) bool {
	if slices.ContainsFunc(history.Files(), func(name string) bool { return exists(filepath.Join(dir, name)) }) {
		return false
	}
	if record.Exists(dir) {
		return true
	}
	entries, err := os.ReadDir(dir)
	return err == nil && slices.ContainsFunc(entries, func(e os.DirEntry) bool {
		at := filepath.Join(dir, e.Name())
		return e.IsDir() && (exists(filepath.Join(at, reports.ResultsFile)) || record.Exists(at))
	})
}

func exists(path string) bool {
	_, err := os.Stat(path)
	return err == nil
}

// recheck checks a recorded history. It first completes the description of the test, as a run with these options does.
func (a app) recheck(
	cmd *cobra.Command, h *history.History, names []string, o checking.Options, check *checkflags.Flags,
) ([]checking.Result, error) {
	listed := a.targets().KnownBugs()
	if t := h.Notes().Test; t != nil {
		a.targets().Migrate(t)
		listed = append(listed, t.KnownBugs...)
		if o.ConsistencyModel != "" {
			t.ConsistencyModel = string(o.ConsistencyModel)
		}
		if t.Promise != "" && o.ConsistencyModel != "" {
			t.Promise = string(o.ConsistencyModel)
		}
	}
	if err := check.CheckKnownBugs(listed); err != nil {
		return nil, cmdline.Usage(cmd, err)
	}

	check.Accept.WarnOfMistakes(cmd.ErrOrStderr(), a.Checkers)
	results, err := a.Checkers.Run(cmd.Context(), h, names, o)
	if err != nil {
		return nil, err
	}
	check.Accept.WarnOfMatches(cmd.ErrOrStderr(), a.Checkers, h, results)
	return results, nil
}

// printResults prints the summary of a check. It returns the error for the exit code of the verdict exit.
func printResults(
	cmd *cobra.Command, h *history.History, results []checking.Result, exit checking.Verdict, verbose bool,
) error {
	out, verdict := console.New(cmd.OutOrStdout()), checking.Worst(results)
	out.Summary(console.Summary{History: h, Results: results, Story: story.Of(h, results), Verbose: verbose})
	out.Verdict(h, verdict, verdict)
	if err := cmd.Context().Err(); err != nil {
		return err
	}
	return verdictError(exit)
}

func printJSON(cmd *cobra.Command, h *history.History, results []checking.Result, exit checking.Verdict) error {
	err := console.WriteJSON(cmd.OutOrStdout(), struct {
		Verdict     checking.Verdict    `json:"verdict"`
		Coverage    reports.Coverage    `json:"coverage"`
		APICoverage reports.APICoverage `json:"api_coverage,omitempty"`
		Results     []checking.Result   `json:"results"`
	}{checking.Worst(results), reports.CoverageOf(h), reports.APICoverageOf(h), results})
	if err = errors.Join(err, cmd.Context().Err()); err != nil {
		return err
	}
	return verdictError(exit)
}
