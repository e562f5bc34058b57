//go:build linux

package netns

import (
	"context"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/harness"
)

func TestATimeOutIsNotALackOfNamespaces(t *testing.T) {
	defer arrived.Store(arrived.Swap(true)) // nothing is started after the deadline
	ctx, cancel := context.WithTimeout(t.Context(), 0)
	defer cancel()
	require.Equal(t, harness.Finding{What: "namespaces", Unknown: "the check did not finish in time"},
		examine(ctx, harness.Examination{})[0])
	require.ErrorIs(t, (&options{}).Available(ctx, harness.FleetConfig{}), context.DeadlineExceeded)
}
