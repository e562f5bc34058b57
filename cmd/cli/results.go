package cli

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	sunder "github.com/sunder-dev/sunder"
	"github.com/sunder-dev/sunder/cmd/internal/child"
	"github.com/sunder-dev/sunder/cmd/internal/cmdline"
	"github.com/sunder-dev/sunder/cmd/internal/console"
	"github.com/sunder-dev/sunder/cmd/internal/record"
	"github.com/sunder-dev/sunder/cmd/internal/search"
	"github.com/sunder-dev/sunder/cmd/internal/targetset"
	"github.com/sunder-dev/sunder/harness"
	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/prose"
	"github.com/sunder-dev/sunder/reports"
	"github.com/sunder-dev/sunder/reports/index"
	"github.com/sunder-dev/sunder/reports/view"
)

// This file connects suite, search, merge and report to their record, and displays its result.

// system returns the machine on which jobs make their runs.
func (a app) system() record.System {
	return record.Machine{
		Runner:   sunder.Runner{Checkers: a.Checkers, Renderers: a.Renderers},
		Sweeper:  a.sweep,
		Describe: a.describe,
	}
}

// describe returns the test with these arguments, if they are valid.
func (a app) describe(args []string) (harness.Test, bool) {
	p, err := a.planOf(args)
	if err != nil {
		return harness.Test{}, false
	}
	_ = targetset.Close(p.Test.Target) // idle connections
	return *p.Test, true
}

// directories matches the directories of a path that begins at the root or at the working directory.
var directories = regexp.MustCompile(`([=,])\.{0,2}/([^,]*/)?`)

// portable returns arguments without the parts that differ between machines. [app.tested] covers the files' content.
func portable(args []string) (kept []string) {
	for _, arg := range args {
		if flag, _, _ := strings.Cut(arg, "="); flag == "--source" || flag == "--hosts" {
			arg = flag
		}
		kept = append(kept, directories.ReplaceAllString(arg, "$1"))
	}
	return kept
}

func usageUnlessInterrupted(cmd *cobra.Command, err error) error {
	return cmp.Or(cmd.Context().Err(), cmdline.Usage(cmd, err))
}

// exitOf returns the error for the exit code of a result.
func exitOf(ctx context.Context, s reports.Suite) error {
	switch worst := s.Worst(); {
	case worst == reports.Passed:
		return nil
	case worst == reports.Failed:
		return cmdline.ExitCode(child.Invalid)
	case ctx.Err() != nil:
		return ctx.Err()
	case worst == reports.Broken:
		return cmdline.ExitCode(child.Error)
	}
	return cmdline.ExitCode(child.Unknown)
}

// display returns the function that prints the result in a directory. The last line is the path of its page.
func display(cmd *cobra.Command, dir string, format cmdline.Format) func(record.Result) {
	return func(r record.Result) {
		warnOf(cmd.ErrOrStderr(), r.Suite)
		if format != cmdline.JSON {
			printOutcomes(cmd.OutOrStdout(), dir, r.Suite)
		} else if err := console.WriteJSON(cmd.OutOrStdout(), r.Suite); err != nil {
			printError(cmd.ErrOrStderr(), err)
		}
	}
}

// displayChanges is like display, but leaves out the rows that have not changed. Test cases that did not pass, and have
// no finding, get only one line if they are those of the last night. Without it, a dead job would be as silent as a
// green one.
func displayChanges(cmd *cobra.Command, memoryDir string, last reports.Suite) func(record.Result) {
	troubles := func(s reports.Suite) (all []string) {
		for _, o := range s.Outcomes {
			if o.Status != reports.Passed && (o.Status != reports.Failed || o.Signatures == "") {
				all = append(all, cmp.Or(o.ID, o.Name)+" "+string(o.Status))
			}
		}
		return all
	}
	return func(r record.Result) {
		warnOf(cmd.ErrOrStderr(), r.Suite)
		r.Findings = slices.DeleteFunc(slices.Clone(r.Findings), func(f reports.SuiteFinding) bool { return !f.Changed })
		switch tonight := troubles(r.Suite); {
		case len(r.Findings) > 0 || !slices.Equal(tonight, troubles(last)):
			printOutcomes(cmd.OutOrStdout(), memoryDir, r.Suite)
		case len(tonight) > 0:
			console.New(cmd.OutOrStdout()).Linef("%s: %d of %s again proved nothing; see %s", r.Name, len(tonight),
				prose.Count(len(r.Outcomes), "test case"), filepath.Join(memoryDir, reports.IndexFile))
		}
	}
}

func warnOf(w io.Writer, s reports.Suite) {
	for _, warning := range s.Warnings {
		fmt.Fprintf(w, "warning: %s\n", console.OneLine(warning))
	}
	if os.Getenv("GITHUB_ACTIONS") == "true" {
		annotate(w, s)
	}
}

