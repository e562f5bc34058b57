package consistency

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"html"
	"math"
	"slices"
	"strings"
	"time"

	"github.com/anishathalye/porcupine"

	"github.com/sunder-dev/sunder/checkers/checking"
	"github.com/sunder-dev/sunder/checkers/internal/prose"
	"github.com/sunder-dev/sunder/checkers/internal/referee"
	"github.com/sunder-dev/sunder/checkers/internal/register"
	"github.com/sunder-dev/sunder/harness/history"
)

const (
	// windowSize is the number of operations in a window, apart from earlier writes that are still open.
	windowSize = 400
	// windowStates limits Porcupine's search of one excerpt, to about 100 MB.
	windowStates = 300_000
	// maxListed is how many keys an error names.
	maxListed = 20
)

// Visualize returns Porcupine's visualization of a register as an HTML page. The note, which is also on the page, gives
// the verdict and says what was left out. If key is nil, Visualize chooses the only key, or the first that is not
// linearizable.
func Visualize(
	ctx context.Context, h *history.History, key *string, o checking.Options,
) (page, note string, err error) {
	l := linear{Options: o.WithDefaults()}
	l.CrossCheck = true // keeps the legal order
	ctx, stop := context.WithTimeout(ctx, l.Time)
	defer stop()

	var names []string
	var unreadable error
	for _, view := range h.ByWorkload() {
		keys, err := registers(view, l.Initial, modelRegister)
		unreadable = cmp.Or(unreadable, err) // as expected of a workload with another data type
		for _, k := range keys {
			names = append(names, k.name)
		}

		keys = slices.DeleteFunc(keys, func(k *keyHistory) bool { return key != nil && k.name != *key })
		if len(keys) == 0 {
			continue
		}
		w := newWitness(view, history.ValueOf(l.Initial))
		for i, d := range l.decide(ctx, keys, w) {
			if key != nil || d.Result == porcupine.Illegal {
				return l.visualize(ctx, w, keys[i], d)
			}
		}
	}

	switch {
	case len(names) == 0:
		return "", "", errors.Join(errors.New("the history has no operations on registers"), unreadable)
	case key != nil:
		return "", "", fmt.Errorf("%s is not a register of the history; choose from %s",
			prose.Key(*key), listKeys(names))
	case len(names) == 1:
		return Visualize(ctx, h, &names[0], o)
	}
	return "", "", fmt.Errorf("no key was rejected, so choose one with --key: %s", listKeys(names))
}

func listKeys(names []string) string {
	var words []string
	for _, name := range names[:min(len(names), maxListed)] {
		words = append(words, prose.Quote(name))
	}
	if more := len(names) - len(words); more > 0 {
		words = append(words, fmt.Sprintf("and %d more, up to %s", more, prose.Quote(names[len(names)-1])))
	}
	return strings.Join(words, ", ")
}

// An excerpt is a part of a key's history, which is linearizable if the whole is.
type excerpt struct {
	ops   []register.Op
	steps []referee.Step[history.Value]
	about string // says what was left out
}

// visualize draws the first excerpt on which Porcupine reaches the verdict of the whole key. A window may be too hard
// for it, or may lack a part of the violation. The second excerpt is the engine's evidence.
func (l linear) visualize(
	ctx context.Context, w *witness, k *keyHistory, d register.Decision,
) (page, note string, err error) {
	var excerpts []excerpt
	verdict := "is linearizable"
	switch d.Result {
	case porcupine.Illegal:
		verdict = "is NOT linearizable"
		proof := l.prove(ctx, k, d, register.Limits{Configs: firstConfigs, Memory: int64(l.Memory)})
		culprit := slices.IndexFunc(k.ops, func(o register.Op) bool { return o.ID == proof.Last })
		excerpts = []excerpt{w.window(k.ops, culprit), {proof.Ops, w.weakened(proof.Ops),
			"They prove the violation. The others, and the later responses, are left out."}}
	case porcupine.Ok:
		excerpts = []excerpt{w.window(k.ops, 0), w.startOfOrder(k, d.Order)}
	default:
		verdict = "is undecided (" + d.Why + ")"
		excerpts = []excerpt{w.window(k.ops, 0)}
	}

	for _, e := range excerpts {
		if len(e.ops) > 2*windowSize {
			continue
		}
		var out strings.Builder
		result, err := w.register.Visualize(ctx, &out, e.steps, windowStates, w.labels(e.ops), valueText)
		if err != nil {
			return "", "", err
		}
		if result == porcupine.Unknown || d.Result != porcupine.Unknown && result != d.Result {
			continue
		}
		note = strings.TrimSpace(fmt.Sprintf("The history of %s %s. Porcupine shows %d of its %s. %s",
			prose.Key(k.name), verdict, len(e.ops), prose.Count(len(k.ops), "operation"), e.about))
		return withNote(out.String(), note), note, nil
	}
	return "", "", fmt.Errorf("the history of %s %s, but Porcupine cannot show that within its limits",
		prose.Key(k.name), verdict)
}

