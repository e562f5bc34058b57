package consistency

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/sunder-dev/sunder/checkers/checking"
	"github.com/sunder-dev/sunder/checkers/internal/checkutil"
	"github.com/sunder-dev/sunder/checkers/internal/prose"
	"github.com/sunder-dev/sunder/checkers/serial"
	"github.com/sunder-dev/sunder/harness/history"
)

// cycles checks transactions against a consistency model; see package serial.
type cycles struct{ checking.Options }

// KindCycle attaches a dependency cycle: a [Cycle].
const KindCycle = "cycle"

// Cycle is a cycle of transactions: each precedes the next, and the last precedes the first.
type Cycle struct {
	Anomaly string                `json:"anomaly"`
	Txns    []checking.TimelineOp `json:"txns"`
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

func (c cycles) Check(ctx context.Context, h *history.History) checking.Result {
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
		return checking.Tally{Unit: "transaction", Undecided: len(txns.All)}.Unknownf("%s", prose.Printable(err.Error()))
	case found != nil:
		return withRemarks(checkutil.WithCaveat(h, anomalyResult(h, txns, found)), h)
	}
	done, read := 0, false
	for n, x := range txns.All {
		if x.Kind == history.OK {
			done++
		}
		read = read || txns.Sees(n)
	}
	tally := checking.NewTally(done, "transaction", nil)
	switch {
	case !read:
		return checking.Unknownf("no transaction read another transaction's append or write, so the order of %s "+
			"is unknown: let clients share more keys, or use a longer run", prose.Count(len(txns.All), "transaction")).
			Because(checking.TestedTooLittle)
	case model == serial.StrictSerializable && done > 1:
		return withRemarks(tally.Passf("%d transactions are strictly serializable", done), h)
	}
	return withRemarks(tally.Passf("%s holds for %s", model.Noun(), prose.Count(done, "transaction")), h)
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

func anomalyResult(h *history.History, txns *serial.Transactions, f *serial.Finding) checking.Result {
	why := prose.Printable(f.Why)
	r := checking.Result{Verdict: checking.Invalid, Why: fmt.Sprintf("%s (%s); %s", why, f.Name, cycleViolation(f))}
	name, _, _ := strings.Cut(f.Name, ":") // without the informal name
	t := checking.Timeline{
		Of: "the transactions", About: "which violate " + f.Violates[0].Noun(), Whole: len(txns.All),
		Anomaly: &checking.Anomaly{Name: name, Why: why, Violates: f.Violates},
	}
	shown := slices.Concat(f.Txns, f.Witnesses)
	for i, n := range shown {
		index := txns.All[n].Index
		t.Ops = append(t.Ops, checking.NewTimelineOp(h.Op(index),
			prose.Printable(fmt.Sprintf("T%d: %s", i+1, txns.Words(n, shown)))))
		r.Ops = append(r.Ops, index)
	}
	if len(f.Edges) > 0 {
		c := Cycle{Anomaly: f.Name, Txns: t.Ops[:len(f.Txns)]}
		for _, e := range f.Edges {
			c.Edges = append(c.Edges,
				CycleEdge{e.Kind, prose.Printable(e.Why), prose.Printable(e.Key), prose.Printable(e.Value)})
		}
		r.Attach = checking.Attach(KindCycle, c)
	}
	last := 0 // unless a read is refuted, the transaction whose completion made the violation certain
	for i, o := range t.Ops {
		if o.Return != history.Never && (t.Ops[last].Return == history.Never || o.Return > t.Ops[last].Return) {
			last = i
		}
	}
	if i := slices.Index(shown, f.Culprit); i >= 0 {
		last = i
	}
	a := *t.Anomaly
	if reader, ok := staleReader(f); ok {
		e, ended := f.Edges[reader], t.Ops[(reader+len(f.Txns)-1)%len(f.Txns)]
		last, a.Name = reader, checking.StaleRead
		a.Why = fmt.Sprintf("%s read key %s at %s without %s, which had been written by %s", t.Ops[reader].Actor(),
			prose.Quote(e.Key), prose.Seconds(t.Ops[reader].Return), prose.Quote(e.Value), prose.Seconds(ended.Return))
	}
	t.Ops[last].Culprit = true
	slices.SortFunc(t.Ops, checking.ByIndex)
	r.Findings = []checking.Finding{t.Finding(a)}
	slices.Sort(r.Ops)
	r.Attach = append(r.Attach, checking.Attach(checking.KindTimeline, t)...)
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

func transactionAnomalies() []string {
	names := []string{checking.StaleRead}
	for _, a := range []serial.Anomaly{
		serial.Garbage, serial.Duplicate, serial.Torn, serial.G1a, serial.G1b, serial.IncompatibleOrder,
		serial.FutureRead, serial.Internal, serial.LostUpdate,
	} {
		name, _, _ := strings.Cut(string(a), ":") // without the informal name
		names = append(names, name)
	}
	for _, cycle := range []serial.Anomaly{
		serial.G0, serial.G1c, serial.GSingle, serial.GNonadjacent, serial.G2, serial.NoVersionOrder,
	} {
		name, _, _ := strings.Cut(string(cycle), ":")
		names = append(names, name, name+"-process", name+"-realtime")
	}
	return names
}
