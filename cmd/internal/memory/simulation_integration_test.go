//go:build integration

package memory

import (
	"flag"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/cmd/internal/record"
	"github.com/sunder-dev/sunder/cmd/internal/record/recordtest"
	"github.com/sunder-dev/sunder/cmd/internal/reproducer"
	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/reports"
)

var simSeeds = flag.Int("sim.seeds", 12, "number of seeds of TestSimulatedNights")

// A bug is a bug of the simulated server, with what its owner has seen of it. That does not come from package tracking.
type bug struct {
	signature string
	rate      float64

	// gone says that the page or an entry has said so. outdated has the entries that it has returned despite.
	gone     bool
	outdated []string
	// owed says that it has a hit for which no night has failed.
	owed bool
	// hit says that it has shown tonight, and measured that a try for it has ever had a hit.
	hit, measured bool
	// clean counts the clean tries for it since the night of its last hit.
	clean int
}

// A simulation is a job whose server gains and loses bugs, and whose owner pastes and removes the lines of the page.
type simulation struct {
	*nightly
	random *rand.Rand
	bugs   []*bug
	// file has the lines of the file of findings, and offered those of the last night.
	file, offered []string
	pasted        int
}

func TestSimulatedNights(t *testing.T) {
	const nights = 16
	for seed := range uint64(*simSeeds) {
		t.Run(fmt.Sprint("seed=", seed), func(t *testing.T) {
			t.Parallel()
			s := simulation{nightly: newNightly(t), random: rand.New(rand.NewPCG(seed, 99))}
			s.anyRepeat = s.try
			third := []string{"wire/x", "log/panic/f", "log/c"}[seed%3]
			for _, name := range []string{"log/a", "log/b", third} {
				s.bugs = append(s.bugs, &bug{signature: name})
			}

			for range nights {
				s.changeServer()
				s.changeFile()
				s.check(s.play())
			}
		})
	}
}

func (s *simulation) oneIn(n int) bool { return s.random.IntN(n) == 0 }

func (s *simulation) changeServer() {
	for _, b := range s.bugs {
		b.hit = false
		if s.oneIn(3) {
			b.rate = []float64{0, 0, 0, 0.3, 1, 1}[s.random.IntN(6)]
		}
	}
}

func (s *simulation) changeFile() {
	if len(s.file) > 0 && s.oneIn(8) {
		i := s.random.IntN(len(s.file))
		s.file = slices.Delete(s.file, i, i+1)
	}
	for _, line := range s.offered {
		odds := 8
		if strings.Contains(line, "ticket: ") {
			odds = 2
		}
		if strings.HasPrefix(line, "  - ") && s.oneIn(odds) {
			s.pasted++
			value := fmt.Sprintf("abcde%d", s.pasted)
			s.file = append(s.file, strings.NewReplacer("NAME OR URL", value, "COMMIT", value, "REASON", value).Replace(line))
		}
	}
	s.tickets = parse(s.T, s.file...)
}

func (s *simulation) run() (run recordtest.Run) {
	for _, b := range s.bugs {
		if s.random.Float64() < b.rate {
			b.hit = true
			run.Signatures = append(run.Signatures, b.signature)
		}
	}
	return run
}

func (s *simulation) bug(name string) *bug {
	return s.bugs[slices.IndexFunc(s.bugs, func(b *bug) bool { return b.signature == name })]
}

// try makes a repeat or a try for a signature.
func (s *simulation) try(sought string) recordtest.Run {
	const budget = 30
	if len(s.tries) > budget {
		return slow
	}

	run := s.run()
	b := s.bug(sought)
	if !slices.Contains(run.Signatures, sought) {
		b.clean++
	}
	related := func(found string) bool { return history.RelatedSignatures(sought, found) }
	b.measured = b.measured || slices.ContainsFunc(run.Signatures, related)
	return run
}

// play plays a night, which may be killed, split into shards, or begin while another job has the memory.
func (s *simulation) play() record.Result {
	s.repeat = nil
	s.shrinker = reproducer.Shrinker{}
	s.killed = s.oneIn(6)
	if !s.killed && !s.oneIn(4) {
		s.repeat = &valid
	}
	if s.oneIn(6) {
		s.shrinker = recordtest.Shrinker()
	}
	if s.oneIn(4) {
		other := Open(s.Context(), &recordtest.System{}, s.path, s.Options)
		defer other.Close()
		s.Waiting = func() { other.Close() }
	}
	if !s.oneIn(4) {
		return s.night(s.run(), s.run())
	}

	var parts []string
	s.ReadOnly = true
	for s.shard = 1; s.shard <= 2; s.shard++ {
		s.night(s.run())
		parts = append(parts, s.out)
		s.killed = false // the merge reports for a killed shard
	}
	s.ReadOnly = false
	s.shard = 0
	return s.merge(parts...)
}

// entries returns the names of the tickets and of the claims that list a bug, apart from the outdated ones.
func (s *simulation) entries(b *bug) (tickets, claims []string) {
	for _, t := range s.tickets {
		switch {
		case !slices.Contains(t.Signatures, b.signature) || slices.Contains(b.outdated, t.About):
		case t.Settles == "":
			tickets = append(tickets, t.About)
		default:
			claims = append(claims, t.About)
		}
	}
	return tickets, claims
}

// mustFail updates what is known of a bug after a night, and reports whether that night must fail for it.
func (s *simulation) mustFail(b *bug) bool {
	tickets, claims := s.entries(b)
	b.gone = b.gone || claims != nil
	b.owed = b.owed && tickets == nil && claims == nil
	if b.hit {
		b.owed = b.owed || b.gone || tickets == nil
		if b.gone {
			b.outdated = slices.Concat(b.outdated, tickets, claims)
		}
		b.gone = false
		b.clean = 0
	}

	fails := b.owed
	b.owed = b.owed && s.killed
	return fails
}

func (s *simulation) check(r record.Result) {
	s.Logf("killed %t, merged %t: %s\n%s", s.killed, r.Merged, morning(r), strings.Join(s.file, "\n"))
	mustFail := false
	for _, b := range s.bugs {
		mustFail = s.mustFail(b) || mustFail
	}
	if s.killed {
		require.NotContains(s, s.page(), green)
		return
	}

	for _, o := range r.Outcomes { // the rates of the bugs change too
		if signature, ok := strings.CutSuffix(o.Name, " in raft (more frequent)"); ok {
			s.Logf("%s", o.Why)
			require.True(s, s.bug(signature).hit)
			mustFail = true
		}
	}
	require.Equal(s, mustFail, r.Worst() == reports.Failed, "a night fails for exactly the hits that no entry covers")
	if r.Worst() != reports.Passed {
		require.NotContains(s, s.page(), green)
	}

	s.offered = nil
	for _, f := range r.Findings {
		s.offered = append(s.offered, strings.Split(f.Entries, "\n")...)
		b := s.bug(f.Signature)
		if b.hit {
			require.Contains(s, s.top(), f.Signature)
		}
		if f.State == reports.StateClosed {
			require.False(s, b.hit)
			b.gone = true
		}
		if f.State == reports.StateClosed && f.With == "" {
			require.True(s, b.measured, "only a measured reproducer closes a row")
			require.GreaterOrEqual(s, b.clean, reproducer.Rate{Hits: f.RateHits, Tries: f.RateRuns}.Needed())
		}
	}
}
