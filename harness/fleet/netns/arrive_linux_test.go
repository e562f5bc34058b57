package netns

import (
	"io"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestAProgramThatDoesNotCallArriveIsNotStartedAgain(t *testing.T) {
	defer arrived.Store(arrived.Swap(false))
	_, err := Enter(t.Context(), nil, nil, io.Discard, io.Discard)
	require.ErrorIs(t, err, errNotArrived)
}
