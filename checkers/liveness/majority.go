package liveness

import (
	"bytes"
	"cmp"
	"fmt"
	"slices"
	"sort"
	"time"

	"github.com/sunder-dev/sunder/checkers/internal/checkutil"
	"github.com/sunder-dev/sunder/checkers/internal/excuse"
	"github.com/sunder-dev/sunder/checkers/internal/prose"
	"github.com/sunder-dev/sunder/harness/history"
)

// stalledMajorities returns the times in which a healthy majority committed nothing while the other members were out.
// It also counts the periods in which such a majority did commit.
func (j *stallJudge) stalledMajorities(periods []healthyPeriod) (stalls []stall, served int) {
	commits := j.commitTimes()
	for _, p := range periods {
		if len(p.out) == 0 {
			continue
		}
		first, _ := slices.BinarySearch(commits, p.from)
		end, _ := slices.BinarySearch(commits, p.to)
		if j.committedIn(p) {
			served++
		}
		from := p.from
		for _, to := range append(slices.Clone(commits[first:end]), p.to) {
			if s, ok := j.stalledMajority(p, interval{from, to}); ok {
				stalls = append(stalls, s)
			}
			from = to
		}
	}
	return stalls, served
}

// commitTimes returns the sorted ends of the calls that show a quorum.
func (j *stallJudge) commitTimes() (ends []time.Duration) {
	for c := range j.h.Calls() {
		if (c.Kind() == history.OK || c.Err() == history.Mismatch) && j.needsQuorum(c) {
			ends = append(ends, c.End())
		}
	}
	slices.Sort(ends)
	return ends
}

// committedIn reports whether a survivor acknowledged a write in a period.
func (j *stallJudge) committedIn(p healthyPeriod) bool {
	return slices.ContainsFunc(p.survivors, func(node string) bool {
		return j.writes().Answered(node, p.from, p.to)
	})
}

// stalledMajority judges a gap between two commits. Clients must have tried to write at the survivors throughout.
func (j *stallJudge) stalledMajority(p healthyPeriod, gap interval) (s stall, ok bool) {
	bound := j.serveWithin()
	if gap.to-gap.from < bound {
		return s, false
	}
	var tried []history.Call
	for c := range j.h.Calls() {
		if c.Begin() >= gap.to {
			break
		}
		refused := c.Err() == history.OverLimit || c.Err() == history.Taken
		inGap := c.Begin() >= gap.from && returnedAt(j.h, c) <= gap.to
		if inGap && c.Kind() != history.OK && !refused && j.needsQuorum(c) && slices.Contains(p.survivors, c.Node()) {
			tried = append(tried, c)
		}
	}
	if len(tried) < minUnanswered {
		return s, false
	}
	first := tried[0]
	last := slices.MaxFunc(tried, func(a, b history.Call) int {
		return cmp.Compare(returnedAt(j.h, a), returnedAt(j.h, b))
	})
	if returnedAt(j.h, last)-first.Begin() < bound {
		return s, false
	}
	if j.excuses.QuorumUncertain(first.Index(), p.survivors, gap.from, gap.to, j.needsQuorum) {
		return s, false
	}

	s = stall{interval: gap, nodes: p.survivors, proof: j.unansweredCalls(first.Index(), last.Index())}
	s.variant = "majority-cannot-write"
	timedOut := func(c history.Call) bool {
		return c.Kind() == history.Info && returnedAt(j.h, c)-c.Begin() >= j.notes.Test.OpTimeout/2
	}
	s.slow = slices.ContainsFunc(tried, timedOut) && j.keptCommitting(p.survivors, gap)
	failure := "committed nothing"
	switch {
	case s.slow:
		failure = "acknowledged nothing"
	case j.leaderless(p.survivors, gap):
		s.variant = "majority-has-no-leader"
		failure = "elected no leader"
	}
	s.why = fmt.Sprintf("a healthy majority does not serve: for %s from %s on, with %s down or cut off, %s %s, "+
		"and none of %s succeeded (the limit is %s)", prose.Seconds(gap.to-gap.from), prose.Seconds(gap.from),
		quotedList(p.out), quotedList(p.survivors), failure, prose.Count(len(tried), "write"), bound)
	s.doubt = cmp.Or(j.doubt(p.survivors, gap, j.electionRounds().KeptAnswering), j.votersDoubt(gap))
	if s.slow {
		s.doubt = "their state kept changing, so they may only be slow: raise --op-timeout"
	}
	return s, true
}

// votersDoubt says why a majority of the members may not have been one of the voters, or returns "".
func (j *stallJudge) votersDoubt(during interval) string {
	w, _ := j.excuses.Find(excuse.UnreportedVoters, excuse.AnyNode, during.from, during.from)
	return w.Cause
}

// keptCommitting reports whether the survivors' state changed often enough in a gap between two acknowledged writes.
// A change shows in two reads of a key at one member, or in two statuses of one leader.
func (j *stallJudge) keptCommitting(survivors []string, gap interval) bool {
	changes := []time.Duration{gap.from, gap.to}
	type register struct{ node, key string }
	values := map[register]history.Value{}
	for c := range j.h.Calls() {
		inGap := c.Begin() >= gap.from && c.End() <= gap.to
		if !inGap || c.Kind() != history.OK || c.F() != "read" || !slices.Contains(survivors, c.Node()) {
			continue
		}
		r := register{c.Node(), c.Key()}
		if before, ok := values[r]; ok && !bytes.Equal(before.Text(), c.Answer().Text()) {
			changes = append(changes, c.End())
		}
		values[r] = c.Answer()
	}

	statuses := map[string]history.Status{}
	for _, s := range j.notes.Statuses {
		if s.At < gap.from || s.At > gap.to || s.What.Role != "leader" || !slices.Contains(survivors, s.Node) {
			continue
		}
		if before, ok := statuses[s.Node]; ok && before.Term == s.What.Term && before.Applied < s.What.Applied {
			changes = append(changes, s.At)
		}
		statuses[s.Node] = s.What
	}

	slices.Sort(changes)
	for i := 1; i < len(changes); i++ {
		if changes[i]-changes[i-1] >= j.serveWithin() {
			return false
		}
	}
	return true
}

// electionRounds returns when each member began a round of an election. One that keeps doing so runs, however long its
// threads wait for a CPU. That proves nothing on a machine whose delays can make every round time out.
func (j *stallJudge) electionRounds() checkutil.AnswerTimes {
	const messages = 4 // of a pre-vote and a vote
	machine, timing := j.notes.Machine, j.notes.Test.Timing
	if machine == nil || timing == nil || messages*machine.LateP99 >= timing.Election {
		return nil
	}
	rounds := checkutil.AnswerTimes{}
	for _, t := range j.notes.LoggedSteps {
		if t.What.What == history.StepPreCandidate || t.What.What == history.StepCandidate {
			rounds[t.Node] = append(rounds[t.Node], t.At)
		}
	}
	return rounds
}

// leaderless reports whether all survivors reported their roles, and none of them led in the second half of a gap.
func (j *stallJudge) leaderless(survivors []string, gap interval) bool {
	middle := gap.from + (gap.to-gap.from)/2
	statuses := j.notes.Statuses
	statuses = statuses[:sort.Search(len(statuses), func(i int) bool { return statuses[i].At > gap.to })]
	led := map[string]bool{}
	for _, s := range statuses {
		led[s.Node] = s.What.Role == "leader" || led[s.Node] && s.At > middle
	}
	return len(j.notes.Claims) > 0 && !slices.ContainsFunc(survivors, func(node string) bool {
		leader, reported := led[node]
		return leader || !reported
	})
}
