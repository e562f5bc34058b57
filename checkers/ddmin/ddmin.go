// Package ddmin minimizes a failing input by delta debugging (Zeller and Hildebrandt, "Simplifying and Isolating
// Failure-Inducing Input", 2002).
package ddmin

import (
	"context"
	"slices"
)

// Minimize returns a small subset of the indices 0 to n-1 for which still(keep) is true, by removing smaller and
// smaller groups. It assumes that still holds for the full set. Unless ctx ends first, the result is 1-minimal: no
// single index can be removed.
func Minimize(ctx context.Context, n int, still func(keep []int) bool) []int {
	kept := make([]int, n)
	for i := range kept {
		kept[i] = i
	}
	for size := (n + 1) / 2; size > 0 && ctx.Err() == nil; {
		smaller := false
		for from := 0; from < len(kept) && ctx.Err() == nil; {
			rest := slices.Concat(kept[:from], kept[min(from+size, len(kept)):])
			if still(rest) {
				kept, smaller = rest, true
			} else {
				from += size
			}
		}
		if !smaller || size > len(kept) {
			size /= 2
		}
	}
	return kept
}
