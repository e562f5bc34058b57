package trap

import (
	"math/rand/v2"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/harness/failpoint"
)

var somePoints = points{
	{Name: "beforeRename", CanFail: true}, {Name: "beforeSave", Rate: 900}, {Name: "store.Commit.1", Rate: 10},
	{Name: "store.Read.1", Rate: 5000}, {Name: "store.Restore.1", Rate: 0.1}, {Name: "wal.Sync.1", Rate: 900},
}

// armed returns the failpoints that a stop arms in a server.
func armed(seed uint64, all points, s StopSettings, effect failpoint.Trap) (map[string]time.Duration, error) {
	trap, err := forStop(rand.New(rand.NewPCG(seed, 0)), server{points: all}, s, effect)
	return trap.After, err
}

// atOnce counts, over 1000 seeds, how often each failpoint is armed without delay. All must be armed eventually.
func atOnce(t *testing.T, s StopSettings) map[string]int {
	counts := make(map[string]int)
	for seed := range uint64(1000) {
		after, err := armed(seed, somePoints, s, failpoint.Trap{})
		require.NoError(t, err)
		require.Len(t, after, len(somePoints))
		for name, d := range after {
			require.Less(t, d, pointWait)
			if d == 0 {
				counts[name]++
			}
		}
	}
	return counts
}

func TestEveryFailpointComesFirstAtTimes(t *testing.T) {
	first := atOnce(t, StopSettings{})
	require.Len(t, first, len(somePoints))
	require.InDelta(t, 1000*(0.25/2+0.75/6), first["beforeSave"], 60, "those of the authors do so more often")
}

func TestRareFailpointsHaveAHeadStart(t *testing.T) {
	first := atOnce(t, StopSettings{Rare: true})
	require.Len(t, first, 2)
	require.InDelta(t, 1000/3, first["beforeRename"], 60)
	require.InDelta(t, 1000/16, first["store.Restore.1"], 30)
}

func TestNamedFailpointsMustExist(t *testing.T) {
	choose := func(name string, effect failpoint.Trap, all points) (map[string]time.Duration, error) {
		return armed(0, all, StopSettings{Point: name}, effect)
	}
	after, err := choose("wal.Sync.1", failpoint.Trap{}, somePoints)
	require.NoError(t, err)
	require.Equal(t, map[string]time.Duration{"wal.Sync.1": 0}, after)
	_, err = choose("beforeLunch", failpoint.Trap{}, somePoints)
	require.EqualError(t, err, `the server has no failpoint named "beforeLunch"; its own failpoints are beforeRename, beforeSave`)
	_, err = choose("beforeSave", failpoint.Trap{Fail: true}, somePoints)
	require.EqualError(t, err, `the server has no failpoint with an error named "beforeSave"; its own failpoints are beforeRename`)
	_, err = choose("", failpoint.Trap{Fail: true}, somePoints[1:])
	require.EqualError(t, err, "the server has no failpoint with an error: unsupported")
}

func TestNamesOfStatements(t *testing.T) {
	all := points{{Name: "wal.Save~mu.Lock", Numbered: "wal.Save.1"}, {Name: "beforeSave"}}
	for _, name := range []string{"wal.Save~mu.Lock", "wal.Save.1"} {
		after, err := armed(0, all, StopSettings{Point: name}, failpoint.Trap{})
		require.NoError(t, err)
		require.Equal(t, map[string]time.Duration{"wal.Save~mu.Lock": 0}, after)
	}
	require.NoError(t, all.requireStatements("", "wal.Save~mu.Lock", "wal.Save.7", "afterSave"))

	gone := all.requireStatements("wal.Save~f.Sync")
	require.EqualError(t, gone,
		`"wal.Save~f.Sync": the server has no failpoint at that statement; its function has wal.Save~mu.Lock`)
	require.Equal(t, gone, new(stop).settleForKill(gone), "a plain kill must not stand in for it")
}

func TestAStopCanPreferTheGoroutineThatApplies(t *testing.T) {
	trap, err := forStop(rand.New(rand.NewPCG(1, 0)), server{points: somePoints}, StopSettings{Applying: true}, failpoint.Trap{})
	require.NoError(t, err)
	require.Equal(t, "apply", trap.Inside)
	require.Less(t, trap.InsideFor, pointWait, "an idle node is caught elsewhere")
}

func TestAServicesOwnSyncsComeBeforeThoseOfItsEngine(t *testing.T) {
	lock := failpoint.Point{Name: "kv.get~mu.Lock", Own: true}
	engine := failpoint.Point{Name: "bbolt.Tx.write~fdatasync", Syncs: true}
	own := failpoint.Point{Name: "kv.save~f.Sync", Syncs: true, Own: true}
	require.Equal(t, points{own}, beforeSyncs(points{lock, engine, own}))
	require.Equal(t, points{engine}, beforeSyncs(points{lock, engine}))
	require.Empty(t, beforeSyncs([]failpoint.Point{lock}))
}

// A panic on a node's goroutine reaches the caller. It neither ends the program nor counts as a missed node.
func TestAPanicWhileCatching(t *testing.T) {
	noCluster := newStop(nil, []string{"n1", "n2"}, StopSettings{}, failpoint.Trap{})
	require.Panics(t, func() { _ = noCluster.catchAll(t.Context()) })
}
