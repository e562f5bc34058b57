package repeats

import (
	"flag"
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/cmd/internal/tracking"
)

var simTeams = flag.Int("sim.teams", 20, "number of teams for each rate in the simulations of a year")

const (
	signature = "log/a"
	year      = 365
	// nightlyRepeats fit into a fifth of an hour, at a minute each.
	nightlyRepeats = 12
)

// A team runs one test case each night, and then the repeats that are due. Unlike the nights of package memory, its
// nights write no files.
type team struct {
	random *rand.Rand
	// rate is that of the reproducer, and plannedRate that of the test case.
	rate, plannedRate float64
	build             string

	now  time.Time
	rows tracking.Rows
}

// newTeam returns a team whose first night has found the bug. Later, its test case shows it in one night of ten.
func newTeam(seed, percent int) *team {
	t := &team{random: rand.New(rand.NewPCG(uint64(seed), uint64(percent))), rate: float64(percent) / 100, plannedRate: 1}
	t.night()
	t.plannedRate = 0.1
	return t
}

func (t *team) fix() {
	t.rate = 0
	t.plannedRate = 0
}

func (t *team) run(kind tracking.Kind, rate float64) tracking.Run {
	t.now = t.now.Add(time.Minute)
	run := tracking.Run{Kind: kind, Started: t.now, Server: "store", Build: t.build, Judged: true}
	run.Example = tracking.Example{ID: fmt.Sprint(t.now.Unix()), Dir: "run", Job: "nightly", Class: "registers"}
	if t.random.Float64() < rate {
		run.Violations = []tracking.Violation{{Signature: signature}}
	} else {
		run.RuledOut = []string{signature}
	}
	return run
}

// night plays a night, and returns the number of its repeats.
func (t *team) night() (repeats int) {
	t.now = t.now.Add(24 * time.Hour)
	n := tracking.Night{Started: t.now, Reports: true, Done: true, Jobs: []string{"nightly"}}
	n.Rows = t.rows
	n.Runs = []tracking.Run{t.run(tracking.Planned, t.plannedRate)}
	efforts := map[string]*effort{}
	for ; ; repeats++ {
		t.rows = n.Track()
		due := dueTurns(t.rows, efforts)
		if len(due) == 0 || repeats == nightlyRepeats {
			break
		}
		due[0].made++
		run := t.run(tracking.Repeat, t.rate)
		run.Source = due[0].ID
		run.Of = due[0].Example.ID
		run.Sought = []string{signature}
		n.Runs = append(n.Runs, run)
	}
	t.rows = tracking.Rows{t.rows[0].Stored()}
	return repeats
}

// nightsUntil returns the number of nights until the row has a state, or 0 if the most nights are too few.
func (t *team) nightsUntil(state tracking.State, most int) int {
	for night := 1; night <= most; night++ {
		if t.night(); t.rows[0].State == state {
			return night
		}
	}
	return 0
}

func TestALiveBugSeldomClosesInAYear(t *testing.T) {
	for _, percent := range []int{20, 40, 60, 90} {
		t.Run(fmt.Sprint("rate=", percent), func(t *testing.T) {
			t.Parallel()
			closed := 0
			for seed := range *simTeams {
				if newTeam(seed, percent).nightsUntil(tracking.Closed, year) > 0 {
					closed++
				}
			}
			t.Logf("closed for %d of %d teams", closed, *simTeams)
			require.LessOrEqual(t, 100*closed, 5**simTeams)
		})
	}
}

func TestAFixedBugCloses(t *testing.T) {
	for _, tt := range []struct{ percent, nightsOpen, median int }{
		{20, 7, 5}, {20, 90, 5}, {40, 7, 2}, {40, 90, 3}, {90, 7, 1}, {90, 90, 1},
	} {
		t.Run(fmt.Sprintf("rate=%d,open=%d", tt.percent, tt.nightsOpen), func(t *testing.T) {
			t.Parallel()
			var nights []int
			for seed := range *simTeams {
				team := newTeam(seed, tt.percent)
				if team.nightsUntil(tracking.Closed, tt.nightsOpen) > 0 || team.rows[0].Sources[0].Needed() == 0 {
					continue // it has closed by luck, or has no rate yet
				}
				team.fix()
				nights = append(nights, team.nightsUntil(tracking.Closed, year))
			}

			slices.Sort(nights)
			n := len(nights)
			t.Logf("%d teams: median %d nights, 5 to 95 %%: %d to %d, most %d",
				n, nights[n/2], nights[n/20], nights[n*19/20], nights[n-1])
			require.Positive(t, nights[0], "each row closes")
			require.LessOrEqual(t, nights[n/2], tt.median)
		})
	}
}

func TestCleanRepeatsOfTheBuildThatShowedABugProveNoFix(t *testing.T) {
	// The bug shows in each run of the first night, and then never again.
	hidden := func() *team {
		team := &team{random: rand.New(rand.NewPCG(1, 2)), rate: 1, plannedRate: 1, build: "v1"}
		team.night()
		team.fix()
		require.Equal(t, 5, team.night())
		return team
	}

	t.Run("the row says why it stays open", func(t *testing.T) {
		team := hidden()
		require.Equal(t, 1, team.night(), "one repeat a night looks for another build")
		require.Contains(t, tracking.Listing(team.rows, "memory")[0].Progress(),
			"0 of 5 clean repeats; blocked, because the server and its settings are the same")
	})
	t.Run("it leaves the list without a claim", func(t *testing.T) {
		require.Equal(t, tracking.QuietNights-1, hidden().nightsUntil(tracking.Unseen, year))
	})
	for name, build := range map[string]string{"another build": "v2", "an unknown build": ""} {
		t.Run(name+" closes it with its own repeats", func(t *testing.T) {
			team := hidden()
			team.build = build
			repeats := team.night() + team.night()
			require.Equal(t, tracking.Closed, team.rows[0].State)
			s := team.rows[0].Sources[0]
			require.Equal(t, "3 of 8 tries", s.Rate().String())
			require.Equal(t, repeats, s.Clean)
		})
	}
}
