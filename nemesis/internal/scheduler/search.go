package scheduler

import (
	"math/rand/v2"
	"slices"
	"time"

	"github.com/sunder-dev/sunder/harness/capability"
	"github.com/sunder-dev/sunder/harness/fault"
)

// search opens a run with the scenarios that put two leaders in office. It gives the rest to one of three things:
// mishaps under one leader, overlaps, or the other scenarios. Each of those takes seconds, so a run that alternated
// would finish few.
type search struct {
	Catalogue
	stage  stage
	chosen *adaptive // set by the first call
	// writes is the number of acknowledged writes, and quietSince the time since which there was neither one nor a fault.
	writes     uint64
	quietSince time.Duration
	faulty     bool // the last view had a fault
}

// A stage is a part of a run of a search.
type stage int

const (
	opening       stage = iota
	keepingLeader       // until the end, so that the final checks also find what that leader has left undone
	exploring
)

const (
	// openingShare is the share of a run that its opening takes.
	openingShare = 0.1
	// keptLeaderOneIn is how many runs there are for each that keeps its leader.
	keptLeaderOneIn = 3
)

func (s *search) Next(r *rand.Rand, v fault.View) fault.Move {
	if s.chosen == nil {
		s.chosen = &adaptive{Catalogue: s.Catalogue}
		s.open(r, v)
	}
	if s.stuck(v) {
		return fault.Move{Wait: time.Second, Until: []fault.Trigger{acknowledged}}
	}

	past := v.Elapsed.Seconds() / (v.Elapsed + v.Left).Seconds()
	if s.stage == opening && past >= openingShare && s.chosen.inner.betweenPlays() {
		s.endOpening(r, v)
	}
	return s.chosen.Next(r, v)
}

// open begins the run. Only a cluster that can be probed and can lose a member has an opening, or keeps its leader.
func (s *search) open(r *rand.Rand, v fault.View) {
	if v.MajorityServes && len(v.Nodes) >= minNodes && slices.Contains(v.Can, capability.Leader) && !v.Adapt {
		s.chosen.inner = only(s.Catalogue, r, v, rivalCandidates(s.Catalogue, v))
		return
	}
	s.stage = exploring
	s.chosen.inner = s.choose(r, v)
}

func (s *search) endOpening(r *rand.Rand, v fault.View) {
	if r.IntN(keptLeaderOneIn) == 0 {
		s.stage = keepingLeader
		s.chosen.inner = only(s.Catalogue, r, v, mishaps(s.withExplicit(), v))
		return
	}
	s.stage = exploring
	s.chosen.inner = s.choose(r, v)
}

// only returns a scheduler that plays nothing but some scenarios.
func only(c Catalogue, r *rand.Rand, v fault.View, scenarios []candidate) *watch {
	shuffle(r, v, scenarios)
	return &watch{swarm: newSwarm(c), search: true, onlyRare: true, candidates: scenarios}
}

// stuck reports whether a cluster without faults has stopped accepting writes. It is then left alone, if need be until
// the check of its recovery, because the next election or restart would cure most hangs and hide their bug.
func (s *search) stuck(v fault.View) bool {
	if s.faulty || len(v.Standing) > 0 || v.Events[acknowledged] != s.writes {
		s.writes, s.quietSince, s.faulty = v.Events[acknowledged], v.Elapsed, len(v.Standing) > 0
	}
	return s.writes > 0 && v.Elapsed-s.quietSince > patience/2*electionTimeout(v)
}

func (s *search) choose(r *rand.Rand, v fault.View) interruptible {
	if r.IntN(2) == 0 && (len(v.Nodes) >= minNodes || alone(v)) {
		if o := newOverlaps(s.withExplicit(), v); o != nil {
			return &overlapping{Catalogue: s.withExplicit(), overlaps: o}
		}
	}
	// The first runs of a search find most of what the common scenarios can. If the ledger has overlaps, those runs
	// are over.
	later := len(s.Families["freeze"].Tried) > 0
	return &watch{swarm: newSwarm(s.Catalogue), search: true, onlyRare: later && r.IntN(2) == 0}
}

// overlapping plays one overlap after another.
type overlapping struct {
	Catalogue
	overlaps *overlaps
	playing  *play
}

// The other runs of a search have the long faults.
func (*overlapping) busy() bool         { return true }
func (*overlapping) skip(time.Duration) {}

func (o *overlapping) betweenPlays() bool { return o.playing.isOver() }

func (o *overlapping) Next(r *rand.Rand, v fault.View) fault.Move {
	for {
		if o.playing == nil {
			o.playing = newPlay(o.Catalogue, r, o.overlaps.scenario)
			o.playing.leaderless = !slices.Contains(v.Can, capability.Leader) || v.Adapt && len(v.Leaders) == 0
			o.playing.brisk = true
		}
		if m, over := o.playing.next(r, v); !over {
			return m
		}
		o.playing = nil
	}
}
