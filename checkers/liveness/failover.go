package liveness

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/sunder-dev/sunder/checkers/internal/prose"
	"github.com/sunder-dev/sunder/harness/history"
)

// Failover is what one kind of fault cost a cluster.
type Failover struct {
	// Fault is a family of faults, such as "kill", or empty for all faults together. Faults counts the confirmed ones.
	Fault  string `json:"fault,omitempty"`
	Faults int    `json:"faults"`
	// NewLeader is the failover time. It covers each [FailoverSample] that is not a handover.
	NewLeader Distribution `json:"new_leader"`
	// Unfinished counts the samples that are lower bounds. If the leader returned, a sample counts only if it exceeds
	// the median of the elections: a short fault says nothing, but leaving out a long one would hide a slow failover.
	Unfinished int `json:"unfinished,omitempty"`
	// Handovers counts the leaders that named a successor as they shut down.
	Handovers int `json:"handovers,omitempty"`
	// Downtime is the longest time without a successful write, for each fault. It may extend beyond the fault.
	Downtime Distribution `json:"downtime"`
}

// Failovers returns the failover of all faults together, followed by that of each family. It is nil without faults.
// External faults are not recorded, so their downtime is the longest of the whole load.
func (s *Service) Failovers() []Failover { return s.failovers(s.cluster.gaps) }

// failovers is [Service.Failovers] with the downtime of the given gaps.
func (s *Service) failovers(gaps []gap) (all []Failover) {
	if s.notes.Test == nil {
		return nil
	}
	faults, downtimes := map[string]int{}, map[string][]interval{}
	measured := len(s.cluster.writes) > 0
	if s.notes.Test.ExternalFaults && len(s.notes.Faults) == 0 && measured {
		faults[""] = 0
		downtimes[""] = []interval{longest(gaps).interval}
	}
	// Only confirmed faults divide the time, or the part of another one would not be counted.
	for i, f := range s.faults {
		for _, name := range []string{"", familyOf(f)} {
			faults[name]++
			if measured {
				downtimes[name] = append(downtimes[name], downtime(gaps, f, s.faults[i+1:]))
			}
		}
	}
	// No limit on the total may hold beside a longer outage, so one that precedes all faults counts with the first.
	if measured && len(s.faults) > 0 {
		for _, g := range overlapping(gaps, interval{s.cluster.writes[0] + 1, s.faults[0].Began}) {
			if g.isOutage && g.length() > downtimes[""][0].length() {
				downtimes[""][0] = g.interval
			}
		}
	}
	samples := s.FailoverSamples()
	for _, name := range slices.Sorted(maps.Keys(faults)) {
		elected, bounds, handovers := countedSamples(samples, name)
		all = append(all, Failover{
			Fault: name, Faults: faults[name], NewLeader: withPercentiles(slices.Concat(elected, bounds)),
			Unfinished: len(bounds), Handovers: handovers, Downtime: withPercentiles(downtimes[name]),
		})
	}
	return all
}

func familyOf(f history.Fault) string {
	family, _, _ := strings.Cut(f.F, ":")
	return family
}

// downtime returns the longest gap that overlaps a fault, or that lies between its heal and the next fault: a node that
// returns can depose the leader. The gap that contains the start of the next fault belongs to that.
func downtime(gaps []gap, f history.Fault, later []history.Fault) interval {
	next := history.Never
	if len(later) > 0 {
		next = later[0].Began
	}
	gaps = overlapping(gaps, interval{f.Began, max(f.Healed, next)})
	if n := len(gaps); n > 0 && gaps[n-1].from > f.Healed && gaps[n-1].to >= next {
		gaps = gaps[:n-1]
	}
	return longest(gaps).interval
}

// countedSamples returns the failover times of one family or of all, and the lower bounds that count.
func countedSamples(samples []FailoverSample, family string) (elected, bounds []interval, handovers int) {
	by := map[FailoverEnd][]interval{}
	for _, s := range samples {
		if family == "" || s.Fault == family {
			by[s.Outcome] = append(by[s.Outcome], interval{s.From, s.From + s.Elapsed})
		}
	}
	median := withPercentiles(by[Elected]).Median
	slow := slices.DeleteFunc(by[Returned], func(i interval) bool { return i.to-i.from <= median })
	return by[Elected], append(slow, by[Leaderless]...), len(by[HandedOver])
}

// withPercentiles is like [summarize], with percentiles, and with the mean of the middle two as the median of an even
// number of periods.
func withPercentiles(periods []interval) Distribution {
	s := summarize(periods) // sorts them
	if s.N == 0 {
		return s
	}
	percentile := func(p int) time.Duration { // by nearest rank
		period := periods[(p*s.N+99)/100-1]
		return period.to - period.from
	}
	s.Median, s.P90, s.P99 = percentile(50)+(s.Median-percentile(50))/2, percentile(90), percentile(99)
	return s
}

// TimingCaveat says why the failover times of a run are not those of a deployment, or returns "".
func TimingCaveat(t history.Test) string {
	var with []string
	if t.Speed > 1 {
		with = append(with, fmt.Sprintf("clocks %d times as fast", t.Speed))
	}
	if t.Has(history.ShortTimeouts) || slices.Contains(t.Randomized, "target-flag") {
		with = append(with, "sunder's own timeouts")
	}
	return prose.IfSet("with %s", prose.List(with))
}

// leaderChange says that a node began to lead.
type leaderChange struct {
	at   time.Duration
	node string
}

// leadersOf returns the successive leaders. It uses claims, and statuses for the elections that have none: those of
// targets without terms, and the one before a run that attached to a cluster.
func leadersOf(notes *history.Notes) (leaders []leaderChange) {
	highest := uint64(0)
	for _, c := range notes.Claims {
		if c.What.Term > highest {
			leaders, highest = append(leaders, leaderChange{c.At, c.Node}), c.What.Term
		}
	}
	var reported []leaderChange
	led := map[string]bool{} // by node: whether its last status said so
	for _, s := range notes.Statuses {
		if len(leaders) > 0 && s.At >= leaders[0].at {
			break
		}
		leads := s.What.Role == "leader"
		if leads && (!led[s.Node] || s.What.Term > highest && reported[len(reported)-1].node != s.Node) {
			reported, highest = append(reported, leaderChange{s.At, s.Node}), max(highest, s.What.Term)
		}
		led[s.Node] = leads
	}
	return append(reported, leaders...)
}
