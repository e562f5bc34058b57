package harness

import (
	"context"
	"sync/atomic"
	"time"

	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/internal/clients"
	"github.com/sunder-dev/sunder/harness/internal/observe"
	"github.com/sunder-dev/sunder/harness/internal/streams"
	"github.com/sunder-dev/sunder/harness/wait"
)

// hurriedRecovery limits the wait for recovery after a finding has ended the load.
const hurriedRecovery = 3 * time.Second

// runStatus tracks the phase and the first finding of a run.
type runStatus struct {
	test    *Test
	record  observe.Recorder
	phase   atomic.Value // history.Phase
	finding atomic.Pointer[history.Finding]
	stuck   atomic.Bool // a cluster without faults has failed a probe
}

func (s *runStatus) enter(p history.Phase) {
	s.phase.Store(p)
	s.record.Note(history.FPhase, observe.Encode(p))
}

// failedFast reports whether a finding has ended the load.
func (s *runStatus) failedFast() bool { return s.test.FailFast && s.finding.Load() != nil }

// patience is how long the cluster may take to recover.
func (s *runStatus) patience() time.Duration {
	if s.failedFast() {
		return min(s.test.RecoverTimeout, hurriedRecovery)
	}
	return s.test.RecoverTimeout
}

// recordFindings records the findings of the test's judge until ctx ends. With FailFast, the first one ends the load.
func (s *runStatus) recordFindings(ctx context.Context, endLoad func()) {
	for s.test.Judge != nil {
		select {
		case <-ctx.Done():
			return
		case f, ok := <-s.test.Judge.Findings():
			if !ok {
				return
			}
			s.record.Note(history.FFinding, observe.Encode(f))
			s.finding.CompareAndSwap(nil, &f)
			if s.test.FailFast {
				endLoad()
			}
		}
	}
}

// reportProgress calls the test's Progress function until ctx ends.
func (s *runStatus) reportProgress(ctx context.Context, started time.Time, pool *clients.Pool, faults *streams.Ledger) {
	for s.test.Progress != nil && wait.Sleep(ctx, 200*time.Millisecond) {
		leader, term := pool.Leader()
		s.test.Progress(Progress{
			Phase: s.phase.Load().(history.Phase), Elapsed: time.Since(started),
			OK: pool.OK.Load(), Fail: pool.Fail.Load(), Info: pool.Info.Load(), Mismatch: pool.Mismatch.Load(),
			Faults: faults.Names(), Leader: leader, Term: term, Finding: s.finding.Load(),
		})
	}
}
