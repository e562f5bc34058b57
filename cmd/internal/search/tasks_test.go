package search

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/cmd/internal/child"
	"github.com/sunder-dev/sunder/cmd/internal/ledger"
	"github.com/sunder-dev/sunder/cmd/internal/record/recordtest"
	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/wait"
	"github.com/sunder-dev/sunder/nemesis"
	"github.com/sunder-dev/sunder/reports"
)

// A pacedSystem gives each stand-in run a duration on the clock of a synctest bubble. No two end at once, so they
// overlap in a repeatable order, and only one at a time uses the stand-ins.
type pacedSystem struct {
	*recordtest.System
	// takes returns the duration of a process, which is numbered from 1 by its directory.
	takes func(number int) time.Duration

	running atomic.Int64
	// most is the highest number of processes at a time.
	most int64
}

func (p *pacedSystem) Run(ctx context.Context, dir string, args []string) (child.Ended, error) {
	var number int
	if _, err := fmt.Sscanf(filepath.Base(dir), "run-%d", &number); err != nil {
		return child.Ended{}, err
	}
	p.running.Add(1)
	defer p.running.Add(-1)
	time.Sleep(p.takes(number) + time.Duration(number*number))
	synctest.Wait() // for the race detector, which does not know that a sleep orders goroutines

	p.most = max(p.most, p.running.Load())
	return p.System.Run(ctx, dir, args)
}

// withJobs returns a search with three jobs, whose runs have these results in the order of their ends, and then are
// valid. Its budget is ten minutes, and a process takes 55 seconds.
func withJobs(t *testing.T, results ...string) (Search, *pacedSystem) {
	s := scripted(t.TempDir(), append(results, repeat("valid", 100)...)...)
	sys := &pacedSystem{System: systemOf(s), takes: func(int) time.Duration { return 55 * time.Second }}
	s.System = sys
	s.Jobs = 3
	s.Budget = 10 * time.Minute
	return s, sys
}

func TestJobsShareTheBudgetAndTheLedger(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s, sys := withJobs(t)
		s.Prepare = func(context.Context) ([]string, error) { return []string{"--race"}, nil }
		var numbers []int
		s.Ended = func(r Run) {
			numbers = append(numbers, r.Number)
			require.Contains(t, r.Args, "--ledger="+filepath.Join(s.Out, r.Dir, ledger.InputFile))
			require.FileExists(t, filepath.Join(s.Out, r.Dir, ledger.InputFile))
		}
		began := time.Now()
		require.Equal(t, []string{"runs passed"}, statuses(finish(t, s)))
		require.LessOrEqual(t, time.Since(began), s.Budget)
		require.EqualValues(t, 3, sys.most)
		require.Len(t, slices.Compact(numbers), 30)

		seeds := map[uint64]bool{}
		for i, args := range sys.Calls {
			var seed uint64
			_, err := fmt.Sscanf(args[0], "--seed=%d", &seed)
			require.NoError(t, err)
			seeds[seed] = true
			require.EqualValues(t, i%nemesis.SearchTurns, seed%nemesis.SearchTurns, "runs take turns as they begin")
			require.Equal(t, i%raceOneIn == raceOneIn-1, slices.Contains(args, "--race"))
		}
		require.Len(t, seeds, 30)
		l, err := ledger.Read(s.Out)
		require.NoError(t, err)
		require.Equal(t, 30, l.Runs())
		require.NotNil(t, l.Searches[0].Added)
	})
}

func TestRunsThatHaveBegunCountAfterAStop(t *testing.T) {
	for name, c := range map[string]struct {
		runs  []string
		set   func(s *Search, cancel func())
		calls int
		want  []string
	}{
		"fail fast": {
			[]string{"log/a", "valid", "wire/b"}, func(s *Search, _ func()) { s.FailFast = true },
			3, []string{"runs passed", "log/a failed", "wire/b failed"},
		},
		"Ctrl-C": {
			[]string{"valid", "valid", "log/a"}, func(s *Search, cancel func()) { s.Ended = func(Run) { cancel() } },
			3, []string{"runs not run", "log/a failed"},
		},
		"three errors": {
			[]string{"error", "error", "error", "valid", "log/a"}, func(s *Search, _ func()) { s.NoShrink = true },
			5, []string{"runs passed", "log/a failed", "error run 1 error", "error run 2 error", "error run 3 error"},
		},
		"no time": {nil, func(s *Search, _ func()) { s.Budget = time.Second }, 1, []string{"runs passed"}},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				ctx, cancel := context.WithCancel(t.Context())
				defer cancel()
				s, sys := withJobs(t, c.runs...)
				c.set(&s, cancel)
				result, err := s.Run(ctx)
				require.NoError(t, err)
				require.Equal(t, c.want, statuses(result))
				require.Len(t, sys.Calls, c.calls)
			})
		})
	}
}

