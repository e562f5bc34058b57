package etcd

import (
	"context"
	"fmt"
	"net"
	"testing"

	"github.com/stretchr/testify/require"
	"go.etcd.io/etcd/api/v3/etcdserverpb"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/sunder-dev/sunder/harness/history"
)

// hashing is a fake member whose store has been empty since some revision.
type hashing struct {
	etcdserverpb.UnimplementedMaintenanceServer
	etcdserverpb.UnimplementedKVServer
	hash           uint32
	emptyFrom, now int64
}

func (m *hashing) Status(context.Context, *etcdserverpb.StatusRequest) (*etcdserverpb.StatusResponse, error) {
	return &etcdserverpb.StatusResponse{Header: &etcdserverpb.ResponseHeader{Revision: m.now}}, nil
}

func (m *hashing) HashKV(context.Context, *etcdserverpb.HashKVRequest) (*etcdserverpb.HashKVResponse, error) {
	return &etcdserverpb.HashKVResponse{Hash: m.hash, CompactRevision: 7}, nil
}

func (m *hashing) Range(_ context.Context, q *etcdserverpb.RangeRequest) (*etcdserverpb.RangeResponse, error) {
	switch {
	case !q.Serializable || !q.CountOnly || string(q.Key) != "\x00" || string(q.RangeEnd) != "\x00":
		return nil, status.Error(codes.InvalidArgument, "it is the member's own state that is asked for, and all keys")
	case q.Revision >= m.emptyFrom:
		return &etcdserverpb.RangeResponse{}, nil
	}
	return &etcdserverpb.RangeResponse{Count: 2}, nil
}

// Members with empty stores have equal hashes, however far each has got with compaction.
func TestTheHashOfAnEmptyStore(t *testing.T) {
	target, err := New(DefaultVersion, false, nil)
	require.NoError(t, err)
	defer func() { require.NoError(t, target.Close()) }()
	for _, hash := range []uint32{0x72a0e2cf, 0x8b8875c0} {
		listener, err := net.Listen("tcp", "127.0.0.1:0")
		require.NoError(t, err)
		m := &hashing{hash: hash, emptyFrom: 9, now: 10}
		server := grpc.NewServer()
		etcdserverpb.RegisterMaintenanceServer(server, m)
		etcdserverpb.RegisterKVServer(server, m)
		go func() { _ = server.Serve(listener) }()
		defer server.Stop()
		node := aNode{addr: listener.Addr().String()}

		h, err := target.Hash(t.Context(), node, 8)
		require.NoError(t, err)
		require.Equal(t, history.Hash{Revision: 8, Since: 7, Sum: fmt.Sprintf("%08x", hash)}, h)
		h, err = target.Hash(t.Context(), node, 0)
		require.NoError(t, err)
		require.Equal(t, history.Hash{Revision: 10, Since: 7, Sum: emptyStore}, h)
	}
}

// replica is a member that has applied index 9.
type replica struct {
	etcdserverpb.UnimplementedMaintenanceServer
	etcdserverpb.UnimplementedLeaseServer
	etcdserverpb.UnimplementedClusterServer
	committed uint64
	leases    []*etcdserverpb.LeaseStatus
	learner   bool
	errors    []string
}

func (m *replica) Status(context.Context, *etcdserverpb.StatusRequest) (*etcdserverpb.StatusResponse, error) {
	return &etcdserverpb.StatusResponse{RaftIndex: m.committed, RaftAppliedIndex: 9, Errors: m.errors}, nil
}

func (m *replica) LeaseLeases(context.Context, *etcdserverpb.LeaseLeasesRequest) (*etcdserverpb.LeaseLeasesResponse, error) {
	return &etcdserverpb.LeaseLeasesResponse{Leases: m.leases}, nil
}

func (m *replica) MemberList(context.Context, *etcdserverpb.MemberListRequest) (*etcdserverpb.MemberListResponse, error) {
	return &etcdserverpb.MemberListResponse{Members: []*etcdserverpb.Member{{ID: 1, IsLearner: m.learner}}}, nil
}

func TestHashParts(t *testing.T) {
	parts := func(m *replica) ([]history.Hash, error) {
		target, err := New(DefaultVersion, false, nil)
		require.NoError(t, err)
		defer func() { require.NoError(t, target.Close()) }()
		listener, err := net.Listen("tcp", "127.0.0.1:0")
		require.NoError(t, err)
		server := grpc.NewServer()
		etcdserverpb.RegisterMaintenanceServer(server, m)
		etcdserverpb.RegisterLeaseServer(server, m)
		etcdserverpb.RegisterClusterServer(server, m)
		go func() { _ = server.Serve(listener) }()
		defer server.Stop()
		return target.HashParts(t.Context(), aNode{addr: listener.Addr().String()})
	}
	first, err := parts(&replica{committed: 9, leases: []*etcdserverpb.LeaseStatus{{ID: 1}, {ID: 2}}})
	require.NoError(t, err)
	same, err := parts(&replica{committed: 9, leases: []*etcdserverpb.LeaseStatus{{ID: 2}, {ID: 1}}, errors: []string{"etcdserver: no leader"}})
	require.NoError(t, err)
	require.Equal(t, first, same)
	other, err := parts(&replica{committed: 9, learner: true, errors: []string{"memberID:1 alarm:NOSPACE "}})
	require.NoError(t, err)
	for i, h := range first {
		require.NotEqual(t, h.Sum, other[i].Sum, h.Part)
	}
	_, err = parts(&replica{committed: 10})
	require.ErrorContains(t, err, "commit index 10")
}