// countFindings counts the findings of a search, with the tolerated ones that have become more frequent.
func countFindings(s reports.Suite) (n int) {
	for _, f := range s.Findings {
		if f.With == "" && (f.Open() || f.HitsTonight > 0) {
			n++
		}
	}
	for _, o := range s.Outcomes {
		listed := slices.ContainsFunc(s.Findings, func(f reports.SuiteFinding) bool { return f.Signature == o.Name })
		if o.Class == record.FindingsClass && o.Status == reports.Failed && !listed {
			n++
		}
	}
	return n
}

func printOutcomes(w io.Writer, dir string, s reports.Suite) {
	const mostNotRun = 3 // with more, their commands would bury the cause
	console.New(w).Totals(s)
	var reasons []string
	page := reports.IndexFile
	totals := fmt.Sprintf("%d passed, %d failed, %d unknown, %d errors, %d not run", s.Count(reports.Passed),
		s.Count(reports.Failed), s.Count(reports.Unknown), s.Count(reports.Broken), s.Count(reports.NotRun))
	for _, o := range s.Outcomes {
		switch {
		case o.Class == record.RunsClass: // beside invalid runs, its status "passed" would mislead
			page = record.SearchPageFile
			totals = fmt.Sprintf("%s; %s", s.Worst(), prose.Count(countFindings(s), "finding")) // its outcomes are not runs
			fmt.Fprintf(w, "%-8s %s\n", o.Name, console.OneLine(o.Why))
		case o.Status == reports.Passed:
		case o.Status == reports.NotRun && s.Count(reports.NotRun) > mostNotRun:
			if !slices.Contains(reasons, o.Why) {
				reasons = append(reasons, o.Why)
				fmt.Fprintf(w, "%-8s %s\n", o.Status, console.OneLine(o.Why))
			}
		default:
			fmt.Fprintf(w, "%-8s %s\n", o.Status, console.OneLine(o.Name))
			for line := range strings.Lines(o.Why) {
				fmt.Fprintf(w, "         %s\n", console.OneLine(strings.TrimSpace(line)))
			}
			if o.Command != "" {
				fmt.Fprintf(w, "         %s\n", console.EscapeLine(o.Command))
			}
		}
	}
	for _, f := range s.Findings {
		if f.With == "" {
			fmt.Fprintf(w, "%s: %s\n", f.Status(), console.OneLine(f.Title))
			for _, line := range view.RowLines(f) {
				fmt.Fprintf(w, "    %s\n", console.OneLine(line))
			}
		}
	}
	if violated := view.Violated(s); violated != "" {
		fmt.Fprintln(w, violated)
	}
	fmt.Fprintf(w, "%s: %s, in %s\n", s.Name, totals, s.Elapsed.Round(time.Second))
	fmt.Fprintln(w, filepath.Join(dir, page))
}

// annotate shows a result in GitHub Actions.
func annotate(w io.Writer, s reports.Suite) {
	fmt.Fprint(w, index.Annotations(s))
	if path := os.Getenv("GITHUB_STEP_SUMMARY"); path != "" {
		if err := appendFile(path, index.Markdown(s)); err != nil {
			fmt.Fprintf(w, "warning: the job's summary: %v\n", err)
		}
	}
}

func appendFile(path, text string) error {
	f, err := os.OpenFile(path, os.O_APPEND|os.O_CREATE|os.O_WRONLY, 0o644)
	if err != nil {
		return err
	}
	_, err = f.WriteString(text)
	return errors.Join(err, f.Close())
}

// refreshIndex writes the index of a directory, after completing the results of the suites in it that were killed.
func (a app) refreshIndex(ctx context.Context, dir string) error {
	entries, err := os.ReadDir(dir)
	for _, e := range entries {
		below := filepath.Join(dir, e.Name())
		if !e.IsDir() || !record.Exists(below) {
			continue
		}
		if s, readErr := reports.ReadSuite(below); readErr != nil || !s.Done {
			err = errors.Join(err, a.refresh(ctx, below))
		}
	}
	own := a.refresh(ctx, dir)
	if errors.Is(own, history.ErrNewer) {
		return errors.Join(err, own)
	}
	return errors.Join(err, own, index.Write(dir))
}

// refresh computes the result of the suite or search in a directory again, unless it has none or is still running.
func (a app) refresh(ctx context.Context, dir string) error {
	return record.IfIdle(ctx, a.system(), dir, func(d *record.Dir) error {
		if d.Result().Started.IsZero() && !d.Record().Merged {
			return nil // the files may be another program's
		}
		return search.Refresh(ctx, d)
	})
}
