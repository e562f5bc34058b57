package liveness

import (
	"cmp"
	"fmt"
	"slices"
	"sort"
	"time"

	"github.com/sunder-dev/sunder/checkers/internal/prose"
	"github.com/sunder-dev/sunder/harness/history"
)

// Outage is a time in which clients tried to write to a cluster or a member, and no write succeeded.
type Outage struct {
	From   time.Duration `json:"from_ns"`   // when it began
	Length time.Duration `json:"length_ns"` // how long it lasted
	// Unfinished says that the load ended first, so that the length is a lower bound.
	Unfinished bool `json:"unfinished,omitempty"`
	// Reads counts the reads and lease renewals that succeeded in that time.
	Reads int `json:"reads,omitempty"`
	// Fault is the last fault that began before it and was still active, or else the one that had just been healed. Nodes
	// are the nodes that this fault hit. Both are empty if there was no such fault.
	Fault string   `json:"fault,omitempty"`
	Nodes []string `json:"nodes,omitempty"`
	// AfterHeal says that the fault had been healed when the outage began.
	AfterHeal bool `json:"after_heal,omitempty"`
	// OtherFaults counts the other faults that were active during it.
	OtherFaults int `json:"other_faults,omitempty"`
	// Leader led before it, and Successor won the last election in it. Successor is empty if there was none.
	Leader    string `json:"leader,omitempty"`
	Successor string `json:"successor,omitempty"`
}

// MinOutage is the shortest outage. Without a failed call, it is a second, or the election timeout if that is less.
const MinOutage = 100 * time.Millisecond

// To returns the end of the outage.
func (o Outage) To() time.Duration { return o.From + o.Length }

// Duration returns the length for people, as in "8.3s" or "at least 250ms".
func (o Outage) Duration() string {
	precision := time.Millisecond
	if o.Length >= time.Second {
		precision = 10 * time.Millisecond
	}
	if o.Unfinished {
		return "at least " + o.Length.Round(precision).String()
	}
	return o.Length.Round(precision).String()
}

// Cause returns the fault for people, as in "during kill of n1" or "after the heal of partition:isolate of n2".
func (o Outage) Cause() string {
	if o.Fault == "" {
		return "with no recorded fault"
	}
	text := "during "
	if o.AfterHeal {
		text = "after the heal of "
	}
	text += prose.Quote(o.Fault) + prose.IfSet(" of %s", quotedList(o.Nodes))
	if o.OtherFaults > 0 {
		text += ", beside " + prose.Count(o.OtherFaults, "other fault")
	}
	return text
}

// Leadership says for people whether the leader survived the outage. It is empty if no leader is known.
func (o Outage) Leadership() string {
	leader, successor := prose.Quote(o.Leader), prose.Quote(o.Successor)
	switch {
	case o.Leader == "":
		return ""
	case o.Successor == o.Leader:
		return leader + " lost the leadership and won it again"
	case o.Successor != "":
		return fmt.Sprintf("the leader changed from %s to %s", leader, successor)
	case o.Unfinished:
		return "no successor of the leader " + leader + " was elected in that time"
	}
	return leader + " stayed the leader"
}

// Outages returns the n longest outages of a member, or of the cluster if the name is empty. A member that is not meant
// to take every call has none.
func (s *Service) Outages(member string, n int) (all []Outage) {
	if member != "" && !s.anyMemberServes() {
		return nil
	}
	gaps := slices.Clone(s.meterOf(member).outages)
	slices.SortStableFunc(gaps, func(a, b gap) int { return cmp.Compare(b.length(), a.length()) })
	for _, g := range gaps[:min(n, len(gaps))] {
		all = append(all, s.describe(member, g))
	}
	return all
}

// periodsOf returns the intervals of some gaps.
func periodsOf(gaps []gap) (periods []interval) {
	for _, g := range gaps {
		periods = append(periods, g.interval)
	}
	return periods
}

// worst returns the longest outage or, without one, the longest gap.
func (m *meter) worst() gap {
	if len(m.outages) > 0 {
		return longest(m.outages)
	}
	return longest(m.gaps)
}

// describe adds to a gap of a member, or of the cluster, what happened around it.
func (s *Service) describe(member string, g gap) Outage {
	o := Outage{From: g.from, Length: g.length(), Unfinished: g.unfinished}
	if !g.isOutage {
		return o
	}
	// The reads in flight as the outage begins or ends say nothing about it.
	reads := s.meterOf(member).reads
	firstRead, _ := slices.BinarySearch(reads, g.tried+MinOutage)
	endOfReads, _ := slices.BinarySearch(reads, g.to-MinOutage)
	o.Reads = max(0, endOfReads-firstRead)

	if f, ok := s.causeOf(g, member); ok {
		o.Fault = f.F
		o.Nodes = s.hitBy(f)
		o.AfterHeal = f.Healed < g.tried+MinOutage && f.Began < g.from
		for _, other := range s.begunBy(g.to) {
			if other.ID != f.ID && other.Healed > g.tried {
				o.OtherFaults++
			}
		}
	}

	// A leader that was elected just after the last write has acknowledged it.
	before := sort.Search(len(s.leaders), func(i int) bool { return s.leaders[i].at > g.from+claimLag })
	end := s.electionsEnd(g)
	after := sort.Search(len(s.leaders), func(i int) bool { return s.leaders[i].at > end })
	if before > 0 && s.leaders[before-1].at > g.from && g.length() < 2*claimLag {
		before--
	}
	if before > 0 {
		o.Leader = s.leaders[before-1].node
	}
	if after > before {
		o.Successor = s.leaders[after-1].node
	}
	return o
}

