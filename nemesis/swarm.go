package nemesis

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"time"

	"github.com/sunder-dev/sunder/harness"
)

// Specs of lanes that decide for themselves.
const (
	// swarmSpec names a lane that changes its behaviour at random every few seconds: which families take part, how
	// many faults there are at a time, how long they last, and how slow all links are (swarm testing: Groce and
	// others, ISSTA 2012). Times depend on the election timeout. Unlike watchSpec, it does not wait for events.
	swarmSpec = "swarm"
	// watchSpec takes turns between that and scenarios, whose faults wait for events and are aimed at roles.
	watchSpec = "watch"
)

// swarm is a director. What it has drawn is its own; a run has one.
type swarm struct {
	families Families

	episode episode
	ends    map[int]time.Duration // of standing faults, by id
	starved map[int]string        // of those that are healed when the node which they cut off needs a snapshot
	next    time.Duration         // when the next fault may begin
	pending []*harness.Fault      // the rest of a partition that comes in two parts
	known   map[int]bool          // ids that were seen in force

	led     time.Duration // since when the same leader leads
	quiet   time.Duration // since when there has been no fault
	calm    time.Duration // since when there has been neither a fault nor another leader
	patient bool          // the next fault waits until somebody leads
	last    string        // who led last
	lose    bool          // the next fault may leave no quorum
}

func (all Families) newSwarm() *swarm {
	return &swarm{families: all, ends: map[int]time.Duration{}, starved: map[int]string{}, known: map[int]bool{}}
}

// betweenEpisodes reports whether an episode has ended, and no node is still being cut off until it needs a snapshot.
func (s *swarm) betweenEpisodes(v harness.View) bool {
	return s.episode.until > 0 && v.Elapsed >= s.episode.until && len(s.starved) == 0
}

// Next implements [harness.Director].
func (s *swarm) Next(r *rand.Rand, v harness.View) (m harness.Move) {
	if slices.Contains(v.Can, harness.Leader) && (len(v.Leaders) == 0 || v.Leaders[0] != s.last) {
		s.led, s.calm = v.Elapsed, v.Elapsed
	}
	if len(v.Standing) > 0 {
		s.quiet, s.calm = v.Elapsed, v.Elapsed
	}
	if len(v.Leaders) > 0 {
		s.last = v.Leaders[0]
	}
	s.endStarving(v)
	s.planEnds(r, v)
	leaving, standing := 0, 0
	for _, f := range v.Standing {
		switch over := !f.Changing && s.ends[f.ID] <= v.Elapsed; {
		case f.Fault.Aim == everyLink:
			if over {
				m.Heal = append(m.Heal, f.ID)
			}
		case over:
			m.Heal = append(m.Heal, f.ID)
			leaving++
		default:
			standing++
		}
	}
	if v.Elapsed >= s.episode.until {
		s.episode = s.drawEpisode(r, v)
		s.pending = nil
		if slow := slowAll(v, s.episode.slow); slow != nil && noticeable(v, slow) && !inTheWay(v, slow) {
			m.Start = slow
			return s.nextLook(v, m)
		}
	}
	room := standing < s.episode.most && (v.Elapsed >= s.due(v) || len(s.pending) > 0)
	swap := leaving > 0 && standing+leaving <= s.episode.most &&
		(len(s.pending) > 0 || r.Float64() < s.episode.swap && (!s.patient || v.Elapsed >= s.due(v)))
	tried := room || swap
	if tried {
		m.Start = s.pick(r, v, m.Heal) // before the old ones are healed
	}
	switch {
	case m.Start != nil:
		s.next, s.lose = v.Elapsed+exponential(r, s.episode.rest), r.Float64() < quorumLost
		s.patient = electionOf(v) >= slowElection && r.IntN(2) == 0
	case tried: // the view may be another one a little later
		s.next = v.Elapsed + electionOf(v)/4
	}
	return s.nextLook(v, m)
}

// due returns when the next fault may begin. A fault shows little in a cluster that does nothing. Where elections are
// slow, every other fault therefore waits until somebody has led for a while. In an episode of single faults, each
// fault waits until the cluster has been calm for the length of a rest. Both waits are limited, in case there is no
// leader for long.
func (s *swarm) due(v harness.View) time.Duration {
	unit := electionOf(v)
	switch {
	case s.episode.single:
		return max(s.next, min(s.calm, s.quiet+4*unit)+s.episode.rest)
	case s.patient:
		return max(s.next, min(s.led+unit/2, s.next+4*unit))
	}
	return s.next
}

