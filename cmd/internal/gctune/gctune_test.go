package gctune

import (
	"math"
	"testing"

	"github.com/KimMachineGun/automemlimit/memlimit"
	"github.com/stretchr/testify/require"
)

func TestTheLeastKnownLimitCounts(t *testing.T) {
	unknown := func() (uint64, error) { return 0, memlimit.ErrNoLimit }
	for name, c := range map[string]struct {
		container, machine memlimit.Provider
		want               int64
	}{
		"a small container":          {memlimit.Limit(2 << 30), memlimit.Limit(16 << 30), 1536 << 20},
		"a limit beyond the machine": {memlimit.Limit(math.MaxUint64), memlimit.Limit(4 << 30), 3 << 30},
		"no container":               {unknown, memlimit.Limit(4 << 30), 3 << 30},
		"nothing is known":           {unknown, memlimit.Limit(0), 0},
	} {
		limit, ok := limitOf(c.container, c.machine)
		require.Equal(t, c.want, limit, name)
		require.Equal(t, c.want > 0, ok, name)
	}
}
