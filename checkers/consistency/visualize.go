package consistency

import (
	"cmp"
	"context"
	"errors"
	"fmt"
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

// A Request says what [Visualize] shows.
type Request struct {
	// Key names the register. If it is nil, that is the first key that is not linearizable, with those of Stories
	// first, or else the only key.
	Key *string
	// Stories are the violations that a report explains, the worst first.
	Stories []Story
	// Remarks are sentences about the whole history.
	Remarks []string
	// Spans are drawn below the calls with which they overlap.
	Spans []Span
}

// A Story is the explanation of a violation.
type Story struct {
	Headline string
	// Events are the indices of the events that it mentions. Those of calls are their invocations.
	Events []int
	// Culprit is the call that it blames, or -1.
	Culprit int
}

// A Span is a period of a history, such as a fault.
type Span struct {
	Row, Text string // plain text
	Colour    string // of CSS
	From, To  time.Duration
	// Event is the index of the event with which it began, or -1. A story that mentions it shows it in any window.
	Event int
}

// A Visualization is Porcupine's page for one key.
type Visualization struct {
	HTML, Key string
	// Note is also on the page. It has the verdict, the wrong call, what was left out, and the remarks.
	Note string
}

// Visualize returns Porcupine's visualization of a register.
func Visualize(ctx context.Context, h *history.History, r Request, o checking.Options) (Visualization, error) {
	l := linear{Options: o.WithDefaults()}
	l.CrossCheck = true // keeps the legal order
	ctx, stop := context.WithTimeout(ctx, l.Time)
	defer stop()

	var candidates []*string
	for _, s := range r.Stories {
		if r.Key == nil && s.Culprit >= 0 {
			candidates = append(candidates, new(h.Call(s.Culprit).Key()))
		}
	}
	var names []string
	var unreadable error
	for _, key := range append(candidates, r.Key) {
		names = nil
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
				if r.Key != nil || d.Result == porcupine.Illegal {
					return l.visualize(ctx, w, keys[i], d, r)
				}
			}
		}
	}

	switch {
	case len(names) == 0:
		return Visualization{}, errors.Join(errors.New("the history has no operations on registers"), unreadable)
	case r.Key != nil:
		return Visualization{}, fmt.Errorf("%s is not a register of the history; choose from %s",
			prose.Key(*r.Key), listKeys(names))
	case len(names) == 1:
		r.Key = &names[0]
		return Visualize(ctx, h, r, o)
	}
	return Visualization{}, fmt.Errorf("no key was rejected, so choose one with --key: %s", listKeys(names))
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
	ctx context.Context, w *witness, k *keyHistory, d register.Decision, r Request,
) (Visualization, error) {
	p := picture{h: w.h, key: k, Request: r, story: Story{Culprit: -1}}
	var excerpts []excerpt
	switch d.Result {
	case porcupine.Illegal:
		p.verdict = "is NOT linearizable"
		limits := register.Limits{Configs: firstConfigs, Memory: int64(l.Memory)}
		proof := l.prove(ctx, k, d, limits)
		v := newRegisterViolation(w.h, k, proof, newTimeline(ctx, w.h, k, d, proof))
		v = l.clarify(ctx, w, v, d, limits)
		p.explain(v)
		window := w.window(k.ops, slices.IndexFunc(k.ops, func(o register.Op) bool { return o.ID == v.proof.Last }))
		if !slices.ContainsFunc(v.proof.Ops, func(o register.Op) bool { return !window.has(int(o.ID)) }) {
			excerpts = append(excerpts, window)
		}
		excerpts = append(excerpts, excerpt{v.proof.Ops, w.weakened(v.proof.Ops),
			"They prove the violation. The others, and the later responses, are left out."})
	case porcupine.Ok:
		p.verdict = "is linearizable"
		excerpts = []excerpt{w.window(k.ops, 0), w.startOfOrder(k, d.Order)}
	default:
		p.verdict = "is undecided (" + d.Why + ")"
		excerpts = []excerpt{w.window(k.ops, 0)}
	}

	for _, e := range excerpts {
		if len(e.ops) > 2*windowSize {
			continue
		}
		var out strings.Builder
		labels, annotations, note := p.describe(e)
		result, err := w.register.Visualize(ctx, &out, e.steps, windowStates, labels, annotations, valueText)
		if err != nil {
			return Visualization{}, err
		}
		if result == porcupine.Unknown || d.Result != porcupine.Unknown && result != d.Result {
			continue
		}
		return Visualization{withNote(out.String(), note), k.name, strings.Join(note, "\n")}, nil
	}
	return Visualization{}, fmt.Errorf("the history of %s %s, but Porcupine cannot show that within its limits",
		prose.Key(k.name), p.verdict)
}

// has reports whether the excerpt has the call with an index.
func (e excerpt) has(index int) bool {
	return slices.ContainsFunc(e.ops, func(o register.Op) bool { return int(o.ID) == index })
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

func valueText(v history.Value) string { return formatValue(string(v.Text())) }
