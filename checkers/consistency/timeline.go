package consistency

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/sunder-dev/sunder/checkers/checking"
	"github.com/sunder-dev/sunder/checkers/internal/canonical"
	"github.com/sunder-dev/sunder/checkers/internal/prose"
	"github.com/sunder-dev/sunder/checkers/internal/register"
	"github.com/sunder-dev/sunder/harness/foreign"
	"github.com/sunder-dev/sunder/harness/history"
)

// maxTimeline limits the operations of a timeline. A proof has about a dozen, unless minimizing it timed out.
const maxTimeline = 100

// maxNear limits the length of [checking.Timeline].Near.
const maxNear = 40

func newTimeline(
	ctx context.Context, h *history.History, k *keyHistory, d register.Decision, p register.Proof,
) checking.Timeline {
	t := checking.Timeline{Key: foreign.Clip(k.name, prose.MaxText), Whole: len(k.ops), Engine: string(d.Engine),
		ByVersion: d.ByVersion}
	for _, o := range p.Ops {
		whole := h.Op(int(o.ID))
		t.Ops = append(t.Ops, checking.NewTimelineOp(whole, describeWeakened(whole, o)))
		t.Ops[len(t.Ops)-1].Culprit = o.ID == p.Last
	}
	slices.SortFunc(t.Ops, checking.ByIndex)
	addHints(ctx, &t, k, d, p)
	t.Origin = k.origin(h, p)
	t.Near = k.near(h, p, t.Ops)
	if len(t.Ops) > maxTimeline {
		at := slices.IndexFunc(t.Ops, func(o checking.TimelineOp) bool { return o.Culprit })
		from := min(max(0, at-maxTimeline/2), len(t.Ops)-maxTimeline)
		t.Left = len(t.Ops) - maxTimeline
		t.Ops = t.Ops[from : from+maxTimeline]
	}
	return t
}

// describeWeakened describes a recorded operation as a proof or a window uses it.
func describeWeakened(whole history.Op, o register.Op) string {
	text := prose.Quote(prose.Operation(whole))
	switch {
	case whole.Call.F != "cas":
	case o.Action == register.Write:
		text += " (as a write)" // its comparison is irrelevant to the proof
	case o.Action == register.Read && whole.Return.Kind == history.OK:
		text += " (as a read)"
	}
	if o.Version != 0 {
		text += fmt.Sprintf(" at version %d", o.Version)
	}
	return text
}

// alternativesTimeout limits the time to search for legal alternatives. They help the reader, but are not evidence.
const alternativesTimeout = 2 * time.Second

// addHints adds a legal order of the other operations, and the values that the culprit could have returned.
func addHints(ctx context.Context, t *checking.Timeline, k *keyHistory, d register.Decision, p register.Proof) {
	if len(p.Ops) > maxTimeline {
		return
	}
	ctx, stop := context.WithTimeout(ctx, alternativesTimeout)
	defer stop()
	for place, id := range p.Order(ctx) {
		i := slices.IndexFunc(t.Ops, func(o checking.TimelineOp) bool { return o.Index == int(id) })
		t.Ops[i].Order = place + 1
	}
	legal, all := p.Alternatives(ctx, k.ops, d, register.Limits{Configs: firstConfigs})
	for _, v := range legal {
		t.Legal = append(t.Legal, foreign.Clip(k.text(v), prose.MaxText))
	}
	t.MoreLegal = len(legal) > 0 && !all
}

// origin returns the text for [checking.Timeline].Origin. Such a value often points to a mistake in the client or the
// setup.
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
	value := prose.Quote(k.text(found))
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
	return "No operation wrote " + value
}

// initialHint wraps a checker of registers. It suggests --initial for an imported history if a second check from that
// value finds no violation. That check covers all keys, as the flag does.
type initialHint struct {
	checking.Options
	model string
	build constructor
}

type constructor = func(o checking.Options, model string) checking.Checker

