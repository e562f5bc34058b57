package nodehost

import (
	"testing"

	"github.com/stretchr/testify/require"
)

// The record of arrivals is bounded, and a duplicate probe does not change an arrival time.
func TestArrivalsAreBounded(t *testing.T) {
	var p Probes
	for n := range uint64(2 * maxArrivals) {
		p.note(n, int64(n))
		p.note(n, 7)
	}
	require.Len(t, p.at, maxArrivals)
	require.Equal(t, map[uint64]int64{maxArrivals + 1: maxArrivals + 1}, p.Arrived([]uint64{1, maxArrivals + 1}))
}
