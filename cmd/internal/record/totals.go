package record

import (
	"cmp"
	"maps"
	"slices"

	"github.com/sunder-dev/sunder/harness/foreign"
	"github.com/sunder-dev/sunder/reports"
)

// This file adds up what the runs of a record have shown, for each server.

// The gaps that belong to a sum, and to no single run.
const (
	notRecorded = "These totals leave out the runs whose counts were not recorded."
	onlyRepeats = "These totals leave out the violations that repeats of findings showed."
)

// totalsOf returns what a run adds to the totals. A violation that it had to find says nothing about its server, but
// any other one does, unless the server has a planted bug.
func totalsOf(s reports.Summary, expect reports.Expectation, status reports.Status) *reports.Totals {
	if !expect.Violation() || s.Totals == nil {
		return s.Totals
	}
	var expected, others []string
	for _, signature := range s.Signatures {
		alone := s
		alone.Signatures = []string{signature}
		if status == reports.Passed && expect.Unmet(alone) == "" {
			expected = append(expected, signature)
		} else {
			others = append(others, signature)
		}
	}

	t := reports.Totals{Server: s.Totals.Server}
	if len(others)+len(s.Tolerated) > 0 && s.Bug == "" {
		t = *s.Totals
	}
	t.Controls = 1
	if expected != nil {
		t.Expected = map[string]int{expected[0]: 1}
	}
	return &t
}

// totals has the sums by server.
type totals map[string]*reports.Totals

// add counts an attempt that has ended.
func (all totals) add(a Attempt) {
	e := a.End
	switch {
	case e.Server == "", a.FromEarlierSearch, e.Status == reports.NotRun, e.Unfinished:
	case a.Role == Repeat || a.Role == Replay: // their number and their load depend on the findings
		if len(e.Violations) > 0 && e.Totals != nil {
			all.addTotals(reports.Totals{Server: e.Totals.Server, Gaps: map[string]int{onlyRepeats: 1}})
		}
	case e.Totals == nil:
		all.addTotals(reports.Totals{Server: e.Server, Gaps: map[string]int{notRecorded: 1}})
	default:
		all.addTotals(*e.Totals)
	}
}

func (all totals) addTotals(t reports.Totals) {
	sum := cmp.Or(all[t.Server], &reports.Totals{Server: t.Server})
	all[t.Server] = sum

	sum.Runs += t.Runs
	sum.Calls += t.Calls
	addAnswers(&sum.Linearizable, t.Linearizable)
	addAnswers(&sum.OneLeader, t.OneLeader)
	addAnswers(&sum.Leases, t.Leases)
	addAnswers(&sum.Watches, t.Watches)
	sum.Invalid += t.Invalid
	sum.KnownBugRuns = addCounts(sum.KnownBugRuns, t.KnownBugRuns)
	sum.KnownBugTimes = addCounts(sum.KnownBugTimes, t.KnownBugTimes)
	sum.Keys += t.Keys
	sum.ConfirmedKeys += t.ConfirmedKeys
	sum.Terms += t.Terms

	sum.Partitions += t.Partitions
	sum.Crashes += t.Crashes
	sum.PowerFailures += t.PowerFailures
	sum.Starved += t.Starved
	sum.Controls += t.Controls
	sum.OtherFaults = addCounts(sum.OtherFaults, t.OtherFaults)
	sum.Settings = addCounts(sum.Settings, t.Settings)
	sum.Hazards = addCounts(sum.Hazards, t.Hazards)
	sum.Gaps = addCounts(sum.Gaps, t.Gaps)
	sum.OmittedFaults = addCounts(sum.OmittedFaults, t.OmittedFaults)
	sum.OmittedWorkloads = addCounts(sum.OmittedWorkloads, t.OmittedWorkloads)
	sum.Expected = addCounts(sum.Expected, t.Expected)
}

func addAnswers(sum *reports.Answers, a reports.Answers) {
	sum.Yes += a.Yes
	sum.No += a.No
	sum.Unknown += a.Unknown
	sum.Tolerated += a.Tolerated
}

// addCounts adds counts to a sum, whose keys it bounds in number and in length.
func addCounts(sum, counts map[string]int) map[string]int {
	const maxKeys, maxKey = 40, 300
	for _, key := range slices.Sorted(maps.Keys(counts)) {
		if sum == nil {
			sum = map[string]int{}
		}
		bounded := foreign.Clip(key, maxKey)
		if sum[bounded] == 0 && len(sum) >= maxKeys-1 {
			bounded = "others"
		}
		sum[bounded] += counts[key]
	}
	return sum
}

// list returns the sums in the order of their servers.
func (all totals) list() (list []reports.Totals) {
	for _, server := range slices.Sorted(maps.Keys(all)) {
		list = append(list, *all[server])
	}
	return list
}
