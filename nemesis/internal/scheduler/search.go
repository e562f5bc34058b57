package scheduler

import (
	"math/rand/v2"
	"slices"
	"time"

	"github.com/sunder-dev/sunder/harness/capability"
	"github.com/sunder-dev/sunder/harness/fault"
)

// search devotes a whole run either to overlaps or to the other scenarios. An overlap takes seconds, so a run that
// alternated would finish few.
type search struct {
	Catalogue
	chosen fault.Director // set by the first call
	// writes is the number of acknowledged writes, and quietSince the time since which there was neither one nor a fault.
	writes     uint64
	quietSince time.Duration
	faulty     bool // the last view had a fault
}

func (s *search) Next(r *rand.Rand, v fault.View) fault.Move {
	if s.chosen == nil {
		s.chosen = &adaptive{Catalogue: s.Catalogue, inner: s.choose(r, v)}
	}
	if s.stuck(v) {
		return fault.Move{Wait: time.Second, Until: []fault.Trigger{acknowledged}}
	}
	return s.chosen.Next(r, v)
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

func (o *overlapping) Next(r *rand.Rand, v fault.View) fault.Move {
	for {
		if o.playing == nil {
			o.playing = newPlay(o.Catalogue, r, o.overlaps.scenario)
			o.playing.leaderless = !slices.Contains(v.Can, capability.Leader) || v.Adapt && len(v.Leaders) == 0
		}
		if m, over := o.playing.next(r, v); !over {
			return m
		}
		o.playing = nil
	}
}
