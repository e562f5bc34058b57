package consistency

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/sunder-dev/sunder/checkers/serial"
	"github.com/sunder-dev/sunder/harness/history"
)

// searchOrder returns some accesses that have no sequentially consistent order, or nil if all of them have one.
//
// Take each access as a transaction, and each session as a client. A serial order that keeps each client's order is
// then a legal order that keeps each session's, so the search for strong session serializability decides the question.
func (a *accesses) searchOrder(ctx context.Context, sessions []int, memory uint64) (proof []int, err error) {
	var events []history.Event // Index is that of the access
	for i, c := range a.all {
		if sessions[i] == none {
			continue
		}
		// The times only guide the search. An indeterminate access is the last of its session, and is known to count.
		call := history.Event{Index: i, At: c.Begin(), Process: sessions[i], Kind: history.Invoke, F: "txn"}
		reply := call
		reply.Kind, reply.At = history.OK, min(c.End(), a.h.End())
		call.Value, reply.Value = a.asTransaction(c, false), a.asTransaction(c, true)
		events = append(events, call, reply)
	}
	if len(events) == 0 {
		return nil, nil
	}
	slices.SortStableFunc(events, func(a, b history.Event) int { return cmp.Compare(a.At, b.At) })
	h := &history.History{}
	for _, e := range events {
		e.Index = h.Len()
		if err := h.Append(e); err != nil {
			return nil, err
		}
	}
	txns, err := serial.Load(ctx, h, serial.Options{Model: serial.StrongSessionSerializable, Memory: memory})
	if err != nil {
		return nil, err
	}
	found, err := serial.Check(ctx, txns)
	if found == nil {
		return nil, err
	}
	for _, n := range slices.Concat(found.Txns, found.Witnesses) {
		proof = append(proof, events[txns.All[n].Index].Index)
	}
	slices.Sort(proof)
	return slices.Compact(proof), nil
}

// asTransaction returns an access as micro-operations, with the numbers of versions as values.
func (a *accesses) asTransaction(c access, answered bool) []byte {
	var ops []string
	switch {
	case c.saw == none:
	case answered && a.versions[c.saw].value != "":
		ops = append(ops, fmt.Sprintf(`["r",%d,%d]`, c.KeyID(), c.saw))
	default:
		ops = append(ops, fmt.Sprintf(`["r",%d,null]`, c.KeyID()))
	}
	if c.wrote != none {
		ops = append(ops, fmt.Sprintf(`["w",%d,%d]`, c.KeyID(), c.wrote))
	}
	return []byte("[" + strings.Join(ops, ",") + "]")
}
