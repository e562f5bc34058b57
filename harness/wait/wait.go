// Package wait sleeps, polls and retries until a context ends.
package wait

import (
	"context"
	"time"
)

// Sleep waits for d, and reports false if ctx ended first.
func Sleep(ctx context.Context, d time.Duration) bool {
	select {
	case <-ctx.Done():
		return false
	case <-time.After(d):
		return true
	}
}

// Until polls a condition, with a pause between calls, and reports false if ctx ended before it held. It calls done at
// least once, even if ctx has already ended.
func Until(ctx context.Context, pause time.Duration, done func() bool) bool {
	for !done() {
		if !Sleep(ctx, pause) {
			return false
		}
	}
	return true
}

// Retry repeats an attempt until it succeeds or ctx ends. An attempt that ctx cuts short says nothing about why the
// earlier ones failed, so Retry returns its error only if it was the first, and otherwise the one before.
func Retry(ctx context.Context, pause time.Duration, attempt func(context.Context) error) (why error) {
	Until(ctx, pause, func() bool {
		if err := attempt(ctx); err == nil || why == nil || !Expired(ctx) {
			why = err
		}
		return why == nil
	})
	return why
}

// Expired reports whether ctx has ended or is about to. A gRPC call can fail for its deadline a moment earlier, with an
// error that does not wrap that of the context.
func Expired(ctx context.Context) bool {
	deadline, limited := ctx.Deadline()
	return ctx.Err() != nil || limited && !time.Now().Before(deadline)
}