// electionsEnd returns until when an election belongs to a gap. One that outlasts the load ends with the recovery:
// later on, the harness lets each member lead in turn.
func (s *Service) electionsEnd(g gap) time.Duration {
	end := s.h.End()
	if final, ok := s.notes.Phase(history.PhaseFinal); ok {
		end = final.From
	}
	if g.unfinished {
		return end
	}
	return min(g.to+claimLag, end)
}

// begunBy returns the confirmed faults that had begun at a time.
func (s *Service) begunBy(at time.Duration) []history.Fault {
	return s.faults[:sort.Search(len(s.faults), func(i int) bool { return s.faults[i].Began > at })]
}

// causeOf returns the fault to which a gap belongs. That is the last one to begin among those that were active at its
// start, unless an earlier one hit the given member. Without an active fault, it is one whose heal had not settled.
func (s *Service) causeOf(g gap, member string) (cause history.Fault, ok bool) {
	start := min(g.tried+MinOutage, g.to) // a call that hangs may have begun just before the fault
	var active []history.Fault
	for _, f := range s.begunBy(start) {
		if f.Healed >= start || f.Began >= g.from {
			active = append(active, f)
		} else if !ok || f.Healed > cause.Healed {
			cause, ok = f, true
		}
	}
	for _, f := range slices.Backward(active) {
		if slices.Contains(s.hitBy(f), member) {
			return f, true
		}
	}
	if len(active) > 0 {
		return active[len(active)-1], true
	}
	if !ok || g.from > s.Settled(cause) {
		return history.Fault{}, false
	}
	return cause, true
}

// ServedAgain returns when some members had ended the outages that lasted beyond the heal of a fault. That is the heal
// itself if there were none. An outage of a second or more also counts if it began while another member was still
// returning. If the next fault or the end of the load came first, ServedAgain returns that time and false.
func (s *Service) ServedAgain(f history.Fault, members ...string) (at time.Duration, ok bool) {
	end := s.load.to
	if later := s.faults[len(s.begunBy(f.Healed)):]; len(later) > 0 {
		end = min(end, later[0].Began)
	}
	returned := s.endOfOutages(interval{f.Healed, f.Healed}, s.Members())
	at = s.endOfOutages(interval{f.Healed, max(f.Healed, min(returned, end-maxSilence))}, members)
	return max(f.Healed, min(at, end)), at < end
}

// endOfOutages returns when the cluster and some members had ended the outages that lasted at the start of a period,
// and the long ones that began in it. That is the period's start if there were none.
func (s *Service) endOfOutages(period interval, members []string) time.Duration {
	meters := []*meter{s.cluster}
	for _, member := range members {
		if s.anyMemberServes() {
			meters = append(meters, s.members[member])
		}
	}
	end := period.from
	for _, m := range meters {
		for _, g := range overlapping(m.outages, period) {
			switch {
			case g.from > period.from && g.length() < maxSilence:
			case g.unfinished:
				end = max(end, s.load.to)
			default:
				end = max(end, g.to)
			}
		}
	}
	return end
}

// Settled returns until when the heal of a fault can cause an election. A member that returns can depose the leader as
// soon as it has reached the others again, which may take seconds, and the election then takes its own time.
func (s *Service) Settled(f history.Fault) time.Duration {
	if f.Healed == history.Never {
		return history.Never
	}
	return s.endOfOutages(interval{f.Healed, f.Healed}, s.Members()) + max(time.Second, 2*s.electionTimeout())
}

// electionTimeout returns the target's election timeout, or a typical one.
func (s *Service) electionTimeout() time.Duration {
	if t := s.notes.Test; t != nil && t.Timing != nil && t.Timing.Election > 0 {
		return t.Timing.Election
	}
	return time.Second
}

// hitBy returns the members that a fault hit. Those of a partition are the ones without a majority, or else the ends of
// its links.
func (s *Service) hitBy(f history.Fault) []string {
	t, members := f.Impact, s.notes.MembersAt(f.Began)
	hit := slices.Concat(t.Down, t.Stranded, t.Disk, t.Clock, t.Frozen, t.Version)
	for _, member := range members {
		if len(t.Cut) > 0 && t.CutOff(member, votersAt(s.notes, f.Began)) {
			hit = append(hit, member)
		}
	}
	if len(hit) == 0 {
		for _, link := range slices.Concat(t.Cut, t.Lossy, t.Slow, t.Garbled) {
			hit = append(hit, link.From, link.To)
		}
	}
	return slices.DeleteFunc(slices.Clone(members), func(member string) bool { return !slices.Contains(hit, member) })
}
