package leadership

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/harness/history"
)

// n1 wins term 1 at time 1, and n2 term 2 at time 10.
func TestTheEndOfAReign(t *testing.T) {
	told := func(at time.Duration, term uint64) []history.Said[history.Told] {
		return []history.Said[history.Told]{{At: at, Node: "n1", What: history.Told{What: history.ToldFollower, Term: term}}}
	}
	stillLeads := []history.Said[history.Status]{{At: 15, Node: "n1", What: history.Status{Role: "leader", Term: 1, Vague: true}}}
	for name, c := range map[string]struct {
		notes       *history.Notes
		claimed, to time.Duration
	}{
		"it logs that it steps down": {&history.Notes{Told: told(9, 2)}, 9, 9},
		"it is not heard of":         {&history.Notes{}, 10, history.Never},
		"it still claims to lead":    {&history.Notes{Statuses: stillLeads, Told: told(20, 0)}, 15, 20},
	} {
		c.notes.Claims = []history.Said[history.Claim]{
			{At: 1, Node: "n1", What: history.Claim{Term: 1}}, {At: 10, Node: "n2", What: history.Claim{Term: 2}},
		}
		require.Equal(t, []Reign{
			{Node: "n1", Term: 1, From: 1, To: c.to, Claimed: c.claimed},
			{Node: "n2", Term: 2, From: 10, To: history.Never, Claimed: history.Never},
		}, Reigns(c.notes), name)
	}
}
