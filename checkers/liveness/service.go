package liveness

import (
	"maps"
	"slices"
	"sort"
	"time"

	"github.com/sunder-dev/sunder/harness/history"
)

// Service says when a cluster and each of its members served, as the clients saw it under load. Outages, downtime and
// the stops of a leader are all read from it.
//
// To serve is to acknowledge a write that needs a quorum, because a member without one may still answer reads and renew
// leases. A gap runs from one such write to the next. It leaves out the time in which no client was trying, which says
// nothing about the servers.
type Service struct {
	h       *history.History
	notes   *history.Notes
	load    interval
	cluster *meter
	members map[string]*meter
	// faults are the confirmed ones, in the order of their start.
	faults []history.Fault
	// leaders are the successive leaders.
	leaders []leaderChange
}

// maxSilence is how long the clients may make no call at a node, and still count as trying. They back off for at most a
// third of that.
const maxSilence = time.Second

// A gap is a time without an acknowledged write.
type gap struct {
	interval
	// tried is when a client first waited in it. Only the time from then on is certain.
	tried time.Duration
	// unfinished says that no write followed it under load.
	unfinished bool
	// isOutage says that it was more than the latency of a write.
	isOutage bool
}

// A meter measures one member, or the cluster.
type meter struct {
	// writes, reads and failures are the sorted times of acknowledged writes, of other answers, and of the starts of
	// calls that failed.
	writes, reads, failures []time.Duration
	// waits are the disjoint periods in which some client was trying. A call that begins until patience continues the
	// last one, and one that begins until failing follows a failure.
	waits             []interval
	patience, failing time.Duration
	// gaps are sorted and disjoint, and outages are some of them.
	gaps, outages []gap
}

// Measure returns the service of a run.
func Measure(h *history.History) *Service {
	notes := h.Notes()
	s := &Service{h: h, notes: notes, load: loadOf(h), cluster: &meter{}, members: map[string]*meter{}}
	s.faults = slices.DeleteFunc(slices.Clone(notes.Faults), func(f history.Fault) bool { return !f.Confirmed })
	s.leaders = leadersOf(notes)
	for _, node := range notes.MembersAt(-1) {
		s.members[node] = &meter{}
	}
	for _, change := range notes.Memberships {
		for _, node := range change.What.Nodes {
			s.members[node] = &meter{}
		}
	}

	serves := servingCalls(h)
	s.eachCall(func(m *meter, c history.Call) {
		switch {
		case !answered(c) || c.End() > s.load.to:
		case c.Kind() == history.OK && serves(c):
			m.writes = append(m.writes, c.End())
		case c.Kind() == history.OK:
			m.reads = append(m.reads, c.End())
		}
	})
	meters := append(slices.Collect(maps.Values(s.members)), s.cluster)
	for _, m := range meters {
		slices.Sort(m.writes)
		slices.Sort(m.reads)
	}

	s.eachCall(func(m *meter, c history.Call) { m.add(c, min(returnedAt(h, c), s.load.to), serves(c)) })
	pauses := s.pauses()
	for _, m := range meters {
		m.findGaps(s.load, pauses)
		m.findOutages(min(time.Second, s.electionTimeout()))
	}
	return s
}

// loadOf returns the period in which the clients made their calls, until they reached their limit on writes.
func loadOf(h *history.History) interval {
	notes := h.Notes()
	load, _ := notes.Phase(history.PhaseLoad)
	end := h.End()
	for _, phase := range []history.Phase{history.PhaseFinal, history.PhaseRecover} {
		if p, ok := notes.Phase(phase); ok {
			end = p.From
		}
	}
	if loadCutShort(notes) { // the clients may have stopped long before the last event
		end = lastCalled(h, end)
	}
	return interval{load.From, min(end, limitReached(h))}
}

// servingCalls returns the test for the calls whose success is service. If a run has no write that needs a quorum, that
// is any call.
func servingCalls(h *history.History) func(history.Call) bool {
	notes := h.Notes()
	for c := range h.Calls() {
		if needsQuorum(notes, c) {
			return func(c history.Call) bool { return needsQuorum(notes, c) }
		}
	}
	return func(history.Call) bool { return true }
}

// eachCall visits the calls of the load in the order of their start, once for the cluster and once for their member.
func (s *Service) eachCall(visit func(*meter, history.Call)) {
	for c := range s.h.Calls() {
		if c.Begin() < s.load.from || c.Begin() > s.load.to || s.notes.Lasts(c.F()) {
			continue
		}
		visit(s.cluster, c)
		if member := s.members[c.Node()]; member != nil {
			visit(member, c)
		}
	}
}

// answered reports whether a call succeeded, or was refused because of the state of a key or a lease.
func answered(c history.Call) bool {
	return c.Kind() == history.OK || c.Err() == history.Mismatch || c.Err() == history.Gone
}

// returnedAt returns when a client stopped waiting for a call, even if its outcome is indeterminate.
func returnedAt(h *history.History, c history.Call) time.Duration {
	if c.Kind() != history.Info {
		return c.End()
	}
	if reply := h.Op(c.Index()).Return.Index; reply != c.Index() {
		return h.Event(reply).At
	}
	return h.End()
}

// pauses returns the periods in which the nemesis kept the clients from calling.
func (s *Service) pauses() (pauses []interval) {
	for _, f := range s.notes.Faults {
		if f.Impact.Idle && !f.Nothing {
			pauses = append(pauses, interval{f.Began, f.Healed})
		}
	}
	return merged(pauses)
}

