package checking

import (
	"encoding"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/sunder-dev/sunder/harness/history"
)

var (
	_ encoding.TextMarshaler   = Valid
	_ encoding.TextUnmarshaler = (*Verdict)(nil)
)

// Verdict is the outcome of a check. The zero value is Unknown, which never passes.
type Verdict uint8

// The verdicts. When they are combined, Invalid overrides Unknown, which overrides Valid.
const (
	Unknown Verdict = iota
	Valid
	Invalid
)

// String returns the verdict in lower case.
func (v Verdict) String() string {
	switch v {
	case Valid:
		return "valid"
	case Invalid:
		return "invalid"
	default:
		return "unknown"
	}
}

// MarshalText implements [encoding.TextMarshaler].
func (v Verdict) MarshalText() ([]byte, error) { return []byte(v.String()), nil }

// UnmarshalText implements [encoding.TextUnmarshaler].
func (v *Verdict) UnmarshalText(text []byte) error {
	for _, known := range []Verdict{Unknown, Valid, Invalid} {
		if known.String() == string(text) {
			*v = known
			return nil
		}
	}
	return fmt.Errorf("unknown verdict %q", text)
}

// Worst returns the worst verdict among the results, or Unknown if none of them checked anything.
func Worst(results []Result) Verdict {
	valid, unknown := false, false
	for _, r := range results {
		switch {
		case r.Verdict == Invalid:
			return Invalid
		case r.Verdict != Valid:
			unknown = true
		case !r.Unchecked:
			valid = true
		}
	}
	if valid && !unknown {
		return Valid
	}
	return Unknown
}

// Result is the outcome of one checker.
type Result struct {
	Checker string `json:"checker"` // the checker's name
	// Workload names the workload whose calls were judged, in a run that has several.
	Workload string  `json:"workload,omitempty"`
	Verdict  Verdict `json:"verdict"` // "valid", "invalid" or "unknown"
	// Why explains the verdict in one sentence.
	Why string `json:"why"`
	// Reason classifies an unknown verdict, as in "tested-too-little". docs/reference/checkers.md lists the reasons.
	Reason Reason `json:"reason,omitempty"`
	// Partial is set if the verdict is known, but further kinds of violation may have gone unnoticed. It is the reason.
	Partial Reason `json:"partial,omitempty"`
	// Ops are the indices of the events that support the finding.
	Ops []int `json:"ops,omitempty"`
	// Findings are the violations, if the verdict is invalid. The result of a custom checker may
	// lack them. In Go, [Result.Violations] handles that case.
	Findings []Finding     `json:"findings,omitempty"`
	Attach   []Attachment  `json:"attach,omitempty"` // evidence for the report to draw
	Elapsed  time.Duration `json:"took_ns"`          // the duration of the check
	// Tolerated are the findings that fail no job, because they are known or accepted bugs. Those that are not proved
	// are listed only here.
	Tolerated []Finding `json:"tolerated,omitempty"`
	// Rest is the result apart from those findings, if there is no other.
	Rest *Rest `json:"rest,omitempty"`
	// AnsweredRightly has the signatures of known wrong answers whose requests got the right answer at least once.
	AnsweredRightly []string `json:"answered_rightly,omitempty"`
	// Tally says how much was checked. A result cannot be valid if its tally has an undecided item, no checked one, or
	// mostly excused ones. It may be nil if the checker stopped early, at a violation or an error. In Go,
	// checkers.Registry.Run turns such a valid result into an unknown one.
	Tally *Tally `json:"tally,omitempty"`
	// Unchecked says that the check does not apply to the run. Verdict is then "valid", but does not count as a pass.
	Unchecked bool `json:"unchecked,omitempty"`
	// Subject is the property that a valid result establishes, such as "linearizability" or "one-leader-per-term".
	Subject Subject `json:"subject,omitempty"`
	// FindsLostWrites says that the checker rejects a final read that misses an acknowledged write.
	FindsLostWrites bool `json:"finds_lost_writes,omitempty"`
	// Internal says that the checker judges what nodes send, store, report or log, and not what clients saw.
	Internal bool `json:"internal,omitempty"`
	// Needs lists the signatures that the checker cannot find in every run that it passes.
	Needs []Need `json:"needs,omitempty"`
	// Porcupine says how many keys Porcupine confirmed as linearizable. It is nil if Porcupine was not asked.
	Porcupine *CrossCheck `json:"porcupine,omitempty"`

	// A checker that continues after its first violation sets parts to the distinct violations, and rest to the result
	// without them. See [Combine].
	parts []Violation
	rest  *Result
}

