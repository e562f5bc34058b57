package page

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestALineWithoutItsTimestampIsStillJSON(t *testing.T) {
	const stamp = `"ts":"2027-01-02T03:04:05.678Z"`
	for _, line := range []string{`{` + stamp + `,"a":1}`, `{"a":1,` + stamp + `}`} {
		require.JSONEq(t, `{"a":1}`, timeless([]byte(line)))
	}
}
