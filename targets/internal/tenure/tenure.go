// Package tenure implements [target.Tenure] for the targets' lock clients.
package tenure

import (
	"context"

	"github.com/sunder-dev/sunder/harness/target"
)

// New returns a held lock with a fencing token. The caller closes lost when it loses the lock.
func New(token uint64, lost <-chan struct{}, release func(context.Context) error) target.Tenure {
	return &tenure{token, lost, release}
}

type tenure struct {
	token   uint64
	lost    <-chan struct{}
	release func(context.Context) error
}

func (t *tenure) Token() uint64                     { return t.token }
func (t *tenure) Lost() <-chan struct{}             { return t.lost }
func (t *tenure) Release(ctx context.Context) error { return t.release(ctx) }
