package trap

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/harness/failpoint"
)

func TestRare(t *testing.T) {
	for name, c := range map[string]struct {
		rates []float64
		rare  int
	}{
		"a process that has just started": {[]float64{0, 1, 3, 4, 900}, 3},
		"after ten seconds":               {[]float64{0, 0.1, 0.3, 0.5, 900}, 3},
		"after an hour":                   {[]float64{0, 1.0 / 3600, 0.1, 0.5, 900}, 3},
		"only busy code was passed":       {[]float64{0, 900}, 1},
	} {
		var all points
		for _, rate := range c.rates {
			all = append(all, failpoint.Point{Rate: rate})
		}
		require.Equal(t, all[:c.rare], rare(all), name)
	}
}

// armedAtOnce returns the failpoints at which a trap catches from the start.
func armedAtOnce(trap failpoint.Trap) (names []string) {
	for name, after := range trap.After {
		if after == 0 {
			names = append(names, name)
		}
	}
	return names
}

// compaction returns counts at the sites of the operation "compact".
func compaction(byPoint map[string]int) map[Site]int {
	counts := map[Site]int{}
	for point, n := range byPoint {
		counts[Site{"compact", point}] = n
	}
	return counts
}

// An operation passes 20 of 500 failpoints, in a fixed order, so the first armed one masks the others.
func TestHoldsWalkThroughAnOperation(t *testing.T) {
	const inside = "defrag"
	var all points
	for i := range 500 {
		all = append(all, failpoint.Point{Name: fmt.Sprint("store.rare.", i)})
	}
	passed := all[:20]
	c := NewChooser(Guide{})
	for i := range uint64(100) {
		s := FreezeSettings{During: "defragment", Inside: inside, Then: []string{"crash"}, Seed: i}
		trap, _ := c.forAttempt(server{points: all}, s, time.Second)
		require.Equal(t, inside, trap.Inside)
		require.Equal(t, forever, trap.InsideFor)
		reached := append(passed.among(armedAtOnce(trap)...).names(), Nowhere)
		c.counts.Add(Attempt{FreezeSettings: s, Point: reached[0]})
	}
	for _, p := range passed {
		require.Positive(t, c.counts.Overlaps[Overlap{Site{"defragment", p.Name}, "crash"}], p.Name)
	}
	require.Less(t, c.counts.Attempts[Site{"defragment", Nowhere}], 12)
}

func TestAFailpointThatIsNoLongerPassedIsTriedLess(t *testing.T) {
	all := points{{Name: "s.a"}, {Name: "s.b"}, {Name: "s.c"}}
	c := NewChooser(Guide{Counts: Counts{
		Attempts: compaction(map[string]int{"s.a": 0, "s.b": 1, "s.c": 0}), InVain: compaction(map[string]int{"s.a": 20}),
	}})
	for seed := range uint64(30) {
		_, wanted := c.forAttempt(server{points: all}, FreezeSettings{During: "compact", Inside: "compact", Seed: seed}, time.Second)
		require.NotContains(t, wanted, "s.a")
	}
}

func TestErrorsGoWhereTheyAreNotFatal(t *testing.T) {
	all := points{{Name: "a", CanFail: true}, {Name: "b", CanFail: true}, {Name: "c", CanFail: true}, {Name: "d"}}
	c := NewChooser(Guide{Counts: Counts{
		Attempts: compaction(map[string]int{"a": 2, "b": 3, "c": 3, "d": 0}), Fatal: compaction(map[string]int{"a": 2}),
	}})
	for seed := range uint64(30) {
		s := FreezeSettings{During: "compact", Inside: "compact", Fail: true, Seed: seed}
		trap, wanted := c.forAttempt(server{points: all}, s, time.Second)
		require.True(t, trap.Fail)
		require.NotContains(t, trap.After, "d")
		require.NotContains(t, wanted, "a")
	}
}

func TestOnlyANamedFailpointNeedsNoMatchingStack(t *testing.T) {
	all := points{{Name: "beforeSave"}, {Name: "s.a"}, {Name: "s.b"}}
	c, unfiltered := NewChooser(Guide{Counts: Counts{Attempts: compaction(map[string]int{"s.a": 0})}}), 0
	for seed := range uint64(50) {
		s := FreezeSettings{During: "compact", Inside: "compact|beforesave", Seed: seed}
		if trap, _ := c.forAttempt(server{points: all}, s, time.Second); trap.InsideFor == 0 {
			unfiltered++
			require.Equal(t, map[string]time.Duration{"beforeSave": 0}, trap.After)
		}
	}
	require.Positive(t, unfiltered)
}

func TestPrefer(t *testing.T) {
	after := delays{"a": 0, "b": time.Hour, "c": time.Second}
	require.False(t, after.prefer(points{{Name: "of another version"}}))
	require.Equal(t, delays{"a": 0, "b": time.Hour, "c": time.Second}, after)
	require.True(t, after.prefer(points{{Name: "b"}}))
	require.Equal(t, delays{"a": preferFor, "b": 0, "c": time.Second}, after)
}

func TestHoldsOutsideAPackage(t *testing.T) {
	all := points{{Name: "raft.Raft.run.1"}, {Name: "raftwal.Store.1"}, {Name: "agent.consul.apply.1"}}
	c, armed := NewChooser(Guide{Counts: Counts{Attempts: compaction(map[string]int{"raft.Raft.run.1": 0})}}), map[string]bool{}
	for seed := range uint64(100) {
		s := FreezeSettings{During: "compact", Outside: "raft", Inside: []string{"", "compact"}[seed%2], Seed: seed}
		trap, _ := c.forAttempt(server{points: all}, s, time.Second)
		for name := range trap.After {
			armed[name] = true
		}
	}
	require.Equal(t, map[string]bool{"raftwal.Store.1": true, "agent.consul.apply.1": true}, armed)
}

func TestHalfOfTheHoldsPreferChangedCode(t *testing.T) {
	var all points
	for _, letter := range "abcdefghijklmnopqrstuvwxyz" {
		all = append(all, failpoint.Point{Name: "p." + string(letter)})
	}
	c, only := NewChooser(Guide{}), 0
	for seed := range uint64(200) {
		trap, _ := c.forAttempt(server{points: all}, FreezeSettings{During: Load, Seed: seed, Prefer: []string{"p.c"}}, time.Second)
		if slices.Equal(armedAtOnce(trap), []string{"p.c"}) {
			only++
		}
	}
	require.InDelta(t, 100, only, 20)
}
