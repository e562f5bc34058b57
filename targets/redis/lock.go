package redis

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/redis/go-redis/v9"

	"github.com/sunder-dev/sunder/harness"
)

// Locker implements [harness.Locking] with the pattern in Redis's documentation of SET. A client sets an absent key to
// a unique value with a TTL, and renews or deletes it only while it has that value. It finds the primary through the
// sentinels.
func (t *Target) Locker(members []harness.Member, ttl time.Duration) (harness.Locker, error) {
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

// Acquire implements [harness.Locker].
func (l *locker) Acquire(ctx context.Context, name string) (harness.Tenure, error) {
	value := rand.Text()
	for {
		asked := time.Now()
		token, err := acquire.Run(ctx, l.redis, []string{name, name + ":token"}, value, l.ttl.Milliseconds()).Int64()
		if err == nil && token > 0 && time.Since(asked) < l.ttl {
			t := &tenure{
				locker: l, name: name, value: value, token: uint64(token), lost: make(chan struct{}), over: make(chan struct{}),
			}
			l.held.Go(func() { t.keep(asked) })
			return t, nil
		}
		if ctx.Err() != nil {
			// The key may have been set anyway. If so, it expires after its TTL.
			return nil, fmt.Errorf("%s was not acquired: %w", name, errors.Join(ctx.Err(), err))
		}
		if err != nil {
			value = rand.Text() // the failed attempt may have set the old value
		}
		wait := time.NewTimer(l.ttl / renewalsPerTTL / 4)
		select {
		case <-ctx.Done():
			wait.Stop()
		case <-wait.C:
		}
	}
}

// Close implements [harness.Locker].
func (l *locker) Close(context.Context) error {
	err := l.redis.Close()
	l.held.Wait()
	return err
}

// A tenure is a held lock.
type tenure struct {
	*locker
	name, value string
	token       uint64
	lost        chan struct{}
	over        chan struct{}
	once        sync.Once
}

// Token implements [harness.Tenure].
func (t *tenure) Token() uint64 { return t.token }

// Lost implements [harness.Tenure].
func (t *tenure) Lost() <-chan struct{} { return t.lost }

// keep renews the key until it is released, or until a whole TTL passes without a renewal.
func (t *tenure) keep(renewed time.Time) {
	for {
		// Wake at the expiry at the latest, to report the loss promptly.
		wait := time.NewTimer(min(t.ttl/renewalsPerTTL, time.Until(renewed.Add(t.ttl))))
		select {
		case <-t.over:
			wait.Stop()
			return
		case <-wait.C:
		}
		asked := time.Now()
		ctx, cancel := context.WithDeadline(context.Background(), renewed.Add(t.ttl))
		ours, err := renew.Run(ctx, t.redis, []string{t.name}, t.value, t.ttl.Milliseconds()).Int64()
		cancel()
		switch {
		case err == nil && ours == 1:
			renewed = asked
		case err == nil, errors.Is(err, redis.ErrClosed), time.Since(renewed) >= t.ttl:
			close(t.lost)
			return
		}
	}
}

// Release implements [harness.Tenure].
func (t *tenure) Release(ctx context.Context) error {
	t.once.Do(func() { close(t.over) })
	return release.Run(ctx, t.redis, []string{t.name}, t.value).Err()
}
