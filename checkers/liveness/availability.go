package liveness

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/sunder-dev/sunder/checkers/coordination"
	"github.com/sunder-dev/sunder/checkers/internal/prose"
	"github.com/sunder-dev/sunder/harness/history"
)

// Availability summarizes the outages of a run, as its clients saw them.
type Availability struct {
	// Longest is the cluster's longest outage under load or, without one, its longest time between two writes. From is
	// its start.
	Longest time.Duration `json:"longest_ns"`
	From    time.Duration `json:"longest_from_ns"`
	// Outage describes that time.
	Outage Outage `json:"outage,omitzero"`
	// Elections counts the elections under load.
	Elections int `json:"elections,omitempty"`
	// Members has the figures of each member that clients called. It is empty if only the leader, or only the owner of a
	// key, serves.
	Members []MemberAvailability `json:"members,omitempty"`
	// AfterFault is the time from a fault taking effect to the next acknowledged write. AfterHeal is the time from a heal
	// until every member served again. NewLeader is the time from a fault taking effect until a node claims a new term. It
	// counts only claims before the heal; see [Failover] for the failover time. All three omit periods that never ended,
	// and AfterHeal also those that lasted until the next fault.
	AfterFault Distribution `json:"after_fault"`
	AfterHeal  Distribution `json:"after_heal"`
	NewLeader  Distribution `json:"new_leader"`
}

// MemberAvailability summarizes the outages of one member.
type MemberAvailability struct {
	Node   string `json:"node"`   // the member's name
	Writes int    `json:"writes"` // the number of writes that it acknowledged under load
	// Total is the sum of its outages, and Longest its longest time without an acknowledged write.
	Total   time.Duration `json:"total_ns"`
	Longest Outage        `json:"longest"`
	// Alone is the longest part of an outage in which it ran and reached a majority, and the cluster served. It is
	// omitted if it is under a second.
	Alone Outage `json:"alone,omitzero"`
}

// Distribution is the count, median and maximum of some durations.
type Distribution struct {
	N      int           `json:"n"`         // the number of durations
	Median time.Duration `json:"median_ns"` // their median
	Most   time.Duration `json:"most_ns"`   // their maximum
	// MostFrom is when the longest of the periods began.
	MostFrom time.Duration `json:"most_from_ns,omitempty"`
	// P90 and P99 are percentiles. Only a [Failover] has them.
	P90 time.Duration `json:"p90_ns,omitempty"`
	P99 time.Duration `json:"p99_ns,omitempty"`
}

func summarize(periods []interval) Distribution {
	if len(periods) == 0 {
		return Distribution{}
	}
	slices.SortFunc(periods, func(a, b interval) int { return cmp.Compare(a.length(), b.length()) })
	median, longest := periods[len(periods)/2], periods[len(periods)-1]
	return Distribution{N: len(periods), Median: median.length(), Most: longest.length(), MostFrom: longest.from}
}

// Availability returns the summary of the service.
func (s *Service) Availability() Availability {
	a := Availability{Outage: s.describe("", s.cluster.worst())}
	a.Longest = a.Outage.Length
	a.From = a.Outage.From
	for _, leader := range s.leaders[min(1, len(s.leaders)):] {
		if s.load.from < leader.at && leader.at <= s.electionsEnd(gap{unfinished: true}) {
			a.Elections++
		}
	}
	for _, member := range s.Members() {
		if m := s.members[member]; s.anyMemberServes() && len(m.gaps) > 0 {
			a.Members = append(a.Members, s.availabilityOf(member))
		}
	}

	var afterFault, afterHeal, elected []interval
	elections := coordination.Elections(s.notes)
	for _, f := range s.faults {
		if served := following(s.cluster.writes, f.InForce); served != history.Never {
			afterFault = append(afterFault, interval{f.InForce, served})
		}
		if served, ok := s.ServedAgain(f, s.Members()...); ok {
			afterHeal = append(afterHeal, interval{f.Healed, served})
		}
		i, _ := slices.BinarySearchFunc(elections, f.InForce,
			func(e history.Observed[history.Claim], t time.Duration) int { return cmp.Or(cmp.Compare(e.At, t), -1) })
		if i < len(elections) && elections[i].At < f.Healing {
			elected = append(elected, interval{f.InForce, elections[i].At})
		}
	}
	a.AfterFault = summarize(afterFault)
	a.AfterHeal = summarize(afterHeal)
	a.NewLeader = summarize(elected)
	return a
}

func (s *Service) availabilityOf(member string) MemberAvailability {
	m := s.members[member]
	a := MemberAvailability{
		Node: member, Writes: len(m.writes), Total: length(periodsOf(m.outages), s.load),
		Longest: s.describe(member, m.worst()),
	}
	if alone := longest(s.alone(member)); alone.to-alone.tried >= maxSilence {
		a.Alone = s.describe(member, alone)
	}
	return a
}

// alone returns the parts of a member's outages in which it ran and reached a majority, and the cluster served.
func (s *Service) alone(member string) (parts []gap) {
	m := s.members[member]
	explained := periodsWith(s.notes, s.load, func(t history.Impact, at time.Duration) bool {
		return s.cannotServe(member, t, at)
	})
	for _, exit := range s.notes.Exits {
		if exit.Node == member {
			explained = append(explained, interval{exit.At, following(m.writes, exit.At)})
		}
	}
	// A short outage of the cluster does not divide a long one of the member.
	shared := slices.DeleteFunc(periodsOf(s.cluster.outages), func(i interval) bool { return i.length() < maxSilence })
	explained = merged(append(explained, shared...))

	for _, g := range m.outages {
		for _, part := range without(g.interval, explained) {
			parts = append(parts, gap{
				interval: part, tried: min(max(g.tried, part.from), part.to), unfinished: g.unfinished && part.to == g.to,
				isOutage: true,
			})
		}
	}
	return parts
}

// cannotServe reports whether faults keep a node from running as a member, or from a majority or the clients.
func (s *Service) cannotServe(member string, t history.Impact, at time.Duration) bool {
	out := slices.Contains(t.Down, member) || slices.Contains(t.Stranded, member)
	return out || !slices.Contains(s.notes.MembersAt(at), member) || t.CutOff(member, votersAt(s.notes, at))
}

// lostIn returns how much of some periods the clients lost to outages, and a sentence about the longest of them. An
// outage of a single member costs only its share of the clients.
func (s *Service) lostIn(periods []interval) (lost time.Duration, why string) {
	var worst time.Duration
	weigh := func(member string, gaps []gap, share int) {
		for _, g := range gaps {
			cost := length(periods, g.interval) / time.Duration(share)
			lost += cost
			if cost > worst {
				o := s.describe(member, g)
				worst = cost
				why = fmt.Sprintf("%s acknowledged no write for %s from %s on, %s",
					prose.Quote(cmp.Or(member, "the cluster")), o.Duration(), prose.Seconds(o.From), o.Cause())
			}
		}
	}
	weigh("", s.cluster.outages, 1)
	for _, member := range s.Members() {
		if s.anyMemberServes() {
			weigh(member, s.alone(member), len(s.members))
		}
	}
	return lost, why
}
