package etcd

import (
	"context"
	"encoding/json"
	"io"
	"math/rand/v2"
	"path"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/stretchr/testify/require"
	"go.etcd.io/etcd/api/v3/etcdserverpb"
	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"

	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/target"
	"github.com/sunder-dev/sunder/harness/workload"
	"github.com/sunder-dev/sunder/workloads"
)

// notGenerated are the parts of the API that the workload kv leaves out, and why.
var notGenerated = map[string]string{
	"RangeStream": "only etcd 3.7 has it, and a compaction may end it half-way",
	"LeaseLeases": "it lists the leases of other workloads, from one member's memory and at no defined revision",
}

// required adds the paths of all fields and enumeration values below a message. Transactions are nested once.
func required(paths *[]string, at string, m protoreflect.MessageDescriptor) {
	for i := range m.Fields().Len() {
		field := m.Fields().Get(i)
		here := at + "." + string(field.Name())
		*paths = append(*paths, here)
		switch {
		case field.Enum() != nil:
			for j := range field.Enum().Values().Len() {
				*paths = append(*paths, here+"="+string(field.Enum().Values().Get(j).Name()))
			}
		case field.Message() != nil && strings.Count(here, "request_txn") < 2:
			required(paths, here, field.Message())
		}
	}
}

// sentFields is a set of paths as [required] writes them.
type sentFields struct {
	mu    sync.Mutex
	paths map[string]bool
}

func (s *sentFields) record(method string, request any) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.add(path.Base(method), request.(proto.Message).ProtoReflect())
}

func (s *sentFields) add(at string, m protoreflect.Message) {
	s.paths[at] = true
	for i := range m.Descriptor().Fields().Len() {
		field := m.Descriptor().Fields().Get(i)
		if !m.Has(field) && field.Enum() == nil { // the zero of an enumeration is one of its values
			continue
		}
		here, values := at+"."+string(field.Name()), []protoreflect.Value{m.Get(field)}
		if field.IsList() {
			list := values[0].List()
			values = nil
			for j := range list.Len() {
				values = append(values, list.Get(j))
			}
		}
		for _, v := range values {
			s.paths[here] = true
			switch {
			case field.Enum() != nil:
				s.paths[here+"="+string(field.Enum().Values().ByNumber(v.Enum()).Name())] = true
			case field.Message() != nil:
				s.add(here, v.Message())
			}
		}
	}
}

// recordingStream confirms a watch, sends it a few progress notifications, and ends.
type recordingStream struct {
	grpc.ClientStream
	method   string
	sent     *sentFields
	received int
}

func (s *recordingStream) SendMsg(m any) error { s.sent.record(s.method, m); return nil }

func (s *recordingStream) RecvMsg(m any) error {
	response, watching := m.(*etcdserverpb.WatchResponse)
	s.received++
	if !watching || s.received > 4 {
		return io.EOF
	}
	response.Created, response.WatchId = s.received == 1, 7
	return nil
}

// recordingClient returns a client that never connects: its requests end in interceptors.
func recordingClient(t *testing.T, sent *sentFields) *Client {
	conn, err := grpc.NewClient("passthrough:///unused", grpc.WithTransportCredentials(insecure.NewCredentials()),
		grpc.WithUnaryInterceptor(func(_ context.Context, method string, request, _ any, _ *grpc.ClientConn, _ grpc.UnaryInvoker, _ ...grpc.CallOption) error {
			sent.record(method, request)
			return nil
		}),
		grpc.WithStreamInterceptor(func(_ context.Context, _ *grpc.StreamDesc, _ *grpc.ClientConn, method string, _ grpc.Streamer, _ ...grpc.CallOption) (grpc.ClientStream, error) {
			return &recordingStream{method: method, sent: sent}, nil
		}))
	require.NoError(t, err)
	t.Cleanup(func() { conn.Close() })
	return &Client{conn: conn, kv: etcdserverpb.NewKVClient(conn), lease: etcdserverpb.NewLeaseClient(conn)}
}

// Every field of every request of the services KV, Watch and Lease is sent at every position, or is listed with a
// reason. A new field in the API fails this test.
func TestKVGeneratesTheWholeAPI(t *testing.T) {
	var paths []string
	services := (&etcdserverpb.RangeRequest{}).ProtoReflect().Descriptor().ParentFile().Services()
	for _, name := range []protoreflect.Name{"KV", "Watch", "Lease"} {
		methods := services.ByName(name).Methods()
		for i := range methods.Len() {
			method := string(methods.Get(i).Name())
			paths = append(paths, method)
			if notGenerated[method] == "" {
				required(&paths, method, methods.Get(i).Input())
			}
		}
	}
	require.Contains(t, paths, "Txn.failure.request_txn.success.request_range.sort_target=VALUE")

	sent := &sentFields{paths: map[string]bool{}}
	client := recordingClient(t, sent)
	w, err := workloads.NewKV(6, 1)
	require.NoError(t, err)
	r := rand.New(rand.NewPCG(1, 2))
	turn := workload.Turn{
		Last: &workload.Outcome{Kind: history.OK, Answer: workload.Answer{Stamp: history.Stamp{Revision: 100}}},
		Seen: func(string) (json.RawMessage, bool) { return json.RawMessage(`{"kvs":[["~k01","v",50,90,3,1]]}`), true },
	}
	for turn.Seq = range 20_000 {
		ctx, cancel := context.WithCancel(t.Context())
		call := w.Next(r, turn)
		if strings.Contains(string(call.Value), `"slow"`) {
			cancel() // so that the call returns immediately
		}
		_, _ = w.Invoke(ctx, client, call) // only the requests matter
		cancel()
	}
	wrong := slices.DeleteFunc(paths, func(p string) bool { return sent.paths[p] == (notGenerated[p] == "") })
	require.Empty(t, wrong, "generate these, or list them with a reason, but not both")
}

// The workload kv can avoid each trigger in the list of upstream bugs, except for those that power failures avoid.
func TestKVAvoidsTriggers(t *testing.T) {
	w, err := workloads.NewKV(6, 1)
	require.NoError(t, err)
	for _, b := range upstreamBugs {
		isRequest := b.Trigger != "" && !strings.HasPrefix(b.Trigger, target.LostName)
		require.Equal(t, isRequest, w.(workload.Avoider).Avoid(b.Trigger), b.Ref)
	}
}
