package checkutil

import (
	"encoding/json"
	"strings"
	"time"

	"github.com/sunder-dev/sunder/checkers/internal/excuse"
	"github.com/sunder-dev/sunder/harness/history"
)

// FinalPhase returns the final phase if the whole cluster had recovered by then. A run may also make its final reads
// at a leader that serves without the other members.
func FinalPhase(notes *history.Notes) (final history.Span, ok bool) {
	if notes.Recovery != nil && !notes.Recovery.Served {
		return history.Span{}, false
	}
	return notes.Phase(history.PhaseFinal)
}

// LooksLikeTransaction reports whether a value is a list of micro-operations, as Elle's workloads have them:
// [["append","x",1],["r","y",null]].
func LooksLikeTransaction(text string) bool {
	var micro [][]json.RawMessage
	if !strings.HasPrefix(text, "[[") || json.Unmarshal([]byte(text), &micro) != nil || len(micro) == 0 {
		return false
	}
	for _, op := range micro {
		var f string
		if len(op) != 3 || json.Unmarshal(op[0], &f) != nil {
			return false
		}
		switch f {
		case "r", "w", "append", ":r", ":w", ":append":
		default:
			return false
		}
	}
	return true
}

// ModelEventual is the model of a checker that allows stale reads.
const ModelEventual = "eventual"

// MaxStatusDelay is the longest time that a status request takes. Statuses further apart are certainly in order.
const MaxStatusDelay = 500 * time.Millisecond

// NoCPU explains an outage that began and never ended by a lack of CPU time, or returns "". A busy machine explains the
// outage only if the nodes or the clients could not run, or if the run did not record whether they could.
func NoCPU(h *history.History, began time.Duration) string {
	return excuse.For(h).CauseDuring(excuse.NoCPU, began, history.Never)
}
