package sim

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/targets/raft/internal/core"
)

// The simulation catches messages sent before their state is synced. Package raft tests the bugs planted in the core.
func TestSyncingLateIsCaught(t *testing.T) {
	for s := uint64(1); s <= 3000; s++ {
		if v := Run(s, Options{SyncLate: true}); v != nil {
			require.Contains(t, []string{"Election Safety", "Leader Completeness", "State Machine Safety", "Log Matching"}, v.Property)
			return
		}
	}
	t.Fatal("not caught in 3000 seeds")
}

// A failing seed that is printed must fail again, at the same tick, for the same reason.
func TestASeedReplaysExactly(t *testing.T) {
	o := Options{Bugs: core.Bugs{core.QuorumMinusOne: true}, Trace: true}
	first, second := Run(3, o), Run(3, o)
	require.NotNil(t, first)
	require.Equal(t, first, second)
}

// A shrunk run violates the same property, and is minimal.
func TestShrink(t *testing.T) {
	for _, bug := range []core.Bug{core.QuorumMinusOne, core.StaleRead, core.TwoVotes, core.CommitOldTerm} {
		t.Run(string(bug), func(t *testing.T) {
			t.Parallel()
			o := Options{Bugs: core.Bugs{bug: true}}
			s := uint64(1)
			for ; Run(s, o) == nil; s++ {
				require.Less(t, s, uint64(3000))
			}
			whole := simulate(s, o)
			small, v := Shrink(t.Context(), s, o)
			require.NotNil(t, v)
			require.Equal(t, whole.violation.Property, v.Property)
			left := simulate(s, small)
			kept := left.events
			for n := range small.Without {
				if n <= left.events {
					kept--
				}
			}
			t.Logf("%d nodes, %d ticks and %d faults and calls became %d, %d and %d\n%v", 5, whole.now, whole.events, small.Nodes, left.now, kept, v)
			require.Less(t, kept, max(whole.events/3, 8))
			for n := 1; n <= left.events; n++ {
				if small.Without[n] {
					continue
				}
				small.Without[n] = true
				if v := Run(s, small); v != nil {
					require.NotEqual(t, whole.violation.Property, v.Property, "%d is not needed", n)
				}
				delete(small.Without, n)
			}
		})
	}
	_, v := Shrink(t.Context(), 1, Options{Steps: 500})
	require.Nil(t, v)
}
