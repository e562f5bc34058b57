package streams

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/harness/fault"
)

func TestAStallIsNoMaintenance(t *testing.T) {
	kinds := fault.ActionKinds{"a": {Operation: true}}
	f := fault.Fault{Deeds: []fault.Action{{Kind: "a"}}}
	require.True(t, orderly(kinds, f, fault.Impact{}))
	require.False(t, orderly(kinds, f, fault.Impact{}.And(fault.Impact{Held: true})))
}
