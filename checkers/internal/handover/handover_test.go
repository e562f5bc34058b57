package handover

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/harness/history"
)

func TestOf(t *testing.T) {
	const s = time.Second
	type claims = []history.Said[history.Claim]
	claim := func(node string, term uint64, at time.Duration) history.Said[history.Claim] {
		return history.Said[history.Claim]{Node: node, At: at, What: history.Claim{Term: term}}
	}
	two := claims{claim("n1", 2, s), claim("n2", 3, 5*s), claim("n1", 2, 6*s)}
	for name, c := range map[string]struct {
		notes history.Notes
		want  Periods
	}{
		"one leader":       {history.Notes{Claims: two[:1]}, nil},
		"never seen again": {history.Notes{Claims: two}, Periods{{5*s - margin, history.Never}}},
		"elected again": {
			history.Notes{Claims: claims{two[0], claim("n1", 3, 5*s)}}, Periods{{5*s - margin, 5*s + margin}},
		},
		"learns of it late": {history.Notes{Claims: two, Statuses: []history.Said[history.Status]{
			{Node: "n3", At: 5 * s, What: history.Status{Term: 3}}, {Node: "n1", At: 7 * s, What: history.Status{Term: 2}},
			{Node: "n1", At: 9 * s, What: history.Status{Term: 3}},
		}}, Periods{{5*s - margin, 9*s + margin}}},
		"killed before the election": {
			history.Notes{Claims: two, Exits: []history.Said[history.Exit]{{Node: "n1", At: 3 * s}}},
			Periods{{5*s - margin, 5*s + margin}},
		},
	} {
		require.Equal(t, c.want, Of(&c.notes), name)
	}
	require.True(t, Periods{{2 * s, 3 * s}}.Overlap(s, 2*s))
	require.False(t, Periods{{2 * s, 3 * s}}.Overlap(4*s, 5*s))
}

func TestRetries(t *testing.T) {
	const s = time.Second
	type claims = []history.Said[history.Claim]
	statuses := []history.Said[history.Status]{
		{Node: "n1", At: s, What: history.Status{Role: "leader"}}, {Node: "n1", At: 5 * s, What: history.Status{Role: "follower"}},
	}
	again := claims{{Node: "n1", At: s}, {Node: "n2", At: 4 * s}, {Node: "n1", At: 8 * s}, {Node: "n3", At: 20 * s}}
	for name, c := range map[string]struct {
		notes history.Notes
		want  Periods
	}{
		"leads at the first retry": {history.Notes{Claims: again}, Periods{{15*s - reportLag, 15*s + margin}}},
		"never leads again":        {history.Notes{Claims: again[:2]}, nil},
		"restarted":                {history.Notes{Claims: again, Exits: []history.Said[history.Exit]{{Node: "n1", At: 6 * s}}}, nil},
	} {
		c.notes.Statuses = statuses
		require.Equal(t, c.want, Retries(&c.notes), name)
	}
}
