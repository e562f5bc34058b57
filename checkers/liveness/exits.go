package liveness

import (
	"slices"
	"time"

	"github.com/sunder-dev/sunder/checkers/checking"
	"github.com/sunder-dev/sunder/checkers/internal/excuse"
	"github.com/sunder-dev/sunder/harness/foreign"
	"github.com/sunder-dev/sunder/harness/history"
)

// KindExits attaches the unexpected exits of nodes: []Exit.
const KindExits = "exits"

// Exit is a node's exit that no fault caused.
type Exit struct {
	Node  string        `json:"node"`          // the node's name
	At    time.Duration `json:"at_ns"`         // the time of the exit
	Index int           `json:"index"`         // the index of its event
	Log   []string      `json:"log,omitempty"` // the node's last log lines
}

func exitsOf(notes *history.Notes) (exits []Exit) {
	for _, e := range notes.Exits {
		exits = append(exits, Exit{e.Node, e.At, e.Index, e.What.Log})
	}
	return exits
}

// The limits of [Exits].
const (
	exitsPerNode = 3
	linesPerExit = 10
	bytesPerLine = 500
)

// Exits returns the first few exits of each node that the results do not account for, with their last log lines. A
// crash accounts for the exit that it caused, even if it is tolerated, and a failure to restart for those of its node.
// An injected error accounts for a deliberate exit.
func Exits(h *history.History, results []checking.Result) (exits []Exit) {
	notes, excuses := h.Notes(), excuse.For(h)
	var reported []checking.Finding
	for _, r := range results {
		reported = append(reported, r.Findings...)
	}
	panicked := func(e history.Observed[history.Exit]) bool {
		c, ok := excuses.CauseOf(e)
		if !ok {
			return false
		}
		cause := crashFinding(h, c, excuses)
		return slices.ContainsFunc(reported, func(f checking.Finding) bool {
			sameVariant := f.Variant == cause.Variant || slices.Contains(cause.Formerly, panicPrefix+f.Variant)
			return f.Anomaly.Name == checking.Panic && sameVariant
		})
	}

	listed := make(map[string]int)
	for _, e := range notes.Exits {
		cannotRestart := slices.ContainsFunc(reported, func(f checking.Finding) bool {
			return f.Anomaly.Name == checking.NoRestart && slices.Contains(f.Nodes, e.Node)
		})
		if panicked(e) || cannotRestart || excuses.ExitedOnPurpose(e) || listed[e.Node] == exitsPerNode {
			continue
		}

		exit := Exit{Node: e.Node, At: e.At, Index: e.Index}
		for _, line := range e.What.Log[max(0, len(e.What.Log)-linesPerExit):] {
			exit.Log = append(exit.Log, foreign.Clip(line, bytesPerLine))
		}
		exits = append(exits, exit)
		listed[e.Node]++
	}
	return exits
}

// unexplainedExits returns the exits of nodes, except those that a tolerated or accepted crash caused, and deliberate
// ones after an injected error.
func unexplainedExits(o checking.Options, h *history.History, excuses *excuse.Ledger) []history.Observed[history.Exit] {
	return slices.DeleteFunc(slices.Clone(h.Notes().Exits), func(e history.Observed[history.Exit]) bool {
		if c, ok := excuses.CauseOf(e); ok && o.Tolerates(h, "log", crashFinding(h, c, excuses)) {
			excuses.Count(excuse.ToleratedPanic, e.Index)
			return true
		}
		return excuses.ExitedOnPurpose(e)
	})
}
