// Package ddmin forwards to [ddmin], its new location.
//
// Deprecated: Use package checkers/ddmin.
package ddmin

import (
	"context"

	"github.com/sunder-dev/sunder/checkers/ddmin"
)

// Minimize calls [ddmin.Minimize].
func Minimize(ctx context.Context, n int, fails func([]int) bool) []int {
	return ddmin.Minimize(ctx, n, fails)
}
