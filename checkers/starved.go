package checkers

import (
	"fmt"
	"time"

	"github.com/sunder-dev/sunder/harness/history"
)

// These are the limits from which on a run counts as starved: the machine had too little time for it. On two
// processors, the default run leaves a fifth of their time idle, and other processes use a twentieth. Beside two busy
// loops, nothing is idle, and other processes use half (docs/checking.md).
const (
	starvedIdle   = 0.05
	starvedOthers = 0.25
	starvedLate   = 100 * time.Millisecond // one in a hundred times
	starvedMost   = 2 * time.Second        // once
)

// Starved says why the machine had too little time for a run; empty if it had enough, or nothing is known of it.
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
		return fmt.Sprintf("the machine was starved: sunder itself once ran %s late",
			m.LateMax.Round(time.Millisecond))
	}
	return ""
}

// starvedWait is the share of the time that a node may wait for a processor and still count as running.
const starvedWait = 0.5

// starvedOut is like [Starved], for an outage that never ended. A busy machine explains that only if it kept the nodes
// or the clients from running, or if the run does not say whether it did.
func starvedOut(h *history.History) string {
	notes := h.Notes()
	if r, m := notes.Recovery, notes.Machine; r != nil && r.CPUWait != nil && *r.CPUWait < starvedWait &&
		m != nil && m.LateP99 <= starvedLate && m.LateMax <= recoveryBound(notes)/2 {
		return ""
	}
	return Starved(h)
}
