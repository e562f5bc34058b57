//go:build integration

package raft

import (
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/targets/raft/internal/core"
	"github.com/sunder-dev/sunder/targets/raft/sim"
)

// rarely maps each bug that shows once in hundreds of seeds, or less often, to a seed from which to search. After a
// change of the simulation, the test's log has new ones.
var rarely = map[string]uint64{
	"change-not-rolled-back": 3208, "snapshot-over-newer": 993, "forget-vote": 585, "changes-overlap": 141,
	"election-commits-all": 101, "heartbeat-resets-vote": 99,
}

// played lists the bugs that did not show in 20,000 seeds. Package core scripts them instead (TestTheMistakeOf2015).
var played = []string{string(core.ChangeBeforeNoop)}

// The simulation catches each bug in the core through one of the properties that it is declared to break. Only clients
// can see the bugs outside the core.
func TestSimulationCatchesCoreBugs(t *testing.T) {
	inCore := switches(t, "internal/core")
	for _, b := range Bugs() {
		if !slices.Contains(inCore, b.Name) {
			require.Empty(t, b.Breaks, "%s is outside of the core, which is all that is simulated", b.Name)
			continue
		}
		if slices.Contains(played, b.Name) {
			continue
		}
		t.Run(b.Name, func(t *testing.T) {
			t.Parallel()
			require.NotEmpty(t, b.Breaks)
			nodes := 5
			if b.Layer == "members" {
				nodes = 4 // with four nodes, two changes can create disjoint majorities
			}
			for s := rarely[b.Name] + 1; s <= rarely[b.Name]+3000; s++ {
				if v := sim.Run(s, sim.Options{Nodes: nodes, Bugs: core.Bugs{core.Bug(b.Name): true}}); v != nil {
					require.Contains(t, b.Breaks, v.Property, "%v", v)
					t.Logf("caught with seed %d", s)
					return
				}
			}
			t.Fatal("not caught in 3000 seeds")
		})
	}
}
