package excuse

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/sunder-dev/sunder/harness/history"
)

// Thresholds for a starved run, one that got too little CPU time. On two processors, the default run leaves 20 % idle,
// and other processes use 5 %. Beside two busy loops, nothing is idle, and others use 50 %.
const (
	starvedIdle   = 0.05
	starvedOthers = 0.25
	starvedLate   = 100 * time.Millisecond // 99th percentile of the scheduling delay
	starvedMost   = 2 * time.Second        // maximum of the scheduling delay
	// starvedWait is the share of the time that a node may wait for a processor and still count as running.
	starvedWait = 0.5
	// longStall and shortStall are all and half of the time that a store gets to notify a client.
	longStall  = time.Second
	shortStall = longStall / 2
)

// defaultRecoverWithin is the recovery timeout of a run that records none.
const defaultRecoverWithin = 30 * time.Second

// RecoverWithin returns the time within which a healed cluster must serve.
func RecoverWithin(notes *history.Notes) time.Duration {
	if notes.Test == nil {
		return defaultRecoverWithin
	}
	return cmp.Or(max(0, notes.Test.RecoverWithin), defaultRecoverWithin)
}

func starved(l *Ledger) []Window {
	const prefix = "the machine was starved: "
	switch m := l.notes.Machine; {
	case m == nil:
	case m.Others > starvedOthers && m.Idle < starvedIdle:
		return wholeRun(fmt.Sprintf(prefix+"others used %.0f %% of its processors, and %.0f %% was idle",
			100*m.Others, 100*m.Idle))
	case m.LateP99 > starvedLate:
		return wholeRun(fmt.Sprintf(prefix+"in 1 %% of measurements, sunder itself ran %s late or later",
			m.LateP99.Round(time.Millisecond)))
	}
	return l.stalls(starvedMost+1, func(elapsed time.Duration) string {
		return fmt.Sprintf(prefix+"sunder itself once ran %s late", elapsed.Round(time.Millisecond))
	})
}

// DelaysElection reports whether [Starved] explains that an election took some time longer. An election is two round
// trips, and each of the four messages may wait for a processor as long as any timer of the run did.
func DelaysElection(notes *history.Notes, excess time.Duration) bool {
	return notes.Machine != nil && excess <= 4*notes.Machine.LateMax
}

// NodesRan reports whether a measured wait for a processor rules out [NoCPU].
func NodesRan(wait *float64) bool { return wait != nil && *wait < starvedWait }

func noCPU(l *Ledger) []Window {
	if r := l.notes.Recovery; r != nil && NodesRan(r.CPUWait) && l.controllerRan() {
		return nil
	}
	return starved(l)
}

func (l *Ledger) controllerRan() bool {
	m := l.notes.Machine
	return m != nil && m.LateP99 <= starvedLate && m.LateMax <= RecoverWithin(l.notes)/2
}

// Starves decides [NoCPU] for one member and a period, and returns the cause or "". The waits of other members do not
// count. clientsRan says that calls were answered throughout, which proves more than the controller's timers.
func (l *Ledger) Starves(node string, from, to time.Duration, clientsRan bool) string {
	var measured, waited time.Duration
	for _, w := range l.notes.CPUWaits {
		if overlap := min(to, w.At) - max(from, w.At-w.What.Over); w.Node == node && overlap > 0 {
			measured += overlap
			waited += time.Duration(w.What.Share * float64(overlap))
		}
	}
	share := waited.Seconds() / measured.Seconds()
	switch {
	case 2*measured <= to-from:
		return l.CauseDuring(NoCPU, from, to)
	case share >= starvedWait:
		return fmt.Sprintf("%s was starved: it waited for a CPU %.0f %% of that time", node, 100*share)
	case !clientsRan && !l.controllerRan():
		return l.CauseDuring(Starved, from, to)
	}
	return ""
}

// Active reports whether a member answered its status or wrote its log for most of a period. It then ran, however long
// its threads waited for a processor: a member that spins waits most. A sample can span a freeze of the machine, so the
// samples count only if the controller ran too.
func (l *Ledger) Active(node string, from, to time.Duration) bool {
	var active time.Duration
	for _, w := range l.notes.CPUWaits {
		if w.Node == node && w.What.Active {
			active += max(0, min(to, w.At)-max(from, w.At-w.What.Over))
		}
	}
	return to > from && 2*active > to-from && l.controllerRan()
}

// CauseDuring describes the first event for which a rule covers the whole cluster in a period, or returns "".
func (l *Ledger) CauseDuring(r *Rule, from, to time.Duration) string {
	w, _ := l.Find(r, AnyNode, from, to)
	return w.Cause
}

// stalls returns a window for each stall of at least some length, which lasts until the nodes have caught up. A stall
// that was recorded without its time covers the whole run.
func (l *Ledger) stalls(least time.Duration, cause func(elapsed time.Duration) string) (all []Window) {
	if m := l.notes.Machine; m != nil && m.LateMax >= least && len(l.notes.Stalls) == 0 {
		return wholeRun(cause(m.LateMax))
	}
	for _, s := range l.notes.Stalls {
		if elapsed := s.What.Elapsed; elapsed >= least {
			all = append(all, Window{AnyNode, s.At - elapsed - margin, after(s.At, catchUp), cause(elapsed)})
		}
	}
	return all
}

func (l *Ledger) stalled(least time.Duration) []Window {
	return l.stalls(least, func(elapsed time.Duration) string {
		return fmt.Sprintf("the machine once stalled for %.3f s", elapsed.Seconds())
	})
}

func stalledMachine(l *Ledger) []Window { return l.stalled(longStall) }

func busyMachine(l *Ledger) []Window { return append(starved(l), l.stalled(shortStall)...) }

func outsideFaults(l *Ledger) []Window {
	switch n := l.notes; {
	case n.Interference != nil:
		return wholeRun(cmp.Or(n.Interference.Why, "the run lost control of its nodes"))
	case n.Test != nil && n.Test.ExternalFaults:
		return wholeRun("an external fault may still have been active")
	}
	return nil
}

const noSpace = "no space left on device"

// exhausted matches the C library's messages for errors that the machine causes, whatever the program does.
var exhausted = regexp.MustCompile(
	`(?i)address already in use|` + noSpace + `|too many open files|cannot allocate memory|out of memory`)

// exhaustedMachine does not blame the machine for a lack of space from a fault's start until its node has served again.
func exhaustedMachine(l *Ledger) (all []Window) {
	filled := l.untilServed(l.during(func(t history.Impact) []string { return t.Full }))
	for _, e := range l.notes.Exits {
		wasFilled := slices.ContainsFunc(filled, func(w Window) bool { return w.Node == e.Node && w.overlaps(e.At, e.At) })
		for _, lack := range exhausted.FindAllString(strings.Join(e.What.Log, "\n"), -1) {
			if !wasFilled || !strings.EqualFold(lack, noSpace) {
				all = append(all, Window{e.Node, e.At, e.At, "the machine may be the cause: " + lack})
			}
		}
	}
	return all
}
