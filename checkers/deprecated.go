package checkers

import (
	"context"

	"github.com/sunder-dev/sunder/harness/history"
)

// All is the registry that [Run] uses.
//
// Deprecated: Use [Default].
var All map[string]Entry = Default()

// Run checks a history with the named checkers of [All].
//
// Deprecated: Use [Registry.Run].
func Run(ctx context.Context, h *history.History, names []string, o Options) ([]Result, error) {
	return Registry(All).Run(ctx, h, names, o)
}
