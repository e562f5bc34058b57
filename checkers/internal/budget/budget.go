// Package budget keeps a checker within its limits of time and memory.
package budget

import (
	"context"
	"errors"
	"fmt"
)

// Budget counts the work and the memory of one check. Once a limit is exceeded, every later call reports that, so
// loops can stop early and leave the error to their caller.
type Budget struct {
	ctx         context.Context
	limit, used uint64
	steps       int
	err         error
}

// New returns a budget that ends with ctx, or when more than memory bytes are in use. A memory of 0 means no limit.
func New(ctx context.Context, memory uint64) *Budget { return &Budget{ctx: ctx, limit: memory} }

// stepsPerPoll is the amount of work between two checks of the context.
const stepsPerPoll = 1 << 12

// Step counts n units of work and reports whether the check may continue.
func (b *Budget) Step(n int) bool {
	b.steps += n
	if b.steps >= stepsPerPoll {
		b.steps = 0
		return b.Err() == nil
	}
	return b.err == nil
}

// Reserve counts memory that the caller is about to allocate and reports whether it may.
func (b *Budget) Reserve(bytes int) bool {
	b.used += uint64(bytes)
	if b.limit > 0 && b.used > b.limit && b.err == nil {
		b.err = fmt.Errorf("the check needs more than %d MiB of memory (--check-memory)", b.limit>>20)
	}
	return b.err == nil
}

// Release returns reserved memory that is no longer in use.
func (b *Budget) Release(bytes int) { b.used -= uint64(bytes) }

// Used returns the number of reserved bytes.
func (b *Budget) Used() int { return int(b.used) }

// Err returns the limit that was exceeded, or nil.
func (b *Budget) Err() error {
	switch err := b.ctx.Err(); {
	case b.err != nil || err == nil:
	case errors.Is(err, context.DeadlineExceeded):
		b.err = fmt.Errorf("the check ran out of time (--check-timeout): %w", err)
	default:
		b.err = fmt.Errorf("the check was interrupted: %w", err)
	}
	return b.err
}