// window returns the operations around ops[at], or all if they are few.
//
// Cutting a history at two times would leave reads without their writes. So a window begins with a completed write, its
// anchor, and ends where the first omitted operation is called. It has all operations between these. Of those that
// reach beyond either end, it keeps only the writes. In a legal order of the whole, every omitted write then precedes
// the anchor or follows all observations of the window, so that the same order is legal for the window.
func (w *witness) window(ops []register.Op, at int) excerpt {
	if len(ops) <= windowSize {
		return excerpt{ops: ops, steps: w.weakened(ops)}
	}
	writes := func(o register.Op) bool { return o.Action == register.Write || o.Action == register.Swap }

	from := max(0, at-windowSize*3/4) // the causes of a violation precede it
	anchor := register.Op{Call: math.MinInt64, Return: math.MinInt64}
	for _, o := range ops[:from] {
		if writes(o) && o.Return < ops[from].Call {
			anchor = o
		}
	}
	end := int64(register.Never)
	if to := from + windowSize; to < len(ops) {
		end = ops[to].Call
	}

	var part []register.Op
	for _, o := range ops {
		switch {
		case o.Call > anchor.Return && o.Return < end:
			part = append(part, o)
		case writes(o) && o.Return >= anchor.Call && o.Call < end:
			o.Action = register.Write
			part = append(part, o)
		}
	}
	last := ops[min(from+windowSize, len(ops))-1]
	return excerpt{part, w.weakened(part), fmt.Sprintf(
		"This window is from %s to %s. Of the operations that cross its ends, only the writes are shown.",
		prose.Seconds(time.Duration(max(anchor.Call, ops[0].Call))), prose.Seconds(time.Duration(last.Call)))}
}

// startOfOrder returns the first operations of a legal order, with the hints that let Porcupine find that order.
func (w *witness) startOfOrder(k *keyHistory, order []uint32) excerpt {
	var start keyHistory
	var inOrder []uint32
	for place, i := range order[:min(len(order), windowSize)] {
		start.ops = append(start.ops, k.ops[i])
		inOrder = append(inOrder, uint32(place))
	}
	_, hinted := w.stepsOf(&start, inOrder)
	return excerpt{start.ops, hinted, "They are the start of the legal order that sunder found, without the " +
		"indeterminate calls that it does not need. To guide Porcupine, some calls begin later than recorded."}
}

// labels describes operations, and gives each process a row.
func (w *witness) labels(ops []register.Op) (all []referee.Label) {
	rows := map[int]int{}
	for _, o := range ops {
		whole := w.h.Op(int(o.ID))
		if _, ok := rows[whole.Call.Process]; !ok {
			rows[whole.Call.Process] = len(rows)
		}
		text := describeWeakened(whole, o)
		if o.Return == register.Never {
			text += " (indeterminate)"
		}
		op := checking.NewTimelineOp(whole, text)
		tooltip := fmt.Sprintf("event %d, process %s%s", op.Index, op.Client(), prose.IfSet(" at %s", op.Node))
		all = append(all, referee.Label{Row: rows[op.Process], Text: text, Tooltip: prose.Printable(tooltip)})
	}
	return all
}

func valueText(v history.Value) string { return formatValue(string(v.Text())) }

// withNote adds a paragraph between the legend and the drawing of Porcupine's page.
func withNote(page, note string) string {
	const drawing = `<div id="canvas">`
	paragraph := `<p id="note" style="margin: 45px 10px -25px">` + html.EscapeString(note)
	return strings.Replace(page, drawing, paragraph+"</p>"+drawing, 1)
}
