package checking

import (
	"cmp"
	"encoding/json"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/sunder-dev/sunder/checkers/internal/prose"
	"github.com/sunder-dev/sunder/harness/foreign"
	"github.com/sunder-dev/sunder/harness/history"
)

// KindTimeline attaches a [Timeline].
const KindTimeline = "timeline"

// Timeline is a small excerpt of a history that demonstrates a violation.
type Timeline struct {
	Key string `json:"key"`
	// Of names the subject if it is not a single key, such as "the store".
	Of  string       `json:"of,omitempty"`
	Ops []TimelineOp `json:"ops"`
	// About describes the operations. Empty means that they have no legal order.
	About string `json:"about,omitempty"`
	// Whole is the total number of operations on the key.
	Whole int `json:"whole"`
	// Engine is the algorithm that found the violation. Confirmed reports that porcupine also rejects Ops.
	Engine    string `json:"engine,omitempty"`
	Confirmed bool   `json:"confirmed,omitempty"`
	// Initial is the value that the checker assumed before the first operation, as in [Options].
	Initial json.RawMessage `json:"initial,omitempty"`
	// ByVersion reports that the values alone are linearizable, but contradict the versions that the target returned.
	ByVersion bool `json:"by_version,omitempty"`
	// Left counts the operations that are omitted because there was no time to minimize the proof.
	Left int `json:"left,omitempty"`
	// Legal are values that the culprit could legally have returned, given the key's whole history. MoreLegal reports
	// that there may be others.
	Legal     []string `json:"legal,omitempty"`
	MoreLegal bool     `json:"more_legal,omitempty"`
	// Origin is set if the value that the culprit returned was never written, or only by a write recorded as failed.
	Origin string `json:"origin,omitempty"`
	// Near are the other operations on the key that were invoked closest to the culprit.
	Near []TimelineOp `json:"near,omitempty"`
	// Anomaly classifies the violation; nil if the checker does not.
	Anomaly *Anomaly `json:"anomaly,omitempty"`
}

// Subject names the key or other subject of the timeline.
func (t Timeline) Subject() string { return cmp.Or(t.Of, prose.Key(t.Key)) }

// TimelineOp is one operation of a timeline.
type TimelineOp struct {
	Index   int           `json:"index"` // of the invocation
	Process int           `json:"process"`
	Node    string        `json:"node"`
	Text    string        `json:"text"` // "write 3", "read -> 4"
	Call    time.Duration `json:"call_ns"`
	Return  time.Duration `json:"return_ns"` // history.Never if indeterminate
	// Culprit marks the operation whose completion made the history illegal.
	Culprit bool `json:"culprit,omitempty"`
	// Order is the operation's position, from 1, in a legal order of all operations but the culprit, or 0 if it is not
	// part of that order.
	Order int `json:"order,omitempty"`
	// ProcessName is the name that an imported history gives the process, if it is not a number.
	ProcessName string `json:"process_name,omitempty"`
}

// Client returns the name of the operation's process, or else its number.
func (o TimelineOp) Client() string {
	if o.ProcessName != "" {
		return prose.Quote(o.ProcessName)
	}
	return strconv.Itoa(o.Process)
}

// NewTimelineOp returns an operation with its description, which it clips.
func NewTimelineOp(o history.Op, text string) TimelineOp {
	return TimelineOp{
		Index: o.Call.Index, Process: o.Call.Process, ProcessName: o.Call.ProcessName, Node: o.Call.Node,
		Text: foreign.Clip(text, prose.MaxText), Call: o.Call.At, Return: o.Return.At,
	}
}

// ByIndex orders operations by their invocations.
func ByIndex(a, b TimelineOp) int { return cmp.Compare(a.Index, b.Index) }

// barsWidth is the width in columns of the bars that [Timeline.Text] prints.
const barsWidth = 48

