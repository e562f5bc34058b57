package history

import (
	"iter"
	"time"
)

// Call is a client's call, like [Op], but it refers to the history instead of copying from it. That matters when there
// are millions.
type Call struct {
	h           *History
	call, reply *record // reply is nil if the history ends before the call does
	index       int
}

// Calls returns the clients' calls in the order of their invocations.
func (h *History) Calls() iter.Seq[Call] {
	return func(yield func(Call) bool) {
		for i := range h.n {
			if r := h.record(i); r.process >= 0 && r.kind == Invoke && !h.hides(r) && !yield(h.Call(i)) {
				return
			}
		}
	}
}

// Call returns the call that was invoked at index i.
func (h *History) Call(i int) Call {
	c := Call{h: h, call: h.record(i), index: i}
	if other := c.call.pair; other != 0 {
		c.reply = h.record(int(other))
	}
	return c
}

// Index returns the index of the invocation.
func (c Call) Index() int { return c.index }

// Process is the client that called.
func (c Call) Process() int { return int(c.call.process) }

// F is the name of the operation.
func (c Call) F() string { return c.h.names.text(uint32(c.call.f)) }

// Node is the node that was called.
func (c Call) Node() string { return c.h.names.text(uint32(c.call.node)) }

// Key is the key that the call accessed.
func (c Call) Key() string { return c.h.symbols.text(c.call.key) }

// KeyID numbers the key, from 0 to below [History.KeyIDs].
func (c Call) KeyID() int { return int(c.call.key) }

// Asked is the value of the invocation.
func (c Call) Asked() Value { return c.h.valueOf(c.call) }

// Kind says how the call ended: [OK], [Fail] or [Info].
func (c Call) Kind() Kind {
	if c.reply == nil {
		return Info
	}
	return c.reply.kind
}

// Answer is the value of the completion.
func (c Call) Answer() Value {
	if c.reply == nil {
		return Value{}
	}
	return c.h.valueOf(c.reply)
}

// Err says why a call failed or is indeterminate.
func (c Call) Err() string {
	if c.reply == nil {
		return "the history ends before the call does"
	}
	return c.h.symbols.text(c.h.extra(c.reply).err)
}

// Stamp is the position of the answer in the target's own order.
func (c Call) Stamp() Stamp {
	if c.reply == nil {
		return Stamp{}
	}
	return c.h.extra(c.reply).stamp
}

// Final reports whether either event of the call is marked as [Event].Final.
func (c Call) Final() bool { return c.call.final || c.reply != nil && c.reply.final }

// Begin is the time of the invocation.
func (c Call) Begin() time.Duration { return c.call.at }

// End is the time of the completion, or [Never] if the call is indeterminate.
func (c Call) End() time.Duration {
	if c.reply == nil || c.reply.kind == Info {
		return Never
	}
	return c.reply.at
}

// Precedes reports whether c completed before another call began: at an earlier time, or in the same process.
func (c Call) Precedes(other Call) bool {
	return c.End() < other.Begin() || c.call.process == other.call.process && c.index < other.index
}
