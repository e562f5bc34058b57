package etcd

import (
	"context"
	"time"

	"go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/mvccpb"
	"google.golang.org/grpc"
	"google.golang.org/grpc/backoff"
	"google.golang.org/grpc/credentials"
	"google.golang.org/grpc/credentials/insecure"

	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/node"
	"github.com/sunder-dev/sunder/harness/target"
	"github.com/sunder-dev/sunder/targets/internal/speed"
	"github.com/sunder-dev/sunder/workloads"
)

// Client talks to one member through etcd's generated gRPC client. It avoids clientv3, which balances, retries and
// waits for a connection. That wait turns a refused connection, a definite failure, into a timeout with an unknown
// outcome.
type Client struct {
	conn         *grpc.ClientConn
	kv           etcdserverpb.KVClient
	lease        etcdserverpb.LeaseClient
	serializable bool
	speed        speed.Factor
	target       *Target
}

var _ interface {
	workloads.Guarded
	workloads.KV
	workloads.Leaser
	workloads.Store
	workloads.Transactor
} = (*Client)(nil)

// Dial implements [target.Target]. Nothing is sent yet.
func (t *Target) Dial(_ context.Context, n node.Node) (target.Client, error) {
	conn, err := t.dial(n.Addr(portClient))
	if err != nil {
		return nil, err
	}
	return t.client(conn), nil
}

func (t *Target) client(conn *grpc.ClientConn) *Client {
	return &Client{
		target: t, conn: conn, kv: etcdserverpb.NewKVClient(conn), lease: etcdserverpb.NewLeaseClient(conn),
		serializable: t.Serializable, speed: t.speed,
	}
}

// reconnect makes a client reconnect quickly to a member that was down.
var reconnect = grpc.ConnectParams{
	Backoff: backoff.Config{
		BaseDelay: 20 * time.Millisecond, Multiplier: 1.5, Jitter: 0.2, MaxDelay: 200 * time.Millisecond,
	},
	MinConnectTimeout: time.Second,
}

// maxAnswer limits a response. gRPC's default of 4 MiB is too small for a few large values.
const maxAnswer = 256 << 20

// dial returns a connection that never retries a call. A resent write could be applied twice, which would look like a
// bug in etcd.
func (t *Target) dial(addr string) (*grpc.ClientConn, error) {
	transport := insecure.NewCredentials()
	if t.access.TLS != nil {
		transport = credentials.NewTLS(t.access.TLS)
	}
	options := []grpc.DialOption{
		grpc.WithTransportCredentials(transport), grpc.WithNoProxy(),
		grpc.WithDisableRetry(), grpc.WithConnectParams(reconnect),
		grpc.WithDefaultCallOptions(grpc.MaxCallRecvMsgSize(maxAnswer)),
	}
	if t.speed > 1 {
		options = append(options, localDeadlines...)
	}
	if t.access.Secret != "" {
		options = append(options, t.authenticated(addr)...)
	}
	return grpc.NewClient("passthrough:///"+addr, options...)
}

// Close closes the connection.
func (c *Client) Close() error { return c.conn.Close() }

// Read returns the value of a key, or nil if there is none.
func (c *Client) Read(ctx context.Context, key string) (*string, history.Stamp, error) {
	r, err := c.kv.Range(ctx, &etcdserverpb.RangeRequest{Key: []byte(key), Serializable: c.serializable})
	if err != nil {
		return nil, history.Stamp{}, classify(err)
	}
	value, at := valueOf(r.Header, r.Kvs)
	return value, at, nil
}

// valueOf returns the value and version of the key in a response.
func valueOf(h *etcdserverpb.ResponseHeader, kvs []*mvccpb.KeyValue) (*string, history.Stamp) {
	at := stamp(h)
	if len(kvs) == 0 {
		return nil, at
	}
	value := string(kvs[0].Value)
	at.Version = uint64(kvs[0].ModRevision)
	return &value, at
}

// Write sets a key.
func (c *Client) Write(ctx context.Context, key, value string) (history.Stamp, error) {
	r, err := c.kv.Put(ctx, &etcdserverpb.PutRequest{Key: []byte(key), Value: []byte(value)})
	if err != nil {
		return history.Stamp{}, classify(err)
	}
	return written(r.Header), nil
}

// CompareAndSet sets a key if it holds old.
func (c *Client) CompareAndSet(ctx context.Context, key, old, value string) (history.Stamp, error) {
	r, err := c.kv.Txn(ctx, &etcdserverpb.TxnRequest{
		Compare: []*etcdserverpb.Compare{{
			Key: []byte(key), Target: etcdserverpb.Compare_VALUE, Result: etcdserverpb.Compare_EQUAL,
			TargetUnion: &etcdserverpb.Compare_Value{Value: []byte(old)},
		}},
		Success: []*etcdserverpb.RequestOp{{Request: &etcdserverpb.RequestOp_RequestPut{
			RequestPut: &etcdserverpb.PutRequest{Key: []byte(key), Value: []byte(value)},
		}}},
		Failure: []*etcdserverpb.RequestOp{{Request: &etcdserverpb.RequestOp_RequestRange{
			RequestRange: &etcdserverpb.RangeRequest{Key: []byte(key)},
		}}},
	})
	if err != nil {
		return history.Stamp{}, classify(err)
	}
	if !r.Succeeded {
		// Proof: the transaction was applied and its comparison failed. It read the actual value atomically.
		if len(r.Responses) != 1 {
			return stamp(r.Header), target.Refusal{Reason: history.Mismatch}
		}
		value, at := valueOf(r.Header, r.Responses[0].GetResponseRange().GetKvs())
		return at, target.Refusal{Reason: history.Mismatch, Found: value, Known: true}
	}
	return written(r.Header), nil
}

// stamp returns the revision and term from a response header.
func stamp(h *etcdserverpb.ResponseHeader) history.Stamp {
	return history.Stamp{Revision: uint64(h.GetRevision()), Term: h.GetRaftTerm()}
}

// written returns the stamp of a write, whose version is the revision that it created.
func written(h *etcdserverpb.ResponseHeader) history.Stamp {
	s := stamp(h)
	s.Version = s.Revision
	return s
}