func TestAnOvertakenRunIsKept(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s, sys := withJobs(t, "log/a", "valid", "log/a")
		s.FailFast = true
		sys.takes = func(number int) time.Duration { return time.Duration(10-number) * time.Second }
		result := finish(t, s)
		require.Equal(t, "run-0001", result.Outcomes[1].Dir)
		require.FileExists(t, filepath.Join(s.Out, "run-0001", history.File))
		require.NoDirExists(t, filepath.Join(s.Out, "run-0002"))
	})
}

func TestOtherJobsGoOnWhileOneShrinks(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s, sys := withJobs(t, "log/a", "log/a", "log/a")
		s.Budget = 30 * time.Minute
		result := finish(t, s)
		require.Contains(t, result.Outcomes[1].Why, "Its reproducer showed it in 5 of 5 tries")
		require.EqualValues(t, 3, sys.most, "a try takes the place of a run")

		var tries []int
		for i, args := range sys.Calls {
			if slices.Contains(args, "--profile=fixed") {
				tries = append(tries, i)
			}
		}
		require.Len(t, tries, 2+2+5, "it is shrunk once")
		require.Equal(t, 3, tries[1]-tries[0], "two runs end between two tries")
	})
}

func TestAShortSearchShrinksOnlyIfItEndsEarly(t *testing.T) {
	for name, c := range map[string]struct {
		budget  time.Duration
		enough  func(Run) bool
		shrinks bool
	}{
		"a long search":       {leastBudget, nil, true},
		"a short one":         {leastBudget - time.Minute, nil, false},
		"one that ends early": {leastBudget - time.Minute, func(Run) bool { return true }, true},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				s, sys := withJobs(t, "log/a")
				s.Budget = c.budget
				s.Enough = c.enough
				finish(t, s)
				require.Equal(t, c.shrinks, strings.Contains(fmt.Sprint(sys.Calls), "--profile=fixed"))
			})
		})
	}
}

func TestJobsWaitForTheAnswerOfTheBase(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s, sys := withJobs(t, "log/a", "log/a")
		s = withBase(s, nil)
		s.FailFast = true
		s.Ended = func(r Run) { require.Empty(t, r.New) }
		require.Equal(t, []string{"runs passed"}, statuses(finish(t, s)))
		require.Equal(t, 1, strings.Count(fmt.Sprint(sys.Calls), "--pin=base"))
		require.Greater(t, len(sys.Calls), 20, "an excused finding does not end the search")
	})
}

func TestRunsThatWaitForTheBaseKeepTheirPlaces(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s, sys := withJobs(t, "log/a", "log/a", "log/a")
		s = withBase(s, nil)
		var callsAfterBuild int
		s.Base.Prepare = func(context.Context) error {
			time.Sleep(5 * time.Minute) // the build, on the bubble's clock
			synctest.Wait()
			callsAfterBuild = len(sys.Calls)
			s.Base.Prepare = func(context.Context) error { return nil }
			return nil
		}
		finish(t, s)
		require.Equal(t, 3, callsAfterBuild, "no run begins while all three wait")
		require.Greater(t, len(sys.Calls), 4)
	})
}

func TestAFailedWriteStopsAllJobs(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s, sys := withJobs(t)
		s.Ended = func(r Run) {
			if r.Number > 1 {
				return
			}
			sys.BeforeWrite = func(bool) error {
				sys.BeforeWrite = nil
				return context.DeadlineExceeded
			}
		}
		require.Equal(t, reports.Broken, finish(t, s).Worst())
		require.Len(t, sys.Calls, 3)
	})
}

func TestAFailedWriteConcludesTheRunThatWaitsForTheBase(t *testing.T) {
	s := withBase(scripted(t.TempDir(), "log/a"), nil)
	sys := systemOf(s)
	sys.BeforeWrite = func(bool) error {
		recorded, _ := os.ReadFile(filepath.Join(s.Out, reports.RecordFile)) // it is missing at first
		if strings.Contains(string(recorded), "log/a") {
			return context.DeadlineExceeded
		}
		return nil
	}
	var concluded []Run
	s.Ended = func(r Run) { concluded = append(concluded, r) }

	finish(t, s)
	require.Len(t, sys.Calls, 1, "the base is not tried")
	require.Len(t, concluded, 1)
	require.Equal(t, reports.Failed, concluded[0].End.Status)
}

func TestTheBudgetIncludesTheBuild(t *testing.T) {
	for name, c := range map[string]struct {
		budget, build time.Duration
		ready         bool
	}{
		"a slow build":         {time.Hour, 50 * time.Minute, true},
		"an endless build":     {time.Hour, 100 * time.Hour, false},
		"a budget for one run": {time.Second, 30 * time.Second, true},
		"and an endless build": {time.Second, 100 * time.Hour, false},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				s, _ := withJobs(t)
				s.Budget = c.budget
				s.Prepare = func(ctx context.Context) ([]string, error) {
					wait.Sleep(ctx, c.build)
					return nil, ctx.Err()
				}
				began := time.Now()
				require.Equal(t, c.ready, finish(t, s).Worst() == reports.Passed)
				require.LessOrEqual(t, time.Since(began), max(c.budget, s.Longest+2*s.TimeLimit))
			})
		})
	}
}
