package checkers

import (
	"fmt"
	"regexp"
	"slices"
	"time"

	"github.com/sunder-dev/sunder/harness/history"
)

// leastStarts is how many starts of a member must fail on the healed cluster to show that it cannot start.
const leastStarts = 3

// judgeExits judges the recovery of a cluster, healed at a given time, whose nodes have exited by themselves. A member
// that exits at every start until the time to recover is over is a violation, unless something excuses it.
func judgeExits(h *history.History, healed time.Duration) Result {
	notes := h.Notes()
	r := Result{Why: fmt.Sprintf("%s ended by itself, so that not all members were up", quoted(notes.Exits[0].Node))}
	if notes.Recovery == nil || notes.Recovery.Served || h.End()-healed < recoveryBound(notes) {
		return r
	}
	for _, node := range notes.MembersAt(h.End()) {
		exits := slices.DeleteFunc(slices.Clone(notes.Exits), func(e history.Said[history.Exit]) bool {
			return e.Node != node || e.At < healed
		})
		if len(exits) < leastStarts {
			continue
		}
		last := exits[len(exits)-1]
		if slices.ContainsFunc(notes.Statuses, func(s history.Said[history.Status]) bool {
			return s.Node == node && s.At > last.At
		}) {
			continue // it came up in the end
		}
		r.Why = fmt.Sprintf("%s cannot restart: it exited at each of %d starts after the last heal (%s)", quoted(node),
			len(exits), seconds(healed))
		line := lastWords(notes, exits[len(exits)-2], last)
		if line != "" {
			r.Why += "; it logged " + quoted(line)
		}
		if excuse := excuseExit(h, last); excuse != "" {
			return Result{Why: r.Why + "; but " + excuse} // other members may exit because this one is missing
		}
		var proof []Evidence
		for _, e := range exits[:leastStarts] {
			proof = append(proof, observation(e.Index, node, e.At, "exited"))
		}
		proof[0].Culprit = true
		f := newFinding(Anomaly{Name: NoRestart, Why: r.Why}, "", proof...)
		f.Variant = gist(line)
		r.Verdict, r.Ops, r.Findings = Invalid, f.events(), []Finding{f}
	}
	return r
}

// lastWords returns the log line that best says why a node exited, given its exit before that: its first alarm in
// between, since a stack trace follows a panic, or else its last line.
func lastWords(notes *history.Notes, before, exit history.Said[history.Exit]) string {
	for _, a := range notes.Alarms {
		if a.Node == exit.Node && before.At < a.At && a.At <= exit.At {
			return a.What.Line
		}
	}
	if log := exit.What.Log; len(log) > 0 {
		return log[len(log)-1]
	}
	return ""
}

// exhausted matches the C library's messages for errors that the machine causes, whatever the program does.
var exhausted = regexp.MustCompile(
	`(?i)address already in use|no space left on device|too many open files|cannot allocate memory|out of memory`)

// excuseExit says why a member need not be able to start, given its last exit. It is empty if there is no such reason.
func excuseExit(h *history.History, exit history.Said[history.Exit]) string {
	for _, f := range h.Notes().Faults {
		switch {
		case slices.Contains(f.Took.Erased, exit.Node),
			slices.Contains(f.Took.Disk, exit.Node) && slices.Contains(f.Took.Down, exit.Node):
			return fmt.Sprintf("%s at %s may have damaged its data", quoted(f.F), seconds(f.Began))
		case slices.Contains(f.Took.Version, exit.Node):
			return fmt.Sprintf("%s at %s changed its version, which may not read its data", quoted(f.F), seconds(f.Began))
		}
	}
	for _, line := range exit.What.Log {
		if lack := exhausted.FindString(line); lack != "" {
			return "the machine may be the cause: " + lack
		}
	}
	return ""
}
