package history

import (
	"math"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

func TestBound(t *testing.T) {
	for bound, want := range map[Bound]int{
		"": math.MaxInt, "0": 0, "3": 3, "29%": 29, "0.5 %": 0, "10/h": 5, "3 + 2% + 10/h": 10,
	} {
		limit, err := bound.Limit(100, 30*time.Minute)
		require.NoError(t, err, bound)
		require.Equal(t, want, limit, bound)
	}
	for _, bound := range []Bound{"-1", "3+", "few", "NaN", "Inf", "3/min", "%"} {
		_, err := bound.Limit(100, time.Hour)
		require.ErrorIs(t, err, errNoBound, bound)
	}
}

func TestKnownBugFor(t *testing.T) {
	const library = "example.com/raft"
	with := func(version string) Test {
		return Test{Target: "db@v9.0.0", Libraries: map[string]string{library: version}}
	}
	inLibrary := KnownBug{Library: library, Fixed: []string{"v1.8.0"}, LastSeen: "v1.7.0"}
	for name, tt := range map[string]struct {
		bug       KnownBug
		test      Test
		affected  bool
		assumedIn string
	}{
		"any run":                {KnownBug{}, Test{}, true, ""},
		"its target":             {KnownBug{Target: "db"}, Test{Target: "db@v1.0.0"}, true, ""},
		"another target":         {KnownBug{Target: "db"}, Test{Target: "db2"}, false, ""},
		"an unknown version":     {KnownBug{Since: "v1.0.0"}, Test{Target: "db"}, false, ""},
		"the reported version":   {KnownBug{Since: "v1.0.0"}, Test{Target: "db", ServerVersion: "v1.0.0"}, true, ""},
		"one version of two":     {KnownBug{Since: "v1.1.0"}, Test{Target: "db@v1.0.0,v1.1.0"}, true, ""},
		"where it was last seen": {KnownBug{LastSeen: "v1.0.0"}, Test{Target: "db@v1.0.0+race"}, true, ""},
		"a later version":        {KnownBug{LastSeen: "v1.0.0"}, Test{Target: "db@v1.0.1+source"}, true, "v1.0.1+source"},
		"its library":            {inLibrary, with("v1.7.0"), true, ""},
		"a later library":        {inLibrary, with("v1.7.3"), true, "v1.7.3"},
		"a fixed library":        {inLibrary, with("v1.8.0"), false, ""},
		"a fork of the library":  {KnownBug{Library: library}, with(""), false, ""},
		"an unknown library":     {KnownBug{Ref: "raft#1", Library: library}, Test{}, true, ""},
		"the same, if accepted":  {KnownBug{Library: library}, Test{}, false, ""},
	} {
		t.Run(name, func(t *testing.T) {
			b, affected := tt.bug.For(tt.test)
			require.Equal(t, tt.affected, affected)
			require.Equal(t, tt.assumedIn, b.AssumedIn)
		})
	}
}

func TestHarmIsStoredAsAWord(t *testing.T) {
	for harm, word := range map[Harm]string{WrongRefusal: "wrong-refusal", Outage: "outage", DataLoss: "data-loss"} {
		text, err := harm.MarshalText()
		require.NoError(t, err)
		require.Equal(t, word, string(text))
		var read Harm
		require.NoError(t, read.UnmarshalText(text))
		require.Equal(t, harm, read)
	}
	require.Error(t, new(Harm).UnmarshalText([]byte("mild")))
	_, err := (DataLoss + 1).MarshalText()
	require.Error(t, err)
}
