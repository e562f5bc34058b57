package workloads

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestFinalSample(t *testing.T) {
	require.Equal(t, []int{0}, finalSample(0, 8))
	require.Equal(t, []int{0, 1, 2, 3, 4, 5, 6, 7}, finalSample(7, 8))
	require.Equal(t, []int{0, 24, 48, 72, 96, 97, 98, 99}, finalSample(99, 8))
	require.Equal(t, []int{99}, finalSample(99, 1), "what is in use")
	for last := range 60 {
		all := finalSample(last, 11)
		require.Len(t, all, min(last+1, 11))
		require.Equal(t, last, all[len(all)-1])
		for i := 1; i < len(all); i++ {
			require.Greater(t, all[i], all[i-1])
		}
	}
}
