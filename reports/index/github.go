package index

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/sunder-dev/sunder/harness/prose"
	"github.com/sunder-dev/sunder/reports"
	"github.com/sunder-dev/sunder/reports/view"
)

// maxMarkdown keeps a job summary well below GitHub's limit of 1 MiB per step, above which it shows nothing.
const maxMarkdown = 200 << 10

// marks are the symbols of the statuses.
var marks = map[reports.Status]string{
	reports.Passed:  "✅",
	reports.Failed:  "❌",
	reports.Unknown: "❓",
	reports.Broken:  "💥",
	reports.NotRun:  "⏭️",
}

// Markdown returns the summary of a suite: the failures with their commands, then a table of all runs.
func Markdown(s reports.Suite) string {
	var b strings.Builder
	mark, result := marks[s.Worst()], string(s.Worst())
	if violated := view.Violated(s); violated != "" && s.Worst() == reports.Passed {
		mark = "⚠️"
		result += ", but " + violated
	}
	fmt.Fprintf(&b, "## %s %s: %s\n\n", mark, markdown(s.Name), result)
	fmt.Fprintf(
		&b,
		"%d passed, %d failed, %d unknown, %d errors, %d not run, in %s.\n",
		s.Count(reports.Passed),
		s.Count(reports.Failed),
		s.Count(reports.Unknown),
		s.Count(reports.Broken),
		s.Count(reports.NotRun),
		s.Elapsed.Round(time.Second),
	)
	writeFindings(&b, s)
	writeTotals(&b, s)
	const maxWarnings = 20
	left := max(0, len(s.Warnings)-maxWarnings)
	for _, warning := range s.Warnings[:len(s.Warnings)-left] {
		fmt.Fprintf(&b, "\nWarning: %s\n", markdown(view.Clip(warning, 500)))
	}
	for _, status := range []reports.Status{reports.Failed, reports.Broken, reports.Unknown} {
		for _, o := range s.Outcomes {
			if o.Status != status {
				continue
			}
			if b.Len() > maxMarkdown/2 {
				left++
				continue
			}
			fmt.Fprintf(
				&b,
				"\n### %s %s\n\n%s (expected: %s)\n\n```sh\n%s\n```\n",
				marks[status],
				markdown(o.Name),
				markdown(view.Clip(o.Why, 2000)),
				o.Expect,
				strings.ReplaceAll(view.Clip(o.Command, 2000), "```", "` ` `"),
			)
		}
	}
	fmt.Fprintf(&b, "\n| | run | took | |\n| --- | --- | --- | --- |\n")
	for _, o := range s.Outcomes {
		line := fmt.Sprintf(
			"| %s %s | %s | %s | %s |\n",
			marks[o.Status],
			o.Status,
			markdown(o.Name),
			o.Elapsed.Round(100*time.Millisecond),
			markdown(reason(o)),
		)
		if b.Len()+len(line) > maxMarkdown-200 {
			left++
			continue
		}
		b.WriteString(line)
	}
	if left > 0 {
		fmt.Fprintf(&b, "\n%d more entries are in the artifacts.\n", left)
	}
	return b.String()
}

// writeTotals writes what the runs have shown, and folds the known bugs.
func writeTotals(b *strings.Builder, s reports.Suite) {
	b.WriteString("\n")
	start := b.Len()
	for _, line := range view.Totals(s) {
		if b.Len()-start > maxMarkdown/8 {
			b.WriteString("- The page has the rest.\n")
			break
		}
		fmt.Fprintf(b, "- **%s:** %s\n", view.Capital(line.Label), markdown(line.Text))
	}
	if len(s.Caveats) == 0 {
		return
	}
	fmt.Fprintf(b, "\n<details><summary>Known bugs and other caveats (%d)</summary>\n\n", len(s.Caveats))
	for _, caveat := range slices.Sorted(maps.Keys(s.Caveats)) {
		fmt.Fprintf(b, "- In %s: %s\n", prose.Count(s.Caveats[caveat], "run"), markdown(caveat))
	}
	b.WriteString("\n</details>\n")
}

// writeFindings writes the rows of findings, and the lines that settle them.
func writeFindings(b *strings.Builder, s reports.Suite) {
	rows := slices.DeleteFunc(slices.Clone(s.Findings), func(f reports.SuiteFinding) bool { return f.With != "" })
	for i, f := range rows {
		if b.Len() > maxMarkdown/4 {
			fmt.Fprintf(b, "\n%d more findings are in the artifacts.\n", len(rows)-i)
			return
		}
		fmt.Fprintf(b, "\n**%s: %s**\n\n", view.Capital(f.Status()), markdown(f.Title))
		for _, line := range view.RowLines(f) {
			fmt.Fprintf(b, "> %s\n>\n", markdown(line))
		}
		if f.Open() && f.Entries != "" && b.Len()+len(f.Entries) < maxMarkdown/4 {
			fmt.Fprintf(b, "\n<details><summary>To accept or settle it, add one of these lines to your file of findings"+
				"</summary>\n\n```yaml\n%s\n```\n\n</details>\n", strings.ReplaceAll(f.Entries, "```", "` ` `"))
		}
	}
}

// markdown escapes text for Markdown and puts it on one line.
func markdown(text string) string {
	return strings.NewReplacer(
		"\n", " ", "\r", " ", "<", "&lt;", ">", "&gt;", "&", "&amp;",
		`\`, `\\`, "|", `\|`, "`", "\\`", "*", `\*`, "_", `\_`, "[", `\[`, "]", `\]`, "#", `\#`,
		"://", ":\u200b//", "www.", "www\u200b.", "@", "@\u200b", // a zero-width space prevents links and mentions
	).Replace(text)
}

// maxAnnotations is how many annotations of one kind GitHub shows per step.
const maxAnnotations = 10

// Annotations returns GitHub workflow commands that annotate the failures of a suite.
func Annotations(s reports.Suite) string {
	escape := strings.NewReplacer("%", "%25", "\r", "%0D", "\n", "%0A")
	property := strings.NewReplacer("%", "%25", "\r", "%0D", "\n", "%0A", ":", "%3A", ",", "%2C")
	var b strings.Builder
	n := 0
	for _, status := range []reports.Status{reports.Failed, reports.Broken, reports.Unknown} {
		for _, o := range s.Outcomes {
			if o.Status != status {
				continue
			}
			n++
			if n <= maxAnnotations {
				fmt.Fprintf(
					&b,
					"::error title=%s::%s\n",
					property.Replace(view.Clip(o.Name, 200)),
					escape.Replace(fmt.Sprintf("%s: %s\n%s",
						o.Status, view.Clip(o.Why, 1000), o.Command)))
			}
		}
	}
	if skipped := s.Count(reports.NotRun); skipped > 0 {
		fmt.Fprintf(
			&b,
			"::warning title=%s::%s not run, so the suite did not pass\n",
			property.Replace(s.Name),
			prose.Count(skipped, "run"),
		)
	}
	if n > maxAnnotations {
		fmt.Fprintf(
			&b,
			"::warning title=%s::%d more runs did not pass; see the summary\n",
			property.Replace(s.Name),
			n-maxAnnotations,
		)
	}
	for _, l := range s.Unexecuted[:min(len(s.Unexecuted), maxAnnotations)] { // the warnings have all
		fmt.Fprintf(&b, "::warning file=%s,line=%d,endLine=%d,title=%s::No run executed this changed code.\n",
			property.Replace(l.File), l.First, l.Last, property.Replace(s.Name))
	}
	return b.String()
}
