package checkers

import (
	"fmt"
	"time"

	"github.com/sunder-dev/sunder/harness/history"
)

// Thresholds for a starved run, one that got too little CPU time. On two processors, the default run leaves 20 % idle,
// and other processes use 5 %. Beside two busy loops, nothing is idle, and others use 50 % (docs/checking.md).
const (
	starvedIdle   = 0.05
	starvedOthers = 0.25
	starvedLate   = 100 * time.Millisecond // 99th percentile of the scheduling delay
	starvedMost   = 2 * time.Second        // maximum of the scheduling delay
)

// Starved explains why a run got too little CPU time. It returns "" if it got enough, or if that was not recorded.
func Starved(h *history.History) string {
	m := h.Notes().Machine
	switch {
	case m == nil:
	case m.Others > starvedOthers && m.Idle < starvedIdle:
		return fmt.Sprintf("the machine was starved: others used %.0f %% of its processors, and %.0f %% was idle",
			100*m.Others, 100*m.Idle)
	case m.LateP99 > starvedLate:
		return fmt.Sprintf("the machine was starved: in 1 %% of measurements, sunder itself ran %s late or later",
			m.LateP99.Round(time.Millisecond))
	case m.LateMax > starvedMost:
		return fmt.Sprintf("the machine was starved: sunder itself once ran %s late", m.LateMax.Round(time.Millisecond))
	}
	return ""
}

// starvedWait is the share of the time that a node may wait for a processor and still count as running.
const starvedWait = 0.5

// starvedOut is like [Starved], for an outage that never ended. A busy machine explains such an outage only if the
// nodes or the clients could not run, or if the run did not record whether they could.
func starvedOut(h *history.History) string {
	notes := h.Notes()
	if r, m := notes.Recovery, notes.Machine; r != nil && r.CPUWait != nil && *r.CPUWait < starvedWait &&
		m != nil && m.LateP99 <= starvedLate && m.LateMax <= recoveryBound(notes)/2 {
		return ""
	}
	return Starved(h)
}
