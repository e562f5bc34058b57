package etcd

import (
	"io"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/mvccpb"

	"github.com/sunder-dev/sunder/harness/history/mvcc"
)

// endless sends a change in each message.
type endless struct {
	etcdserverpb.Watch_WatchClient
	revision int64
}

func (s *endless) Recv() (*etcdserverpb.WatchResponse, error) {
	s.revision++
	return &etcdserverpb.WatchResponse{
		Header: &etcdserverpb.ResponseHeader{Revision: s.revision},
		Events: []*mvccpb.Event{{Kv: &mvccpb.KeyValue{Key: []byte("k1"), Value: []byte("v"), ModRevision: s.revision}}},
	}, nil
}

// scripted sends some messages, and ends.
type scripted struct {
	etcdserverpb.Watch_WatchClient
	messages []*etcdserverpb.WatchResponse
}

func (*scripted) Send(*etcdserverpb.WatchRequest) error { return nil }

func (s *scripted) Recv() (m *etcdserverpb.WatchResponse, err error) {
	if len(s.messages) == 0 {
		return nil, io.EOF
	}
	m, s.messages = s.messages[0], s.messages[1:]
	return m, nil
}

func TestCancelWatch(t *testing.T) {
	type messages = []*etcdserverpb.WatchResponse
	event := func(id int64) *etcdserverpb.WatchResponse {
		return &etcdserverpb.WatchResponse{WatchId: id, Events: []*mvccpb.Event{{}}}
	}
	confirmed := &etcdserverpb.WatchResponse{WatchId: 1, Canceled: true}
	for name, c := range map[string]struct {
		messages messages
		canceled bool
		late     int
	}{
		"events before the confirmation": {messages{event(1), confirmed}, true, 0},
		"events of another watch":        {messages{confirmed, event(2)}, true, 0},
		"events after it":                {messages{confirmed, event(1)}, true, 1},
		"no confirmation":                {messages{event(1)}, false, 0},
	} {
		seen := &mvcc.Watched{}
		cancelWatch(&scripted{messages: c.messages}, 1, seen, func() {})
		require.Equal(t, &mvcc.Watched{End: "the client canceled it", Canceled: c.canceled, Late: c.late}, seen, name)
	}
}

// A busy watch ends after a bounded number of events, without gaps, so that history lines stay bounded.
func TestWatchesEnd(t *testing.T) {
	seen := &mvcc.Watched{}
	(&Client{}).follow(t.Context(), &endless{}, &etcdserverpb.WatchResponse{Created: true}, mvcc.Watch{}, seen, time.Now())
	require.Len(t, seen.Batches, maxWatched/2)
	require.Equal(t, int64(maxWatched/2), seen.Batches[len(seen.Batches)-1].Revision)
	require.Empty(t, seen.End)
}
