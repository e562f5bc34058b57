package clitest

import (
	"strconv"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/cmd/internal/child"
)

// More tests are starved than can run at once, and each has a parent that shares the machine too.
func TestARetryRunsAlone(t *testing.T) {
	var running atomic.Int32
	attempt := func(t *testing.T) {
		attempts := 0
		RetryStarved(t, func() (int, string) {
			defer running.Add(-1)
			others := running.Add(1) - 1
			if attempts++; attempts == 2 {
				require.Zero(t, others)
				require.False(t, machine.TryRLock(), "another test could begin")
			}
			return child.Unknown, "    UNKNOWN  raft/register/mix seed 1; the machine was starved"
		})
		require.Equal(t, 2, attempts)
	}
	for i := range 50 {
		t.Run(strconv.Itoa(i), func(t *testing.T) {
			Parallel(t)
			t.Run("in sequence", attempt)
			t.Run("in parallel", func(t *testing.T) {
				Parallel(t)
				attempt(t)
			})
		})
	}
}