func hinting(build constructor) constructor {
	return func(o checking.Options, model string) checking.Checker { return initialHint{o, model, build} }
}

func (c initialHint) Check(ctx context.Context, h *history.History) checking.Result {
	start := time.Now()
	r := c.build(c.Options, c.model).Check(ctx, h)
	at := slices.IndexFunc(r.Attach, func(a checking.Attachment) bool { return a.Kind == checking.KindTimeline })
	var t checking.Timeline
	if _, run := h.Test(); run || at < 0 || json.Unmarshal(r.Attach[at].Data, &t) != nil {
		return r
	}

	ctx, stop := context.WithTimeout(ctx, min(maxClassify, c.Time-time.Since(start)))
	defer stop()
	o := checking.Options{
		Time: c.Time, Memory: c.Memory, Engine: checking.AutoEngine, ConsistencyModel: c.ConsistencyModel,
	}
	tried := map[string]bool{}
	for _, found := range foundValues(h, t) {
		text, ok := canonical.Of(history.ValueOf(found))
		value := cmp.Or(text, "null")
		if !ok || tried[value] || ctx.Err() != nil {
			continue
		}
		tried[value] = true
		o.Initial = json.RawMessage(value)
		again := c.build(o, c.model).Check(ctx, h)
		if again.Verdict == checking.Valid || again.Reason == checking.TestedTooLittle {
			// An origin names a value that no write explains. Only that value can be the start.
			t.Origin = cmp.Or(t.Origin, "Registers that start at "+prose.Quote(value)+" explain the history") +
				": if it is the initial value, pass --initial " + shellQuoted(value)
			r.Attach[at] = checking.Attach(checking.KindTimeline, t)[0]
			break
		}
	}
	return r
}

// foundValues returns the values that a proof's operations found. A start that refutes the proof is among them.
func foundValues(h *history.History, t checking.Timeline) (values []json.RawMessage) {
	for _, o := range t.Ops {
		var steps [][3]json.RawMessage
		switch op := h.Op(o.Index); {
		case op.Call.F == "cas" && op.Return.Kind != history.Fail:
			old, _, _ := history.Pair(op.Call.Value)
			values = append(values, old)
		case op.Call.F == "txn" && json.Unmarshal(op.Return.Value, &steps) == nil:
			for _, step := range steps {
				values = append(values, step[2])
			}
		case op.Call.F == "read", op.Call.F == "cas":
			values = append(values, op.Return.Value)
		}
	}
	return values
}

func shellQuoted(word string) string {
	if !strings.ContainsFunc(word, func(r rune) bool { return !strings.ContainsRune("0123456789.-", r) }) {
		return word
	}
	return "'" + strings.ReplaceAll(prose.Quote(word), "'", `'\''`) + "'"
}

// near returns the operations that were invoked closest to the culprit, except those already shown.
func (k *keyHistory) near(
	h *history.History, p register.Proof, shown []checking.TimelineOp,
) (list []checking.TimelineOp) {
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
			list = append(list, checking.NewTimelineOp(whole, prose.Operation(whole)))
		}
	}
	slices.SortFunc(list, checking.ByIndex)
	return list
}

func whyNotLinearizable(t checking.Timeline) string {
	what := prose.Key(t.Key) + " is not linearizable"
	if t.ByVersion {
		what = prose.Key(t.Key) + " contradicts its versions (by its values alone it is linearizable)"
	}
	what += fmt.Sprintf(": no order of %s explains", prose.Count(len(t.Ops)+t.Left, "operation"))
	for _, o := range t.Ops {
		if o.Culprit {
			at := ""
			if o.Node != "" { // imported histories may lack it
				at = " at " + prose.Quote(o.Node)
			}
			what += fmt.Sprintf(" %s (process %s%s, %s to %s)",
				o.Text, o.Client(), at, prose.Seconds(o.Call), prose.Seconds(o.Return))
		}
	}
	return what + unconfirmedClause(t)
}

func unconfirmedClause(t checking.Timeline) string {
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
