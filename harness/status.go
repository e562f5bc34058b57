package harness

import (
	"context"
	"sync/atomic"
	"time"

	"github.com/sunder-dev/sunder/harness/history"
)

// hurriedRecovery limits the wait for recovery after a finding has ended the load.
const hurriedRecovery = 3 * time.Second

// runStatus tracks the phase and the first finding of a run.
type runStatus struct {
	test    *Test
	record  recorder
	phase   atomic.Value // history.Phase
	finding atomic.Pointer[history.Finding]
}

func (s *runStatus) enter(p history.Phase) {
	s.phase.Store(p)
	s.record.note(history.FPhase, encode(p))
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
			s.record.note(history.FFinding, encode(f))
			s.finding.CompareAndSwap(nil, &f)
			if s.test.FailFast {
				endLoad()
			}
		}
	}
}

// reportProgress calls the test's Progress function until ctx ends.
func (s *runStatus) reportProgress(ctx context.Context, started time.Time, clients *clientEnv, faults *faultLedger) {
	for s.test.Progress != nil && sleep(ctx, 200*time.Millisecond) {
		leader, term := clients.leader()
		s.test.Progress(Progress{
			Phase: s.phase.Load().(history.Phase), Elapsed: time.Since(started),
			OK: clients.ok.Load(), Fail: clients.fail.Load(), Info: clients.info.Load(), Mismatch: clients.mismatch.Load(),
			Faults: faults.names(), Leader: leader, Term: term, Finding: s.finding.Load(),
		})
	}
}
