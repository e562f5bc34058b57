package scheduler

import (
	"math/rand/v2"
	"slices"

	"github.com/sunder-dev/sunder/harness/capability"
	"github.com/sunder-dev/sunder/harness/fault"
)

// search devotes a whole run either to overlaps or to the other scenarios. An overlap takes seconds, so a run that
// alternated would finish few.
type search struct {
	Catalogue
	// One of ordinary and overlaps is set by the first call.
	ordinary fault.Director
	overlaps *overlaps
	playing  *play
}

func (s *search) Next(r *rand.Rand, v fault.View) fault.Move {
	if s.ordinary == nil && s.overlaps == nil {
		if r.IntN(2) == 0 && slices.Contains(v.Can, capability.Leader) && (len(v.Nodes) >= minNodes || alone(v)) && !v.Adapt {
			s.overlaps = newOverlaps(s.withExplicit(), v)
		}
		if s.overlaps == nil {
			s.ordinary = &adaptive{Catalogue: s.Catalogue, inner: &watch{swarm: newSwarm(s.Catalogue), search: true}}
		}
	}
	if s.ordinary != nil {
		return s.ordinary.Next(r, v)
	}
	for {
		if s.playing == nil {
			s.playing = newPlay(s.withExplicit(), r, s.overlaps.scenario)
		}
		if m, over := s.playing.next(r, v); !over {
			return m
		}
		s.playing = nil
	}
}
