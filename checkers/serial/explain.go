package serial

import (
	"fmt"
	"slices"
	"strings"
)

// explain turns a cycle into a finding. The anomaly and the violated models follow from the cycle's edges alone.
func (a *analysis) explain(cycle []step) *Finding {
	// Start with the transaction that began first, so that the result does not depend on where the search started.
	first := 0
	for i, s := range cycle {
		if s.from < cycle[first].from {
			first = i
		}
	}
	cycle = slices.Concat(cycle[first:], cycle[:first])

	anomaly, weakest := a.classify(cycle)
	name := string(anomaly)
	base, _, _ := strings.Cut(name, ":")
	switch {
	case count(cycle, realTime|byClock) > 0:
		anomaly, name, weakest = RealTime, base+"-realtime", level{max(weakest.isolation, snapshot), realTimeOrder}
	case count(cycle, process) > 0:
		anomaly, name, weakest = Session, base+"-process", level{max(weakest.isolation, snapshot), sessionOrder}
	}
	f := newFinding(anomaly, weakest, "")
	f.Name = name
	for _, s := range cycle {
		f.Txns = append(f.Txns, int(s.from))
	}
	var reasons []string
	for i, s := range cycle {
		e := Edge{Kind: s.kind.String(), Why: a.reason(s, i+1, (i+1)%len(cycle)+1)}
		if s.kind&(ww|wr|rw) != 0 {
			e.Key, e.Value = a.keyText(a.versions[s.version].key), a.versionText(s.version)
		}
		if s.kind&inferred != 0 {
			e.Why += " (" + a.inference(s, f) + ")"
		}
		f.Edges, reasons = append(f.Edges, e), append(reasons, e.Why)
	}
	f.Why = strings.Join(reasons, "; ")
	return f
}

// classify names a cycle by its ww, wr and rw edges, and returns the weakest level that forbids it.
func (a *analysis) classify(cycle []step) (Anomaly, level) {
	switch antidependencies := count(cycle, rw); {
	case adjacentRW(cycle):
		return G2, level{isolation: serial}
	case antidependencies > 1:
		return GNonadjacent, level{isolation: snapshot}
	case antidependencies == 1:
		return GSingle, level{isolation: snapshot}
	case count(cycle, byChain|byRead) > 0:
		return NoVersionOrder, level{isolation: snapshot}
	case count(cycle, wr) > 0:
		return G1c, level{isolation: committed}
	}
	weakest := uncommitted
	for _, s := range cycle {
		weakest = max(weakest, a.weakestWith(s.from))
	}
	return G0, level{isolation: weakest}
}

// reason says why a transaction precedes the next one of its cycle. The two are called T<from> and T<to>.
func (a *analysis) reason(s step, from, to int) string {
	switch s.kind {
	case process:
		return fmt.Sprintf("the client of T%d ran T%d after it", from, to)
	case realTime:
		return fmt.Sprintf("T%d had ended at %.3f s, before T%d began at %.3f s", from, a.All[s.from].End.Seconds(), to,
			a.All[s.to].Begin.Seconds())
	}
	key, value := a.keyText(a.versions[s.version].key), a.versionText(s.version)
	switch {
	case s.kind&ww != 0:
		return fmt.Sprintf("T%d %s %s to key %s after T%d %s to it", to, a.wrote(), value, key, from, a.wrote())
	case s.kind&wr != 0:
		return fmt.Sprintf("T%d read %s in key %s, which T%d %s", to, value, key, from, a.wrote())
	case a.registers:
		return fmt.Sprintf("T%d read key %s as it was before T%d wrote %s", from, key, to, value)
	}
	return fmt.Sprintf("T%d read key %s without %s, which T%d appended", from, key, value, to)
}

// inference says how the order of the two versions behind an edge is known, and adds its witnesses to f.
func (a *analysis) inference(s step, f *Finding) string {
	k := a.versions[s.version].key
	source := a.finalWrite(s.from, k)
	if source == none {
		source = a.firstOp(s.from, k).version
	}
	f.addWitness(a.versions[source].writer)
	if s.kind&byChain != 0 {
		return fmt.Sprintf("%s derives from the initial value through transactions that read the key before they wrote it",
			a.versionText(source))
	}
	if s.kind&byRead != 0 {
		r := a.readOrders[chainPair{a.chainOf[source], a.chainOf[s.version]}]
		writer := a.versions[r.version].writer
		f.addWitness(writer)
		f.addWitness(r.reader)
		return fmt.Sprintf("%[1]s precedes %[2]s, because a transaction that wrote or read %[2]s also read key %[3]s from "+
			"the writer of %[1]s", a.versionText(a.finalWrite(writer, k)), a.versionText(a.firstOp(r.reader, k).version),
			a.keyText(a.versions[r.version].key))
	}
	earlier, later := &a.chains[a.chainOf[source]], &a.chains[a.chainOf[s.version]]
	f.addWitness(earlier.earliest)
	f.addWitness(later.latest)
	return fmt.Sprintf("%s was there by %.3f s, and %s at %.3f s or later",
		a.versionText(a.firstOp(earlier.earliest, k).version), a.firstEnd(earlier).Seconds(),
		a.versionText(a.firstOp(later.latest, k).version), a.lastBegin(later).Seconds())
}
