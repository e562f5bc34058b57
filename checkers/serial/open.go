package serial

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/sunder-dev/sunder/checkers/ddmin"
)

// checkOpenOrders decides whether the chains of each key can be ordered without a forbidden cycle. The known
// dependencies alone have no such cycle. If the search gives up, it records the number of chains in loose.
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
		switch s, result := a.searchOrder(l, open); result {
		case orderFound:
			return nil
		case noOrder:
			few := a.minimize(l, open, s.furthest)
			if l != a.level {
				_, result = a.searchOrder(a.level, few)
			}
			if result == noOrder {
				return a.explainNoOrder(few)
			}
		}
	}
	a.loose = len(open)
	return nil
}

// minimize returns a small subset of the chains that still has no order at level l. It first tries the chains around
// transaction near.
func (a *analysis) minimize(l level, chains []int32, near int32) []int32 {
	ctx, stop := context.WithCancel(context.Background())
	defer stop()
	effort := 4 * (searchEffort + a.view(l).size()*searchEffortPerNode)
	impossible := func(some []int32) bool {
		s, result := a.searchOrder(l, some)
		if effort -= s.work; effort < 0 || a.budget.Err() != nil {
			stop()
		}
		return result == noOrder
	}
	for radius := int32(32); int(radius) < len(a.All) && ctx.Err() == nil; radius *= 4 {
		window := slices.DeleteFunc(slices.Clone(chains), func(i int32) bool {
			c := &a.chains[i]
			return c.latest < near-radius || a.versions[c.head].writer > near+radius
		})
		if impossible(window) {
			chains = window
			break
		}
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
			if _, result := a.searchOrder(d.level, chains); result == noOrder {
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
