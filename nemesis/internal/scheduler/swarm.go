package scheduler

import (
	"math/rand/v2"
	"slices"
	"time"

	"github.com/sunder-dev/sunder/harness/capability"
	"github.com/sunder-dev/sunder/harness/fault"
	"github.com/sunder-dev/sunder/nemesis/internal/random"
	"github.com/sunder-dev/sunder/nemesis/internal/selector"
)

// quorumLost is the probability that the next fault is allowed to destroy the quorum.
const quorumLost = 0.15

// A swarm is the random scheduler. Every few seconds it randomizes which families are enabled, how many faults overlap,
// how long they last, and the background delay (swarm testing: Groce et al., ISSTA 2012). Times scale with the election
// timeout. Unlike a scenario, it never waits for events.
type swarm struct {
	Catalogue

	episode episode
	ends    map[int]time.Duration // when to heal each active fault, by ID
	starved map[int]string        // by fault ID, the node that stays isolated until it needs a snapshot
	next    time.Duration         // the earliest start of the next fault
	pending []*fault.Fault        // the second part of a split partition
	planned map[int]bool          // the IDs of the faults whose end is planned

	leaderSince   time.Duration // when the current leader took over
	lastFault     time.Duration // when a fault was last active
	calmSince     time.Duration // the later of leaderSince and lastFault
	needsLeader   bool          // the next fault waits for a leader
	last          string        // the most recent leader
	mayLoseQuorum bool          // the next fault may destroy the quorum
}

func newSwarm(c Catalogue) *swarm {
	return &swarm{Catalogue: c, ends: map[int]time.Duration{}, starved: map[int]string{}, planned: map[int]bool{}}
}

// betweenEpisodes reports whether the episode has ended and no node is still isolated to force a snapshot.
func (s *swarm) betweenEpisodes(v fault.View) bool {
	return s.episode.until > 0 && v.Elapsed >= s.episode.until && len(s.starved) == 0
}

func (s *swarm) Next(r *rand.Rand, v fault.View) (m fault.Move) {
	if slices.Contains(v.Can, capability.Leader) && (len(v.Leaders) == 0 || v.Leaders[0] != s.last) {
		s.leaderSince, s.calmSince = v.Elapsed, v.Elapsed
	}
	if len(v.Active) > 0 {
		s.lastFault, s.calmSince = v.Elapsed, v.Elapsed
	}
	if len(v.Leaders) > 0 {
		s.last = v.Leaders[0]
	}
	s.endStarving(v)
	s.planEnds(r, v)
	leaving, active := 0, 0
	for _, f := range v.Active {
		switch over := !f.Changing && s.ends[f.ID] <= v.Elapsed; {
		case f.Fault.Selector == everyLink:
			if over {
				m.Heal = append(m.Heal, f.ID)
			}
		case over:
			m.Heal = append(m.Heal, f.ID)
			leaving++
		default:
			active++
		}
	}
	if v.Elapsed >= s.episode.until {
		s.episode = s.newEpisode(r, v)
		s.pending = nil
		if slow := slowAll(v, s.episode.slow); slow != nil && s.observable(v, slow) && !s.races(v, slow) {
			m.Start = slow
			return s.nextLook(v, m)
		}
	}
	room := active < s.episode.maxFaults && (v.Elapsed >= s.due(v) || len(s.pending) > 0)
	swap := leaving > 0 && active+leaving <= s.episode.maxFaults &&
		(len(s.pending) > 0 || r.Float64() < s.episode.swap && (!s.needsLeader || v.Elapsed >= s.due(v)))
	tried := room || swap
	if tried {
		m.Start = s.pick(r, v, m.Heal) // it starts before the old faults are healed
	}
	switch {
	case m.Start != nil:
		s.next, s.mayLoseQuorum = v.Elapsed+exponential(r, s.episode.rest), r.Float64() < quorumLost
		s.needsLeader = recoversSlowly(v) && r.IntN(2) == 0
	case tried: // a later view may allow a fault
		s.next = v.Elapsed + electionTimeout(v)/4
	}
	return s.nextLook(v, m)
}

