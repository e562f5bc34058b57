//go:build integration

package sim

import (
	"flag"
	"fmt"
	"testing"
)

var (
	seeds = flag.Int("sim.seeds", defaultSeeds, "how many seeds to simulate")
	seed  = flag.Uint64("sim.seed", 0, "simulate this one seed, and shrink what it breaks")
)

// nodesOf spreads the seeds over cluster sizes, so that a seed alone replays its run.
func nodesOf(seed uint64) int { return []int{5, 3, 5, 4, 1, 7}[seed%6] }

func TestThePropertiesHold(t *testing.T) {
	if *seed != 0 {
		if o, v := Shrink(t.Context(), *seed, Options{Nodes: nodesOf(*seed)}); v != nil {
			t.Fatalf("%v\nwith %d nodes, and as few faults and calls as show it", v, o.Nodes)
		}
		return
	}
	const parts = 8
	for part := range parts {
		t.Run(fmt.Sprint("part", part), func(t *testing.T) {
			t.Parallel()
			for s := uint64(part + 1); s <= uint64(*seeds); s += parts {
				if v := Run(s, Options{Nodes: nodesOf(s)}); v != nil {
					t.Fatalf("%v\nreplay: go test -tags integration ./targets/raft/sim -run TestThePropertiesHold -sim.seed %d", v, s)
				}
			}
		})
	}
}
