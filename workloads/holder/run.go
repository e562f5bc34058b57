package holder

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"sync/atomic"

	"github.com/sunder-dev/sunder/harness/node"
	"github.com/sunder-dev/sunder/harness/target"
	"github.com/sunder-dev/sunder/workloads/guard"
	"github.com/sunder-dev/sunder/workloads/internal/endpoint"
)

// Run runs a holder of a target's locks, and serves until ctx ends.
func Run(ctx context.Context, c Config, target target.Target, out io.Writer) error {
	impl := lockImplOf(c, target)
	h := newHolder(impl.open, guard.NewClient(c.Guard), node.Monotonic, out)
	defer h.Close()
	var prepared atomic.Bool
	serving, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	go func() {
		err := impl.prepare(ctx)
		prepared.Store(err == nil)
		if err != nil {
			cancel(fmt.Errorf("prepare the locks: %w", err))
		}
	}()
	err := endpoint.Serve(serving, c.Listen, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if !prepared.Load() {
			http.Error(w, "the locks are not prepared yet", http.StatusServiceUnavailable)
			return
		}
		h.ServeHTTP(w, r)
	}))
	if cause := context.Cause(serving); err == nil && ctx.Err() == nil {
		err = cause
	}
	return err
}

type lockImpl struct {
	prepare func(ctx context.Context) error
	open    func(process int) (target.Locker, error)
}

func lockImplOf(c Config, system target.Target) lockImpl {
	if l, ok := system.(target.LockProvider); ok && c.Recipe == Own {
		return lockImpl{
			prepare: func(context.Context) error { return nil },
			open:    func(int) (target.Locker, error) { return l.Locker(c.Members, c.TTL) },
		}
	}
	dial := func(ctx context.Context, member int) (target.Client, error) {
		return system.Dial(ctx, remote(c.Members[member]))
	}
	return lockImpl{
		prepare: func(ctx context.Context) error {
			if !c.Prepares {
				return nil
			}
			return prepare(ctx, dial, len(c.Members), c.Locks)
		},
		open: func(process int) (target.Locker, error) {
			return newLeases(c.Recipe, dial, len(c.Members), process, c.TTL, fmt.Sprintf("p%d", process)), nil
		},
	}
}

// remote returns a node that supports only Name and Addr, which is enough to dial it.
func remote(m node.Member) node.Node { return remoteNode{Node: nil, member: m} }

type remoteNode struct {
	node.Node
	member node.Member
}

func (n remoteNode) Name() string { return n.member.Name }

func (n remoteNode) Addr(port string) string { return n.member.Addr[port] }
