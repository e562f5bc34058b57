package liveness

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/sunder-dev/sunder/checkers/checking"
	"github.com/sunder-dev/sunder/checkers/internal/checkutil"
	"github.com/sunder-dev/sunder/checkers/internal/crash"
	"github.com/sunder-dev/sunder/checkers/internal/excuse"
	"github.com/sunder-dev/sunder/checkers/internal/prose"
	"github.com/sunder-dev/sunder/harness/history"
)

// minStarts is how many starts of a member must fail on the healed cluster to show that it cannot start.
const minStarts = 3

// noRestartPrefix begins the signatures of members that cannot start.
const noRestartPrefix = "recovery/no-restart/"

// judgeExits checks the recovery of a healed cluster whose nodes exited unexpectedly. A member that exits at every
// start until the recovery time is over is a violation, unless [excuseExit] finds a reason.
func judgeExits(h *history.History, healed time.Duration) checking.Result {
	notes := h.Notes()
	excuses := excuse.For(h)
	unexpected := slices.DeleteFunc(slices.Clone(notes.Exits), excuses.ExitedOnPurpose)
	r := checking.Unknownf("%s exited unexpectedly, so not all members were up", prose.Quote(unexpected[0].Node)).
		Because(checking.NodeExited)
	if notes.Recovery == nil || notes.Recovery.Served || h.End()-healed < excuse.RecoverWithin(notes) {
		return r
	}
	for _, node := range notes.MembersAt(h.End()) {
		exits := slices.DeleteFunc(slices.Clone(unexpected), func(e history.Observed[history.Exit]) bool {
			return e.Node != node || e.At < healed
		})
		if len(exits) < minStarts {
			continue
		}
		last := exits[len(exits)-1]
		if slices.ContainsFunc(notes.Statuses, func(s history.Observed[history.Status]) bool {
			return s.Node == node && s.At > last.At
		}) {
			continue // it came up in the end
		}
		r.Why = fmt.Sprintf("%s cannot restart: it exited at each of %d starts after the last heal (%s)",
			prose.Quote(node), len(exits), prose.Seconds(healed))
		if slices.ContainsFunc(notes.Faults, func(f history.Fault) bool {
			return !f.Nothing && slices.Contains(f.Impact.Upgraded, node)
		}) {
			r.Why += ", with the version of the upgrade"
		}
		shown := exits[:minStarts]
		first := firstFailure(h, exits[0])
		if first.Index != exits[0].Index {
			r.Why += ", and has been failing since " + prose.Seconds(first.At)
			shown = slices.Concat([]history.Observed[history.Exit]{first}, shown)
		}
		line := exitReason(notes, exits[len(exits)-2], last)
		if line != "" {
			r.Why += "; it logged " + prose.LogLine(line)
		}
		if doubt := excuseExit(h, last); doubt != "" {
			// Other members may exit because this one is missing.
			return checking.Unknownf("%s; but %s", r.Why, doubt).Because(checking.NodeExited)
		}
		var proof []checking.Evidence
		for _, e := range shown {
			proof = append(proof, checkutil.Observation(e.Index, node, e.At, "exited"))
		}
		proof[0].Culprit = true
		f := checking.NewFinding(checking.Anomaly{Name: checking.NoRestart, Why: r.Why}, "", proof...)
		f.Variant = crash.Masked(line)
		if c, ok := excuses.CauseOf(last); ok {
			f.Variant = c.Variant()
		}
		f.Formerly = formerSignatures(noRestartPrefix, f.Variant, []string{crash.Gist(line)})
		r.Verdict, r.Ops, r.Findings = checking.Invalid, f.Events(), []checking.Finding{f}
	}
	return r
}

// firstFailure returns the first of the unbroken series of exits that leads to the given one: the node answered neither
// a client nor the observer in between.
func firstFailure(h *history.History, exit history.Observed[history.Exit]) history.Observed[history.Exit] {
	notes := h.Notes()
	var alive time.Duration
	for _, s := range notes.Statuses {
		if s.Node == exit.Node && s.At < exit.At {
			alive = s.At
		}
	}
	for c := range h.Calls() {
		answered := c.Kind() == history.OK && c.Node() == exit.Node && !notes.Lasts(c.F())
		if answered && c.Begin() < exit.At {
			alive = max(alive, c.Begin())
		}
	}

	for _, e := range notes.Exits {
		if e.Node == exit.Node && e.At > alive {
			return e
		}
	}
	return exit
}

// exitReason returns the log line that best explains an exit: the first alarm since the previous exit, because a stack
// trace follows a panic, or else the last line.
func exitReason(notes *history.Notes, before, exit history.Observed[history.Exit]) string {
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

// excuseExit returns a reason why a member may be unable to start through no fault of its own, or "".
func excuseExit(h *history.History, exit history.Observed[history.Exit]) string {
	excuses := excuse.For(h)
	lack, _ := excuses.Find(excuse.ExhaustedMachine, exit.Node, exit.At, exit.At)
	damage, _ := excuses.Find(excuse.DamagedData, exit.Node, exit.At, exit.At)
	mixed, _ := excuses.Find(excuse.MixedVersion, exit.Node, exit.At, exit.At)
	return prose.Printable(cmp.Or(damage.Cause, mixed.Cause, lack.Cause))
}
