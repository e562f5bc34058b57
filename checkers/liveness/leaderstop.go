package liveness

import (
	"slices"

	"github.com/sunder-dev/sunder/harness/history"
)

// stops returns the occasions on which a leader stopped serving, as the clients saw them. That finds what no fault's
// impact declares: a disk that hangs, a link that loses too much, or a member that returns and deposes the leader.
func (m failoverMeter) stops(leader, next leaderChange) (samples []FailoverSample) {
	outages := overlapping(m.cluster.outages, interval{leader.at, next.at})
	// An election may be recorded some time after the first write of its winner.
	var last gap
	if next.node != "" {
		last = longest(overlapping(outages, interval{next.at - noticeWithin, next.at}))
		if n := len(outages); n > 0 && outages[n-1].unfinished {
			last = outages[n-1]
		}
	}
	for _, g := range outages {
		s, ok := m.stopWithoutElection(leader, g)
		if g == last && next.at <= m.electionsEnd(gap{unfinished: true}) {
			s, ok = m.stopUntilElection(leader, next, g)
		}
		if ok {
			samples = append(samples, s)
		}
	}
	return samples
}

// stopUntilElection returns the sample of a gap that ended with an election. A prompt transfer is no failover.
func (m failoverMeter) stopUntilElection(leader, next leaderChange, g gap) (FailoverSample, bool) {
	cause, _ := m.causeOf(g, leader.node)
	s := FailoverSample{
		Fault: familyOf(cause), Leader: leader.node, Successor: next.node, Outcome: Elected, From: max(g.tried, leader.at),
	}
	end := next.at
	if !g.unfinished {
		end = min(end, g.to)
	}
	s = m.endingAt(s, max(end, s.From))

	transferred := slices.ContainsFunc(m.begunBy(next.at), func(f history.Fault) bool {
		return f.Impact.Transfer && f.Healed >= s.From-noticeWithin
	})
	return s, s.Elapsed >= MinOutage && (!transferred || s.Elapsed >= m.electionTimeout())
}

// stopWithoutElection returns the sample of a gap in which a leader that had served was not replaced, although it
// stopped for longer than an election timeout. The clients must have reached and tried the leader itself.
func (m failoverMeter) stopWithoutElection(leader leaderChange, g gap) (s FailoverSample, ok bool) {
	own := m.members[leader.node]
	if own == nil || g.from < leader.at-claimLag || g.length() < m.electionTimeout() {
		return s, false
	}
	tried := longest(overlapping(own.outages, interval{g.from + 1, g.to - 1}))
	hidden := slices.ContainsFunc(m.begunBy(g.to), func(f history.Fault) bool {
		return f.Healed >= g.from && refusesClients(f.Impact, leader.node)
	})
	if tried.length() == 0 || hidden {
		return s, false
	}

	cause, _ := m.causeOf(g, leader.node)
	s = FailoverSample{Fault: familyOf(cause), Leader: leader.node, Outcome: Returned, From: max(g.tried, tried.tried)}
	if _, recovered := m.notes.Phase(history.PhaseFinal); g.unfinished && !recovered {
		s.Outcome = Leaderless
	}
	s = m.endingAt(s, max(s.From, min(g.to, tried.to)))
	return s, s.Elapsed >= m.electionTimeout()
}

// refusesClients reports whether a fault keeps writes from a leader that is in order.
func refusesClients(t history.Impact, leader string) bool {
	toClients := func(l history.Link) bool {
		return l == history.Link{From: history.Clients, To: leader} || l == history.Link{From: leader, To: history.Clients}
	}
	return t.ReadOnly || slices.Contains(t.Stranded, leader) ||
		slices.ContainsFunc(slices.Concat(t.Cut, t.Lossy, t.Slow), toClients)
}

// withStop adds a stop to the samples of a reign. Where a fault's impact has already given a sample, that one is more
// precise, unless the leader had stopped well before, or never served again before an election.
func (m failoverMeter) withStop(samples []FailoverSample, stop FailoverSample) []FailoverSample {
	apart := func(s FailoverSample) bool { return s.end() < stop.From || s.From > stop.end() }
	same := slices.DeleteFunc(slices.Clone(samples), apart)
	if len(same) > 0 {
		first, last := same[0], same[len(same)-1]
		beganEarlier := first.From-stop.From >= m.electionTimeout()
		endedLater := stop.Outcome == Elected && last.Outcome == Returned
		if !beganEarlier && !endedLater {
			return samples
		}
	} else if n := len(samples); stop.Outcome == Elected && n > 0 && samples[n-1].Successor != "" {
		return samples // a reign ends only once
	}

	samples = slices.DeleteFunc(samples, func(s FailoverSample) bool { return !apart(s) })
	i := 0
	for i < len(samples) && samples[i].From < stop.From {
		i++
	}
	return slices.Insert(samples, i, stop)
}
