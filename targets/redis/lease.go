package redis

import (
	"context"
	"strconv"
	"time"

	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/target"
)

// Grant sets a key with a TTL, unless it exists.
func (c *Client) Grant(ctx context.Context, key string, value uint64, ttl time.Duration) (time.Duration, error) {
	conn := c.redis.Conn()
	defer conn.Close()
	set, err := conn.SetNX(ctx, key, strconv.FormatUint(value, 10), ttl).Result()
	switch {
	case err != nil:
		return 0, classify(err)
	case !set:
		return 0, target.Refusal{Reason: history.Taken} // Proof: NX leaves an existing key unchanged
	}
	return ttl, c.replicated(ctx, conn)
}

// KeepAlive resets the TTL of a key that still has the given value.
func (c *Client) KeepAlive(ctx context.Context, key string, value uint64, ttl time.Duration) (time.Duration, error) {
	conn := c.redis.Conn()
	defer conn.Close()
	ours, err := renew.Run(ctx, conn, []string{key}, strconv.FormatUint(value, 10), ttl.Milliseconds()).Int64()
	switch {
	case err != nil:
		return 0, classify(err)
	case ours == 0:
		return 0, target.Refusal{Reason: history.Gone} // Proof: the script's comparison failed
	}
	return ttl, c.replicated(ctx, conn)
}

// Revoke deletes a key that still has the given value.
func (c *Client) Revoke(ctx context.Context, key string, value uint64) error {
	conn := c.redis.Conn()
	defer conn.Close()
	ours, err := release.Run(ctx, conn, []string{key}, strconv.FormatUint(value, 10)).Int64()
	switch {
	case err != nil:
		return classify(err)
	case ours == 0:
		return target.Refusal{Reason: history.Gone}
	}
	return c.replicated(ctx, conn)
}
