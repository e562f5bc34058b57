package liveness

import (
	"cmp"
	"slices"
	"sort"
	"time"

	"github.com/sunder-dev/sunder/harness/history"
)

// FailoverSample is one occasion on which a cluster lost its leader: it was down or cut off, or it stopped serving.
type FailoverSample struct {
	// Fault is the family of the fault that stopped the leader, or whose heal did. It is empty if there was none.
	Fault string `json:"fault"`
	// Leader is the node that stopped.
	Leader string `json:"leader"`
	// Successor is the next node that won an election, which may be Leader again. It is empty if there was none.
	Successor string `json:"successor,omitempty"`
	// From is when the leader stopped. Elapsed is the time until the outcome, without NoQuorum, the time in which
	// other faults allowed no election.
	From     time.Duration `json:"from_ns"`
	Elapsed  time.Duration `json:"took_ns"`
	NoQuorum time.Duration `json:"no_quorum_ns,omitempty"`
	// Outcome is "elected", "handover" (the leader named a successor as it shut down), "returned" (it came back and led
	// on) or "leaderless" (the run ended first). With the last two, Elapsed is a lower bound.
	Outcome FailoverEnd `json:"outcome"`
}

// FailoverEnd says how a [FailoverSample] ended.
type FailoverEnd string

// The outcomes.
const (
	Elected    FailoverEnd = "elected"    // a node won an election, before or after the heal
	HandedOver FailoverEnd = "handover"   // the leader named a successor as it shut down, which is no failover
	Returned   FailoverEnd = "returned"   // the leader came back and led on, so the time is a lower bound
	Leaderless FailoverEnd = "leaderless" // the run ended first, so the time is a lower bound
)

const (
	// claimLag is how much later than its first write a new leader may be recorded.
	claimLag = 100 * time.Millisecond
	// slowInjection is the time from which an injection does not say precisely enough when a node stopped: a graceful
	// stop takes its time, and a failpoint waits to be reached.
	slowInjection = 100 * time.Millisecond
	// noticeWithin is how soon after a leader's return some member reports that it was deposed, if it was.
	noticeWithin = time.Second
)

// FailoverSamples returns every loss of a leader, in order. All figures of failover time are statistics of these.
func (s *Service) FailoverSamples() (samples []FailoverSample) {
	m := failoverMeter{Service: s, absences: absencesOf(s.notes), commits: commitsOf(s.h)}
	// A claim without a majority ends no failover.
	leaders := slices.DeleteFunc(slices.Clone(s.leaders), func(l leaderChange) bool {
		return slices.ContainsFunc(m.absences, func(a absence) bool {
			return a.inForce < l.at && l.at < a.fault.Healing && a.impact.CutOff(l.node, votersAt(m.notes, l.at))
		})
	})
	for i, leader := range leaders {
		next := leaderChange{at: s.h.End()}
		if i+1 < len(leaders) {
			next = leaders[i+1]
		}
		samples = append(samples, m.reign(leader, next)...)
	}
	return samples
}

// An absence is a period in which one fault keeps nodes down, or cuts links.
type absence struct {
	interval
	fault   *history.Fault
	impact  history.Impact
	inForce time.Duration
}

func absencesOf(notes *history.Notes) (all []absence) {
	for i := range notes.Faults {
		f := &notes.Faults[i]
		restart := history.Impact{Down: f.Impact.Version, Killed: f.Impact.Version, Stopped: f.Impact.Upgraded}
		switch {
		case f.Nothing:
		case len(f.Impact.Version) > 0: // the node runs while the fault is held
			all = append(all, absence{interval{f.Began, f.InForce}, f, restart, f.InForce})
			if len(f.Impact.Upgraded) == 0 {
				all = append(all, absence{interval{f.Healing, f.Healed}, f, restart, f.Healed})
			}
		case len(f.Impact.Down)+len(f.Impact.Cut) > 0:
			all = append(all, absence{interval{f.Began, f.Healed}, f, f.Impact, f.InForce})
		}
	}
	slices.SortStableFunc(all, func(a, b absence) int { return cmp.Compare(a.from, b.from) })
	return all
}

// commitsOf returns the intervals of the successful calls that needed a leader with a quorum, by their start.
func commitsOf(h *history.History) (commits []interval) {
	notes := h.Notes()
	for c := range h.Calls() {
		if c.Kind() == history.OK && needsQuorum(notes, c) {
			commits = append(commits, interval{c.Begin(), c.End()})
		}
	}
	return commits
}

type failoverMeter struct {
	*Service
	absences []absence
	commits  []interval
}

