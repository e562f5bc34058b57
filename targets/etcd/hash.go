package etcd

import (
	"context"
	"crypto/sha256"
	"fmt"
	"slices"
	"strings"

	"go.etcd.io/etcd/api/v3/etcdserverpb"

	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/node"
)

// emptyStore replaces the hash of a store without keys. etcd's hash then covers whatever the last compaction has not
// yet removed from disk (kvHasher in storage/mvcc/hash.go skips compacted revisions only if some key remains).
const emptyStore = "empty"

// Hash implements [target.Hasher] with HashKV, which covers all keys and their history up to a revision.
func (t *Target) Hash(ctx context.Context, n node.Node, revision uint64) (history.Hash, error) {
	conn, err := t.conn(n)
	if err != nil {
		return history.Hash{}, err
	}
	c := etcdserverpb.NewMaintenanceClient(conn)
	if revision == 0 {
		s, err := c.Status(ctx, &etcdserverpb.StatusRequest{})
		if err != nil {
			return history.Hash{}, err
		}
		revision = uint64(s.Header.Revision)
	}
	h, err := c.HashKV(ctx, &etcdserverpb.HashKVRequest{Revision: int64(revision)})
	if err != nil {
		return history.Hash{}, err
	}
	all := []byte{0} // as both ends of a range, it selects every key
	keys, err := etcdserverpb.NewKVClient(conn).Range(ctx, &etcdserverpb.RangeRequest{
		Key: all, RangeEnd: all, Revision: int64(revision), Serializable: true, CountOnly: true,
	})
	if err != nil {
		return history.Hash{}, err
	}
	sum := fmt.Sprintf("%08x", h.Hash)
	if keys.Count == 0 {
		sum = emptyStore
	}
	// The hash covers only the revisions since the last compaction, so it is comparable only if Since is equal too.
	return history.Hash{Revision: revision, Since: h.CompactRevision, Sum: sum}, nil
}

// HashesPast implements [target.PastHasher]: HashKV takes any revision that is not compacted.
func (t *Target) HashesPast() bool { return true }

// HashParts implements [target.PartHasher] for lease IDs, members and alarms. etcd keeps no history of these, so it
// fails unless the member has applied all committed entries and commits no more during the call.
//
// [Target.Hash] covers the keys of each lease. Only the leader knows a lease's TTL.
func (t *Target) HashParts(ctx context.Context, n node.Node) ([]history.Hash, error) {
	conn, err := t.conn(n)
	if err != nil {
		return nil, err
	}
	maintenance := etcdserverpb.NewMaintenanceClient(conn)
	before, err := maintenance.Status(ctx, &etcdserverpb.StatusRequest{})
	if err != nil {
		return nil, err
	}
	granted, err := etcdserverpb.NewLeaseClient(conn).LeaseLeases(ctx, &etcdserverpb.LeaseLeasesRequest{})
	if err != nil {
		return nil, err
	}
	list, err := etcdserverpb.NewClusterClient(conn).MemberList(ctx, &etcdserverpb.MemberListRequest{})
	if err != nil {
		return nil, err
	}
	after, err := maintenance.Status(ctx, &etcdserverpb.StatusRequest{})
	if err != nil {
		return nil, err
	}
	index := before.RaftAppliedIndex
	if after.RaftIndex != index {
		return nil, fmt.Errorf("the member is not idle: applied index %d, commit index %d", index, after.RaftIndex)
	}
	var leases, members []string
	for _, l := range granted.Leases {
		leases = append(leases, fmt.Sprint(l.ID))
	}
	for _, m := range list.Members {
		members = append(members, fmt.Sprint(m.ID, m.IsLearner, m.PeerURLs))
	}
	// The status lists the member's local alarms among its errors. The Alarm call would append to the log instead.
	var alarms []string
	for _, text := range after.Errors {
		if strings.Contains(text, "alarm:") {
			alarms = append(alarms, strings.Join(strings.Fields(text), " ")) // the spaces differ between versions
		}
	}
	return []history.Hash{
		hashPart("leases", index, leases), hashPart("members", index, members), hashPart("alarms", index, alarms),
	}, nil
}

// hashPart hashes a set.
func hashPart(part string, index uint64, items []string) history.Hash {
	slices.Sort(items)
	sum := sha256.Sum256(fmt.Appendf(nil, "%q", items))
	return history.Hash{Part: part, Revision: index, Sum: fmt.Sprintf("%x of %d %s", sum[:8], len(items), part)}
}
