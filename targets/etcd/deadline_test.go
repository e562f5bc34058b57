package etcd

import (
	"context"
	"net"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"go.etcd.io/etcd/api/v3/etcdserverpb"
	"google.golang.org/grpc"

	"github.com/sunder-dev/sunder/harness/node"
)

// granting is a fake member that grants every lease, and reports its TTL and whether the call had a deadline.
type granting struct {
	etcdserverpb.UnimplementedLeaseServer
	etcdserverpb.UnimplementedKVServer
	ttl      chan int64
	deadline chan bool
}

func (g *granting) LeaseGrant(ctx context.Context, r *etcdserverpb.LeaseGrantRequest) (*etcdserverpb.LeaseGrantResponse, error) {
	_, limited := ctx.Deadline()
	g.ttl <- r.TTL
	g.deadline <- limited
	return &etcdserverpb.LeaseGrantResponse{TTL: r.TTL}, nil
}

func (*granting) Txn(context.Context, *etcdserverpb.TxnRequest) (*etcdserverpb.TxnResponse, error) {
	return &etcdserverpb.TxnResponse{Succeeded: true}, nil
}

type nodeAt struct {
	node.Node
	addr string
}

func (n nodeAt) Addr(string) string { return n.addr }

func TestDurationsAtSpeed(t *testing.T) {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	member, server := &granting{ttl: make(chan int64, 1), deadline: make(chan bool, 1)}, grpc.NewServer()
	etcdserverpb.RegisterLeaseServer(server, member)
	etcdserverpb.RegisterKVServer(server, member)
	go func() { _ = server.Serve(listener) }()
	defer server.Stop()
	ctx, cancel := context.WithTimeout(t.Context(), time.Hour)
	defer cancel()
	for _, speed := range []int{1, 4} {
		target := &Target{}
		target.SetSpeed(speed)
		require.Equal(t, time.Second/time.Duration(speed), target.Timing().Election)
		client, err := target.Dial(ctx, nodeAt{addr: listener.Addr().String()})
		require.NoError(t, err)
		defer client.Close()
		ttl, err := client.(*Client).Grant(ctx, "k", 1, 2*time.Second)
		require.NoError(t, err)
		require.Equal(t, 2*time.Second, ttl)
		require.EqualValues(t, 2*speed, <-member.ttl)
		require.Equal(t, speed == 1, <-member.deadline, "a fast clock would end the call too soon")
	}
}
