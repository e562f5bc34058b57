package view

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/sunder-dev/sunder/harness/prose"
	"github.com/sunder-dev/sunder/reports"
)

// This file words the totals of a suite or a search, for its pages, its summary and the terminal.

// Totals returns what the runs of a suite or a search have shown, and what they left out, as labelled lines.
func Totals(s reports.Suite) (lines []reports.Line) {
	t := totalsOf(s)
	if t == nil {
		return nil
	}
	lines = append(Settings(s), t.Properties...)
	for _, server := range t.Servers {
		text := fmt.Sprintf("%s: %d of %s linearizable; Porcupine confirmed %s; %s with one leader; %s, %s, %s",
			server.Server, server.Linearizable.Yes, prose.Count(server.Runs, "run"), prose.Count(server.ConfirmedKeys, "key"),
			prose.Count(server.Terms, "term"), prose.Count(server.Partitions, "partition"), prose.Count(server.Crashes, "crash"),
			prose.Count(server.PowerFailures, "power failure"))
		lines = append(lines, reports.Line{Label: "server", Text: text})
	}
	lines = append(lines, t.Remarks...)
	for _, g := range t.Gaps {
		lines = append(lines, reports.Line{Label: "not tested", Text: fmt.Sprintf("%s (%s)", g.What, g.Where)})
	}
	return lines
}

// Settings says whose settings the runs of a job had, and then names the dangerous ones.
func Settings(s reports.Suite) (lines []reports.Line) {
	var whose []string
	for _, g := range whereCounted(s.Totals, func(t reports.Totals) map[string]int { return t.Settings }) {
		whose = append(whose, fmt.Sprintf("%s (%s)", g.What, g.Where))
	}
	if whose != nil {
		lines = append(lines, reports.Line{Label: "settings", Text: strings.Join(whose, "; ")})
	}
	for _, g := range whereCounted(s.Totals, func(t reports.Totals) map[string]int { return t.Hazards }) {
		lines = append(lines, reports.Line{Label: "dangerous", Text: fmt.Sprintf("%s (%s)", g.What, g.Where)})
	}
	return lines
}

// totals is the data of the template with that name.
type totals struct {
	// Properties answer for all servers together, and Remarks have the other faults, the controls and the starved runs.
	Properties, Remarks []reports.Line
	Servers             []reports.Totals
	Gaps                []gap // the most frequent first
}

// A gap is something that some runs did not test.
type gap struct {
	What, Where string
	runs        int
}

// totalsOf returns nil if no run has left results.
func totalsOf(s reports.Suite) *totals {
	if len(s.Totals) == 0 {
		return nil
	}
	t := &totals{Gaps: append(omissionsOf(s.Totals), gapsOf(s.Totals)...)}
	t.Servers = slices.DeleteFunc(slices.Clone(s.Totals), func(server reports.Totals) bool { return server.Runs == 0 })
	for i, server := range t.Servers {
		a := server.Linearizable
		t.Servers[i].Linearizable = reports.Answers{Yes: a.Yes - a.Tolerated, No: a.No + a.Tolerated, Unknown: a.Unknown}
	}
	if len(t.Servers) > 0 {
		t.Properties = properties(t.Servers)
	}
	t.Remarks = remarks(s.Totals)
	if n := s.Count(reports.Broken) + s.Count(reports.NotRun); n > 0 {
		text := prose.Count(n, "test case") + " had an error or did not run"
		t.Remarks = append(t.Remarks, reports.Line{Label: "missing", Text: text})
	}
	if Violated(s) != "" && s.Worst() == reports.Passed {
		text := "the job passed because a known bug, a ticket, the base or an expectation covers each violation"
		t.Properties = append(t.Properties, reports.Line{Label: "accepted", Text: text})
	}
	return t
}

// A property is one of the questions that every run answers.
type property struct {
	label, name string
	of          func(reports.Totals) reports.Answers
}

var allProperties = []property{
	{"linearizable", "linearizability", func(t reports.Totals) reports.Answers { return t.Linearizable }},
	{"one leader", "one leader per term", func(t reports.Totals) reports.Answers { return t.OneLeader }},
	{"leases/locks", "leases or locks", func(t reports.Totals) reports.Answers { return t.Leases }},
	{"watches", "watches", func(t reports.Totals) reports.Answers { return t.Watches }},
}

// violations counts the runs that violated the property.
func (p property) violations(t reports.Totals) int { return p.of(t).No + p.of(t).Tolerated }

// Violated says how many runs of a job were invalid, and what they violated. It returns "" if none was. Runs that had
// to find a violation do not count.
func Violated(s reports.Suite) string {
	var violated []string
	invalid := sum(s.Totals, func(t reports.Totals) int { return t.Invalid })
	for _, p := range allProperties {
		if n := sum(s.Totals, p.violations); n > 0 {
			violated = append(violated, fmt.Sprintf("%s in %d", p.name, n))
			invalid = max(invalid, n)
		}
	}
	if invalid == 0 {
		return ""
	}
	runs := prose.Count(sum(s.Totals, func(t reports.Totals) int { return t.Runs }), "run")
	return fmt.Sprintf("%d of %s invalid; violated: %s", invalid, runs,
		cmp.Or(strings.Join(violated, ", "), "other checks, such as those of the members' state and logs"))
}

func sum(all []reports.Totals, of func(reports.Totals) int) (n int) {
	for _, t := range all {
		n += of(t)
	}
	return n
}

