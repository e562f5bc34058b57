package search

import (
	"cmp"
	"context"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/sunder-dev/sunder/cmd/internal/record"
	"github.com/sunder-dev/sunder/cmd/internal/repeats"
	"github.com/sunder-dev/sunder/cmd/internal/reproducer"
	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/reports"
)

const (
	// Shrinking gets at most one part in shrinkShare of the budget of all tasks. One finding gets the time of leastRuns
	// to mostRuns runs, whose tries are shorter.
	shrinkShare         = 3
	leastRuns, mostRuns = 3, 10
	// A search with less than leastBudget has too few runs to give up a third of them.
	leastBudget = 20 * time.Minute
)

// A pending finding waits to be shrunk. dir is the run that first showed it.
type pending struct{ signature, dir string }

// queue plans to shrink a run's first new finding, unless its row has had its turn or has a reproducer, or a later
// release has a fix, so that there is nothing to report.
func (s *state) queue(run Run, h *history.History, result record.Result) {
	all := run.End.Signatures()
	i := slices.IndexFunc(all, func(signature string) bool { return !s.seen[signature] })
	test, ok := h.Test()
	if i < 0 || !ok || s.FailFast || s.NoShrink {
		return
	}
	f := findingOf(result, all[i])
	row := findingOf(result, cmp.Or(f.With, f.Signature))
	rowWasSeen := slices.ContainsFunc(strings.Fields(row.Signature+" "+row.Others), func(signature string) bool {
		return s.seen[signature]
	})
	if !rowWasSeen && !s.hasReproducer(row) && !hasFix(all[i], run.End.Violations, test.KnownBugs) {
		s.pending = append(s.pending, pending{all[i], run.Dir})
	}
}

// hasReproducer reports whether the run that is shown for a finding has a reproducer of it.
func (s *state) hasReproducer(f reports.SuiteFinding) bool {
	r, err := reproducer.ReadStored(filepath.Join(s.Out, f.Dir, reproducer.File))
	// Every try has such a file, but without a rate. It may be the first run with another finding.
	return err == nil && f.Dir != "" && r.Rate.Hits > 0 && history.RelatedSignatures(r.Finding, f.Signature)
}

// shrinkTask returns a task to shrink the next finding, or nil if none is due. Until the last runs, shrinking keeps to
// its share of the time so far. Otherwise one early finding would delay the first runs, which find the most.
func (s *state) shrinkTask(ctx context.Context, last bool) task {
	needed := s.Base != nil // the base may show a finding only with its reproducer
	if s.Budget < leastBudget && !s.stopped && !needed {
		return nil
	}

	for len(s.pending) > 0 {
		left := s.Budget - s.elapsed()
		share := s.Budget / shrinkShare * time.Duration(s.maxTasks())
		allowed := min(max(mostRuns*s.usualRun(), s.Shrinker.Budget), share-s.shrinking, left)
		early := s.running < (shrinkShare-1)*(s.shrinking+allowed) && allowed+s.usualRun() <= left
		if allowed < leastRuns*s.usualRun() || early && !last {
			return nil
		}
		next := s.pending[0]
		s.pending = s.pending[1:]
		if s.dir.Job().InBase()[next.signature] {
			continue
		}
		if j := s.shrink(ctx, next, allowed); j != nil {
			return j
		}
	}
	return nil
}

// openRun returns a run of this search, and the reproducer that repeats one of its findings from its seed.
func (s *state) openRun(dir, signature string) (run *reproducer.Run, seeded reproducer.Reproducer, err error) {
	if run, err = reproducer.Open(filepath.Join(s.Out, dir), signature); err != nil {
		return nil, seeded, err
	}
	return run, run.Seeded(s.Flags(run.Test.Options)), nil
}

// shrink returns the task that makes the reproducer of a finding, or nil if its run cannot be read.
func (s *state) shrink(ctx context.Context, p pending, allowed time.Duration) task {
	run, seeded, err := s.openRun(p.dir, p.signature)
	if err != nil {
		s.say("%s is not shrunk: %v", p.signature, err) // the user may have moved the run
		return nil
	}
	s.say("shrinking %s for up to %s", p.signature, allowed.Round(time.Second))
	began := time.Now()
	s.shrinking += allowed // other tasks must not spend it meanwhile
	shrinker := s.Shrinker
	shrinker.Budget = allowed
	shrinker.Pin = s.Pin
	tries := repeats.Tries{Dir: s.dir, Limit: s.Longest + allowed, Owner: s.inOwner}

	return func() func() error {
		result, remark, err := tries.Shrink(ctx, shrinker, seeded, run)
		return func() error {
			s.shrinking += time.Since(began) - allowed
			if err != nil && ctx.Err() == nil {
				return err
			}
			if remark.Text != "" {
				s.say("%s: %s", p.signature, remark.Text)
			}
			if remark.Hits > 0 && s.Base != nil {
				s.forBase = append(s.forBase, baseTrial{p.dir, []string{p.signature}, &result.Reproducer})
			}
			return s.save()
		}
	}
}

// hasFix reports whether the checker of a signature found, in the same run, a bug that a later release fixes. Such a
// bug has more symptoms than its entry lists.
func hasFix(signature string, ofRun []record.Violation, bugs []history.KnownBug) bool {
	checker, _, _ := strings.Cut(signature, "/")
	return slices.ContainsFunc(ofRun, func(other record.Violation) bool {
		fixed := func(b history.KnownBug) bool {
			return b.FixedIn != "" && slices.ContainsFunc(b.Signatures, other.Names().Has)
		}
		return strings.HasPrefix(other.Signature, checker+"/") && slices.ContainsFunc(bugs, fixed)
	})
}
