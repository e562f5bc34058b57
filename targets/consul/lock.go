package consul

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"net"
	"net/http"
	"sync/atomic"
	"time"

	"github.com/hashicorp/consul/api"

	"github.com/sunder-dev/sunder/harness/node"
	"github.com/sunder-dev/sunder/harness/target"
	"github.com/sunder-dev/sunder/targets/internal/tenure"
)

// Locker implements [target.LockProvider] the way applications do, with api.Lock from Consul's client: a renewed
// session that acquires a key. As with a local agent, the client talks to one server, and by default it has no timeout.
func (t *Target) Locker(members []node.Member, ttl time.Duration) (target.Locker, error) {
	link := &closableTransport{transport: transport{&http.Transport{TLSClientConfig: t.access.TLS}, t.access}}
	// The library fills empty fields from the variables CONSUL_*, which describe the user's own cluster.
	c, err := api.NewClient(&api.Config{
		Address: members[0].Addr[portHTTP], Scheme: "http", HttpClient: &http.Client{Transport: link},
		Token: placeholder, Namespace: placeholder, Partition: placeholder,
	})
	if err != nil {
		return nil, err
	}
	return &locker{client: c, link: link, ttl: ttl, delay: t.LockDelay}, nil
}

// placeholder fills the settings of Consul's client that must stay empty. [closableTransport] removes it again.
const placeholder = "sunder-none"

// defaultLockDelay is how long a lock stays unavailable after its holder's session is lost, so that the holder finds
// out first. Consul's own default of 15 s would take up much of a run.
const defaultLockDelay = time.Second

// locker makes a session for each lock that it acquires.
type locker struct {
	client     *api.Client
	link       *closableTransport
	ttl, delay time.Duration
}

// lockWait is the timeout of each blocking query for a lock that another client holds.
const lockWait = 500 * time.Millisecond

var errLostEarly = errors.New("the lock was lost before its token could be read")

// Acquire implements [target.Locker]. The token is the lock's LockIndex, which grows each time that it is acquired.
func (l *locker) Acquire(ctx context.Context, name string) (target.Tenure, error) {
	mine := rand.Text()
	lock, err := l.client.LockOpts(&api.LockOptions{
		Key: name, Value: []byte(mine), SessionTTL: l.ttl.String(), LockDelay: l.delay, LockWaitTime: lockWait,
	})
	if err != nil {
		return nil, err
	}
	lost, err := lock.Lock(ctx.Done())
	switch {
	case err != nil:
		return nil, err
	case lost == nil:
		return nil, fmt.Errorf("%s was not acquired: %w", name, ctx.Err())
	}
	query := (&api.QueryOptions{RequireConsistent: true}).WithContext(ctx)
	pair, _, err := l.client.KV().Get(name, query)
	if err == nil && (pair == nil || pair.Session == "" || string(pair.Value) != mine) {
		err = errLostEarly
	}
	if err != nil {
		return nil, errors.Join(fmt.Errorf("token of %s: %w", name, err), lock.Unlock())
	}
	return tenure.New(pair.LockIndex, lost, func(context.Context) error { return lock.Unlock() }), nil
}

// Close implements [target.Locker] by letting the sessions expire. Consul's client renews a session until its lock is
// released, so Close disconnects the client.
func (l *locker) Close(context.Context) error {
	l.link.closed.Store(true)
	l.link.CloseIdleConnections()
	return nil
}

// closableTransport removes each [placeholder] from requests, and fails all requests once it is closed.
type closableTransport struct {
	transport
	closed atomic.Bool
}

func (t *closableTransport) RoundTrip(r *http.Request) (*http.Response, error) {
	if t.closed.Load() {
		return nil, net.ErrClosed
	}
	r = r.Clone(r.Context())
	r.Header.Del(tokenHeader)
	query := r.URL.Query()
	query.Del("ns")
	query.Del("partition")
	r.URL.RawQuery = query.Encode()
	return t.transport.RoundTrip(r)
}
