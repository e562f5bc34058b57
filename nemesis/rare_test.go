package nemesis

import (
	"context"
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/harness/failpoint"
	"github.com/sunder-dev/sunder/harness/fault"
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
		var points []failpoint.Point
		for _, rate := range c.rates {
			points = append(points, failpoint.Point{Rate: rate})
		}
		require.Equal(t, points[:c.rare], rare(points), name)
	}
}

// armedAtOnce returns the failpoints at which a trap catches from the start.
func armedAtOnce(trap placedTrap) (names []string) {
	for name, after := range trap.After {
		if after == 0 {
			names = append(names, name)
		}
	}
	return names
}

// An operation passes 20 of 500 failpoints, in a fixed order, so the first armed one masks the others.
func TestHoldsWalkThroughAnOperation(t *testing.T) {
	const inside = "defrag"
	var points []failpoint.Point
	for i := range 500 {
		points = append(points, failpoint.Point{Name: fmt.Sprint("store.rare.", i)})
	}
	passed := points[:20]
	c, misses := newPointChooser(nil), 0
	for i := range uint64(100) {
		s := freezeSettings{During: "defragment", Inside: inside, Then: []string{"crash"}, Draw: i}
		trap := c.choose(points, s, time.Second)
		require.Equal(t, inside, trap.Inside)
		require.Equal(t, forever, trap.InsideFor)
		armed, caught := armedAtOnce(trap), ""
		if at := slices.IndexFunc(passed, func(p failpoint.Point) bool { return slices.Contains(armed, p.Name) }); at >= 0 {
			caught = passed[at].Name
		} else {
			misses++
		}
		c.count(s, caught, nil)
	}
	for _, p := range passed {
		require.Positive(t, c.tried["defragment"][p.Name]["crash"], p.Name)
	}
	require.Less(t, misses, 12)
}

func TestAFailpointThatIsNoLongerPassedIsTriedLess(t *testing.T) {
	points := []failpoint.Point{{Name: "s.a"}, {Name: "s.b"}, {Name: "s.c"}}
	c := newPointChooser(Tried{"compact": {"s.a": {"": 20}, "s.b": {"*": 1}, "s.c": {}}})
	for seed := range uint64(30) {
		trap := c.choose(points, freezeSettings{During: "compact", Inside: "compact", Draw: seed}, time.Second)
		require.NotContains(t, trap.wanted, "s.a")
	}
}

func TestErrorsGoWhereTheyAreNotFatal(t *testing.T) {
	points := []failpoint.Point{{Name: "a", CanFail: true}, {Name: "b", CanFail: true}, {Name: "c", CanFail: true}, {Name: "d"}}
	c := newPointChooser(Tried{"compact": {"a": {"*": 2, "!": 2}, "b": {"*": 3}, "c": {"*": 3}, "d": {}}})
	for seed := range uint64(30) {
		trap := c.choose(points, freezeSettings{During: "compact", Inside: "compact", Fail: true, Draw: seed}, time.Second)
		require.True(t, trap.Fail)
		require.NotContains(t, trap.After, "d")
		require.NotContains(t, trap.wanted, "a")
	}
}

func TestOnlyANamedFailpointNeedsNoMatchingStack(t *testing.T) {
	points := []failpoint.Point{{Name: "beforeSave"}, {Name: "s.a"}, {Name: "s.b"}}
	c, unfiltered := newPointChooser(Tried{"compact": {"s.a": {}}}), 0
	for seed := range uint64(50) {
		trap := c.choose(points, freezeSettings{During: "compact", Inside: "compact|beforesave", Draw: seed}, time.Second)
		if trap.InsideFor == 0 {
			unfiltered++
			require.Equal(t, map[string]time.Duration{"beforeSave": 0}, trap.After)
		}
	}
	require.Positive(t, unfiltered)
}

func TestPrefer(t *testing.T) {
	after := map[string]time.Duration{"a": 0, "b": time.Hour, "c": time.Second}
	prefer(after, "of another version")
	require.Equal(t, map[string]time.Duration{"a": 0, "b": time.Hour, "c": time.Second}, after)
	prefer(after, "b")
	require.Equal(t, map[string]time.Duration{"a": preferFor, "b": 0, "c": time.Second}, after)
}

func TestHoldsOutsideAPackage(t *testing.T) {
	points := []failpoint.Point{{Name: "raft.Raft.run.1"}, {Name: "raftwal.Store.1"}, {Name: "agent.consul.apply.1"}}
	c, armed := newPointChooser(Tried{"start": {"raft.Raft.run.1": {}}}), map[string]bool{}
	for seed := range uint64(100) {
		s := freezeSettings{During: "start", Outside: "raft", Inside: []string{"", "start"}[seed%2], Draw: seed}
		for name := range c.choose(points, s, time.Second).After {
			armed[name] = true
		}
	}
	require.Equal(t, map[string]bool{"raftwal.Store.1": true, "agent.consul.apply.1": true}, armed)
}

func TestHalfOfTheHoldsPreferChangedCode(t *testing.T) {
	var points []failpoint.Point
	for _, letter := range "abcdefghijklmnopqrstuvwxyz" {
		points = append(points, failpoint.Point{Name: "p." + string(letter)})
	}
	var s freezeSettings
	spy := fault.ActionKind{Do: func(_ context.Context, _ *fault.Injection, a fault.Action) (err error) {
		s, err = fault.Settings[freezeSettings](a)
		return err
	}}
	kinds := Families{"freeze": {Deeds: fault.ActionKinds{"freeze": spy}}}.Prefer([]string{"p.c"}).Deeds()
	require.NoError(t, kinds["freeze"].Do(t.Context(), nil, fault.Action{With: []byte(`{"during":"load"}`)}))
	require.Equal(t, freezeSettings{During: "load", Prefer: preferred{"p.c"}}, s)
	only := 0
	for seed := range uint64(200) {
		s.Draw = seed
		if slices.Equal(armedAtOnce(newPointChooser(nil).choose(points, s, time.Second)), []string{"p.c"}) {
			only++
		}
	}
	require.InDelta(t, 100, only, 20)
}
