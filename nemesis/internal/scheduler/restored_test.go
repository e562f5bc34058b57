package scheduler

import (
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/harness/capability"
	"github.com/sunder-dev/sunder/harness/fault"
	"github.com/sunder-dev/sunder/harness/history"
)

func TestARestoredMemberLeads(t *testing.T) {
	v := searchView(3)
	v.LogKept = 100
	v.Adapt = true
	withoutTransfers := v
	withoutTransfers.Can = capability.Missing(v.Can, []capability.Name{capability.MoveLeader})

	for seed := range uint64(10) {
		moves, _ := movesOf(t, installedSnapshot, seed, v)
		require.True(t, strings.HasPrefix(moves[1], "heal "), moves)
		require.Equal(t, "move-leader n1", moves[2])

		moves, _ = movesOf(t, reloadedSnapshot, seed, withoutTransfers)
		var hit []string
		for _, move := range moves {
			if !strings.HasPrefix(move, "heal ") {
				hit = append(hit, strings.Fields(move)[1])
			}
		}
		restored, lagging := hit[0], hit[2]
		require.Equal(t, []string{restored, restored, lagging, "n1"}, hit, "only it has the newest log")
		require.NotContains(t, []string{restored, "n1"}, lagging)
	}
}

func TestASearchOfATargetFileMeasuresItsFailoverFirst(t *testing.T) {
	v := searchView(3)
	v.Timing = nil
	v.Adapt = true
	v.MajorityServes = true
	v.Seed = seedFor(onMishaps)
	v.Statuses = map[string]history.Status{"n1": {}, "n2": {}, "n3": {}}
	s, r := &search{Catalogue: builtIn()}, rand.New(rand.NewPCG(1, 1))
	at := func(elapsed time.Duration) fault.Move {
		v.Elapsed = elapsed
		v.Left = 30*time.Second - elapsed
		return s.Next(r, v)
	}

	v.Active = []fault.Active{{Fault: *at(8 * time.Second).Start, Since: 8 * time.Second}}
	v.Leaders = []string{"n2"}
	require.NotEmpty(t, at(9*time.Second).Heal)
	v.Active = nil
	at(9 * time.Second)
	at(10 * time.Second)
	require.True(t, slices.ContainsFunc(s.chosen.inner.(*player).candidates, func(c candidate) bool { return c.is(whole) }))
	require.Equal(t, 666*time.Millisecond, s.chosen.timing(v).Election.Truncate(time.Millisecond))
}
