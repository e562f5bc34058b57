package index

import (
	"html"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/reports"
	"github.com/sunder-dev/sunder/reports/view"
)

func TestTheAnswerOfASuiteIsItsWorst(t *testing.T) {
	for want, other := range map[string]reports.Answers{
		"yes, in 3 of 3 runs":                  {Yes: 1},
		"yes, in 2 of 3 runs":                  {},
		"unknown in 1 of 3 runs, and yes in 2": {Unknown: 1},
		"NO in 1 of 3 runs":                    {No: 1},
	} {
		lines := view.Totals(reports.Suite{Totals: []reports.Totals{
			{Server: "etcd", Runs: 2, Linearizable: reports.Answers{Yes: 2}}, {Server: "raft", Runs: 1, Linearizable: other},
		}})
		require.Equal(t, []reports.Line{{Label: "linearizable", Text: want}, {Label: "one leader", Text: "not checked"}}, lines[:2])
	}
}

func TestAPassWithViolationsIsNotGreen(t *testing.T) {
	const bug = "a lease ends early; upstream has this bug (db#1)"
	for want, totals := range map[string]reports.Totals{
		"2 of 6 runs invalid; violated: leases or locks in 2": {Invalid: 2, Leases: reports.Answers{Yes: 4, No: 2}},
		"2 of 6 runs invalid; violated: other checks":         {Invalid: 2},
		"2 of 6 runs invalid; violated: linearizability in 2": {Linearizable: reports.Answers{Yes: 6, Tolerated: 2}},
	} {
		totals.Server, totals.Runs = "db", 6
		totals.KnownBugRuns, totals.KnownBugTimes = map[string]int{bug: 2}, map[string]int{bug: 8}
		s := reports.Suite{Done: true, Outcomes: []reports.Outcome{{Status: reports.Passed}}, Totals: []reports.Totals{totals}}
		var b strings.Builder
		require.NoError(t, indexPage.Execute(&b, newIndex(reports.Runs{Suite: &s})))
		header, rest, _ := strings.Cut(b.String(), "</header>")
		require.Contains(t, header, `<header class="unknown">`)
		require.Contains(t, header, want)
		require.Contains(t, rest, "8 times in 2 of 6 runs of db: "+bug)

		title, _, _ := strings.Cut(Markdown(s), "\n")
		require.NotContains(t, title, marks[reports.Passed])
		require.Contains(t, title, want)
	}
}

func TestThePageAndTheSummaryHaveTheSameTotals(t *testing.T) {
	yes := reports.Answers{Yes: 2}
	s := reports.Suite{
		Name: "nightly", Done: true,
		Outcomes: []reports.Outcome{{Name: "default seed 101", ID: "default seed 1", Status: reports.Passed, Dir: "run"}},
		Caveats:  map[string]int{"avoided a bug": 2},
		Totals: []reports.Totals{{
			Server: "<i>store", Runs: 2, Linearizable: yes, OneLeader: yes, Keys: 31, ConfirmedKeys: 30, Terms: 41,
			Partitions: 51, Crashes: 61, PowerFailures: 71, OtherFaults: map[string]int{"pause": 81}, Starved: 1,
			Gaps: map[string]int{"No <i>clock faults.": 2}, Controls: 2, Expected: map[string]int{"linear/stale-read": 1},
		}},
	}
	var b strings.Builder
	require.NoError(t, indexPage.Execute(&b, newIndex(reports.Runs{Suite: &s})))
	require.Contains(t, b.String(), `<a href="run/report.html">default seed 101</a>`)

	for _, text := range []string{b.String(), Markdown(s)} {
		require.NotContains(t, text, "<i>")
		shown, folded, _ := strings.Cut(html.UnescapeString(text), "<details")
		for _, fact := range []string{
			"<i>store", "30 of 31", "41 terms", "51", "61", "71", "81 pause", "2 more runs had to find a violation, and 1 did: 1 linear/stale-read", "1 of 2 runs of", "No <i>clock faults",
		} {
			require.Contains(t, shown, fact)
		}
		require.NotContains(t, shown, "voided a bug")
		require.Contains(t, folded, "voided a bug")
	}
}
