package searchbench

import (
	"cmp"
	"math/rand/v2"
	"slices"
)

// enoughFinds is the number of finds after which a bug stays off. More would hardly change its chance, and its harm
// hides other bugs.
const enoughFinds = 2

// maxHidden is the largest expected share of a bug's runs in which a bug that can hide it is triggered too.
const maxHidden = 0.25

// triggerShare estimates the share of runs that trigger the bug. It begins at one in five.
func (t tally) triggerShare() float64 { return (float64(t.triggered) + 0.2) / float64(t.runs+1) }

// nextGroup returns the bugs to switch on in the next run: as many as do not hide each other. Those with the least
// exposure tend to come first. The order is random, so that a bug does not keep meeting one turn of the search.
func nextGroup(r *rand.Rand, bugs []string, earlier tallies) (group []string) {
	rank := map[string]float64{}
	for _, bug := range bugs {
		rank[bug] = r.ExpFloat64() * float64(1+earlier[bug].runs)
	}
	byRank := func(a, b string) int { return cmp.Compare(rank[a], rank[b]) }
	for _, bug := range slices.SortedFunc(slices.Values(bugs), byRank) {
		larger := append(slices.Clone(group), bug)
		isHidden := func(member string) bool { return hiddenShare(member, larger, earlier) > maxHidden }
		if earlier[bug].found < enoughFinds && !slices.ContainsFunc(larger, isHidden) {
			group = larger
		}
	}
	return slices.Sorted(slices.Values(group))
}

// hiddenShare returns an upper bound for the share of runs in which others of a group hide a bug.
func hiddenShare(bug string, group []string, earlier tallies) (share float64) {
	for _, other := range group {
		if other != bug && canHide(other, bug) {
			share += earlier[other].triggerShare()
		}
	}
	return share
}
