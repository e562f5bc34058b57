package index

import (
	"cmp"
	"encoding/xml"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/sunder-dev/sunder/harness/prose"
	"github.com/sunder-dev/sunder/reports"
	"github.com/sunder-dev/sunder/reports/view"
)

// The elements of JUnit XML that CI systems read.
type (
	junitSuites struct {
		XMLName  xml.Name     `xml:"testsuites"`
		Name     string       `xml:"name,attr"`
		Tests    int          `xml:"tests,attr"`
		Failures int          `xml:"failures,attr"`
		Errors   int          `xml:"errors,attr"`
		Time     float64      `xml:"time,attr"`
		Suites   []junitSuite `xml:"testsuite"`
	}
	junitSuite struct {
		Name      string      `xml:"name,attr"`
		Tests     int         `xml:"tests,attr"`
		Failures  int         `xml:"failures,attr"`
		Errors    int         `xml:"errors,attr"`
		Skipped   int         `xml:"skipped,attr"`
		Time      float64     `xml:"time,attr"`
		Timestamp string      `xml:"timestamp,attr"`
		Cases     []junitCase `xml:"testcase"`
		Findings  string      `xml:"system-out,omitempty"`
		Warnings  string      `xml:"system-err,omitempty"`
	}
	junitCase struct {
		Name    string        `xml:"name,attr"`
		Class   string        `xml:"classname,attr"`
		Time    float64       `xml:"time,attr"`
		Failure *junitMessage `xml:"failure,omitempty"`
		Error   *junitMessage `xml:"error,omitempty"`
		Out     string        `xml:"system-out,omitempty"`
	}
	junitMessage struct {
		Message string `xml:"message,attr"`
		Type    string `xml:"type,attr,omitempty"`
		Text    string `xml:",chardata"`
	}
)

// JUnit writes the outcomes as JUnit's XML. An unknown verdict and a run that was not started are errors there:
// CI servers would count a skipped test case as a pass.
func JUnit(w io.Writer, s reports.Suite) error {
	suite := junitSuite{
		Name:      s.Name,
		Tests:     len(s.Outcomes),
		Failures:  s.Count(reports.Failed),
		Errors:    s.Count(reports.Broken) + s.Count(reports.Unknown) + s.Count(reports.NotRun),
		Time:      junitTime(s.Elapsed),
		Timestamp: s.Started.UTC().Format("2006-01-02T15:04:05"),
		Findings:  printable(findingLines(s)),
		Warnings:  printable(strings.Join(s.Warnings, "\n")),
	}
	names := junitNames(s.Outcomes)
	for i, o := range s.Outcomes {
		c := junitCase{
			Name:  printable(names[i]),
			Class: strings.ReplaceAll(printable(o.Class), ".", "_"), // Jenkins takes a dot for the end of a package
			Time:  junitTime(o.Elapsed),
			Out:   printable("run it again: " + o.Command),
		}
		message := &junitMessage{
			Message: printable(o.Why),
			Type:    string(o.Status),
			Text: printable(
				fmt.Sprintf("%s\n\nexpected: %s\nrun it again: %s\nreport: %s\n", o.Why, o.Expect, o.Command, o.Dir),
			),
		}
		if o.Signatures != "" {
			labels := printable(labelsOf(s, o))
			message.Message = labels + ": " + message.Message
			for _, f := range slices.Backward(rowsOf(s, o)) {
				message.Text = printable(rowText(f)) + "\n" + message.Text
				message.Message = printable(strings.TrimSpace(f.Title+". "+f.Cause.Text)) + " " + message.Message
			}
			c.Out = "invalid: " + labels + "\n" + c.Out
		}
		if o.Tolerated != "" {
			c.Out = "invalid through known bugs: " + printable(o.Tolerated) + "\n" + c.Out
		}
		switch o.Status {
		case reports.Failed:
			c.Failure = message
		case reports.Broken, reports.Unknown, reports.NotRun:
			c.Error = message
		}
		suite.Cases = append(suite.Cases, c)
	}
	all := junitSuites{
		Name:     s.Name,
		Tests:    suite.Tests,
		Failures: suite.Failures,
		Errors:   suite.Errors,
		Time:     suite.Time,
		Suites:   []junitSuite{suite},
	}
	if _, err := io.WriteString(w, xml.Header); err != nil {
		return err
	}
	e := xml.NewEncoder(w)
	e.Indent("", "  ")
	if err := e.Encode(all); err != nil {
		return err
	}
	_, err := io.WriteString(w, "\n")
	return err
}

