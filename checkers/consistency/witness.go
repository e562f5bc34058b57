package consistency

import (
	"context"
	"fmt"

	"github.com/anishathalye/porcupine"

	"github.com/sunder-dev/sunder/checkers/internal/referee"
	"github.com/sunder-dev/sunder/checkers/internal/register"
	"github.com/sunder-dev/sunder/harness/history"
)

// This file verifies the engines against the recorded history. To stay independent, it interprets operations and
// compares values by itself, in the simplest way, and shares no code with registers.go.

// witness verifies the results of the engines.
type witness struct {
	h        *history.History
	register referee.Register[history.Value]
	definite []int // by key: the number of calls for which isDefinite holds
}

func newWitness(h *history.History, initial history.Value) *witness {
	w := &witness{
		h:        h,
		register: referee.Register[history.Value]{Initial: initial, Same: sameValue},
		definite: make([]int, h.KeyIDs()),
	}
	for c := range h.Calls() {
		if isDefinite(c) {
			w.definite[c.KeyID()]++
		}
	}
	return w
}

// isDefinite reports whether a call certainly changed or observed the value of its key.
func isDefinite(c history.Call) bool {
	return c.Kind() == history.OK && c.F() != await ||
		c.Kind() == history.Fail && c.F() == "cas" && c.Err() == history.Mismatch
}

func sameValue(a, b history.Value) bool {
	x, numeral := a.Numeral()
	if y, other := b.Numeral(); numeral && other {
		return x == y
	}
	return referee.SameJSON(a.Text(), b.Text())
}

// step converts a recorded call for the referee.
func (w *witness) step(c history.Call) referee.Step[history.Value] {
	s := referee.Step[history.Value]{Call: int64(c.Begin()), Return: int64(c.End()), New: c.Asked()}
	if w.h.HasTies() {
		s.Client = uint32(c.Process()) + 1
	}
	if s.Return == int64(history.Never) {
		s.Return = referee.Never
	}
	if c.Kind() == history.OK {
		s.Version = c.Stamp().Version
	}
	switch c.F() {
	case "read":
		s.Action, s.Old = referee.Read, c.Answer()
	case "write":
		s.Action = referee.Write
	case "delete":
		s.Action, s.New = referee.Write, history.Value{}
	case "cas":
		s.Action = referee.Swap
		s.Old, s.New, _ = c.Asked().Pair()
		if c.Kind() == history.Fail {
			s.Action = referee.Differ
			if found := c.Answer(); !found.Empty() && !sameValue(found, s.Old) {
				s.Action, s.Old, s.Version = referee.Read, found, c.Stamp().Version
			}
		}
	}
	return s
}

// replays returns an error unless order is a legal linearization of the key's recorded calls.
func (w *witness) replays(k *keyHistory, order []uint32) error {
	// The records are scattered in memory. Visiting them all in one pass also brings them into the cache.
	definite, last := 0, -1
	for i := range k.ops {
		o := &k.ops[i]
		if int(o.ID) <= last {
			return fmt.Errorf("operation %d of the key appears twice", o.ID)
		}
		last = int(o.ID)
		if isDefinite(w.h.Call(last)) {
			definite++
		}
	}
	if recorded := w.definite[w.h.Call(last).KeyID()]; definite != recorded {
		return fmt.Errorf("%d operations were recorded, but %d were checked", recorded, definite)
	}
	return w.register.Replay(len(k.ops),
		func(i int) referee.Step[history.Value] { return w.step(w.h.Call(int(k.ops[i].ID))) }, order)
}

// maxConfirmed limits the size of a proof that porcupine is asked to confirm. A typical proof has a dozen operations.
const maxConfirmed = 400

// judge asks porcupine whether the recorded operations of a proof are linearizable. They should not be.
func (w *witness) judge(ctx context.Context, p register.Proof) porcupine.CheckResult {
	if len(p.Ops) > maxConfirmed {
		return porcupine.Unknown
	}
	return w.register.Search(ctx, w.weakened(p.Ops))
}

// weakened returns the recorded calls of a proof or a window.
func (w *witness) weakened(ops []register.Op) []referee.Step[history.Value] {
	steps := make([]referee.Step[history.Value], len(ops))
	for i, o := range ops {
		s := w.step(w.h.Call(int(o.ID)))
		// A proof may weaken a recorded operation, but never change it otherwise.
		if s.Action == referee.Swap && o.Action == register.Write {
			s.Action = referee.Write
		}
		if s.Action == referee.Swap && o.Action == register.Read {
			s.Action = referee.Read
		}
		if o.Return == register.Never {
			s.Return = referee.Never
		}
		if o.Version == 0 {
			s.Version = 0
		}
		steps[i] = s
	}
	return steps
}
