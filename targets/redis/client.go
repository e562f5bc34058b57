package redis

import (
	"context"
	"errors"
	"fmt"
	"net"
	"strings"
	"time"

	"github.com/redis/go-redis/v9"

	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/node"
	"github.com/sunder-dev/sunder/harness/target"
	"github.com/sunder-dev/sunder/workloads"
)

// Client calls the primary that one member's sentinel reports, like any Sentinel client.
type Client struct {
	redis *redis.Client
	wait  int
}

var _ interface {
	workloads.KV
	workloads.Leaser
} = (*Client)(nil)

// Dial implements [target.Target]. Nothing is sent yet.
func (t *Target) Dial(_ context.Context, n node.Node) (target.Client, error) {
	return &Client{redis: t.failover([]string{n.Addr(portSentinel)}), wait: t.Wait}, nil
}

// failover returns a client of the primary that the sentinels report. It never retries.
func (t *Target) failover(sentinels []string) *redis.Client {
	o := options("")
	return redis.NewFailoverClient(&redis.FailoverOptions{
		MasterName: primaryName, SentinelAddrs: sentinels, MaxRetries: o.MaxRetries, PoolSize: o.PoolSize,
		DialTimeout: o.DialTimeout, DialerRetries: o.DialerRetries, Dialer: t.addresses.dial,
		ContextTimeoutEnabled: true, DisableIdentity: true, Protocol: o.Protocol,
	})
}

// Close implements [target.Client].
func (c *Client) Close() error { return c.redis.Close() }

// Read returns the value of a key, or nil if there is none.
func (c *Client) Read(ctx context.Context, key string) (*string, history.Stamp, error) {
	value, err := c.redis.Get(ctx, key).Result()
	switch {
	case errors.Is(err, redis.Nil):
		return nil, history.Stamp{}, nil
	case err != nil:
		return nil, history.Stamp{}, classify(err)
	}
	return &value, history.Stamp{}, nil
}

// Write sets a key.
func (c *Client) Write(ctx context.Context, key, value string) (history.Stamp, error) {
	conn := c.redis.Conn()
	defer conn.Close()
	if err := conn.Set(ctx, key, value, 0).Err(); err != nil {
		return history.Stamp{}, classify(err)
	}
	return history.Stamp{}, c.replicated(ctx, conn)
}

// compareAndSet returns the key's previous value, if any, and whether it was set.
var compareAndSet = redis.NewScript(`
local now = redis.call('GET', KEYS[1])
if now == ARGV[1] then
  redis.call('SET', KEYS[1], ARGV[2])
  return {now, 1}
end
return {now, 0}`)

// CompareAndSet sets a key if it holds old, with an atomic script.
func (c *Client) CompareAndSet(ctx context.Context, key, old, value string) (history.Stamp, error) {
	conn := c.redis.Conn()
	defer conn.Close()
	answer, err := compareAndSet.Run(ctx, conn, []string{key}, old, value).Slice()
	if err != nil {
		return history.Stamp{}, classify(err)
	}
	if len(answer) == 2 && answer[1] == int64(1) {
		return history.Stamp{}, c.replicated(ctx, conn)
	}
	// Proof: the script's comparison failed.
	refusal := target.Refusal{Reason: history.Mismatch, Known: true}
	if found, ok := answer[0].(string); ok {
		refusal.Found = &found
	}
	return history.Stamp{}, refusal
}

// replicated waits until enough replicas have the connection's writes. WAIT must use the connection that wrote, because
// another has no writes to wait for and may lead to another primary. If too few replicas confirm, the outcome is
// unknown.
func (c *Client) replicated(ctx context.Context, conn *redis.Conn) error {
	if c.wait == 0 {
		return nil
	}
	patience := time.Second
	if d, ok := ctx.Deadline(); ok {
		patience = max(time.Until(d)-50*time.Millisecond, time.Millisecond)
	}
	have, err := conn.Wait(ctx, c.wait, patience).Result()
	if err == nil && have < int64(c.wait) {
		err = fmt.Errorf("only %d of %d replicas confirmed the write", have, c.wait)
	}
	return err
}

// proofs are the errors that a server returns before it executes a command (server.c: processCommand). Any other leaves
// the outcome unknown.
var proofs = []string{
	"READONLY ",   // a replica, which rejects writes
	"LOADING ",    // still loading its data
	"MASTERDOWN ", // a replica without a primary
	"NOREPLICAS ", // fewer than min-replicas-to-write
}

// classify wraps err in [target.ErrNotApplied] if it proves that the command had no effect.
func classify(err error) error {
	text := err.Error()
	for _, p := range proofs {
		if strings.HasPrefix(text, p) {
			return fmt.Errorf("%w: %w", err, target.ErrNotApplied)
		}
	}
	if op := (*net.OpError)(nil); errors.As(err, &op) && op.Op == "dial" {
		return fmt.Errorf("%w: %w", err, target.ErrNotApplied) // nothing is sent without a connection
	}
	if strings.Contains(text, "all sentinels specified in configuration are unreachable") {
		return fmt.Errorf("%w: %w", err, target.ErrNotApplied) // the primary's address is unknown
	}
	return err
}
