// Package referee verifies the results of the engines in package register. It replays a claimed linearization, and
// passes a claimed violation to porcupine. It shares neither value IDs nor the register model with the engines, so a
// bug in them cannot confirm itself.
package referee

import "math"

// Never is the return time of an indeterminate operation, which may take effect at any time after its call, or never.
const Never = math.MaxInt64

// Action is what an operation does.
type Action uint8

// The actions.
const (
	Read   Action = iota // found Old
	Write                // wrote New
	Swap                 // a compare-and-set that found Old and wrote New
	Differ               // a failed compare-and-set, which found a value other than Old
)

// Step is one operation on a register as its client saw it. V is the caller's representation of a value.
type Step[V any] struct {
	// Call and Return delimit a closed interval, so operations that touch are concurrent. Return is [Never] if the
	// operation is indeterminate.
	Call, Return int64
	// Version is the version of the value that was read or written, or 0 if the target gave none. Every write increases
	// the version.
	Version uint64
	Old     V
	New     V
	Action  Action
	// Client, unless it is 0, names the caller. Its steps take effect in the order in which they are listed, even if
	// they touch.
	Client uint32
}

// Register is the sequential model of a register.
type Register[V any] struct {
	Initial V
	// Same says whether two values are equal.
	Same func(a, b V) bool
}

// state is the content of a register. If exact is set, version is the real version. Otherwise it is a lower bound.
type state[V any] struct {
	value   V
	version uint64
	exact   bool
}

// after returns the state after a step, or false if the step is illegal in the state now.
func (r *Register[V]) after(now state[V], s *Step[V]) (state[V], bool) {
	switch s.Action {
	case Write:
	case Differ:
		return now, !r.Same(now.value, s.Old)
	default:
		if !r.Same(now.value, s.Old) {
			return now, false
		}
	}
	if s.Action == Read {
		switch {
		case s.Version == 0:
			return now, true
		case now.exact:
			return now, s.Version == now.version
		}
		later := s.Version > now.version
		now.version, now.exact = s.Version, true
		return now, later
	}
	now.value, now.exact = s.New, s.Version != 0
	if !now.exact {
		return now, true
	}
	later := s.Version > now.version
	now.version = s.Version
	return now, later
}