// reign returns the samples of one leader. All but the last have the outcome [Returned].
func (m failoverMeter) reign(leader, next leaderChange) (samples []FailoverSample) {
	var during []absence
	for _, a := range m.absences {
		if a.to > leader.at && a.from < next.at {
			during = append(during, a)
		}
	}
	m.absences = during
	measured := time.Duration(0)
	for _, a := range m.absences {
		if a.from < measured || a.inForce < leader.at || !a.fault.Confirmed || !m.removes(a, leader.node) {
			continue
		}
		s := FailoverSample{Fault: familyOf(*a.fault), Leader: leader.node, From: max(a.from, leader.at)}
		if slices.Contains(a.impact.Down, leader.node) && a.inForce-a.from > slowInjection {
			s.From = m.lastCommit(s.From, min(a.inForce, next.at-claimLag))
		}
		measured = m.returned(leader.node, a.from, next.at)
		switch {
		case measured < next.at:
			s.Outcome = Returned
		case next.node == "":
			s.Outcome = Leaderless
		case m.handedOver(a, s, next):
			s.Outcome, s.Successor = HandedOver, next.node
		default:
			s.Outcome, s.Successor = Elected, next.node
		}
		s = m.endingAt(s, measured)
		// A fault of the majority leaves no time for an election, unless the leader is still missing after the heal.
		if s.Successor != "" || a.impact.Quorate(votersAt(m.notes, a.from)) || s.Elapsed >= m.electionTimeout() {
			samples = append(samples, s)
		}
	}
	for _, stop := range m.stops(leader, next) {
		samples = m.withStop(samples, stop)
	}
	return samples
}

// endingAt returns a sample with its durations.
func (m failoverMeter) endingAt(s FailoverSample, end time.Duration) FailoverSample {
	s.NoQuorum = m.withoutQuorum(interval{s.From, end})
	s.Elapsed = end - s.From - s.NoQuorum
	return s
}

func (s FailoverSample) end() time.Duration { return s.From + s.Elapsed + s.NoQuorum }

// impactAt combines the faults that are active at a time.
func (m failoverMeter) impactAt(at time.Duration) (all history.Impact) {
	for _, a := range m.absences {
		if a.from <= at && at < a.to {
			all = all.And(a.impact)
		}
	}
	return all
}

func (m failoverMeter) gone(node string, at time.Duration) bool {
	impact := m.impactAt(at)
	return slices.Contains(impact.Down, node) || impact.CutOff(node, votersAt(m.notes, at))
}

// removes reports whether an absence takes a node from the majority, alone or together with earlier ones.
func (m failoverMeter) removes(a absence, node string) bool {
	return slices.Contains(a.impact.Down, node) || len(a.impact.Cut) > 0 && m.gone(node, a.from)
}

// changes returns the times in a period at which an absence begins or ends or the voters change, and the period's ends.
func (m failoverMeter) changes(period interval) []time.Duration {
	times := []time.Duration{period.from, period.to}
	for _, a := range m.absences {
		times = append(times, a.from, a.to)
	}
	for _, change := range slices.Concat(m.notes.Memberships, m.notes.Voters) {
		times = append(times, change.At)
	}
	slices.Sort(times)
	return slices.DeleteFunc(slices.Compact(times), func(t time.Duration) bool { return t < period.from || t > period.to })
}

// returned returns when a leader that was removed came back and led on, or else the time of the next election.
func (m failoverMeter) returned(leader string, removed, elected time.Duration) time.Duration {
	times := m.changes(interval{removed, elected})
	back := history.Never
	for i, at := range times[:len(times)-1] {
		switch {
		case slices.Contains(m.impactAt(at).Killed, leader) && len(m.notes.Claims) > 0: // it would need a new term
			return elected
		case m.gone(leader, at):
			back = history.Never
			continue
		}
		back = min(back, at)
		until := min(times[i+1], elected-claimLag)
		if m.lastCommit(back, until) > back || until > back+noticeWithin && m.unnoticed(leader, removed, back+noticeWithin) {
			return back
		}
	}
	return elected
}

// lastCommit returns the start of the last write that began and succeeded in a period, or else the period's start.
func (m failoverMeter) lastCommit(from, to time.Duration) time.Duration {
	i := sort.Search(len(m.commits), func(i int) bool { return m.commits[i].from > to })
	for i--; i >= 0 && m.commits[i].from > from; i-- {
		if m.commits[i].to <= to {
			return m.commits[i].from
		}
	}
	return from
}

// unnoticed reports whether members report their leader, and none reported another one or none in a period.
func (m failoverMeter) unnoticed(leader string, from, to time.Duration) bool {
	statuses := m.notes.Statuses
	return len(statuses) > 0 && !slices.ContainsFunc(statuses, func(s history.Observed[history.Status]) bool {
		return from <= s.At && s.At <= to && s.What.Leader != leader
	})
}

// handedOver reports whether a leader that was asked to stop had a successor before it ended, and before any follower
// can have missed it.
func (m failoverMeter) handedOver(a absence, s FailoverSample, next leaderChange) bool {
	timing := cmp.Or(m.notes.Test, &history.Test{}).Timing
	return slices.Contains(a.impact.Stopped, s.Leader) && next.node != s.Leader && next.at <= a.inForce+claimLag &&
		(timing == nil || timing.Election == 0 || next.at-s.From < timing.Election+claimLag)
}

// withoutQuorum returns for how much of a period the active faults together allowed no election.
func (m failoverMeter) withoutQuorum(period interval) (sum time.Duration) {
	times := m.changes(period)
	for i := 1; i < len(times); i++ {
		if !m.impactAt(times[i-1]).Quorate(votersAt(m.notes, times[i-1])) {
			sum += times[i] - times[i-1]
		}
	}
	return sum
}