// properties says whether the runs had each property, and which known bugs they met.
func properties(all []reports.Totals) (lines []reports.Line) {
	for _, p := range allProperties {
		lines = append(lines, reports.Line{Label: p.label, Text: answer(all, p)})
	}
	if keys := sum(all, func(t reports.Totals) int { return t.Keys }); keys > 0 {
		confirmed := sum(all, func(t reports.Totals) int { return t.ConfirmedKeys })
		lines[0].Text += fmt.Sprintf("; Porcupine confirmed %d of %s", confirmed, prose.Count(keys, "register key"))
	}
	if terms := sum(all, func(t reports.Totals) int { return t.Terms }); terms > 0 {
		lines[1].Text += fmt.Sprintf("; %s had exactly one", prose.Count(terms, "term"))
	}
	isUnchecked := func(line reports.Line) bool { return line.Text == notChecked }
	lines = append(lines[:2], slices.DeleteFunc(lines[2:], isUnchecked)...) // most targets have neither leases nor watches

	for _, t := range all {
		for _, bug := range slices.Sorted(maps.Keys(t.KnownBugRuns)) {
			lines = append(lines, reports.Line{Label: reports.KnownBugLabel, Text: fmt.Sprintf("%s in %d of %s of %s: %s",
				prose.Count(t.KnownBugTimes[bug], "time"), t.KnownBugRuns[bug], prose.Count(t.Runs, "run"), t.Server, bug)})
		}
	}
	return lines
}

const notChecked = "not checked"

// answer says whether a property held. It is yes only if it held in every run that checked it.
func answer(all []reports.Totals, p property) string {
	yes := sum(all, func(t reports.Totals) int { return p.of(t).Yes })
	no := sum(all, p.violations)
	unknown := sum(all, func(t reports.Totals) int { return p.of(t).Unknown })
	runs := prose.Count(sum(all, func(t reports.Totals) int { return t.Runs }), "run")
	switch {
	case no > 0:
		return fmt.Sprintf("NO in %d of %s", no, runs)
	case unknown > 0:
		return fmt.Sprintf("unknown in %d of %s, and yes in %d", unknown, runs, yes)
	case yes == 0:
		return notChecked
	}
	return fmt.Sprintf("yes, in %d of %s", yes, runs)
}

func remarks(all []reports.Totals) (lines []reports.Line) {
	others := map[string]int{}
	expected := map[string]int{}
	found := 0
	var starved []string
	for _, t := range all {
		for family, n := range t.OtherFaults {
			others[family] += n
		}
		for signature, n := range t.Expected {
			expected[signature] += n
			found += n
		}
		if t.Starved > 0 {
			starved = append(starved, fmt.Sprintf("%d of %s of %s", t.Starved, prose.Count(t.Runs, "run"), t.Server))
		}
	}

	if len(others) > 0 {
		lines = append(lines, reports.Line{Label: "other faults", Text: listCounts(others)})
	}
	if controls := sum(all, func(t reports.Totals) int { return t.Controls }); controls > 0 {
		text := fmt.Sprintf("%s had to find a violation, and %d did", prose.Count(controls, "more run"), found)
		lines = append(lines, reports.Line{Label: "controls", Text: strings.TrimSuffix(text+": "+listCounts(expected), ": ")})
	}
	if starved != nil {
		text := prose.List(starved) + " lacked CPU time, which excuses slow and missing answers"
		lines = append(lines, reports.Line{Label: "starved", Text: text})
	}
	return lines
}

// listCounts lists counts as in "3 pause, 1 delay", the largest first.
func listCounts(counts map[string]int) string {
	names := slices.Sorted(maps.Keys(counts))
	slices.SortStableFunc(names, func(a, b string) int { return cmp.Compare(counts[b], counts[a]) })
	for i, name := range names {
		names[i] = fmt.Sprintf("%d %s", counts[name], name)
	}
	return strings.Join(names, ", ")
}

// omissionsOf lists the kinds of fault and the workloads that all runs of a server left out.
func omissionsOf(all []reports.Totals) (gaps []gap) {
	for _, t := range all {
		add := func(label string, omitted map[string]int) {
			inSomeRun := func(name string) bool { return omitted[name] < t.Runs }
			if names := slices.DeleteFunc(slices.Sorted(maps.Keys(omitted)), inSomeRun); len(names) > 0 {
				gaps = append(gaps, gap{label + strings.Join(names, ", "), "all runs of " + t.Server, t.Runs})
			}
		}
		add("Faults: ", t.OmittedFaults)
		add("Workloads: ", t.OmittedWorkloads)
	}
	return gaps
}

// gapsOf lists each gap once, with the runs that had it.
func gapsOf(all []reports.Totals) []gap {
	gaps := whereCounted(all, func(t reports.Totals) map[string]int { return t.Gaps })
	for i, g := range gaps {
		gaps[i].What = Capital(strings.TrimSuffix(g.What, "."))
	}
	return gaps
}

// whereCounted lists each key of some counts once, with the runs that had it. The most frequent comes first.
func whereCounted(all []reports.Totals, counts func(reports.Totals) map[string]int) (gaps []gap) {
	runs := map[string]int{}
	servers := map[string][]string{}
	for _, t := range all {
		for what, n := range counts(t) {
			runs[what] += n
			servers[what] = append(servers[what], t.Server)
		}
	}

	for _, what := range slices.Sorted(maps.Keys(runs)) {
		where := prose.Count(runs[what], "run") + " of " + prose.List(servers[what])
		differs := func(t reports.Totals) bool { return counts(t)[what] != t.Runs }
		if runs[what] > 1 && !slices.ContainsFunc(all, differs) {
			where = "all runs"
		}
		gaps = append(gaps, gap{what, where, runs[what]})
	}
	slices.SortStableFunc(gaps, func(a, b gap) int { return cmp.Compare(b.runs, a.runs) })
	return gaps
}
