package leadership

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/harness/history"
)

// n1 wins term 1 at time 1, and n2 term 2 at time 10.
func TestTheEndOfAReign(t *testing.T) {
	logged := func(at time.Duration, term uint64) []history.Observed[history.Step] {
		return []history.Observed[history.Step]{{At: at, Node: "n1", What: history.Step{What: history.StepFollower, Term: term}}}
	}
	stillLeads := []history.Observed[history.Status]{{At: 15, Node: "n1", What: history.Status{Role: "leader", Term: 1, Vague: true}}}
	for name, c := range map[string]struct {
		notes       *history.Notes
		claimed, to time.Duration
	}{
		"it logs that it steps down": {&history.Notes{LoggedSteps: logged(9, 2)}, 9, 9},
		"it is not heard of":         {&history.Notes{}, 10, history.Never},
		"it still claims to lead":    {&history.Notes{Statuses: stillLeads, LoggedSteps: logged(20, 0)}, 15, 20},
	} {
		c.notes.Claims = []history.Observed[history.Claim]{
			{At: 1, Node: "n1", What: history.Claim{Term: 1}}, {At: 10, Node: "n2", What: history.Claim{Term: 2}},
		}
		require.Equal(t, []Reign{
			{Node: "n1", Term: 1, From: 1, To: c.to, Claimed: c.claimed},
			{Node: "n2", Term: 2, From: 10, To: history.Never, Claimed: history.Never},
		}, Reigns(c.notes), name)
	}
}
