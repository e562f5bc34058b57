package serial

import (
	"context"
	"fmt"
	"math"
	"slices"
	"strings"

	"github.com/sunder-dev/sunder/checkers/ddmin"
)

// checkOpenOrders decides whether the chains of each key can be ordered without a forbidden cycle. The known
// dependencies alone have no such cycle. If the budget ends first, it records the number of chains in loose.
//
// The graph has no edges between chains whose order the history does not show. Yet the store wrote them in some order,
// which adds ww and rw edges, and every order may close a different cycle. The model holds exactly if one order closes
// none, which [search] decides. A key with a single chain leaves no choice.
func (a *analysis) checkOpenOrders() *Finding {
	var open []int32
	for i, c := range a.chains {
		if i > 0 && a.chains[i-1].key == c.key || i+1 < len(a.chains) && a.chains[i+1].key == c.key {
			open = append(open, int32(i))
		}
	}
	// Appends that no read returned can go in any order that the graph allows, unless they must not be concurrent.
	if len(open) == 0 || !a.registers && a.level.isolation == serial {
		return nil
	}
	// Stronger levels prune the search greatly, so try them first. An order that satisfies a stronger level also
	// satisfies the model. Chains that rule out a stronger level may rule out the model too.
	for _, l := range slices.Compact([]level{{serial, realTimeOrder}, {a.level.isolation, realTimeOrder}, a.level}) {
		if l != a.level && len(a.components(a.view(l))) > 0 {
			continue
		}
		effort := a.shortEffort(l)
		s, result := a.searchOrder(l, open, effort)
		if result == gaveUp && l == a.level {
			s, result = a.searchParts(open, s)
		}
		switch result {
		case orderFound:
			return nil
		case noOrder:
			if l != a.level {
				_, result = a.searchOrder(a.level, s.core, effort)
			}
			if result == noOrder {
				return a.explainNoOrder(a.minimize(s.core))
			}
		}
	}
	a.loose = len(open)
	return nil
}

// searchParts continues after a short search has given up. Before it spends the remaining time on all chains, it sets
// aside each group of keys at which a short search got stuck, so that a hard one does not hide a violation in another.
// Fewer chains mean fewer constraints, so such a violation is one of the whole history.
func (a *analysis) searchParts(open []int32, s *search) (*search, outcome) {
	group, rest := a.keyGroups(), slices.Clone(open)
	for result := gaveUp; result == gaveUp && a.budget.Err() == nil && len(s.constraints) > 0; {
		stuck := a.chains[s.holds[s.constraints[len(s.constraints)-1].later].chain].key
		rest = slices.DeleteFunc(rest, func(i int32) bool { return group(a.chains[i].key) == group(stuck) })
		s, result = a.searchOrder(a.level, rest, a.shortEffort(a.level))
		if result == noOrder {
			return s, noOrder
		}
	}
	return a.searchOrder(a.level, open, math.MaxInt)
}

// keyGroups returns a function that gives the same number to keys that transactions connect.
func (a *analysis) keyGroups() func(key int32) int32 {
	parent := make([]int32, len(a.keys))
	for k := range parent {
		parent[k] = int32(k)
	}
	root := func(k int32) int32 {
		for ; parent[k] != k; k = parent[k] {
			parent[k] = parent[parent[k]]
		}
		return k
	}
	for _, x := range a.All {
		for _, o := range x.ops {
			parent[root(o.key)] = root(x.ops[0].key)
		}
	}
	return root
}

// minimize returns a small subset of the chains that still has no order.
func (a *analysis) minimize(chains []int32) []int32 {
	ctx, stop := context.WithCancel(context.Background())
	defer stop()
	effort := a.shortEffort(a.level)
	impossible := func(some []int32) bool {
		s, result := a.searchOrder(a.level, some, effort)
		effort -= s.work
		if effort < 0 || a.budget.Err() != nil {
			stop()
		}
		return result == noOrder
	}
	pick := func(keep []int) (some []int32) {
		for _, i := range keep {
			some = append(some, chains[i])
		}
		return some
	}
	return pick(ddmin.Minimize(ctx, len(chains), func(keep []int) bool { return impossible(pick(keep)) }))
}

// maxShown bounds the writes and the transactions of a finding without a cycle.
const maxShown = 24

func (a *analysis) explainNoOrder(chains []int32) *Finding {
	weakest := a.level
	for _, d := range definitions {
		if d.level.isolation >= snapshot && d.level != a.level && a.level.implies(d.level) {
			if _, result := a.searchOrder(d.level, chains, a.shortEffort(d.level)); result == noOrder {
				weakest = d.level
				break
			}
		}
	}
	var writes []string
	var txns []int32
	for _, i := range chains[:min(len(chains), maxShown)] {
		c := &a.chains[i]
		writes = append(writes, fmt.Sprintf("%s to key %s", a.versionText(c.head), a.keyText(c.key)))
		txns = append(append(txns, a.versions[c.head].writer, a.versions[c.tail].writer), c.readers...)
	}
	if more := len(chains) - len(writes); more > 0 {
		writes = append(writes, fmt.Sprintf("%d more", more))
	}
	slices.Sort(txns)
	txns = slices.Compact(txns)
	return newFinding(NoVersionOrder, weakest, "every order of these writes creates a dependency cycle: "+
		strings.Join(writes, ", "), txns[:min(len(txns), maxShown)]...)
}
