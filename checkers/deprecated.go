package checkers

import (
	"context"

	"github.com/sunder-dev/sunder/checkers/checking"
	"github.com/sunder-dev/sunder/harness/history"
)

// All is the registry that [Run] uses.
//
// Deprecated: Use [Default].
var All map[string]checking.Entry = Default()

// Run checks a history with the named checkers of [All].
//
// Deprecated: Use [Registry.Run].
func Run(ctx context.Context, h *history.History, names []string, o checking.Options) ([]checking.Result, error) {
	return Registry(All).Run(ctx, h, names, o)
}