// junitNames returns the name of each outcome, which is unique in its class: a CI system may show only one of two test
// cases with the same name. In a merge, a name that several suites have begins with the suite's, and a name that is
// still taken gets a number.
func junitNames(outcomes []reports.Outcome) (names []string) {
	type key struct{ class, name string }
	suites := map[key][]string{}
	for _, o := range outcomes {
		k := key{o.Class, cmp.Or(o.ID, o.Name)}
		suites[k] = append(suites[k], o.Suite)
	}

	taken := map[key]int{}
	for _, o := range outcomes {
		k := key{o.Class, cmp.Or(o.ID, o.Name)}
		if o.Suite != "" && slices.ContainsFunc(suites[k], func(other string) bool { return other != o.Suite }) {
			k.name = o.Suite + ": " + k.name
		}
		taken[k]++
		if taken[k] > 1 {
			k.name += fmt.Sprintf(" (%d)", taken[k])
		}
		names = append(names, k.name)
	}
	return names
}

// findingLines lists the settings of a suite, its findings, also those that no test case has shown tonight, and its
// known bugs.
func findingLines(s reports.Suite) string {
	var b strings.Builder
	for _, line := range view.Settings(s) {
		fmt.Fprintf(&b, "%s: %s\n", line.Label, line.Text)
	}
	for _, f := range s.Findings {
		if f.With == "" {
			b.WriteString(rowText(f))
		}
	}
	for _, caveat := range slices.Sorted(maps.Keys(s.Caveats)) {
		fmt.Fprintf(&b, "in %s: %s\n", prose.Count(s.Caveats[caveat], "run"), caveat)
	}
	return b.String()
}

func rowText(f reports.SuiteFinding) string {
	return fmt.Sprintf("%s: %s\n    %s\n", f.Status(), f.Title, strings.Join(view.RowLines(f), "\n    "))
}

// rowsOf returns the first finding of each row that has a signature of an outcome.
func rowsOf(s reports.Suite, o reports.Outcome) []reports.SuiteFinding {
	target, _, _ := strings.Cut(o.Server, "@")
	shown := func(signature string) bool { return slices.Contains(strings.Fields(o.Signatures), signature) }
	return slices.DeleteFunc(slices.Clone(s.Findings), func(f reports.SuiteFinding) bool {
		return f.With != "" || f.Target != target || !slices.ContainsFunc(f.Signatures(), shown)
	})
}

// labelsOf returns the signatures of an outcome with their states.
func labelsOf(s reports.Suite, o reports.Outcome) string {
	labels := strings.Fields(o.Signatures)
	target, _, _ := strings.Cut(o.Server, "@")
	for _, f := range s.Findings {
		if i := slices.Index(labels, f.Signature); i >= 0 && f.Target == target {
			labels[i] += " (" + string(f.State) + ")"
		}
	}
	return strings.Join(labels, ", ")
}

// junitTime returns seconds with at most three decimals, which is all that Jenkins' schema allows.
func junitTime(d time.Duration) float64 { return float64(d.Milliseconds()) / 1000 }

// printable replaces characters that XML 1.0 forbids.
func printable(text string) string {
	return strings.Map(func(r rune) rune {
		if r == utf8.RuneError || r < ' ' && r != '\n' && r != '\t' || r == 0xfffe || r == 0xffff {
			return '?'
		}
		return r
	}, view.Clip(text, 10_000))
}
