package workloads

import (
	"fmt"
	"math/rand/v2"
)

// slots are the keys that are in use at a time. Each slot retires its key for a new one after a number of calls that
// differs from key to key, so that keys do not change in step with anything else.
type slots struct {
	prefix string
	// A slot gets one in every so many calls of the run. On average, it keeps a key for life of its own calls.
	every, life int
	// lives[slot] lists for how many of the slot's calls each of its keys is in use, in order. After the last one, the
	// list begins again.
	lives [][]int
}

// livesPerSlot is after how many keys the lengths of a slot's lives repeat.
const livesPerSlot = 64

func newSlots(prefix string, n, every, life int, seed uint64) slots {
	s := slots{prefix: prefix, every: every, life: life}
	for slot := range n {
		jitter := rand.New(rand.NewPCG(seed, uint64(slot)))
		lives := make([]int, livesPerSlot)
		for i := range lives { // between three and five quarters of the average
			lives[i] = max(1, life*3/4+jitter.IntN(life/2+1))
		}
		s.lives = append(s.lives, lives)
	}
	return s
}

// key returns the name of the key that is in use in a slot after so many calls of all workers.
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

// lastKeys returns the keys that are in use after so many calls, and retired ones as long as the total is below most.
func (s slots) lastKeys(calls, most int) (keys []string) {
	for slot := range s.lives {
		for _, g := range lastLook(s.generation(slot, calls), max(1, most/len(s.lives))) {
			keys = append(keys, s.name(slot, g))
		}
	}
	return keys
}
