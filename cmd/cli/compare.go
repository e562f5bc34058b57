package cli

import (
	"errors"
	"fmt"
	"io"

	"github.com/spf13/cobra"

	"github.com/sunder-dev/sunder/cmd/internal/cmdline"
	"github.com/sunder-dev/sunder/cmd/internal/console"
	"github.com/sunder-dev/sunder/cmd/internal/record"
	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/prose"
	"github.com/sunder-dev/sunder/reports"
)

func newCompareCommand(a app) *cobra.Command {
	var format cmdline.Format
	cmd := &cobra.Command{
		Use:   "compare RUN RUN",
		Short: "Compare verdicts, throughput and recovery of two runs or suites",
		Long: `Compare two runs, given their directories. A difference of more than two
standard deviations is marked. The standard deviation is estimated within each
side, from other runs of the same test in the same parent directory. An
outlier, such as a run that collapsed, is named and does not count as variation.

Given the directories of two suites, such as two nights, compare the means of
each test case over its seeds.`,
		Example: `  sunder compare runs/20261218T020859.418-raft-register-mix-3 runs/latest
  sunder compare runs/before runs/after --format json`,
		Args: cmdline.Arguments(cobra.ExactArgs(2)),
		RunE: func(cmd *cobra.Command, args []string) error {
			if record.Exists(args[0]) || record.Exists(args[1]) {
				return compareSuites(cmd, args[0], args[1], format)
			}

			x, y, figures, err := reports.Compare(args[0], args[1])
			if err != nil {
				return cmdline.Usage(cmd, err)
			}
			if format == cmdline.JSON {
				return console.WriteJSON(cmd.OutOrStdout(), struct {
					A       reports.Summary  `json:"a"`
					B       reports.Summary  `json:"b"`
					Figures []reports.Figure `json:"figures"`
				}{x, y, figures})
			}
			printComparison(cmd.OutOrStdout(), x, y, figures)
			return nil
		},
	}
	format.Add(cmd.Flags())
	return cmd
}

func printComparison(w io.Writer, x, y reports.Summary, figures []reports.Figure) {
	fmt.Fprintf(w, "A  %s  %s\nB  %s  %s\n\n", x.Verdict, x.Command, y.Verdict, y.Command)
	printFigures(w, figures)
	for i, s := range []reports.Summary{x, y} {
		if s.Story != nil {
			fmt.Fprintf(w, "\n%c: %s\n", 'A'+i, s.Story.Headline)
		}
	}
}

func compareSuites(cmd *cobra.Command, a, b string, format cmdline.Format) error {
	cases, err := reports.CompareSuites(a, b)
	if errors.Is(err, history.ErrNewer) {
		return cmdline.Usage(cmd, err)
	}
	if err != nil {
		return cmdline.Usage(cmd, fmt.Errorf("a suite can be compared only with another suite: %w", err))
	}
	w := cmd.OutOrStdout()
	if format == cmdline.JSON {
		return console.WriteJSON(w, struct {
			Cases []reports.Comparison `json:"cases"`
		}{cases})
	}

	fmt.Fprintf(w, "A  %s\nB  %s\n", a, b)
	for _, c := range cases {
		fmt.Fprintf(w, "\n%s: A %s, B %s\n",
			console.EscapeLine(c.Class), describeSide(c.A, c.RunsA), describeSide(c.B, c.RunsB))
		if c.Figures != nil {
			printFigures(w, c.Figures)
		}
	}
	return nil
}

func describeSide(status reports.Status, runs int) string {
	if status == "" {
		return "does not have it"
	}
	return fmt.Sprintf("%s (%s measured)", status, prose.Count(runs, "run"))
}

func printFigures(w io.Writer, figures []reports.Figure) {
	fmt.Fprintf(w, "%-30s %12s %12s %9s  %s\n", "", "A", "B", "change", "varies by")
	for _, f := range figures {
		change, varies := "", "unknown: needs 3 runs of the same kind"
		if f.A > 0 {
			change = fmt.Sprintf("%+.0f %%", 100*(f.B-f.A)/f.A)
		}
		if f.HasNoise() {
			varies = f.Text(f.Noise)
		}
		if f.Beyond() && f.A != f.B {
			varies += "  ! more than the usual variation"
		}
		switch {
		case f.Incomparable:
			change, varies = "", "not comparable: "+console.EscapeLine(f.Caveat)
		case f.Caveat != "":
			varies += "; " + console.EscapeLine(f.Caveat)
		}
		fmt.Fprintf(w, "%-30s %12s %12s %9s  %s\n", f.Name, f.Text(f.A), f.Text(f.B), change, varies)
	}
}