// endStarving ends the faults that cut off a node until it needs a snapshot. It needs one as soon as it lacks more
// log entries than the others keep.
func (s *swarm) endStarving(v harness.View) {
	for id, node := range s.starved {
		if behind(v, node) > v.LogKept || v.Elapsed >= s.ends[id] {
			delete(s.starved, id)
			s.ends[id] = min(s.ends[id], v.Elapsed)
		}
	}
}

// behind returns how many entries of the log a node has not applied that another one has; 0 if it does not say.
func behind(v harness.View, node string) uint64 {
	own, ok := v.Statuses[node]
	if !ok {
		return 0
	}
	most := own.Applied
	for _, s := range v.Statuses {
		most = max(most, s.Applied)
	}
	return most - own.Applied
}

// cutOff returns the follower that a fault isolates; empty if it isolates none, several, or a leader.
func cutOff(v harness.View, f *harness.Fault) string {
	if f.Family != "partition" || len(f.Nodes) != 1 || slices.Contains(v.Leaders, f.Nodes[0]) || len(f.Deeds) != 1 ||
		len(f.Deeds[0].Links) != 2*(len(v.Nodes)-1) {
		return ""
	}
	return f.Nodes[0]
}

// mostStarved is how long a node is cut off at the most until it needs a snapshot.
const mostStarved = 8 * time.Second

// planEnds decides how long the faults last that have begun since.
func (s *swarm) planEnds(r *rand.Rand, v harness.View) {
	for _, f := range v.Standing {
		if f.Changing || s.known[f.ID] {
			continue
		}
		s.known[f.ID] = true
		if f.Fault.Aim == everyLink {
			s.ends[f.ID] = s.episode.until
			continue
		}
		hold := max(exponential(r, s.episode.holds[f.Fault.Family]), leastHold)
		switch {
		case f.Fault.Aim == holder: // for less than it keeps what it holds, or longer
			hold = max(time.Duration(logUniform(r, 0.3, 2.5)*float64(v.Lease)), leastHold)
		case s.asksOnly(&f.Fault):
			hold = leastHold
		case r.Float64() < s.episode.brief:
			hold = leastHold
		case v.LogKept > 0 && cutOff(v, &f.Fault) != "" && r.Float64() < s.episode.starve:
			s.starved[f.ID] = cutOff(v, &f.Fault)
			hold = mostStarved
		}
		if !s.quorate(v, &f.Fault) {
			hold = min(hold, 4*electionOf(v))
		}
		s.ends[f.ID] = f.Since + hold
	}
}

// nextLook decides when to look again: when something ends or may begin.
func (s *swarm) nextLook(v harness.View, m harness.Move) harness.Move {
	until := min(s.episode.until, v.Elapsed+2*time.Second)
	end, standing := until, 0 // of the first fault to end
	for _, f := range v.Standing {
		switch over, ok := s.ends[f.ID]; {
		case f.Fault.Aim == everyLink || slices.Contains(m.Heal, f.ID):
		case f.Changing: // the run asks again when it is in force, or gone
			standing++
		case ok:
			end = min(end, over)
			standing++
		}
	}
	until = min(until, end)
	if m.Start != nil && m.Start.Aim != everyLink {
		standing++
	}
	if standing < s.episode.most {
		until = min(until, max(s.due(v), v.Elapsed+shortest))
	}
	m.Wait = max(until-v.Elapsed, shortest)
	if len(s.starved) > 0 {
		m.Wait = min(m.Wait, lookAgain)
	}
	return m
}

// lookAgain is how soon a director looks again at something that it waits for.
const lookAgain = 300 * time.Millisecond

// shortest is how soon a swarm looks again.
const shortest = 5 * time.Millisecond

// Directors are the specs of lanes that decide for themselves, and what each does.
func Directors() map[string]string {
	return map[string]string{
		swarmSpec: "every few seconds, randomizes the kinds of faults, their number, duration and nodes",
		watchSpec: "alternates between swarm and scenarios that time faults to elections and writes; the default",
	}
}

// director returns how a lane that decides for itself is made; nil if the spec is of another lane.
func (all Families) director(spec string) (func() harness.Director, error) {
	switch spec {
	case swarmSpec:
		return func() harness.Director { return all.newSwarm() }, nil
	case watchSpec:
		return func() harness.Director { return &watch{swarm: all.newSwarm()} }, nil
	}
	if name, shape, _ := strings.Cut(spec, ":"); name == watchSpec || name == swarmSpec {
		return nil, fmt.Errorf("%s has no shape %q", name, shape)
	}
	return nil, nil
}
