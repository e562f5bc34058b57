package checkutil

import (
	"fmt"
	"slices"
	"time"

	"github.com/sunder-dev/sunder/checkers/checking"
	"github.com/sunder-dev/sunder/checkers/internal/prose"
	"github.com/sunder-dev/sunder/harness/foreign"
	"github.com/sunder-dev/sunder/harness/history"
)

// WithCaveat appends the target's documented caveat, for example that reads may be stale, to a violation.
func WithCaveat(h *history.History, r checking.Result) checking.Result {
	if t, ok := h.Test(); ok && t.Caveat != "" && r.Verdict == checking.Invalid {
		r.Why += "; " + foreign.Clip(t.Caveat, prose.MaxText)
	}
	return r
}

// Observation returns the evidence for a note about a node: "n1 <did> at 1.000 s."
func Observation(index int, node string, at time.Duration, did string) checking.Evidence {
	return checking.Evidence{
		Index: index, Node: node, At: at, Label: did, Text: fmt.Sprintf("%s %s at %s.", prose.Quote(node), did,
			prose.Seconds(at)),
	}
}

// Group appends a violation, or counts it as a repeat of an earlier one that no known bug could tell from it.
func Group(found []checking.Violation, v checking.Violation) []checking.Violation {
	f := v.Findings[0]
	for _, earlier := range found {
		same := &earlier.Findings[0]
		alike := same.Anomaly.Name == f.Anomaly.Name && same.Variant == f.Variant
		if alike && same.Precondition == f.Precondition && slices.Equal(same.Formerly, f.Formerly) {
			same.Repeat(f)
			return found
		}
	}
	return append(found, v)
}

// OutageReason returns the reason for a healed cluster that falls short. Only a lack of CPU time clears the servers.
func OutageReason(h *history.History) checking.Reason {
	if NoCPU(h, 0) != "" {
		return checking.TestedTooLittle
	}
	return checking.NotServing
}
