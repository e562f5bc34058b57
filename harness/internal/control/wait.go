package control

import (
	"context"
	"errors"
	"time"

	"github.com/sunder-dev/sunder/harness/wait"
)

// PollInterval is how often the run checks a condition of the cluster, such as a node's status.
const PollInterval = 100 * time.Millisecond

var errNotObserved = errors.New("timed out")

// awaitEffect calls check until it observes the effect of a fault or fails. If ctx ends first, it returns
// errNotObserved.
func awaitEffect(ctx context.Context, check func() (observed bool, err error)) error {
	var observed bool
	var err error
	done := wait.Until(ctx, 5*time.Millisecond, func() bool {
		observed, err = check()
		return observed || err != nil
	})
	if !done || ctx.Err() != nil && errors.Is(err, ctx.Err()) {
		return errNotObserved
	}
	return err
}
