package serial

import (
	"context"

	"github.com/sunder-dev/sunder/checkers/internal/budget"
)

// analysis is the state of one check.
type analysis struct {
	*Transactions
	budget *budget.Budget

	// found holds the first finding of each forbidden anomaly that can be detected without the graph.
	found map[Anomaly]*Finding
	// committed marks the transactions that are known to have taken effect.
	committed []bool
	// replacedBy is, for each version, the transaction that read it and then wrote the key.
	replacedBy []int32

	// next is, for each version, the version that directly follows it, if that is known.
	next    []int32
	chains  []chain // ordered by key
	chainOf []int32 // by version
	// readOrders has the pairs of chains whose order follows from a read of another key, and readPairs lists them.
	readOrders map[chainPair]readOrder
	readPairs  []chainPair

	graph *graph
}

// Check returns an anomaly that the model of t forbids, or nil if it finds none. Among several, it prefers the one
// that rules out the weakest model. It returns an error if it exceeds the limit of time or memory.
func Check(ctx context.Context, t *Transactions) (*Finding, error) {
	a := &analysis{Transactions: t, budget: budget.New(ctx, uint64(t.memory)), found: map[Anomaly]*Finding{}}
	t.loose = 0
	const bytesPerVersion, bytesPerKey = 16, 96
	if !a.budget.Reserve(t.loaded + len(t.All) + len(t.versions)*bytesPerVersion + len(t.keys)*bytesPerKey) {
		return nil, a.budget.Err()
	}
	f := a.check()
	if f == nil {
		return nil, a.budget.Err()
	}
	if f.Anomaly == IncompatibleOrder { // either of its two reads may be the wrong one
		if times := a.newWriteTimes(); times != nil {
			times.blame(f)
		}
	}
	return f, nil
}

func (a *analysis) check() *Finding {
	(readChecker{a}).checkReads()
	if a.budget.Err() != nil {
		return nil
	}
	if f := a.first(Garbage, Duplicate); f != nil {
		return f
	}
	a.orderVersions()
	a.graph = a.buildGraph()
	if a.graph == nil {
		return a.first(Torn, G1a, G1b, IncompatibleOrder, FutureRead, Internal, LostUpdate)
	}
	cyclic := len(a.components(a.view(a.level))) > 0
	for _, step := range []struct {
		anomalies []Anomaly
		cycles    level
	}{
		{[]Anomaly{Torn}, level{uncommitted, anyOrder}},
		{[]Anomaly{G1a, G1b, IncompatibleOrder, FutureRead}, level{committed, anyOrder}},
		{[]Anomaly{Internal, LostUpdate}, level{snapshot, anyOrder}},
		{nil, level{serial, anyOrder}},
		{nil, level{snapshot, sessionOrder}},
		{nil, level{serial, sessionOrder}},
		{nil, level{snapshot, realTimeOrder}},
		{nil, level{serial, realTimeOrder}},
	} {
		if f := a.first(step.anomalies...); f != nil {
			return f
		}
		if cyclic && a.level.implies(step.cycles) {
			if cycle := a.shortCycle(a.view(step.cycles)); cycle != nil {
				return a.explainCycle(cycle)
			}
		}
	}
	if a.level.isolation < snapshot || a.budget.Err() != nil {
		return nil
	}
	return a.checkOpenOrders()
}

func (a *analysis) first(anomalies ...Anomaly) *Finding {
	for _, anomaly := range anomalies {
		if f := a.found[anomaly]; f != nil {
			return f
		}
	}
	return nil
}

// noneSlice returns n copies of none.
func noneSlice(n int) []int32 {
	s := make([]int32, n)
	for i := range s {
		s[i] = none
	}
	return s
}
