package workloads

import (
	"fmt"
	"math/rand/v2"
)

// slots are the keys in use at a time. Each slot replaces its key after a random number of calls, so that keys do not
// change in step with anything else.
type slots struct {
	prefix string
	// A slot gets 1/every of the run's calls, and keeps a key for life of them on average.
	every, life int
	// lives[slot] lists the lifetimes of the slot's successive keys, in calls. The list repeats.
	lives [][]int
}

const livesPerSlot = 64

func newSlots(prefix string, n, every, life int, seed uint64) slots {
	s := slots{prefix: prefix, every: every, life: life}
	for slot := range n {
		jitter := rand.New(rand.NewPCG(seed, uint64(slot)))
		lives := make([]int, livesPerSlot)
		for i := range lives { // 75 % to 125 % of the mean
			lives[i] = max(1, life*3/4+jitter.IntN(life/2+1))
		}
		s.lives = append(s.lives, lives)
	}
	return s
}

// key returns a slot's key after the given number of calls by all workers.
func (s slots) key(slot, calls int) string { return s.name(slot, s.generation(slot, calls)) }

func (s slots) name(slot, generation int) string {
	return fmt.Sprintf("%s%d.%d", s.prefix, slot, generation)
}

// generation counts the keys that a slot has retired.
func (s slots) generation(slot, calls int) int {
	// The slot's share of the calls, shifted so that no two slots change keys together.
	share := calls/s.every + slot*s.life/len(s.lives)
	lives := s.lives[slot]
	all := 0
	for _, n := range lives {
		all += n
	}
	generation := share / all * len(lives)
	share %= all
	for _, n := range lives {
		if share < n {
			break
		}
		share -= n
		generation++
	}
	return generation
}

// lastKeys returns the current keys after the given number of calls, and retired ones up to a total of most.
func (s slots) lastKeys(calls, most int) (keys []string) {
	for slot := range s.lives {
		for _, g := range finalSample(s.generation(slot, calls), max(1, most/len(s.lives))) {
			keys = append(keys, s.name(slot, g))
		}
	}
	return keys
}
