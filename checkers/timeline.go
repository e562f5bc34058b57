package checkers

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/sunder-dev/sunder/checkers/register"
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
func (t Timeline) Subject() string { return cmp.Or(t.Of, named(t.Key)) }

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
		return quoted(o.ProcessName)
	}
	return strconv.Itoa(o.Process)
}

// maxTimeline limits the operations of a timeline. A proof has about a dozen, unless minimizing it timed out.
const maxTimeline = 100

// maxNear limits the length of [Timeline].Near.
const maxNear = 40

func newTimeline(
	ctx context.Context, h *history.History, k *keyHistory, d register.Decision, p register.Proof,
) Timeline {
	t := Timeline{Key: foreign.Clip(k.name, maxText), Whole: len(k.ops), Engine: string(d.Engine), ByVersion: d.ByVersion}
	for _, o := range p.Ops {
		whole := h.Op(int(o.ID))
		text := quoted(describe(whole))
		switch {
		case whole.Call.F != "cas":
		case o.Action == register.Write:
			text += " (as a write)" // its comparison is irrelevant to the proof
		case o.Action == register.Read && whole.Return.Kind == history.OK:
			text += " (as a read)"
		}
		if !d.ByValue && o.Version != 0 {
			text += fmt.Sprintf(" at version %d", o.Version)
		}
		t.Ops = append(t.Ops, newTimelineOp(whole, text))
		t.Ops[len(t.Ops)-1].Culprit = o.ID == p.Last
	}
	slices.SortFunc(t.Ops, byIndex)
	t.explain(ctx, k, d, p)
	t.Origin = k.origin(h, p)
	t.Near = k.near(h, p, t.Ops)
	if len(t.Ops) > maxTimeline {
		at := slices.IndexFunc(t.Ops, func(o TimelineOp) bool { return o.Culprit })
		from := min(max(0, at-maxTimeline/2), len(t.Ops)-maxTimeline)
		t.Left = len(t.Ops) - maxTimeline
		t.Ops = t.Ops[from : from+maxTimeline]
	}
	return t
}

func newTimelineOp(o history.Op, text string) TimelineOp {
	return TimelineOp{
		Index: o.Call.Index, Process: o.Call.Process, ProcessName: o.Call.ProcessName, Node: o.Call.Node,
		Text: foreign.Clip(text, maxText), Call: o.Call.At, Return: o.Return.At,
	}
}

func byIndex(a, b TimelineOp) int { return cmp.Compare(a.Index, b.Index) }

// maxAlternatives limits the time to search for legal alternatives. They help the reader, but are not evidence.
const maxAlternatives = 2 * time.Second

// explain adds a legal order of the other operations, and the values that the culprit could have returned.
func (t *Timeline) explain(ctx context.Context, k *keyHistory, d register.Decision, p register.Proof) {
	if len(p.Ops) > maxTimeline {
		return
	}
	ctx, stop := context.WithTimeout(ctx, maxAlternatives)
	defer stop()
	for place, id := range p.Order(ctx) {
		i := slices.IndexFunc(t.Ops, func(o TimelineOp) bool { return o.Index == int(id) })
		t.Ops[i].Order = place + 1
	}
	legal, all := p.Alternatives(ctx, k.ops, d, register.Limits{Configs: firstConfigs})
	for _, v := range legal {
		t.Legal = append(t.Legal, foreign.Clip(k.text(v), maxText))
	}
	t.MoreLegal = len(legal) > 0 && !all
}

// origin returns the text for [Timeline].Origin. Such a value often points to a mistake in the client or the setup.
func (k *keyHistory) origin(h *history.History, p register.Proof) string {
	i := slices.IndexFunc(p.Ops, func(o register.Op) bool { return o.ID == p.Last })
	if i < 0 || p.Ops[i].Action != register.Read && p.Ops[i].Action != register.Swap {
		return ""
	}
	found := p.Ops[i].Value
	if p.Ops[i].Action == register.Swap {
		found = p.Ops[i].Old
	}
	if found == register.Absent {
		return ""
	}
	for _, o := range k.ops {
		if o.Value == found && (o.Action == register.Write || o.Action == register.Swap) {
			return ""
		}
	}
	value := quoted(k.text(found))
	for c := range h.Calls() {
		if c.Key() != k.name || c.Kind() != history.Fail || c.F() != "write" && c.F() != "cas" {
			continue
		}
		left := c.Asked()
		if c.F() == "cas" {
			_, left, _ = left.Pair()
		}
		if k.id(left) == found {
			return fmt.Sprintf(
				"%s is the value of a %s that was recorded as failed (event %d): either the store applied it anyway, or the "+
					"client should have recorded info", value, c.F(), c.Index())
		}
	}
	if t, _ := h.Test(); t.Fleet != "" { // the registers of a run begin empty
		return "No operation wrote " + value
	}
	return fmt.Sprintf("No operation wrote %s: if it is the initial value, pass --initial %s",
		value, shellQuoted(k.text(found)))
}