// add notes the time for which a client waited for a call. After a failure, the clients count as trying until they are
// served or fall silent.
func (m *meter) add(c history.Call, returned time.Duration, isWrite bool) {
	patience := min(returned+maxSilence, following(m.writes, returned))
	switch took := returned - c.Begin(); {
	case c.Err() == history.Taken || c.Err() == history.OverLimit: // it waited for another client, or was never sent
		return
	case !answered(c):
		if !isWrite {
			patience = min(patience, following(m.reads, returned))
		}
		m.failing = max(m.failing, patience)
		m.failures = append(m.failures, c.Begin())
	case isWrite && c.Kind() == history.OK:
	case took < MinOutage || took < maxSilence && c.Begin() > m.failing: // a slow read alone is no sign of an outage
		return
	}

	if n := len(m.waits); n > 0 && c.Begin() <= m.patience {
		m.waits[n-1].to = max(m.waits[n-1].to, returned)
	} else {
		m.waits = append(m.waits, interval{c.Begin(), returned})
	}
	m.patience = max(m.patience, patience)
}

// following returns the first of some sorted times that is not before t, or [history.Never].
func following(times []time.Duration, t time.Duration) time.Duration {
	if i, _ := slices.BinarySearch(times, t); i < len(times) {
		return times[i]
	}
	return history.Never
}

// findGaps cuts the waits at each acknowledged write. A gap begins with the previous one, if a client tried soon after.
func (m *meter) findGaps(load interval, pauses []interval) {
	covered := load.from
	for _, wait := range m.waits {
		next, _ := slices.BinarySearch(m.writes, wait.from)
		from := wait.from
		previous := load.from
		if next > 0 {
			previous = m.writes[next-1]
		}
		if previous >= covered && wait.from-previous <= maxSilence {
			from = previous
		}

		for ; from < wait.to; next++ {
			part := interval{from, wait.to}
			if next < len(m.writes) {
				part.to = min(part.to, m.writes[next])
			}
			for _, p := range without(part, pauses) {
				m.gaps = append(m.gaps, gap{
					interval: p, tried: min(max(wait.from, p.from), p.to), unfinished: next == len(m.writes),
				})
			}
			from = part.to
		}
		covered = wait.to
	}
}

// findOutages marks the gaps in which a call failed, or in which clients waited for long.
func (m *meter) findOutages(long time.Duration) {
	for i, g := range m.gaps {
		waited := g.to - g.tried
		if waited >= MinOutage && (waited >= long || following(m.failures, g.from-MinOutage) < g.to) {
			m.gaps[i].isOutage = true
			m.outages = append(m.outages, m.gaps[i])
		}
	}
}

// overlapping returns those of some sorted gaps that overlap or touch a period.
func overlapping(gaps []gap, period interval) []gap {
	gaps = gaps[sort.Search(len(gaps), func(i int) bool { return gaps[i].to >= period.from }):]
	return gaps[:sort.Search(len(gaps), func(i int) bool { return gaps[i].from > period.to })]
}

// longest returns the first of the longest gaps, which is zero if there are none.
func longest(gaps []gap) (g gap) {
	for _, other := range gaps {
		if other.length() > g.length() {
			g = other
		}
	}
	return g
}

// Members returns the nodes that were members at some time, in the order of their names.
func (s *Service) Members() []string { return slices.Sorted(maps.Keys(s.members)) }

// meterOf returns the meter of a member, or that of the cluster if the name is empty.
func (s *Service) meterOf(member string) *meter {
	if member == "" {
		return s.cluster
	}
	return s.members[member]
}

// Writes returns the sorted times at which a member acknowledged a write, or any member if the name is empty. The
// caller must not change them.
func (s *Service) Writes(member string) []time.Duration { return s.meterOf(member).writes }

// Tried reports whether clients tried to write to one of some members in a period.
func (s *Service) Tried(members []string, from, to time.Duration) bool {
	return slices.ContainsFunc(members, func(member string) bool {
		return len(overlapping(s.members[member].gaps, interval{from, to})) > 0
	})
}

// FirstLeader returns the node that led when the load began, or else the first to lead. It is empty if none is known.
func (s *Service) FirstLeader() (node string) {
	for _, leader := range s.leaders {
		if node == "" || leader.at <= s.load.from {
			node = leader.node
		}
	}
	return node
}

// anyMemberServes reports whether each member is meant to take every call. In some targets, only the leader or the
// owner of a key does.
func (s *Service) anyMemberServes() bool { return s.notes.Last == nil || !s.notes.Last.AnyMember }

// isWrite reports whether a call asks for a change.
func isWrite(notes *history.Notes, c history.Call) bool {
	var value []byte
	if asked := c.Asked(); asked.Literal() { // a number is no transaction, and its text would be allocated
		value = asked.Text()
	}
	return !notes.Lasts(c.F()) && !notes.OnlyReads(c.F(), value)
}

// needsQuorum reports whether a call is a write that only a leader with a quorum can complete. A leader renews a lease
// by itself, and the holder of a lock writes to a resource outside the cluster.
func needsQuorum(notes *history.Notes, c history.Call) bool {
	guarded := c.F() == "write" && byHolder(notes, c)
	return c.F() != "keepalive" && !guarded && isWrite(notes, c)
}

// byHolder reports whether a call was made by a process that competes for locks.
func byHolder(notes *history.Notes, c history.Call) bool {
	t := notes.Test
	return t != nil && slices.Contains(t.Companions, c.Node()) &&
		(slices.Contains(t.Operations, "acquire") || slices.Contains(t.Operations, "campaign"))
}