// Rest is a verdict apart from tolerated findings.
type Rest struct {
	Verdict Verdict `json:"verdict"`          // "valid" or "unknown"
	Why     string  `json:"why"`              // the reason for that verdict
	Reason  Reason  `json:"reason,omitempty"` // its class, if it is unknown
}

// CrossCheck is the outcome of a second check by an independent checker.
type CrossCheck struct {
	Keys      int `json:"keys"`      // the keys of the history
	Confirmed int `json:"confirmed"` // those that it found linearizable within its budget
	// Hinted counts the confirmed keys whose search was too large, until it began with the order that sunder had found.
	Hinted int `json:"hinted,omitempty"`
}

// Unknownf returns an unknown result with a formatted reason.
func Unknownf(format string, args ...any) Result { return Result{Why: fmt.Sprintf(format, args...)} }

// Name names the checker and, in a run with several workloads, the workload: "linear (register)".
func (r Result) Name() string {
	if r.Workload == "" || r.Workload == r.Checker {
		return r.Checker
	}
	return r.Checker + " (" + r.Workload + ")"
}

// Attachment is evidence for the report. Its Kind selects the renderer.
type Attachment struct {
	Kind string          `json:"kind"` // the kind of evidence
	Data json.RawMessage `json:"data"` // its content, which depends on the kind
}

// KindText attaches a string.
const KindText = "text"

// Attach returns data, encoded as JSON, as an attachment.
func Attach(kind string, data any) []Attachment {
	b, err := json.Marshal(data)
	if err != nil {
		return nil // the verdict does not depend on the attachment
	}
	return []Attachment{{kind, b}}
}

// Decode decodes the data of an [Attachment].
func Decode[T any](data json.RawMessage) (T, error) {
	var v T
	err := json.Unmarshal(data, &v)
	return v, err
}

// Complete returns the time at which the evidence of a violation was complete: when the culprit returned or, without a
// culprit, the time of the last supporting event. It returns [history.Never] if there is no such event, for example
// because the violation is that something did not happen.
func (r Result) Complete(h *history.History) time.Duration {
	at := history.Never
	for _, a := range r.Attach {
		var line Timeline
		if a.Kind != KindTimeline || json.Unmarshal(a.Data, &line) != nil {
			continue
		}
		for _, o := range line.Ops {
			if o.Culprit {
				at = min(at, o.Return)
			}
		}
	}
	if at != history.Never || len(r.Ops) == 0 {
		return at
	}
	last := time.Duration(0)
	for _, i := range r.Ops {
		last = max(last, h.Event(i).At)
	}
	return last
}

// Unrelated reports whether a result is a violation of a kind that the run's planted bug cannot cause. An exceeded
// threshold never shows a bug, because a correct system exceeds a low one too.
func (r Result) Unrelated(t history.Test) bool {
	name, _, _ := strings.Cut(r.Checker, ":")
	return r.Verdict == Invalid && (slices.Contains(t.Unrelated, name) || t.Bug != "" && name == "threshold")
}

// Status returns the word to show for a result: its verdict, or "unchecked".
func (r Result) Status() string {
	if r.Unchecked {
		return "unchecked"
	}
	return r.Verdict.String()
}
