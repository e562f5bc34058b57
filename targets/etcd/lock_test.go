package etcd

import (
	"context"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/harness/node"
	"github.com/sunder-dev/sunder/harness/target"
)

// With no server, acquiring a lock gives up at its deadline, although the etcd client's own cleanup has no timeout.
func TestLockTimesOutWithoutAServer(t *testing.T) {
	system, err := New(DefaultVersion, false, nil)
	require.NoError(t, err)
	l, err := system.Locker([]node.Member{{Addr: map[string]string{portClient: "127.0.0.1:1"}}}, time.Second)
	require.NoError(t, err)
	for _, take := range []func(context.Context) (target.Tenure, error){
		func(ctx context.Context) (target.Tenure, error) { return l.Acquire(ctx, "a") },
		func(ctx context.Context) (target.Tenure, error) { return l.(target.Elector).Campaign(ctx, "a", "me") },
	} {
		ctx, cancel := context.WithTimeout(t.Context(), 50*time.Millisecond)
		held, err := take(ctx)
		cancel()
		require.Error(t, err)
		require.Nil(t, held)
	}
	_ = l.Close(t.Context()) // there is no server to notify
}
