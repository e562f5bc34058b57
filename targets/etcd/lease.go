package etcd

import (
	"context"
	"strconv"
	"strings"
	"time"

	"go.etcd.io/etcd/api/v3/etcdserverpb"

	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/target"
)

// leaseID returns the lease ID for a value. It is far above the IDs that the kv workload uses.
func leaseID(value uint64) int64 { return 1<<48 + int64(value) }

// Grant creates a lease and sets the key under it, unless the key exists.
func (c *Client) Grant(ctx context.Context, key string, value uint64, ttl time.Duration) (time.Duration, error) {
	request := &etcdserverpb.LeaseGrantRequest{ID: leaseID(value), TTL: int64(c.speed.Fast(ttl) / time.Second)}
	lease, err := c.lease.LeaseGrant(ctx, request)
	if err != nil {
		return 0, classify(err)
	}
	r, err := c.kv.Txn(ctx, putIfAbsent(key, strconv.FormatUint(value, 10), leaseID(value)))
	switch {
	case err != nil && isGone(err):
		return 0, target.Refusal{Reason: history.Gone} // Proof: a put without its lease is rejected
	case err != nil:
		return 0, classify(err)
	case !r.Succeeded:
		// Proof: the transaction was applied and its comparison failed. The unused lease will expire.
		return 0, target.Refusal{Reason: history.Taken}
	}
	return c.speed.Real(time.Duration(lease.TTL) * time.Second), nil
}

func putIfAbsent(key, value string, lease int64) *etcdserverpb.TxnRequest {
	return &etcdserverpb.TxnRequest{
		Compare: []*etcdserverpb.Compare{{
			Key: []byte(key), Target: etcdserverpb.Compare_CREATE, Result: etcdserverpb.Compare_EQUAL,
			TargetUnion: &etcdserverpb.Compare_CreateRevision{CreateRevision: 0},
		}},
		Success: []*etcdserverpb.RequestOp{{Request: &etcdserverpb.RequestOp_RequestPut{RequestPut: &etcdserverpb.PutRequest{
			Key: []byte(key), Value: []byte(value), Lease: lease,
		}}}},
	}
}

// KeepAlive renews a lease.
func (c *Client) KeepAlive(ctx context.Context, _ string, value uint64, _ time.Duration) (time.Duration, error) {
	ttl, err := c.renew(ctx, leaseID(value))
	return c.speed.Real(ttl), err
}

// renew sends one keep-alive for a lease, and returns its TTL in the members' time.
func (c *Client) renew(ctx context.Context, id int64) (time.Duration, error) {
	stream, err := c.lease.LeaseKeepAlive(ctx)
	if err != nil {
		return 0, classify(err)
	}
	if err := stream.Send(&etcdserverpb.LeaseKeepAliveRequest{ID: id}); err != nil {
		return 0, classify(err)
	}
	r, err := stream.Recv()
	switch {
	case err != nil:
		return 0, classify(err)
	case r.TTL <= 0:
		return 0, target.Refusal{Reason: history.Gone} // Proof: the lease was not found (v3rpc/lease.go)
	}
	_ = stream.CloseSend() // the response has already arrived
	return time.Duration(r.TTL) * time.Second, nil
}

// Revoke ends a lease.
func (c *Client) Revoke(ctx context.Context, _ string, value uint64) error {
	_, err := c.lease.LeaseRevoke(ctx, &etcdserverpb.LeaseRevokeRequest{ID: leaseID(value)})
	switch {
	case err == nil:
		return nil
	case isGone(err):
		return target.Refusal{Reason: history.Gone}
	}
	return classify(err)
}

// isGone reports whether an error says that there is no such lease.
func isGone(err error) bool {
	return strings.Contains(err.Error(), "etcdserver: requested lease not found")
}
