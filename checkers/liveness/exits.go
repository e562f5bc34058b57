package liveness

import (
	"slices"
	"strings"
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
// panic accounts for the exit that follows it, even if it is tolerated, and a failure to restart for those of its node.
// An injected error accounts for a deliberate exit.
func Exits(h *history.History, results []checking.Result) (exits []Exit) {
	notes, excuses := h.Notes(), excuse.For(h)
	var reported, tolerated []checking.Finding
	for _, r := range results {
		reported = append(reported, r.Findings...)
		tolerated = append(tolerated, r.Tolerated...)
	}
	isFinding := func(logged checking.Finding) bool {
		return slices.ContainsFunc(slices.Concat(reported, tolerated), func(f checking.Finding) bool {
			return f.Anomaly.Name == logged.Anomaly.Name && f.Variant == logged.Variant
		})
	}

	listed := make(map[string]int)
	for _, e := range notes.Exits {
		cannotRestart := slices.ContainsFunc(reported, func(f checking.Finding) bool {
			return f.Anomaly.Name == checking.NoRestart && slices.Contains(f.Nodes, e.Node)
		})
		panicked := slices.ContainsFunc(panicsBefore(e, notes, excuses), isFinding)
		if panicked || cannotRestart || excuses.ExitedOnPurpose(e) || listed[e.Node] == exitsPerNode {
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

// unexplainedExits returns the exits of nodes, except those that follow a panic that is tolerated or accepted, and
// deliberate ones after an injected error.
func unexplainedExits(o checking.Options, h *history.History, excuses *excuse.Ledger) []history.Said[history.Exit] {
	notes := h.Notes()
	return slices.DeleteFunc(slices.Clone(notes.Exits), func(e history.Said[history.Exit]) bool {
		for _, f := range panicsBefore(e, notes, excuses) {
			if o.Tolerates(h, "log", f) {
				excuses.Count(excuse.ToleratedPanic, e.Index)
				return true
			}
		}
		return excuses.ExitedOnPurpose(e)
	})
}

// panicsBefore classifies the alarms that may have caused an exit. A report of a data race ends no process.
func panicsBefore(e history.Said[history.Exit], notes *history.Notes, excuses *excuse.Ledger) []checking.Finding {
	var panics []checking.Finding
	for _, a := range notes.Alarms {
		if excuse.ExitFollows(a, e) && !strings.HasPrefix(a.What.What, dataRace) {
			panics = append(panics,
				checking.Finding{Anomaly: checking.Anomaly{Name: checking.Panic}, Variant: variantOf(a, excuses)})
		}
	}
	return panics
}
