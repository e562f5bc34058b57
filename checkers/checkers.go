// Package checkers checks histories. A checker is a pure function from a history to a result. It needs no cluster, so a
// stored history can be checked again at any time.
//
// This package is meant for users: implement [Checker], and add an [Entry] to the [Registry] that [Default] returns.
// The packages below it are implementation details. Each property has one file here, and one entry in [Default].
package checkers

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"strconv"
	"strings"
	"time"
	"unicode"

	"github.com/sunder-dev/sunder/checkers/register"
	"github.com/sunder-dev/sunder/checkers/serial"
	"github.com/sunder-dev/sunder/harness/foreign"
	"github.com/sunder-dev/sunder/harness/history"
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
	Checker string `json:"checker"`
	// Workload names the workload whose calls were judged, in a run that has several.
	Workload string  `json:"workload,omitempty"`
	Verdict  Verdict `json:"verdict"`
	// Why explains the verdict in one sentence.
	Why string `json:"why"`
	// Ops are the indices of the events that support the finding.
	Ops []int `json:"ops,omitempty"`
	// Findings are the violations as data, if the verdict is [Invalid]. Read them with [Result.Violations], which also
	// handles results that have none.
	Findings []Finding     `json:"findings,omitempty"`
	Attach   []Attachment  `json:"attach,omitempty"`
	Took     time.Duration `json:"took_ns"`
	// Tolerated are violations that match known bugs, and so do not affect the verdict.
	Tolerated []Finding `json:"tolerated,omitempty"`
	// Tally says how much was checked. [Registry.Run] turns a valid result into an unknown one if its tally has an
	// undecided item, or no checked one. A checker that stops early, at a violation or an error, may leave it nil.
	Tally *Tally `json:"tally,omitempty"`
	// Unchecked says that the check does not apply to the run. Verdict is then Valid, but does not count as a pass.
	Unchecked bool `json:"unchecked,omitempty"`

	// A checker that continues after its first violation sets parts to the distinct violations, and rest to the result
	// without them. See [combined].
	parts []violation
	rest  *Result
}

// unknownf returns an unknown result with a formatted reason.
func unknownf(format string, args ...any) Result { return Result{Why: fmt.Sprintf(format, args...)} }

// Name names the checker and, in a run with several workloads, the workload: "linear (register)".
func (r Result) Name() string {
	if r.Workload == "" || r.Workload == r.Checker {
		return r.Checker
	}
	return r.Checker + " (" + r.Workload + ")"
}

// Attachment is evidence for the report. Its Kind selects the renderer.
type Attachment struct {
	Kind string          `json:"kind"`
	Data json.RawMessage `json:"data"`
}

// KindText attaches a string.
const KindText = "text"

// attach returns data, encoded as JSON, as an attachment.
func attach(kind string, data any) []Attachment {
	b, err := json.Marshal(data)
	if err != nil {
		return nil // the verdict does not depend on the attachment
	}
	return []Attachment{{kind, b}}
}

// Checker checks one property of a history.
type Checker interface {
	Check(ctx context.Context, h *history.History) Result
}

// Options configure checkers. A checker that would exceed Time or Memory returns Unknown.
type Options struct {
	Time   time.Duration
	Memory uint64          // in bytes, not counting the history
	Engine register.Engine // the algorithm of the checker linear
	// Initial is the initial value of registers, as JSON. Empty means null.
	Initial json.RawMessage
	// ConsistencyModel is the model that the checker cycles uses. It defaults to the model that the history records, or
	// else to [serial.StrictSerializable].
	ConsistencyModel serial.Model
	// Accepted are findings to tolerate in addition to those that the history lists. With FailOnKnownBugs, only
	// findings that a user has accepted are tolerated, and upstream bugs are not.
	Accepted        []history.KnownBug
	FailOnKnownBugs bool
	// Thresholds are limits on [Failovers], in addition to those that the history lists; see [CheckThreshold].
	Thresholds []string
	// Progress, if not nil, receives the progress of a checker. It may be called from any goroutine.
	Progress func(checker string, done, of int)
}

// Defaults returns options that suffice for runs of several minutes.
func Defaults() Options {
	return Options{Time: 2 * time.Minute, Memory: 4 << 30, Engine: register.Auto}
}

func (o Options) orDefaults() Options {
	d := Defaults()
	o.Time, o.Memory, o.Engine = cmp.Or(o.Time, d.Time), cmp.Or(o.Memory, d.Memory), cmp.Or(o.Engine, d.Engine)
	return o
}

func (o Options) progress(checker string, done, of int) {
	if o.Progress != nil {
		o.Progress(checker, done, of)
	}
}

// maxText limits the length of a value in a message, because a target may return anything.
const maxText = 200

// quoted prepares a string from outside sunder for a sentence. It clips the string. If the string contains something
// that a terminal or a CI system might interpret, or if it is unclear where it ends, it is put in quotes and escaped.
func quoted(s string) string {
	s = foreign.Clip(s, maxText)
	if s == "" || strings.ContainsFunc(s, func(r rune) bool { return !unicode.IsPrint(r) }) ||
		strings.Contains(s, "::") || strings.TrimSpace(s) != s {
		return strconv.QuoteToGraphic(s)
	}
	return s
}

// caveated appends the target's documented caveat, for example that reads may be stale, to a violation.
func caveated(h *history.History, r Result) Result {
	if t, ok := h.Test(); ok && t.Caveat != "" && r.Verdict == Invalid {
		r.Why += "; " + foreign.Clip(t.Caveat, maxText)
	}
	return r
}

// printable prepares a sentence that contains text from a target.
func printable(s string) string { return foreign.Printable(s, 4*maxText) }

func seconds(t time.Duration) string {
	if t == history.Never {
		return "never"
	}
	return fmt.Sprintf("%.3f s", t.Seconds())
}

// Decode decodes the data of an [Attachment].
func Decode[T any](data json.RawMessage) (T, error) {
	var v T
	err := json.Unmarshal(data, &v)
	return v, err
}
