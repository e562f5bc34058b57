package nemesis

import (
	"math/rand/v2"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/harness/failpoint"
	"github.com/sunder-dev/sunder/harness/fault"
)

var somePoints = []failpoint.Point{
	{Name: "beforeRename", CanFail: true}, {Name: "beforeSave", Rate: 900}, {Name: "store.Commit.1", Rate: 10},
	{Name: "store.Read.1", Rate: 5000}, {Name: "store.Restore.1", Rate: 0.1}, {Name: "wal.Sync.1", Rate: 900},
}

// atOnce counts, over 1000 seeds, how often each failpoint is armed without delay. All must be armed eventually.
func atOnce(t *testing.T, s pointSettings) map[string]int {
	counts := make(map[string]int)
	for seed := range uint64(1000) {
		after, err := (&trapper{pointSettings: s}).choose(rand.New(rand.NewPCG(seed, 0)), somePoints)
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
	first := atOnce(t, pointSettings{})
	require.Len(t, first, len(somePoints))
	require.InDelta(t, 1000*(0.25/2+0.75/6), first["beforeSave"], 60, "those of the authors do so more often")
}

func TestRareFailpointsHaveAHeadStart(t *testing.T) {
	first := atOnce(t, pointSettings{Rare: true})
	require.Len(t, first, 2)
	require.InDelta(t, 1000/3, first["beforeRename"], 60)
	require.InDelta(t, 1000/16, first["store.Restore.1"], 30)
}

func TestNamedFailpointsMustExist(t *testing.T) {
	choose := func(name string, effect failpoint.Trap, points []failpoint.Point) (map[string]time.Duration, error) {
		return newTrapper(nil, nil, pointSettings{Point: name}, effect).choose(nil, points)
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
	points := []failpoint.Point{{Name: "wal.Save~mu.Lock", Numbered: "wal.Save.1"}, {Name: "beforeSave"}}
	for _, name := range []string{"wal.Save~mu.Lock", "wal.Save.1"} {
		after, err := newTrapper(nil, nil, pointSettings{Point: name}, failpoint.Trap{}).choose(nil, points)
		require.NoError(t, err)
		require.Equal(t, map[string]time.Duration{"wal.Save~mu.Lock": 0}, after)
	}
	require.NoError(t, requireStatements(points, "", "wal.Save~mu.Lock", "wal.Save.7", "afterSave"))

	gone := requireStatements(points, "wal.Save~f.Sync")
	require.EqualError(t, gone,
		`"wal.Save~f.Sync": the server has no failpoint at that statement; its function has wal.Save~mu.Lock`)
	require.Equal(t, gone, new(trapper).settleForKill(gone), "a plain kill must not stand in for it")

	tried := Tried{"compact": {"wal.Save.1": {"crash": 2}, "beforeSave": {"crash": 1}}}
	tried.Rename(newNames(points))
	require.Equal(t, Tried{"compact": {"wal.Save~mu.Lock": {"crash": 2}, "beforeSave": {"crash": 1}}}, tried)
}

func TestHalfOfRandomTrapsWaitForAnAppliedEntry(t *testing.T) {
	r, inside := aRand(), map[string]int{}
	for range 900 {
		trap := newTrapper(nil, nil, randomPoint(r, fault.View{}, crashVariant, ""), failpoint.Trap{}).effect
		require.Less(t, trap.InsideFor, pointWait, "an idle node is caught elsewhere")
		inside[trap.Inside]++
	}
	require.InDelta(t, 450, inside["apply"], 50)
}

func TestMostCrashesOfAServiceWaitForASync(t *testing.T) {
	for name, c := range map[string]struct {
		view    fault.View
		variant string
		want    int
	}{
		"a service":         {fault.View{Adapt: true}, crashVariant, 750},
		"a stall":           {fault.View{Adapt: true}, stallVariant, 0},
		"a built-in server": {fault.View{}, crashVariant, 0},
	} {
		r := aRand()
		syncs := 0
		for range 1000 {
			if s := randomPoint(r, c.view, c.variant, ""); s.Syncs {
				require.False(t, s.Applying, name)
				syncs++
			}
		}
		require.InDelta(t, c.want, syncs, float64(c.want)/10, name)
	}
}

func TestAServicesOwnSyncsComeBeforeThoseOfItsEngine(t *testing.T) {
	lock := failpoint.Point{Name: "kv.get~mu.Lock", Own: true}
	engine := failpoint.Point{Name: "bbolt.Tx.write~fdatasync", Syncs: true}
	own := failpoint.Point{Name: "kv.save~f.Sync", Syncs: true, Own: true}
	require.Equal(t, []string{own.Name}, beforeSyncs([]failpoint.Point{lock, engine, own}))
	require.Equal(t, []string{engine.Name}, beforeSyncs([]failpoint.Point{lock, engine}))
	require.Empty(t, beforeSyncs([]failpoint.Point{lock}))
}

// A panic on a node's goroutine reaches the caller. It neither ends the program nor counts as a missed node.
func TestAPanicWhileCatching(t *testing.T) {
	noCluster := newTrapper(nil, []string{"n1", "n2"}, pointSettings{}, failpoint.Trap{})
	require.Panics(t, func() { _ = noCluster.catchAll(t.Context()) })
}
