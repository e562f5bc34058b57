package etcd

import (
	"context"
	"fmt"
	"math"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/client/v3/concurrency"
	"go.uber.org/zap"
	"google.golang.org/grpc"

	"github.com/sunder-dev/sunder/harness/node"
	"github.com/sunder-dev/sunder/harness/target"
	"github.com/sunder-dev/sunder/targets/internal/tenure"
)

// Locker implements [target.LockProvider] the way applications do, with a session, Mutex and Election from clientv3's
// package concurrency. That client knows all members and retries, and its behaviour is part of the test.
func (t *Target) Locker(members []node.Member, ttl time.Duration) (target.Locker, error) {
	var endpoints []string
	for _, m := range members {
		endpoints = append(endpoints, scheme(t.access.TLS != nil)+m.Addr[portClient])
	}
	ctx, cancel := context.WithCancel(context.Background())
	config := clientv3.Config{
		Endpoints: endpoints, DialTimeout: ttl, Context: ctx, Logger: zap.NewNop(), TLS: t.access.TLS,
		DialOptions: []grpc.DialOption{grpc.WithNoProxy()},
	}
	if t.access.Secret != "" {
		config.Username, config.Password = t.access.User, t.access.Secret
	}
	client, err := clientv3.New(config)
	if err != nil {
		cancel()
		return nil, err
	}
	return &locker{client: client, cancel: cancel, ttl: ttl}, nil
}

// A locker is one session. Its mutexes and elections are lost together.
type locker struct {
	client  *clientv3.Client
	cancel  context.CancelFunc // cancels all of the client's work
	ttl     time.Duration
	session *concurrency.Session
}

var _ target.Elector = (*locker)(nil)

// cleanUpTime is how long the client may take to undo its writes after a call is cancelled.
const cleanUpTime = 300 * time.Millisecond

// within makes a call that ends at most cleanUpTime after ctx. Package concurrency has no limit on its own cleanup.
func (l *locker) within(ctx context.Context, call func(context.Context) error) error {
	defer context.AfterFunc(ctx, func() { time.AfterFunc(cleanUpTime, l.cancel) })()
	if l.session == nil {
		// The server takes whole seconds.
		s, err := concurrency.NewSession(l.client, concurrency.WithTTL(int(math.Ceil(l.ttl.Seconds()))))
		if err != nil {
			return fmt.Errorf("session: %w", err)
		}
		l.session = s
	}
	return call(ctx)
}

// Acquire implements [target.Locker]. The fencing token is the creation revision of the lock's key.
func (l *locker) Acquire(ctx context.Context, name string) (target.Tenure, error) {
	var m *concurrency.Mutex
	if err := l.within(ctx, func(ctx context.Context) error {
		m = concurrency.NewMutex(l.session, name)
		return m.Lock(ctx)
	}); err != nil {
		return nil, err
	}
	owner := m.IsOwner()
	return tenure.New(uint64(owner.GetCompare().GetCreateRevision()), l.session.Done(), m.Unlock), nil
}

func (l *locker) Campaign(ctx context.Context, election, candidate string) (target.Tenure, error) {
	var e *concurrency.Election
	if err := l.within(ctx, func(ctx context.Context) error {
		e = concurrency.NewElection(l.session, election)
		return e.Campaign(ctx, candidate)
	}); err != nil {
		return nil, err
	}
	return tenure.New(uint64(e.Rev()), l.session.Done(), e.Resign), nil
}

// Close implements [target.Locker]. It stops renewing the session's lease.
func (l *locker) Close(context.Context) error {
	l.cancel()
	return l.client.Close()
}
