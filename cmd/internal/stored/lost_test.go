package stored

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestLost(t *testing.T) {
	stored := []byte(`{"at":9007199254740993,"runs":[{"bug":"a","ok":true},{"bug":"b"}]}`)
	lost, err := Lost(stored, []byte(`{"at":9007199254740992,"new":1,"runs":[{"bug":"a","ok":true},{}]}`))
	require.NoError(t, err)
	require.Equal(t, []string{".at", ".runs[1].bug"}, lost)
}
