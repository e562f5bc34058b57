//go:build linux

package netns

import (
	"context"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/harness/fleet/provider"
)

func TestATimeOutIsNotALackOfNamespaces(t *testing.T) {
	defer arrived.Store(arrived.Swap(true)) // nothing is started after the deadline
	ctx, cancel := context.WithTimeout(t.Context(), 0)
	defer cancel()
	require.Equal(t, provider.Prerequisite{What: "namespaces", Unknown: "the check did not finish in time"},
		examine(ctx, provider.Examination{})[0])
	require.ErrorIs(t, (&options{}).Available(ctx, provider.Config{}), context.DeadlineExceeded)
}
