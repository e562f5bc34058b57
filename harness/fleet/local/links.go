package local

import (
	"math/rand/v2"
	"sync"
	"time"

	"github.com/sunder-dev/sunder/harness/node"
)

// links has the impairments and the counters of all links.
type links struct {
	mu     sync.Mutex
	chance *rand.Rand
	state  map[node.Link]*linkState
	// changed is closed and replaced whenever an impairment changes.
	changed chan struct{}
}

type linkState struct {
	node.Impairment
	free time.Time // when a rate-limited link has sent its backlog
	node.Traffic
}

func newLinks() *links {
	return &links{chance: rand.New(rand.NewPCG(0, 0)), state: map[node.Link]*linkState{}, changed: make(chan struct{})}
}

// of returns the state of a link; the caller holds mu.
func (s *links) of(l node.Link) *linkState {
	state, ok := s.state[l]
	if !ok {
		state = &linkState{}
		s.state[l] = state
	}
	return state
}

// shape sets the impairment of a link, and reports whether that cut or healed it.
func (s *links) shape(l node.Link, i node.Impairment) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	state := s.of(l)
	before := state.Impairment
	if i.Rate == 0 {
		state.free = time.Time{}
	}
	state.Impairment = i
	if i != before {
		close(s.changed)
		s.changed = make(chan struct{})
	}
	return before.Drop != i.Drop
}

// pass counts n bytes on a link and reports whether they get through.
func (s *links) pass(l node.Link, n int) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	state := s.of(l)
	if state.Drop {
		state.Dropped += uint64(n)
		return false
	}
	state.Passed += uint64(n)
	return true
}

// cut reports whether a link loses everything.
func (s *links) cut(l node.Link) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.of(l).Drop
}

// now returns the impairment of a link, and a channel that is closed at the next change of any link.
func (s *links) now(l node.Link) (node.Impairment, <-chan struct{}) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.of(l).Impairment, s.changed
}

// queue adds n bytes to a link's backlog, and returns when they will have been sent. Without a rate limit, that is now.
func (s *links) queue(l node.Link, n int) time.Time {
	s.mu.Lock()
	defer s.mu.Unlock()
	state, now := s.of(l), time.Now()
	if state.Rate == 0 {
		return now
	}
	if state.free.Before(now) {
		state.free = now
	}
	state.free = state.free.Add(time.Duration(float64(n) / float64(state.Rate) * float64(time.Second)))
	if state.free.Sub(now) >= minQueued {
		state.Queued++
	}
	return state.free
}

// minQueued is the least wait that counts as queued.
const minQueued = time.Millisecond

// random returns a random number from 0 to 1.
func (s *links) random() float64 {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.chance.Float64()
}

func (s *links) traffic(links []node.Link) map[node.Link]node.Traffic {
	s.mu.Lock()
	defer s.mu.Unlock()
	seen := make(map[node.Link]node.Traffic, len(links))
	for _, l := range links {
		seen[l] = s.of(l).Traffic
	}
	return seen
}
