package ddmin

import (
	"context"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"
)

// The result still satisfies the predicate, and no element of it can be removed.
func TestMinimize(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 2))
	for range 500 {
		n := r.IntN(60)
		var needed []int
		for i := range n {
			if r.IntN(6) == 0 {
				needed = append(needed, i)
			}
		}
		still := func(keep []int) bool {
			for _, i := range needed {
				if !slices.Contains(keep, i) {
					return false
				}
			}
			return true
		}
		got := Minimize(t.Context(), n, still)
		require.ElementsMatch(t, needed, got)
	}
}

// If two overlapping subsets satisfy the predicate, exactly one of them remains.
func TestMinimizeIsLocallyMinimal(t *testing.T) {
	r := rand.New(rand.NewPCG(3, 4))
	for range 200 {
		const n = 24
		a, b := r.Perm(n)[:5], r.Perm(n)[:7]
		still := func(keep []int) bool {
			has := func(of []int) bool {
				return !slices.ContainsFunc(of, func(i int) bool { return !slices.Contains(keep, i) })
			}
			return has(a) || has(b)
		}
		got := Minimize(t.Context(), n, still)
		require.True(t, still(got))
		for i := range got {
			require.False(t, still(slices.Concat(got[:i], got[i+1:])))
		}
	}
}

// When the context is canceled, Minimize returns its best subset so far, which still satisfies the predicate.
func TestMinimizeCanceled(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	tries := 0
	got := Minimize(ctx, 100, func(keep []int) bool {
		tries++
		if tries == 1 {
			cancel()
			return slices.Contains(keep, 99)
		}
		return true
	})
	require.Equal(t, 1, tries)
	require.Len(t, got, 50)
}
