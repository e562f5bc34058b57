package ledger

import (
	"maps"
	"slices"
	"strings"

	"github.com/sunder-dev/sunder/cmd/internal/coverage"
	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/reports"
)

// goalsGroup is the group of features that has the coverage goals.
const goalsGroup = "coverage goals"

// Record adds what a run has tried and reached.
func (l *Ledger) Record(h *history.History, s reports.Summary) {
	l.Inside.RecordInside(h)
	if test, ok := h.Test(); ok {
		randomized := map[string]string{}
		for _, name := range test.Randomized {
			randomized[name] = test.Options[name]
		}
		l.addSettings(pairs(randomized))
	}
	if points := h.Notes().Failpoints; points != nil { // the ledger forgets the failpoints of other versions
		l.Inside.Rename(points.Numbered)
		before := l.Failpoints
		for number, name := range points.Numbered {
			before[name] = before[name] || before[number]
		}
		l.Failpoints = map[string]bool{}
		for _, name := range points.Missed {
			l.Failpoints[name] = before[name]
		}
		for _, name := range points.Passed {
			l.Failpoints[name] = true
		}
	}
	for _, goal := range s.Coverage {
		if !goal.Unseen {
			l.reach(goalsGroup, goal.Name, goal.Times > 0)
		}
	}
	for _, g := range s.APICoverage {
		for _, name := range slices.Concat(g.Reached, g.Missed) {
			l.reach("API: "+g.Name, name, slices.Contains(g.Reached, name))
		}
	}
}

// AddBlocks adds the passes of a run. It forgets the blocks that its server lacks.
func (l *Ledger) AddBlocks(ran coverage.Sum) {
	blocks := map[string]uint64{}
	for name, passes := range ran.Passes() {
		if n := l.Blocks[name] + passes; n > 0 {
			blocks[name] = n
		}
	}
	l.Blocks = blocks
}

// mergeBlocks takes other counts if they are of more processes, each of which adds as much to its busiest block.
func (l *Ledger) mergeBlocks(other map[string]uint64) {
	size := func(blocks map[string]uint64) []uint64 {
		var highest, sum uint64
		for _, n := range blocks {
			highest = max(highest, n)
			sum += n
		}
		return []uint64{highest, sum}
	}
	if slices.Compare(size(other), size(l.Blocks)) > 0 {
		l.Blocks = other // nothing changes it in place
	}
}

func (l *Ledger) reach(group, name string, reached bool) {
	if l.Features[group] == nil {
		l.Features[group] = map[string]bool{}
	}
	l.Features[group][name] = l.Features[group][name] || reached
}

func (l *Ledger) addSettings(pairs []string) {
	for _, pair := range pairs {
		if len(l.Settings) < maxSettings {
			l.Settings[pair] = true
		}
	}
}

// continuous are the settings that hardly ever have the same value twice.
var continuous = []string{"clients", "keys", "op-timeout", "ops-per-key"}

// pairs returns all pairs of settings. Each item of a list of assignments, such as the servers' flags, is a setting.
func pairs(settings map[string]string) (all []string) {
	var items []string
	for _, name := range slices.Sorted(maps.Keys(settings)) {
		switch value := settings[name]; {
		case slices.Contains(continuous, name):
		case strings.Contains(value, "="):
			items = append(items, slices.Sorted(strings.SplitSeq(value, ","))...)
		default:
			items = append(items, name+"="+value)
		}
	}
	for i, a := range items {
		for _, b := range items[i+1:] {
			all = append(all, a+" "+b)
		}
	}
	return all
}

// Sample adds the ledger's totals to a search. It drops every other sample when there are too many.
func (l *Ledger) Sample(s *Search) {
	if n := len(s.Samples); n > 1 && s.Samples[n-1].Runs-s.Samples[n-2].Runs < s.Runs()*2/maxSamples {
		s.Samples = s.Samples[:n-1] // the newest one moves on until it is far enough from its predecessor
	}
	if len(s.Samples) >= maxSamples {
		var thinned []Sample
		for i := 0; i < len(s.Samples); i += 2 {
			thinned = append(thinned, s.Samples[i])
		}
		s.Samples = thinned
	}
	totals := l.Totals()
	totals.Runs = s.Runs()
	totals.Findings = len(s.Found)
	s.Samples = append(slices.Clip(s.Samples), totals)
}

// Totals returns the numbers of runs, of passed failpoints and blocks, and of different overlaps.
func (l *Ledger) Totals() Sample {
	t := Sample{Runs: l.Runs(), Blocks: len(l.Blocks)}
	for _, passed := range l.Failpoints {
		if passed {
			t.Failpoints++
		}
	}
	for _, points := range l.Met() {
		t.Overlaps += points
	}
	return t
}

// Met returns, for each pair of operations that a run has tried, the number of failpoints inside the first at which it
// has met the second.
func (l *Ledger) Met() map[[2]string]int {
	met := map[[2]string]int{}
	for first, points := range l.Inside {
		for point, counts := range points {
			for second := range counts {
				pair := [2]string{first, second}
				switch {
				case second == "" || second == "*" || second == "!": // these are no operations; see [nemesis.Tried]
				case point == "":
					met[pair] = max(met[pair], 0)
				default:
					met[pair]++
				}
			}
		}
	}
	return met
}
