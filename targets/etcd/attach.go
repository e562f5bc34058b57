package etcd

import (
	"context"
	"hash/fnv"
	"strconv"

	"go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/sunder-dev/sunder/harness/node"
	"github.com/sunder-dev/sunder/harness/target"
)

// Identify implements [target.Attachable] with the IDs that 'etcdctl member list' prints, in hexadecimal.
func (t *Target) Identify(ctx context.Context, n node.Node) (id target.Identity, err error) {
	conn, err := t.conn(n)
	if err != nil {
		return id, err
	}
	list, err := etcdserverpb.NewClusterClient(conn).MemberList(ctx, &etcdserverpb.MemberListRequest{})
	if err != nil {
		return id, err
	}
	id.Cluster, id.Member = strconv.FormatUint(list.Header.ClusterId, 16), strconv.FormatUint(list.Header.MemberId, 16)
	for _, m := range list.Members {
		if !m.IsLearner {
			id.Voters++
		}
	}
	return id, nil
}

// reservationTTL is in seconds.
const reservationTTL = 60

// reservation returns the ID of an owner's lease.
func reservation(owner string) int64 {
	h := fnv.New64a()
	h.Write([]byte(owner))
	return int64(h.Sum64() >> 1)
}

// Reserve implements [target.Attachable] with a lease.
func (t *Target) Reserve(ctx context.Context, n node.Node, key, owner string) (holder string, err error) {
	conn, err := t.conn(n)
	if err != nil {
		return "", err
	}
	ctx, cancel := context.WithCancel(ctx) // ends the stream of the renewal
	defer cancel()
	c, lease := t.client(conn), reservation(owner)
	_, err = c.lease.LeaseGrant(ctx, &etcdserverpb.LeaseGrantRequest{ID: lease, TTL: reservationTTL})
	if says(err, rpctypes.ErrLeaseExist) {
		_, err = c.renew(ctx, lease)
	}
	if err != nil {
		return "", err
	}
	r, err := c.kv.Txn(ctx, putIfAbsent(key, owner, lease))
	if err != nil || r.Succeeded {
		return owner, err
	}
	value, _, err := c.Read(ctx, key)
	if value == nil {
		return "", err
	}
	return *value, nil
}

// Release implements [target.Attachable]. The key goes with its lease.
func (t *Target) Release(ctx context.Context, n node.Node, _, owner string) error {
	conn, err := t.conn(n)
	if err == nil {
		_, err = t.client(conn).lease.LeaseRevoke(ctx, &etcdserverpb.LeaseRevokeRequest{ID: reservation(owner)})
	}
	if err != nil && isGone(err) {
		return nil
	}
	return err
}

// HasPrefix implements [target.Attachable].
func (t *Target) HasPrefix(ctx context.Context, n node.Node, prefix string) (bool, error) {
	conn, err := t.conn(n)
	if err != nil {
		return false, err
	}
	r, err := t.client(conn).kv.Range(ctx, &etcdserverpb.RangeRequest{
		Key: []byte(prefix), RangeEnd: []byte(clientv3.GetPrefixRangeEnd(prefix)), CountOnly: true,
	})
	return r.GetCount() > 0, err
}

// DeletePrefix implements [target.Attachable].
func (t *Target) DeletePrefix(ctx context.Context, n node.Node, prefix string) error {
	conn, err := t.conn(n)
	if err == nil {
		_, err = t.client(conn).kv.DeleteRange(ctx, &etcdserverpb.DeleteRangeRequest{
			Key: []byte(prefix), RangeEnd: []byte(clientv3.GetPrefixRangeEnd(prefix)),
		})
	}
	return err
}
