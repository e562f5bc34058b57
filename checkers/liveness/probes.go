package liveness

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/sunder-dev/sunder/checkers/checking"
	"github.com/sunder-dev/sunder/checkers/internal/checkutil"
	"github.com/sunder-dev/sunder/checkers/internal/prose"
	"github.com/sunder-dev/sunder/harness/history"
)

// failedProbes returns a stall for each probe that some member left unanswered, unless it is part of a known outage.
func (j *stallJudge) failedProbes(periods []healthyPeriod, outages []stall) (stalls []stall) {
	for _, p := range j.notes.Probes {
		during := interval{p.At - p.What.Elapsed, p.At}
		explains := func(s stall) bool { return !s.slow && s.from < during.to && during.from < s.to }
		if len(p.What.Unanswered) == 0 || slices.ContainsFunc(outages, explains) {
			continue
		}
		mayLackQuorum := j.mayLackQuorum(p, during)
		if mayLackQuorum && j.excuses.QuorumUncertain(p.Index, p.What.Members, during.from, during.to, j.needsQuorum) {
			continue
		}

		healthy := slices.IndexFunc(periods, func(h healthyPeriod) bool { return h.covers(during, p.What.Members) })
		s := j.failedProbe(p, during)
		if mayLackQuorum {
			s.doubt = cmp.Or(s.doubt, j.votersDoubt(during))
		}
		if healthy < 0 {
			s.doubt = "the history does not show that these members were free of faults"
		}
		stalls = append(stalls, s)
	}
	return stalls
}

// mayLackQuorum reports whether the members of a probe may have needed others. They did not if they kept committing.
func (j *stallJudge) mayLackQuorum(p history.Observed[history.Probe], during interval) bool {
	someOut := len(p.What.Members) < len(j.notes.MembersAt(p.At))
	return someOut && !j.keptAcknowledging(p.What.Members, during)
}

// keptAcknowledging reports whether one of some members answered calls that need a quorum for most of an interval.
func (j *stallJudge) keptAcknowledging(members []string, during interval) bool {
	return slices.ContainsFunc(members, func(node string) bool {
		return j.writes().KeptAnswering(node, during.from, during.to)
	})
}

// covers reports whether some members had to serve throughout an interval.
func (p healthyPeriod) covers(during interval, members []string) bool {
	isOut := func(node string) bool { return !slices.Contains(p.survivors, node) }
	return p.from <= during.from && during.to <= p.to && !slices.ContainsFunc(members, isOut)
}

// failedProbe describes the kinds of call that stayed unanswered for at least half as long as the worst one. Others may
// only have waited for a free client.
func (j *stallJudge) failedProbe(p history.Observed[history.Probe], during interval) stall {
	worst := slices.MaxFunc(p.What.Unanswered, func(a, b history.Unanswered) int { return cmp.Compare(a.For, b.For) })
	var nodes, kinds []string
	for _, u := range p.What.Unanswered {
		if u.For < worst.For/2 {
			continue
		}
		kinds = append(kinds, cmp.Or(u.F, "call"))
		if u.Node == "" {
			nodes = append(nodes, p.What.Members...)
		} else {
			nodes = append(nodes, u.Node)
		}
	}
	slices.Sort(nodes)
	slices.Sort(kinds)
	nodes, kinds = slices.Compact(nodes), slices.Compact(kinds)

	s := stall{interval: during, nodes: nodes, variant: j.stuckVariant(kinds)}
	s.proof = j.probeCalls(p, worst, during)
	s.why = fmt.Sprintf("%s answered no %s for %s from %s on, although free of faults; the last of %s ended "+
		"with %s (the limit is %s)", quotedList(nodes), alternatives(kinds), prose.Seconds(worst.For),
		prose.Seconds(during.from), prose.Count(worst.Calls, "call"), prose.Quote(worst.Err), j.serveWithin())
	if worst.For < j.serveWithin() {
		s.doubt = "it was not asked for all of that time"
		return s
	}
	alive := j.answers()
	if slices.ContainsFunc(kinds, j.notes.ReadOnly) { // a member that lags far behind still answers stale reads
		alive = j.writes()
	}
	s.doubt = j.doubt(nodes, during, alive.KeptAnswering)
	return s
}

// alternatives joins operations for a sentence: "delete, put or txn".
func alternatives(kinds []string) string {
	last := len(kinds) - 1
	if last == 0 {
		return prose.Quote(kinds[0])
	}
	return prose.Printable(strings.Join(kinds[:last], ", ") + " or " + kinds[last])
}

// stuckVariant names what is stuck: one kind of call, only reads, only writes, or more.
func (j *stallJudge) stuckVariant(kinds []string) string {
	reads := 0
	for _, f := range kinds {
		if j.notes.ReadOnly(f) {
			reads++
		}
	}
	switch {
	case len(kinds) == 1 && slices.Contains(j.notes.Test.Operations, kinds[0]):
		return "stuck-" + kinds[0]
	case len(kinds) == 1 || reads > 0 && reads < len(kinds):
		return "stuck-calls"
	case reads > 0:
		return "stuck-reads"
	}
	return "stuck-writes"
}

// probeCalls returns the first and the last call of a kind that failed during a probe, or else the probe's note.
func (j *stallJudge) probeCalls(
	p history.Observed[history.Probe], u history.Unanswered, during interval,
) []checking.Evidence {
	var failed []int
	for c := range j.h.Calls() {
		ofKind := u.F == "" || c.F() == u.F
		atNode := c.Node() == u.Node || u.Node == "" && slices.Contains(p.What.Members, c.Node())
		if c.Begin() >= during.from && c.Begin() <= during.to && c.Kind() != history.OK && ofKind && atNode {
			failed = append(failed, c.Index())
		}
	}
	if len(failed) == 0 {
		return []checking.Evidence{checkutil.Observation(p.Index, u.Node, p.At, "failed a probe")}
	}
	return j.unansweredCalls(failed[0], failed[len(failed)-1])
}
