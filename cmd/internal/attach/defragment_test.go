package attach

import (
	"context"
	"testing"
	"testing/synctest"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/harness/capability"
	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/node"
	"github.com/sunder-dev/sunder/harness/target"
)

// slowDatabase is a cluster and its client. Defragmentations time out, and reads hang, until done is closed.
type slowDatabase struct {
	*mock
	store
	done chan struct{}
}

func (slowDatabase) Can() []capability.Name { return []capability.Name{capability.Defragment} }
func (slowDatabase) Close() error           { return nil }

func (s slowDatabase) Dial(context.Context, node.Node) (target.Client, error) { return s, nil }

func (s slowDatabase) Operate(context.Context, node.Node, capability.Name) error {
	select {
	case <-s.done:
		return nil
	default:
		return context.DeadlineExceeded
	}
}

func (s slowDatabase) Read(ctx context.Context, _ string) (*string, history.Stamp, error) {
	select {
	case <-s.done:
	case <-ctx.Done():
	}
	return nil, history.Stamp{}, ctx.Err()
}

func TestDefragmentationSparesAMajority(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m, f := opened(t, "exclusive: true")
		synctest.Wait()
		cluster := slowDatabase{mock: m, done: make(chan struct{})}
		f.tenant.system = cluster
		defragment := func(i int) error { return f.tenant.Operate(t.Context(), f.nodes[i], capability.Defragment) }

		m.down = "n3"
		require.ErrorIs(t, defragment(0), errMajority)
		m.down = ""

		require.ErrorIs(t, defragment(0), context.DeadlineExceeded)
		require.ErrorIs(t, defragment(1), target.ErrNotApplied)
		require.ErrorIs(t, f.admit(t.Context(), entry{Fault: pause, Node: "n2"}), errMajority)

		close(cluster.done)
		synctest.Wait()
		for i := range f.nodes {
			require.NoError(t, defragment(i))
		}
	})
}
