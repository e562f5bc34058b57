// Package register decides whether the history of one register is linearizable (Herlihy and Wing, 1990): whether its
// operations have a total order that respects real time and is legal for a register.
//
// [Decide] picks the fastest engine that is exact for the history:
//
//   - unique, if every value is written once. It takes near-linear time, for any number of clients and indeterminate
//     operations.
//   - versioned, which is unique plus a check of the versions that the target returned.
//   - compact, for anything else. It is a search that is exponential only in the number of concurrent operations.
//   - porcupine, the reference implementation.
//
// Both verdicts come with evidence for package referee to verify: a linearization ([Decision.Order]), or a small
// illegal sub-history ([Prove]). Values are opaque IDs.
package register

import (
	"context"
	"fmt"
	"math"
	"slices"

	"github.com/anishathalye/porcupine"

	"github.com/sunder-dev/sunder/checkers/checking"
)

// Never is the return time of an indeterminate operation, which may take effect at any time after its call, or never.
const Never = math.MaxInt64

// Value is the ID of a value. IDs should be dense, because they index tables.
type Value uint32

// Absent is the value of a register that was never written, or was deleted.
const Absent Value = 0

// Action is what an operation does.
type Action uint8

// The actions.
const (
	Read   Action = iota // saw Value
	Write                // installs Value; [Absent] to delete
	Swap                 // compare-and-set: installs Value where it found Old
	Differ               // saw that the register does not hold Old: a compare-and-set that failed
)

// Op is one operation on the register.
type Op struct {
	// Call and Return delimit a closed interval, in any unit, so operations that touch are concurrent. Return is
	// [Never] if the operation is indeterminate.
	Call, Return int64
	// Version is the version of the value that was read or written, or 0 if the target gave none. Every write increases
	// the version.
	Version    uint64
	Value, Old Value
	// ID identifies the operation for the caller.
	ID     uint32
	Action Action
	// Client breaks ties. If one operation returns at the instant at which another is called, and both have the same
	// nonzero Client, the lower ID comes first.
	Client uint16
}

func (o *Op) indeterminate() bool { return o.Return == Never }

// observes returns the value that the operation found, if it took place.
func (o *Op) observes() (Value, bool) {
	switch o.Action {
	case Read:
		return o.Value, true
	case Swap:
		return o.Old, true
	default:
		return 0, false
	}
}

// installs returns the value that the operation writes, if it writes one.
func (o *Op) installs() (Value, bool) {
	return o.Value, o.Action == Write || o.Action == Swap
}

// Limits restrict one decision. Zero means no limit. The context limits the time.
type Limits struct {
	Configs int   // how many configurations the compact search may visit
	Memory  int64 // bytes that a search may hold
}

// Decision is the result of an engine.
type Decision struct {
	// Result is Unknown, with the reason in Why, if a limit was reached or the engine does not support the history.
	Result porcupine.CheckResult
	Engine checking.Engine
	Why    string
	// ByVersion says that a history is illegal only because of its versions: the values alone are linearizable. ByValue
	// says that the values alone are illegal. Both are false if the cause was not determined.
	ByVersion, ByValue bool
	// Order is a linearization of a legal history, as indices of its operations. It omits the indeterminate operations
	// that it does not need.
	Order []uint32
	// Limited says that more memory or configurations might have decided it.
	Limited bool
	// conflict names values whose operations alone are illegal, if the engine knows.
	conflict []Value
	// stretch is a part of the history that is illegal by itself, if the engine found one.
	stretch []Op
}

// setCause sets ByVersion and ByValue of an illegal history from the result for its values alone.
func (d *Decision) setCause(values porcupine.CheckResult) {
	d.ByVersion, d.ByValue = values == porcupine.Ok, values == porcupine.Illegal
}

func hasVersions(ops []Op) bool {
	for i := range ops {
		if ops[i].Version != 0 {
			return true
		}
	}
	return false
}

func decided(legal bool) porcupine.CheckResult {
	if legal {
		return porcupine.Ok
	}
	return porcupine.Illegal
}

// Decide checks whether ops, which need not be sorted, are linearizable. The initial value is Absent.
func Decide(ctx context.Context, ops []Op, engine checking.Engine, limits Limits) Decision {
	d := decider{ctx: ctx, limits: limits, witness: true}
	switch engine {
	case checking.UniqueEngine, checking.VersionedEngine:
		if out, ok := d.unique(ops, engine == checking.VersionedEngine); ok {
			return d.inClientOrder(ops, out)
		}
		return Decision{
			Result: porcupine.Unknown, Engine: engine,
			Why: "a value is written twice or deleted, or a compare-and-set failed without reporting the value",
		}
	case checking.CompactEngine:
		return d.compact(ops)
	case checking.PorcupineEngine:
		return d.inClientOrder(ops, d.search(ops))
	case checking.AutoEngine:
		return d.staged(ops)
	default:
		return Decision{Result: porcupine.Unknown, Engine: engine, Why: fmt.Sprintf("there is no engine %q", engine)}
	}
}

type decider struct {
	ctx     context.Context
	limits  Limits
	witness bool // return a linearization
}

func (d decider) auto(ops []Op) Decision {
	if d.ctx.Err() != nil {
		return Decision{Result: porcupine.Unknown, Engine: checking.AutoEngine, Why: whyEnded(d.ctx)}
	}
	versioned := hasVersions(ops)
	if out, ok := d.unique(ops, versioned); ok {
		return d.inClientOrder(ops, out)
	}
	// If the history is illegal even without the operations of kind Differs, no search is needed.
	if rest := withoutDifferences(ops); len(rest) < len(ops) {
		if out, ok := d.unique(rest, versioned); ok && out.Result == porcupine.Illegal {
			if out.ByVersion {
				out.setCause(d.compact(withoutVersions(ops)).Result)
			}
			return out
		}
	}
	out := d.compact(ops)
	if out.Why != tooManyOpen {
		return out
	}
	if d.limits.Configs > 0 { // porcupine cannot keep this limit
		out.Limited = true
		return out
	}
	return d.inClientOrder(ops, d.search(ops))
}

func withoutDifferences(ops []Op) []Op {
	if !slices.ContainsFunc(ops, differs) {
		return ops
	}
	return slices.DeleteFunc(slices.Clone(ops), differs)
}

func differs(o Op) bool { return o.Action == Differ }

func withoutVersions(ops []Op) []Op {
	plain := slices.Clone(ops)
	for i := range plain {
		plain[i].Version = 0
	}
	return plain
}

// values returns one more than the highest value ID.
func values(ops []Op) int {
	top := Absent
	for i := range ops {
		top = max(top, ops[i].Value, ops[i].Old)
	}
	return int(top) + 1
}
