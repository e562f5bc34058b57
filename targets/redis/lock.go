package redis

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/redis/go-redis/v9"

	"github.com/sunder-dev/sunder/harness/node"
	"github.com/sunder-dev/sunder/harness/target"
	"github.com/sunder-dev/sunder/harness/wait"
	"github.com/sunder-dev/sunder/targets/internal/tenure"
)

// Locker implements [target.LockProvider] with the pattern in Redis's documentation of SET. A client sets an absent key
// to a unique value with a TTL, and renews or deletes it only while it has that value. It finds the primary through the
// sentinels.
func (t *Target) Locker(members []node.Member, ttl time.Duration) (target.Locker, error) {
	var sentinels []string
	for _, m := range members {
		sentinels = append(sentinels, m.Addr[portSentinel])
	}
	return &locker{redis: t.failover(sentinels), ttl: ttl}, nil
}

type locker struct {
	redis *redis.Client
	ttl   time.Duration
	held  sync.WaitGroup
}

// acquire sets the key if it is absent. It returns the fencing token, the primary's count of acquisitions, or 0.
var acquire = redis.NewScript(`
if redis.call('SET', KEYS[1], ARGV[1], 'NX', 'PX', ARGV[2]) then
  return redis.call('INCR', KEYS[2])
end
return 0`)

var renew = redis.NewScript(`
if redis.call('GET', KEYS[1]) == ARGV[1] then
  return redis.call('PEXPIRE', KEYS[1], ARGV[2])
end
return 0`)

var release = redis.NewScript(`
if redis.call('GET', KEYS[1]) == ARGV[1] then
  return redis.call('DEL', KEYS[1])
end
return 0`)

// renewalsPerTTL is how often a holder renews within one TTL. A waiter retries four times as often.
const renewalsPerTTL = 5

func (l *locker) Acquire(ctx context.Context, name string) (target.Tenure, error) {
	value := rand.Text()
	for {
		asked := time.Now()
		token, err := acquire.Run(ctx, l.redis, []string{name, name + ":token"}, value, l.ttl.Milliseconds()).Int64()
		if err == nil && token > 0 && time.Since(asked) < l.ttl {
			lost, released := make(chan struct{}), make(chan struct{})
			l.held.Go(func() { l.keep(name, value, asked, released, lost) })
			stopRenewing := sync.OnceFunc(func() { close(released) })
			return tenure.New(uint64(token), lost, func(ctx context.Context) error {
				stopRenewing()
				return release.Run(ctx, l.redis, []string{name}, value).Err()
			}), nil
		}
		if ctx.Err() != nil {
			// The key may have been set anyway. If so, it expires after its TTL.
			return nil, fmt.Errorf("%s was not acquired: %w", name, errors.Join(ctx.Err(), err))
		}
		if err != nil {
			value = rand.Text() // the failed attempt may have set the old value
		}
		wait.Sleep(ctx, l.ttl/renewalsPerTTL/4)
	}
}

func (l *locker) Close(context.Context) error {
	err := l.redis.Close()
	l.held.Wait()
	return err
}

// keep renews a key until it is released. It closes lost if the key is gone, or a whole TTL passes without a renewal.
func (l *locker) keep(name, value string, renewed time.Time, released <-chan struct{}, lost chan<- struct{}) {
	for {
		select {
		case <-released:
			return
		case <-time.After(min(l.ttl/renewalsPerTTL, time.Until(renewed.Add(l.ttl)))): // report an expiry promptly
		}
		asked := time.Now()
		ctx, cancel := context.WithDeadline(context.Background(), renewed.Add(l.ttl))
		ours, err := renew.Run(ctx, l.redis, []string{name}, value, l.ttl.Milliseconds()).Int64()
		cancel()
		switch {
		case err == nil && ours == 1:
			renewed = asked
		case err == nil, errors.Is(err, redis.ErrClosed), time.Since(renewed) >= l.ttl:
			close(lost)
			return
		}
	}
}
