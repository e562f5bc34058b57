package harnesstest

import (
	"context"
	"fmt"
	"time"
)

// Eventually polls a condition until it holds. If it does not within patience, the error quotes what.
func Eventually(ctx context.Context, patience time.Duration, what string, is func() bool) error {
	ctx, cancel := context.WithTimeout(ctx, patience)
	defer cancel()
	tick := time.NewTicker(10 * time.Millisecond)
	defer tick.Stop()
	for !is() {
		select {
		case <-ctx.Done():
			return fmt.Errorf("timed out waiting until %s", what)
		case <-tick.C:
		}
	}
	return nil
}
