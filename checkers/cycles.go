package checkers

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/sunder-dev/sunder/checkers/serial"
	"github.com/sunder-dev/sunder/harness/history"
)

// cycles checks transactions against a consistency model; see package serial.
type cycles struct{ Options }

// KindCycle attaches a dependency cycle: a [Cycle].
const KindCycle = "cycle"

// Cycle is a cycle of transactions: each precedes the next, and the last precedes the first.
type Cycle struct {
	Anomaly string       `json:"anomaly"`
	Txns    []TimelineOp `json:"txns"`
	// Edges[i] explains why Txns[i] precedes the next transaction.
	Edges []CycleEdge `json:"edges"`
}

// CycleEdge is a dependency between two transactions.
type CycleEdge struct {
	Kind string `json:"kind"` // "ww", "wr", "rw", "process", "realtime"
	Why  string `json:"why"`
	// Key and Value identify the write that causes the dependency, if there is one.
	Key   string `json:"key,omitempty"`
	Value string `json:"value,omitempty"`
}

func (c cycles) Check(ctx context.Context, h *history.History) Result {
	ctx, cancel := context.WithTimeout(ctx, c.Time)
	defer cancel()
	test, _ := h.Test()
	model := cmp.Or(c.ConsistencyModel, serial.Model(test.ConsistencyModel), serial.StrictSerializable)
	txns, err := serial.Load(ctx, h, serial.Options{Model: model, Initial: c.Initial, Memory: c.Memory})
	var found *serial.Finding
	if err == nil {
		found, err = serial.Check(ctx, txns)
	}
	switch {
	case txns == nil:
		return unreadable(h, err)
	case err != nil:
		return Tally{Unit: "transaction", Undecided: len(txns.All)}.unknownf("%s", printable(err.Error()))
	case found != nil:
		return remarked(caveated(h, anomalous(h, txns, found)), h)
	}
	done, read := 0, false
	for n, x := range txns.All {
		if x.Kind == history.OK {
			done++
		}
		read = read || txns.Sees(n)
	}
	tally := tallied(done, "transaction", nil)
	switch {
	case !read:
		return unknownf("no transaction read another transaction's append or write, so the order of %s "+
			"is unknown: let clients share more keys, or use a longer run", count(len(txns.All), "transaction"))
	case model == serial.StrictSerializable && done > 1:
		return remarked(tally.passf("%d transactions are strictly serializable", done), h)
	}
	return remarked(tally.passf("%s holds for %s", model.Noun(), count(done, "transaction")), h)
}

// cycleViolation says which models a finding rules out.
func cycleViolation(f *serial.Finding) string {
	switch weakest := f.Violates[0]; weakest {
	case serial.ReadUncommitted:
		return "no isolation level holds"
	case serial.RepeatableRead:
		return "repeatable read and serializability are violated"
	case serial.StrictSerializable:
		return weakest.Noun() + " is violated"
	default:
		return weakest.Noun() + " is violated, and so is every stronger model"
	}
}

func anomalous(h *history.History, txns *serial.Transactions, f *serial.Finding) Result {
	why := printable(f.Why)
	r := Result{Verdict: Invalid, Why: fmt.Sprintf("%s (%s); %s", why, f.Name, cycleViolation(f))}
	name, _, _ := strings.Cut(f.Name, ":") // without the informal name
	t := Timeline{
		Of: "the transactions", About: "which violate " + f.Violates[0].Noun(), Whole: len(txns.All),
		Anomaly: &Anomaly{Name: name, Why: why, Violates: f.Violates},
	}
	shown := slices.Concat(f.Txns, f.Witnesses)
	for i, n := range shown {
		index := txns.All[n].Index
		t.Ops = append(t.Ops, newTimelineOp(h.Op(index), printable(fmt.Sprintf("T%d: %s", i+1, txns.Words(n, shown)))))
		r.Ops = append(r.Ops, index)
	}
	if len(f.Edges) > 0 {
		c := Cycle{Anomaly: f.Name, Txns: t.Ops[:len(f.Txns)]}
		for _, e := range f.Edges {
			c.Edges = append(c.Edges, CycleEdge{e.Kind, printable(e.Why), printable(e.Key), printable(e.Value)})
		}
		r.Attach = attach(KindCycle, c)
	}
	last := 0 // the transaction whose completion made the violation certain
	for i, o := range t.Ops {
		if o.Return != history.Never && (t.Ops[last].Return == history.Never || o.Return > t.Ops[last].Return) {
			last = i
		}
	}
	a := *t.Anomaly
	if reader, ok := staleReader(f); ok {
		e, ended := f.Edges[reader], t.Ops[(reader+len(f.Txns)-1)%len(f.Txns)]
		last, a.Name = reader, StaleRead
		a.Why = fmt.Sprintf("%s read key %s at %s without %s, which had been written by %s", t.Ops[reader].actor(),
			quoted(e.Key), seconds(t.Ops[reader].Return), quoted(e.Value), seconds(ended.Return))
	}
	t.Ops[last].Culprit = true
	slices.SortFunc(t.Ops, byIndex)
	r.Findings = []Finding{t.finding(a)}
	slices.Sort(r.Ops)
	r.Attach = append(r.Attach, attach(KindTimeline, t)...)
	return r
}

// staleReader returns the position in a cycle of a transaction that missed a write which was complete when it began.
// That is so if the cycle's only rw edge follows its only real-time edge.
func staleReader(f *serial.Finding) (reader int, ok bool) {
	kinds := make(map[string]int)
	for i, e := range f.Edges {
		kinds[e.Kind]++
		if e.Kind == "rw" && f.Edges[(i+len(f.Edges)-1)%len(f.Edges)].Kind == "realtime" {
			reader, ok = i, true
		}
	}
	return reader, ok && kinds["rw"] == 1 && kinds["realtime"] == 1
}