// due returns when the next fault may start. A fault reveals little in an idle cluster, so with slow elections half of
// the faults wait for a stable leader. In a sparse episode, each fault waits until the cluster has been calm for a full
// rest. Both waits are bounded, in case no leader emerges.
func (s *swarm) due(v fault.View) time.Duration {
	unit := electionTimeout(v)
	switch {
	case s.episode.single:
		return max(s.next, min(s.calmSince, s.lastFault+4*unit)+s.episode.rest)
	case s.needsLeader:
		return max(s.next, min(s.leaderSince+unit/2, s.next+4*unit))
	}
	return s.next
}

// endStarving ends each isolation whose node now needs a snapshot, because it lacks more log entries than the others
// keep.
func (s *swarm) endStarving(v fault.View) {
	for id, node := range s.starved {
		if behind(v, node) > v.LogKept || v.Elapsed >= s.ends[id] {
			delete(s.starved, id)
			s.ends[id] = min(s.ends[id], v.Elapsed)
		}
	}
}

// behind returns how many applied entries a node lags behind the most advanced one, or 0 if its status is unknown.
func behind(v fault.View, node string) uint64 {
	own, ok := v.Statuses[node]
	if !ok {
		return 0
	}
	highest := own.Applied
	for _, s := range v.Statuses {
		highest = max(highest, s.Applied)
	}
	return highest - own.Applied
}

// cutOff returns the follower that a fault isolates, or "" if it does not isolate exactly one follower.
func (c Catalogue) cutOff(v fault.View, f *fault.Fault) string {
	if len(f.Nodes) != 1 || slices.Contains(v.Leaders, f.Nodes[0]) || len(f.Deeds) != 1 ||
		len(c.impact(f.Deeds[0]).Cut) != 2*(len(selector.Servers(v))-1) {
		return ""
	}
	return f.Nodes[0]
}

// maxStarved limits how long a node is isolated to force a snapshot.
const maxStarved = 8 * time.Second

// planEnds chooses the durations of the faults that have become active since the last call.
func (s *swarm) planEnds(r *rand.Rand, v fault.View) {
	for _, f := range v.Active {
		if f.Changing || s.planned[f.ID] {
			continue
		}
		s.planned[f.ID] = true
		if f.Fault.Selector == everyLink {
			s.ends[f.ID] = s.episode.until
			continue
		}
		hold := max(exponential(r, s.episode.holds[f.Fault.Family]), minHold)
		switch {
		case f.Fault.Selector == selector.Holder: // sometimes shorter than the lease, sometimes longer
			hold = max(time.Duration(random.LogUniform(r, 0.3, 2.5)*float64(v.Lease)), minHold)
		case s.onlyOperations(&f.Fault):
			hold = minHold
		case r.Float64() < s.episode.brief:
			hold = minHold
		case v.LogKept > 0 && s.cutOff(v, &f.Fault) != "" && r.Float64() < s.episode.starve:
			s.starved[f.ID] = s.cutOff(v, &f.Fault)
			hold = maxStarved
		}
		if !s.keepsQuorum(v, &f.Fault) {
			hold = min(hold, 4*electionTimeout(v))
		}
		s.ends[f.ID] = f.Since + hold
	}
}

// nextLook sets m.Wait to the time until a fault ends or the next one may start.
func (s *swarm) nextLook(v fault.View, m fault.Move) fault.Move {
	until := min(s.episode.until, v.Elapsed+2*time.Second)
	end, active := until, 0 // end is the earliest end of a fault
	for _, f := range v.Active {
		switch over, ok := s.ends[f.ID]; {
		case f.Fault.Selector == everyLink || slices.Contains(m.Heal, f.ID):
		case f.Changing: // the harness calls Next when it has taken effect
			active++
		case ok:
			end = min(end, over)
			active++
		}
	}
	until = min(until, end)
	if m.Start != nil && m.Start.Selector != everyLink {
		active++
	}
	if active < s.episode.maxFaults {
		until = min(until, max(s.due(v), v.Elapsed+minWait))
	}
	m.Wait = max(until-v.Elapsed, minWait)
	if len(s.starved) > 0 {
		m.Wait = min(m.Wait, pollInterval)
	}
	return m
}

// pollInterval is the interval at which a scheduler polls for a condition.
const pollInterval = 300 * time.Millisecond

// minWait is the minimum time between a swarm's decisions.
const minWait = 5 * time.Millisecond
