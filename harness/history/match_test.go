package history

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

func shownAt(seconds ...time.Duration) Circumstances {
	c := Circumstances{Times: len(seconds), Items: 100, Faults: 10, Length: time.Minute}
	for _, s := range seconds {
		c.At = append(c.At, s*time.Second)
	}
	return c
}

func TestEpisodes(t *testing.T) {
	require.Zero(t, Episodes())
	require.Equal(t, 1, Episodes(shownAt(5, 5, 6), shownAt(7)))
	require.Equal(t, 3, Episodes(shownAt(15, 5, 6), shownAt(10)))
	require.Equal(t, 6, Episodes(Circumstances{Times: 51, At: []time.Duration{0}}))
}

func TestMatchAll(t *testing.T) {
	ab := []string{"c/a", "c/b"}
	upstream := KnownBug{Ref: "db#1", Signatures: ab, Tolerated: true, Narrow: true}
	with := func(b KnownBug, change func(*KnownBug)) KnownBug {
		change(&b)
		return b
	}
	ticket := with(upstream, func(b *KnownBug) { b.Ref = "" })
	proved := shownAt(4)
	proved.Preconditions = []Precondition{"p"}

	for name, tt := range map[string]struct {
		list []KnownBug
		a, b Circumstances
		want [2]bool
	}{
		"no entry":       {nil, shownAt(1), shownAt(2), [2]bool{}},
		"a known bug":    {[]KnownBug{upstream}, shownAt(1), shownAt(2), [2]bool{true, true}},
		"only a symptom": {[]KnownBug{{Ref: "db#2", Signatures: ab}}, shownAt(1), shownAt(2), [2]bool{}},
		"evidence of an avoided bug": {
			[]KnownBug{with(upstream, func(b *KnownBug) { b.Avoided, b.When = "stalls", "p" })},
			proved, shownAt(2), [2]bool{true, false},
		},
		"the symptom of an avoided bug comes last": {
			[]KnownBug{{Ref: "db#2", Signatures: ab, Avoided: "stalls"}, upstream}, shownAt(1), shownAt(2), [2]bool{true, true},
		},
		"the precondition of a ticket": {
			[]KnownBug{with(ticket, func(b *KnownBug) { b.When = "p" })}, shownAt(1), proved, [2]bool{false, true},
		},
		"a bound covers all signatures": {
			[]KnownBug{with(ticket, func(b *KnownBug) { b.AtMost = "3" })}, shownAt(1, 2), shownAt(3, 4), [2]bool{},
		},
		"a share of the items": {
			[]KnownBug{with(ticket, func(b *KnownBug) { b.AtMost = "4%" })}, shownAt(1, 2), shownAt(3, 4), [2]bool{true, true},
		},
		"too many episodes": {
			[]KnownBug{with(ticket, func(b *KnownBug) { b.AtMostEpisodes = "10%" })}, shownAt(1), shownAt(9), [2]bool{},
		},
		"a bound needs a count": {
			[]KnownBug{with(ticket, func(b *KnownBug) { b.AtMost = "9" })}, Circumstances{}, shownAt(1), [2]bool{},
		},
		"another target": {
			[]KnownBug{with(ticket, func(b *KnownBug) { b.Target = "other" })}, shownAt(1), shownAt(2), [2]bool{},
		},
		"a fix outweighs a known bug": {
			[]KnownBug{upstream, {Signatures: ab[:1], Settled: true}}, shownAt(1), shownAt(2), [2]bool{false, true},
		},
		"a fix of another target": {
			[]KnownBug{upstream, {Signatures: ab, Settled: true, Target: "other"}}, shownAt(1), shownAt(2), [2]bool{true, true},
		},
		"a fix in this release": {
			[]KnownBug{ticket, with(ticket, func(b *KnownBug) { b.Settled, b.Fixed = true, []string{"v1.2.0"} })},
			shownAt(1), shownAt(2), [2]bool{},
		},
		"a fix in a later release": {
			[]KnownBug{with(ticket, func(b *KnownBug) { b.Settled, b.Fixed = true, []string{"v1.2.1"} })},
			shownAt(1), shownAt(2), [2]bool{true, true},
		},
		"a bug that has spoiled the end": {
			[]KnownBug{{Ref: "db#2", Tolerated: true, SpoiledFrom: 20 * time.Second}},
			shownAt(21, 19), shownAt(20, 30), [2]bool{false, true},
		},
	} {
		t.Run(name, func(t *testing.T) {
			found := []Violation{{Signatures{Current: "c/a"}, tt.a}, {Signatures{Current: "c/b"}, tt.b}}
			matches := MatchAll(tt.list, Test{Target: "db@v1.2.0"}, found)
			require.Equal(t, tt.want, [2]bool{matches[0].Passes(), matches[1].Passes()}, matches)
		})
	}
}
