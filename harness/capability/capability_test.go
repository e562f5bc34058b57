package capability

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestFit(t *testing.T) {
	can := []Name{LinkCut, NodeKill}
	require.NoError(t, Check("nemesis x", []Name{NodeKill, LinkCut, NodeKill}, "fleet y", can))
	require.NoError(t, Check("nemesis x", nil, "fleet y", nil))
	err := Check("nemesis x", []Name{NodePause, LinkLoss, NodePause, NodeKill}, "fleet y", can)
	require.EqualError(t, err, "nemesis x needs link.loss and node.pause, which fleet y does not have")
	require.ErrorIs(t, err, ErrUnsupported)
}
