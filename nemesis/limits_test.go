package nemesis

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/harness"
)

func TestOversizedSchedules(t *testing.T) {
	for text, want := range map[string]string{
		`{"faults":[{}` + strings.Repeat(",{}", harness.MaxFaults) + `]}`: "at most 500000 faults, got 500001",
		`{"nodes":[""` + strings.Repeat(`,""`, 1000) + `]}`:               "at most 1000 nodes, got 1001",
	} {
		_, err := Default().ParseSchedule([]byte(text))
		require.ErrorContains(t, err, want)
	}
}
