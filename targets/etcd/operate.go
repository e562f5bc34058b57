package etcd

import (
	"context"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"

	"go.etcd.io/etcd/api/v3/etcdserverpb"

	"github.com/sunder-dev/sunder/harness/capability"
	"github.com/sunder-dev/sunder/harness/node"
	"github.com/sunder-dev/sunder/harness/target"
)

// Operate implements [target.Operator] with the calls that etcdctl makes.
func (t *Target) Operate(ctx context.Context, n node.Node, what capability.Name) error {
	c, err := t.maintenance(n)
	if err != nil {
		return err
	}
	switch what {
	case capability.MoveLeader:
		return t.moveLeader(ctx, c)
	case capability.Defragment:
		_, err = c.Defragment(ctx, &etcdserverpb.DefragmentRequest{})
	case capability.SaveSnapshot:
		err = readSnapshot(ctx, c)
	case capability.Compact:
		return t.compact(ctx, n, c)
	case capability.LargeEntry:
		return t.idleEntry(ctx, n, largeEntrySize)
	case capability.SmallEntry:
		return t.idleEntry(ctx, n, 1)
	default:
		return fmt.Errorf("%s: %w", what, target.ErrNotApplied) // nothing was sent
	}
	if err != nil {
		return classify(err)
	}
	return nil
}

// moveLeader transfers leadership to the member with the next ID, if the called member itself reports that it leads.
func (t *Target) moveLeader(ctx context.Context, c etcdserverpb.MaintenanceClient) error {
	s, err := c.Status(ctx, &etcdserverpb.StatusRequest{})
	if err != nil {
		return fmt.Errorf("%w: %w", err, target.ErrNotApplied) // no transfer was requested
	}
	self := s.Header.MemberId
	t.mu.Lock()
	ids := slices.Sorted(maps.Keys(t.members))
	t.mu.Unlock()
	if s.Leader != self || len(ids) < 2 {
		return fmt.Errorf("it does not lead, or no other member is known: %w", target.ErrNotApplied) // nothing was requested
	}
	at, _ := slices.BinarySearch(ids, self)
	return transfer(ctx, c, ids[(at+1)%len(ids)])
}

// transfer asks a member to hand its leadership to the one with this ID.
func transfer(ctx context.Context, c etcdserverpb.MaintenanceClient, to uint64) error {
	_, err := c.MoveLeader(ctx, &etcdserverpb.MoveLeaderRequest{TargetID: to})
	switch {
	case err == nil:
		return nil
	case strings.Contains(err.Error(), "not leader"), strings.Contains(err.Error(), "bad leader transferee"):
		// Both are checked before the transfer (v3rpc/maintenance.go and server.go: MoveLeader).
		return fmt.Errorf("%w: %w", err, target.ErrNotApplied)
	}
	return classify(err)
}

// MoveLeaderTo implements [target.LeaderMover].
func (t *Target) MoveLeaderTo(ctx context.Context, leader node.Node, to node.Member) error {
	conn, err := t.conn(leader)
	if err != nil {
		return fmt.Errorf("%w: %w", err, target.ErrNotApplied) // nothing was sent
	}
	list, err := etcdserverpb.NewClusterClient(conn).MemberList(ctx, &etcdserverpb.MemberListRequest{})
	if err != nil {
		return fmt.Errorf("list members: %w: %w", err, target.ErrNotApplied) // no transfer was requested
	}
	for _, m := range list.Members {
		if slices.Contains(m.PeerURLs, t.peerURL(to)) {
			return transfer(ctx, etcdserverpb.NewMaintenanceClient(conn), m.ID)
		}
	}
	return fmt.Errorf("it does not know the member %s: %w", to.Name, target.ErrNotApplied) // nothing was requested
}

// compact compacts the cluster's history up to the member's latest revision. Kubernetes does the same every five
// minutes, with a revision of that age.
func (t *Target) compact(ctx context.Context, n node.Node, c etcdserverpb.MaintenanceClient) error {
	s, err := c.Status(ctx, &etcdserverpb.StatusRequest{})
	if err != nil {
		return fmt.Errorf("%w: %w", err, target.ErrNotApplied) // no compaction was requested
	}
	conn, err := t.conn(n)
	if err != nil {
		return fmt.Errorf("%w: %w", err, target.ErrNotApplied) // no compaction was requested
	}
	_, err = etcdserverpb.NewKVClient(conn).Compact(ctx, &etcdserverpb.CompactionRequest{Revision: s.Header.Revision})
	switch {
	case err == nil:
		return nil
	case strings.Contains(err.Error(), "has been compacted"): // an earlier compaction covered this revision
		return fmt.Errorf("%w: %w", err, target.ErrNotApplied)
	}
	return classify(err)
}

// largeEntrySize is above the 1 MiB that etcd's Raft puts into one message, and below the default limit of a request.
const largeEntrySize = 1100 << 10

// idleEntry commits a transaction whose put of some bytes is in the branch that is not taken, so it makes no revision.
func (t *Target) idleEntry(ctx context.Context, n node.Node, size int) error {
	conn, err := t.conn(n)
	if err != nil {
		return fmt.Errorf("%w: %w", err, target.ErrNotApplied) // nothing was sent
	}
	put := &etcdserverpb.PutRequest{Key: []byte("sunder-large-entry"), Value: make([]byte, size)}
	_, err = etcdserverpb.NewKVClient(conn).Txn(ctx, &etcdserverpb.TxnRequest{ // without comparisons, it succeeds
		Failure: []*etcdserverpb.RequestOp{{Request: &etcdserverpb.RequestOp_RequestPut{RequestPut: put}}},
	})
	if err != nil {
		return classify(err)
	}
	return nil
}

// readSnapshot downloads a snapshot and discards it. That changes nothing, so any error is a definite failure.
func readSnapshot(ctx context.Context, c etcdserverpb.MaintenanceClient) error {
	if err := copySnapshot(ctx, c, io.Discard); err != nil {
		return fmt.Errorf("%w: %w", err, target.ErrNotApplied)
	}
	return nil
}