func shellQuoted(word string) string {
	if !strings.ContainsFunc(word, func(r rune) bool { return !strings.ContainsRune("0123456789.-", r) }) {
		return word
	}
	return "'" + strings.ReplaceAll(quoted(word), "'", `'\''`) + "'"
}

// near returns the operations that were invoked closest to the culprit, except those already shown.
func (k *keyHistory) near(h *history.History, p register.Proof, shown []TimelineOp) (list []TimelineOp) {
	known := make(map[int]bool, len(shown))
	for _, o := range shown {
		known[o.Index] = true
	}
	culprit, _ := slices.BinarySearchFunc(k.ops, p.Last,
		func(o register.Op, id uint32) int { return cmp.Compare(o.ID, id) })
	low, high := culprit-1, culprit+1
	for ; len(list) < maxNear && (low >= 0 || high < len(k.ops)); low, high = low-1, high+1 {
		for _, i := range []int{low, high} {
			if i < 0 || i >= len(k.ops) || len(list) == maxNear || known[int(k.ops[i].ID)] {
				continue
			}
			whole := h.Op(int(k.ops[i].ID))
			list = append(list, newTimelineOp(whole, describe(whole)))
		}
	}
	slices.SortFunc(list, byIndex)
	return list
}

func (t Timeline) sentence() string {
	what := named(t.Key) + " is not linearizable"
	if t.ByVersion {
		what = named(t.Key) + " contradicts its versions (by its values alone it is linearizable)"
	}
	what += fmt.Sprintf(": no order of %s explains", count(len(t.Ops)+t.Left, "operation"))
	for _, o := range t.Ops {
		if o.Culprit {
			at := ""
			if o.Node != "" { // imported histories may lack it
				at = " at " + quoted(o.Node)
			}
			what += fmt.Sprintf(" %s (process %s%s, %s to %s)", o.Text, o.Client(), at, seconds(o.Call), seconds(o.Return))
		}
	}
	return what + t.referee()
}

func (t Timeline) referee() string {
	if t.Confirmed {
		return ""
	}
	if n := len(t.Ops) + t.Left; n > maxConfirmed {
		return fmt.Sprintf(
			" (found by engine %s; porcupine does not confirm results for more than %d operations)",
			t.Engine, maxConfirmed)
	}
	return " (found by engine " + t.Engine + ", and not confirmed by porcupine, which ran out of time)"
}

// barsWidth is the width in columns of the bars that [Timeline.Text] prints.
const barsWidth = 48

// Text draws a timeline for a terminal or a bug report, one line per operation. The bars show the order in which
// operations began and ended; their lengths are not to scale.
func (t Timeline) Text() string {
	if len(t.Ops) == 0 {
		return fmt.Sprintf("%s: the counterexample has none of its %s\n", t.Subject(), count(t.Whole, "operation"))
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
	fmt.Fprintf(&b, "%s: %d of its %s, %s", t.Subject(), len(t.Ops), count(t.Whole, "operation"),
		cmp.Or(t.About, "which no order explains"))
	if t.Engine != "" { // old results lack it
		fmt.Fprintf(&b, " (engine %s)", t.Engine)
	}
	b.WriteString("\n")
	digits := len(fmt.Sprint(len(t.Ops)))
	for _, o := range t.Ops {
		mark, end, from := "", seconds(o.Return), column(o.Call)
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
			node = quoted(node)
		}
		fmt.Fprintf(&b, "%*s %-*s  %-*s  process %-4s %-4s %s .. %s\n", digits, mark, width, bar, words, o.Text,
			o.Client(), node, seconds(o.Call), end)
	}
	if t.Left > 0 {
		fmt.Fprintf(&b, "  … and %s more\n", count(t.Left, "operation"))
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
