package checktest

import (
	"cmp"
	"encoding/json"
	"flag"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/checkers/checking"
	"github.com/sunder-dev/sunder/harness/history"
)

var mutations = flag.Uint64("mutations", 400, "number of mutated histories that each checker and its oracle judge")

// MutationTest compares a checker with an oracle on legal histories with one mutation. A history is a list of steps of
// the test's own type S, so that the oracle shares no code with the checker.
type MutationTest[S any] struct {
	Checker string
	Legal   func(r *rand.Rand) []S
	// Mutate changes one field of a step. The test itself drops, repeats and swaps steps.
	Mutate func(r *rand.Rand, s *S)
	// Events returns the events of step i.
	Events func(i int, s S) []history.Event
	// Violated is the oracle. It tries all combinations of steps against the property's definition.
	Violated func(steps []S) bool
	// Malformed, if set, reports histories that no client can record. The checker must not call them valid.
	Malformed func(steps []S) bool
}

func (m MutationTest[S]) Run(t *testing.T) {
	t.Parallel()
	entry, model, err := BuiltIn().Find(m.Checker)
	require.NoError(t, err)
	verdicts := make(map[checking.Verdict]uint64)
	for seed := range *mutations {
		r := rand.New(rand.NewPCG(seed, 37))
		steps := m.Legal(r)
		require.False(t, m.Violated(steps), "seed %d: the oracle rejects a legal history: %+v", seed, steps)
		steps = m.mutated(r, steps)
		got := entry.New(checking.DefaultOptions(), model).Check(t.Context(), m.history(t, steps))
		verdicts[got.Verdict]++
		switch {
		case m.Malformed != nil && m.Malformed(steps):
			require.NotEqual(t, checking.Valid, got.Verdict, "seed %d: %s\n%s", seed, got.Why, lines(steps))
		case m.Violated(steps) != (got.Verdict == checking.Invalid):
			t.Fatalf("seed %d: the oracle disagrees with %s: %s\n%s", seed, got.Verdict, got.Why, lines(steps))
		}
	}
	t.Log(verdicts)
	require.Greater(t, verdicts[checking.Invalid], *mutations/50, "too few mutations are violations")
	require.Greater(t, verdicts[checking.Valid], *mutations/5, "too few mutations are harmless")
}

func (m MutationTest[S]) mutated(r *rand.Rand, steps []S) []S {
	i, j := r.IntN(len(steps)), r.IntN(len(steps))
	switch r.IntN(8) {
	case 0:
		return slices.Delete(steps, i, i+1)
	case 1:
		steps = append(steps, steps[i])
		m.Mutate(r, &steps[len(steps)-1])
	case 2:
		steps[i], steps[j] = steps[j], steps[i]
	default:
		m.Mutate(r, &steps[i])
	}
	return steps
}

// NodesUnderTest are the members of the cluster in a mutation test.
var NodesUnderTest = []string{"n1", "n2", "n3"}

func (m MutationTest[S]) history(t *testing.T, steps []S) *history.History {
	events := []history.Event{
		NoteEvent(0, history.Controller, history.FTest, "", history.Test{
			Version: 1, Nodes: NodesUnderTest, Companions: []string{"c1"}, Checkers: []string{m.Checker},
			Operations: []string{"read", "write", "await"}, Reads: []string{"read", "await"}, Lasting: []string{"await"},
		}),
		NoteEvent(0, history.Controller, history.FPhase, "", history.PhaseLoad),
	}
	for i, s := range steps {
		events = append(events, m.Events(i, s)...)
	}
	// On a tie, invocations come first, so that calls that touch are concurrent.
	completes := func(e history.Event) int {
		if e.Process >= 0 && e.Kind != history.Invoke {
			return 1
		}
		return 0
	}
	slices.SortStableFunc(events, func(a, b history.Event) int {
		return cmp.Or(cmp.Compare(a.At, b.At), cmp.Compare(completes(a), completes(b)))
	})
	h, writes := &history.History{}, uint64(0)
	for _, e := range events {
		if e.F == history.FGuarded { // the resource numbers its writes
			g, err := checking.Decode[history.Guarded](e.Value)
			require.NoError(t, err)
			writes++
			g.Seq = writes
			e.Value = JSON(g)
		}
		require.NoError(t, h.Append(e))
	}
	require.NoError(t, h.Notes().Err())
	return h
}

func lines[S any](steps []S) string {
	var text strings.Builder
	for _, s := range steps {
		fmt.Fprintf(&text, "%+v\n", s)
	}
	return text.String()
}

func JSON[T any](value T) json.RawMessage {
	text, err := json.Marshal(value)
	if err != nil {
		panic(err)
	}
	return text
}

func NoteEvent[T any](at time.Duration, process int, f, node string, value T) history.Event {
	return history.Event{At: at, Process: process, Kind: history.Note, F: f, Node: node, Value: JSON(value)}
}

// FaultEvents returns the events of a confirmed fault.
func FaultEvents(id int, from, to time.Duration, impact history.Impact) []history.Event {
	event := func(at time.Duration, kind history.Kind, f string, v history.FaultEvent) history.Event {
		v.ID = id
		return history.Event{At: at, Process: history.Nemesis, Kind: kind, F: f, Value: JSON(v)}
	}
	return []history.Event{
		event(from, history.Invoke, "fault", history.FaultEvent{Fault: []byte("{}"), DeclaredImpact: &impact}),
		event(from, history.OK, "fault", history.FaultEvent{Evidence: []byte(`{"seen":true}`)}),
		event(to, history.Invoke, history.FHeal, history.FaultEvent{}),
		event(to, history.OK, history.FHeal, history.FaultEvent{}),
	}
}

// CallEvents returns the events of a call.
func CallEvents(process int, c Call) []history.Event {
	invoke := history.Event{
		At: Millis(c.Start), Process: process, Kind: history.Invoke, F: c.F, Node: c.Node, Key: c.Key, Value: []byte(c.Input),
	}
	end := invoke
	end.At, end.Kind, end.Value, end.Err = Millis(c.End), c.Kind, []byte(c.Output), c.Err
	end.Stamp = history.Stamp{Version: c.Version, Revision: c.Revision}
	return []history.Event{invoke, end}
}

func OneOf[T any](r *rand.Rand, choices ...T) T { return choices[r.IntN(len(choices))] }

// AnyPair reports whether some two different steps, in either order, satisfy a condition.
func AnyPair[S any](steps []S, holds func(a, b S) bool) bool {
	for i, a := range steps {
		for j, b := range steps {
			if i != j && holds(a, b) {
				return true
			}
		}
	}
	return false
}
