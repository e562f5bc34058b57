package checkers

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

	"github.com/sunder-dev/sunder/harness/history"
)

var mutations = flag.Uint64("mutations", 400, "number of mutated histories that each checker and its oracle judge")

// mutationTest compares a checker with an oracle on legal histories with one mutation. A history is a list of steps of
// the test's own type S, so that the oracle shares no code with the checker.
type mutationTest[S any] struct {
	checker string
	legal   func(r *rand.Rand) []S
	// mutate changes one field of a step. The test itself drops, repeats and swaps steps.
	mutate func(r *rand.Rand, s *S)
	// events returns the events of step i.
	events func(i int, s S) []history.Event
	// violated is the oracle. It tries all combinations of steps against the property's definition.
	violated func(steps []S) bool
	// malformed, if set, reports histories that no client can record. The checker must not call them valid.
	malformed func(steps []S) bool
}

func (m mutationTest[S]) run(t *testing.T) {
	t.Parallel()
	entry, model, err := Default().Find(m.checker)
	require.NoError(t, err)
	verdicts := make(map[Verdict]uint64)
	for seed := range *mutations {
		r := rand.New(rand.NewPCG(seed, 37))
		steps := m.legal(r)
		require.False(t, m.violated(steps), "seed %d: the oracle rejects a legal history: %+v", seed, steps)
		steps = m.mutated(r, steps)
		got := entry.New(Defaults(), model).Check(t.Context(), m.history(t, steps))
		verdicts[got.Verdict]++
		switch {
		case m.malformed != nil && m.malformed(steps):
			require.NotEqual(t, Valid, got.Verdict, "seed %d: %s\n%s", seed, got.Why, lines(steps))
		case m.violated(steps) != (got.Verdict == Invalid):
			t.Fatalf("seed %d: the oracle disagrees with %s: %s\n%s", seed, got.Verdict, got.Why, lines(steps))
		}
	}
	t.Log(verdicts)
	require.Greater(t, verdicts[Invalid], *mutations/50, "too few mutations are violations")
	require.Greater(t, verdicts[Valid], *mutations/5, "too few mutations are harmless")
}

func (m mutationTest[S]) mutated(r *rand.Rand, steps []S) []S {
	i, j := r.IntN(len(steps)), r.IntN(len(steps))
	switch r.IntN(8) {
	case 0:
		return slices.Delete(steps, i, i+1)
	case 1:
		steps = append(steps, steps[i])
		m.mutate(r, &steps[len(steps)-1])
	case 2:
		steps[i], steps[j] = steps[j], steps[i]
	default:
		m.mutate(r, &steps[i])
	}
	return steps
}

// nodesUnderTest are the members of the cluster in a mutation test.
var nodesUnderTest = []string{"n1", "n2", "n3"}

func (m mutationTest[S]) history(t *testing.T, steps []S) *history.History {
	events := []history.Event{
		noted(0, history.Controller, history.FTest, "", history.Test{
			Version: 1, Nodes: nodesUnderTest, Companions: []string{"c1"}, Checkers: []string{m.checker},
			Operations: []string{"read", "write", await}, Reads: []string{"read", await}, Lasting: []string{await},
		}),
		noted(0, history.Controller, history.FPhase, "", history.PhaseLoad),
	}
	for i, s := range steps {
		events = append(events, m.events(i, s)...)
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
			g, err := Decode[history.Guarded](e.Value)
			require.NoError(t, err)
			writes++
			g.Seq = writes
			e.Value = encoded(g)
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

func encoded[T any](value T) json.RawMessage {
	text, err := json.Marshal(value)
	if err != nil {
		panic(err)
	}
	return text
}

func noted[T any](at time.Duration, process int, f, node string, value T) history.Event {
	return history.Event{At: at, Process: process, Kind: history.Note, F: f, Node: node, Value: encoded(value)}
}

// faultEvents returns the events of a confirmed fault.
func faultEvents(id int, from, to time.Duration, takes history.Takes) []history.Event {
	event := func(at time.Duration, kind history.Kind, f string, v history.FaultEvent) history.Event {
		v.ID = id
		return history.Event{At: at, Process: history.Nemesis, Kind: kind, F: f, Value: encoded(v)}
	}
	return []history.Event{
		event(from, history.Invoke, "fault", history.FaultEvent{Fault: []byte("{}"), Takes: &takes}),
		event(from, history.OK, "fault", history.FaultEvent{Evidence: []byte(`{"seen":true}`)}),
		event(to, history.Invoke, history.FHeal, history.FaultEvent{}),
		event(to, history.OK, history.FHeal, history.FaultEvent{}),
	}
}

// callEvents returns the events of a call.
func callEvents(process int, c call) []history.Event {
	invoke := history.Event{
		At: ms(c.start), Process: process, Kind: history.Invoke, F: c.f, Node: c.node, Key: c.key, Value: []byte(c.ask),
	}
	end := invoke
	end.At, end.Kind, end.Value, end.Err = ms(c.end), c.kind, []byte(c.tell), c.err
	end.Stamp = history.Stamp{Version: c.version, Revision: c.revision}
	return []history.Event{invoke, end}
}

func oneOf[T any](r *rand.Rand, choices ...T) T { return choices[r.IntN(len(choices))] }

// anyPair reports whether some two different steps, in either order, satisfy a condition.
func anyPair[S any](steps []S, holds func(a, b S) bool) bool {
	for i, a := range steps {
		for j, b := range steps {
			if i != j && holds(a, b) {
				return true
			}
		}
	}
	return false
}
