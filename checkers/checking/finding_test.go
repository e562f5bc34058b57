package checking

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

func TestEpisodes(t *testing.T) {
	at := func(seconds ...time.Duration) Finding {
		f := Finding{At: seconds[0] * time.Second}
		for _, s := range seconds[1:] {
			f.Repeat(Finding{At: s * time.Second})
		}
		return f
	}
	require.Zero(t, Episodes(nil))
	require.Equal(t, 1, Episodes([]Finding{at(5, 5, 6), at(7)}))
	require.Equal(t, 3, Episodes([]Finding{at(15, 5, 6), at(10)}))
	require.Equal(t, 6, Episodes([]Finding{{Repeats: 50}}))
}