// Text draws a timeline for a terminal or a bug report, one line per operation. The bars show the order in which
// operations began and ended; their lengths are not to scale.
func (t Timeline) Text() string {
	if len(t.Ops) == 0 {
		return fmt.Sprintf("%s: the counterexample has none of its %s\n", t.Subject(), prose.Count(t.Whole, "operation"))
	}
	var ends []time.Duration
	for _, o := range t.Ops {
		ends = append(ends, o.Call)
		if o.Return != history.Never {
			ends = append(ends, o.Return)
		}
	}
	slices.Sort(ends)
	ends = slices.Compact(ends)
	column := func(at time.Duration) int {
		i, _ := slices.BinarySearch(ends, at)
		return i * min(4, (barsWidth-2)/max(len(ends), 1))
	}
	width, words := column(ends[len(ends)-1])+1, 0
	for _, o := range t.Ops {
		words = max(words, utf8.RuneCountInString(o.Text))
	}
	var b strings.Builder
	fmt.Fprintf(&b, "%s: %d of its %s, %s", t.Subject(), len(t.Ops), prose.Count(t.Whole, "operation"),
		cmp.Or(t.About, "which no order explains"))
	if t.Engine != "" { // old results lack it
		fmt.Fprintf(&b, " (engine %s)", t.Engine)
	}
	b.WriteString("\n")
	digits := len(fmt.Sprint(len(t.Ops)))
	for _, o := range t.Ops {
		mark, end, from := "", prose.Seconds(o.Return), column(o.Call)
		switch {
		case o.Culprit:
			mark = "!"
		case o.Order > 0:
			mark = fmt.Sprint(o.Order)
		}
		bar := strings.Repeat(" ", from) + "|"
		if o.Return == history.Never {
			end = "indeterminate"
			bar += strings.Repeat("-", max(width-from-2, 0)) + ">"
		} else if to := column(o.Return); to > from {
			bar += strings.Repeat("-", to-from-1) + "|"
		}
		node := o.Node
		if node != "" {
			node = prose.Quote(node)
		}
		fmt.Fprintf(&b, "%*s %-*s  %-*s  process %-4s %-4s %s .. %s\n", digits, mark, width, bar, words, o.Text,
			o.Client(), node, prose.Seconds(o.Call), end)
	}
	if t.Left > 0 {
		fmt.Fprintf(&b, "  … and %s more\n", prose.Count(t.Left, "operation"))
	}
	for _, hint := range t.Hints() {
		fmt.Fprintln(&b, hint)
	}
	return b.String()
}

// Hints returns explanatory sentences: the meaning of the numbers, the origin of the value, and legal alternatives.
func (t Timeline) Hints() (hints []string) {
	if slices.ContainsFunc(t.Ops, func(o TimelineOp) bool { return o.Order > 0 }) {
		hints = append(hints, "The numbers give a legal order of the other operations.")
	}
	if t.Origin != "" {
		hints = append(hints, t.Origin+".")
	}
	for _, o := range t.Ops {
		if !o.Culprit || len(t.Legal) == 0 {
			continue
		}
		hint := fmt.Sprintf("Instead of %s, it could legally have found %s", o.Text, strings.Join(t.Legal, " or "))
		if t.MoreLegal {
			hint += ", and perhaps other values"
		}
		hints = append(hints, hint+".")
	}
	return hints
}

// Actor names the node that received an operation or, if that is not recorded, its client.
func (o TimelineOp) Actor() string {
	if o.Node == "" {
		return "process " + o.Client()
	}
	return prose.Quote(o.Node)
}

// Subject is the actor at the start of a sentence.
func (o TimelineOp) Subject() string {
	if o.Node == "" {
		return "Process " + o.Client()
	}
	return prose.Quote(o.Node)
}

// evidence describes an operation of any workload.
func (o TimelineOp) evidence() Evidence {
	e := Evidence{Index: o.Index, Node: o.Node, At: o.Return, Label: o.Text, Culprit: o.Culprit}
	verb := "answered"
	if o.Return == history.Never {
		e.At, verb = o.Call, "was asked for"
	}
	e.Text = fmt.Sprintf("%s %s \"%s\" at %s.", o.Subject(), verb, o.Text, prose.Seconds(e.At))
	return e
}

// Finding returns a finding whose proof is the timeline's operations.
func (t Timeline) Finding(a Anomaly) Finding {
	proof := make([]Evidence, len(t.Ops))
	for i, o := range t.Ops {
		proof[i] = o.evidence()
	}
	return NewFinding(a, t.Key, proof...)
}

// Result returns the violation that the timeline's operations prove. Its Ops are in the order of t.Ops.
func (t Timeline) Result(anomaly, variant, why string) Result {
	r := Result{Verdict: Invalid, Why: why}
	for _, o := range t.Ops {
		r.Ops = append(r.Ops, o.Index)
	}
	slices.SortFunc(t.Ops, ByIndex)
	r.Findings, r.Attach = []Finding{t.Finding(Anomaly{Name: anomaly, Why: why})}, Attach(KindTimeline, t)
	r.Findings[0].Variant = variant
	return r
}

// Add appends an operation to a proof, and makes it the culprit in place of the previous one.
func (t *Timeline) Add(op history.Op, text string) {
	if n := len(t.Ops); n > 0 {
		t.Ops[n-1].Culprit = false
	}
	t.Ops = append(t.Ops, NewTimelineOp(op, text))
	t.Ops[len(t.Ops)-1].Culprit = true
}
