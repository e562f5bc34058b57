package serial

import (
	"context"
	"testing"

	"github.com/stretchr/testify/require"
)

// expiring is a context that expires after being polled a number of times.
type expiring struct {
	context.Context
	left int
}

func (e *expiring) Err() error {
	e.left--
	if e.left < 0 {
		return context.DeadlineExceeded
	}
	return nil
}

// Only the search finds this violation. Wherever a limit stops the check, the result is an error, never a pass.
func TestHittingALimitIsAnError(t *testing.T) {
	txns, err := loadDefault(historyOf(t,
		done("w 1 1, w 3 1", 0, 9), done("w 1 2, w 4 1", 0, 9), done("w 2 1, w 5 1", 0, 9), done("w 2 2, w 6 1", 0, 9),
		done("g 1 1, g 5 1, g 6 1", 0, 9), done("g 1 2, g 5 1, g 6 1", 0, 9), done("g 2 1, g 3 1, g 4 1", 0, 9),
		done("g 2 2, g 3 1, g 4 1", 0, 9)))
	require.NoError(t, err)
	for flag, check := range map[string]func(allowance int) (*Finding, error){
		"--check-memory": func(n int) (*Finding, error) {
			limited := *txns
			limited.memory = 1 + 64*n
			return Check(t.Context(), &limited)
		},
		"--check-timeout": func(n int) (*Finding, error) { return Check(&expiring{t.Context(), n}, txns) },
	} {
		for allowance := 0; ; allowance++ {
			found, err := check(allowance)
			if found != nil {
				require.Equal(t, NoVersionOrder, found.Anomaly)
				require.Positive(t, allowance)
				break
			}
			require.ErrorContains(t, err, flag)
		}
	}
}
