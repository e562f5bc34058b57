package wait

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
)

func TestRetry(t *testing.T) {
	first, second, late := errors.New("first"), errors.New("second"), errors.New("cut short")
	for name, c := range map[string]struct {
		timeout  time.Duration // attempts end after 2, 6 and 10 seconds
		attempts []error
		want     error
	}{
		"success":                {time.Minute, []error{first, nil}, nil},
		"late success":           {5 * time.Second, []error{first, nil}, nil},
		"timeout in a pause":     {7 * time.Second, []error{first, second}, second},
		"timeout in an attempt":  {9 * time.Second, []error{first, second, late}, second},
		"timeout from the start": {0, []error{late}, late},
	} {
		synctest.Test(t, func(t *testing.T) {
			ctx, cancel := context.WithTimeout(t.Context(), c.timeout)
			defer cancel()
			calls := 0
			err := Retry(ctx, 2*time.Second, func(context.Context) error {
				time.Sleep(2 * time.Second)
				calls++
				return c.attempts[calls-1]
			})
			require.ErrorIs(t, err, c.want, name)
			require.Len(t, c.attempts, calls, name)
		})
	}
}
