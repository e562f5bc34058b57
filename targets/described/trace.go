package described

import (
	"bytes"
	"context"
	"fmt"

	"github.com/sunder-dev/sunder/harness/secret"
)

type traceKey struct{}

// WithTrace returns a context in which the clients of a described target pass each request and each response to see,
// as one printable line. Headers are left out, because they may hold secrets.
func WithTrace(ctx context.Context, see func(sent bool, text string)) context.Context {
	return context.WithValue(ctx, traceKey{}, see)
}

// trace reports a request or a response, if the context asks for that.
func trace(ctx context.Context, sent bool, format string, args ...any) {
	if see, ok := ctx.Value(traceKey{}).(func(bool, string)); ok {
		see(sent, shortened(secret.Mask(bytes.TrimSpace(fmt.Appendf(nil, format, args...)))))
	}
}
