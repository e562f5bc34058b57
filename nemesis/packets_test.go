package nemesis

import (
	"slices"
	"testing"

	"github.com/stretchr/testify/require"
)

// Variants are ordered by increasing severity, and each has its settings.
func TestPacketFaultVariants(t *testing.T) {
	var last float64
	for _, variant := range lossVariants {
		require.Greater(t, shares[variant].Share, last)
		last = shares[variant].Share
	}
	for _, variant := range shareVariants {
		require.Contains(t, shares, variant)
		require.True(t, slices.Contains(lossVariants, variant))
	}
	require.Greater(t, rates["slow"].BytesPerS, rates["crawl"].BytesPerS)
	require.Greater(t, rates["crawl"].BytesPerS, int64(minRate))
}
