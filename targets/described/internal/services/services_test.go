package services

import (
	"encoding/json"
	"fmt"
	"strconv"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestRequests(t *testing.T) {
	s := newState()
	for _, c := range []struct{ service, ask, want string }{
		{linKV, `{"type":"read","key":1,"msg_id":"a"}`, `{"type":"error","code":20,"in_reply_to":"a"}`},
		{linKV, `{"type":"cas","key":1,"from":null,"to":2}`, `{"type":"error","code":20}`},
		{linKV, `{"type":"cas","key":1,"from":0,"to":{"a":1,"b":[2]},"create_if_not_exists":true}`, `{"type":"cas_ok"}`},
		{linKV, `{"type":"cas","key":1,"from":0,"to":3,"create_if_not_exists":true}`, `{"type":"error","code":22}`},
		{linKV, `{"type":"cas","key":1,"from":{"b": [2], "a": 1},"to":9007199254740993}`, `{"type":"cas_ok"}`},
		{linKV, `{"type":"read","key":1,"msg_id":0}`, `{"type":"read_ok","in_reply_to":0,"value":9007199254740993}`},
		{linKV, `{"type":"read","key":"1"}`, `{"type":"error","code":20}`},
		{seqKV, `{"type":"read","key":1}`, `{"type":"error","code":20}`},
		{linKV, `{"type":"write","key":1,"value":null}`, `{"type":"write_ok"}`},
		{linKV, `{"type":"read","key":1}`, `{"type":"read_ok","value":null}`},
		{linKV, `{"type":"ts"}`, `{"type":"error","code":10}`},
		{linKV, `7`, `{"type":"error","code":12}`},
		{linTSO, `{"type":"ts"}`, `{"type":"ts_ok","ts":0}`},
		{linTSO, `{"type":"ts"}`, `{"type":"ts_ok","ts":1}`},
		{linTSO, `{"type":"read"}`, `{"type":"error","code":10}`},
	} {
		var want reply
		require.NoError(t, json.Unmarshal([]byte(c.want), &want))
		got := s.handle(c.service, "n0", []byte(c.ask))
		got.Text = ""
		require.Equal(t, want, got, c.ask)
	}
}

func write(s *state, service, key string, n int) {
	s.handle(service, "n0", fmt.Appendf(nil, `{"type":"write","key":%q,"value":%d}`, key, n))
}

// read returns 0 for a missing key.
func read(s *state, service, node, key string) int {
	n, _ := strconv.Atoi(string(s.handle(service, node, fmt.Appendf(nil, `{"type":"read","key":%q}`, key)).Value))
	return n
}

func TestSeqKVIsStaleButKeepsEachNodesOrder(t *testing.T) {
	s, seen, stale := newState(), 0, 0
	for n := 1; n <= 500; n++ {
		write(s, seqKV, "x", n)
		write(s, seqKV, "y", n)
		require.Equal(t, n, read(s, seqKV, "n0", "x"), "a node reads its own writes")
		y := read(s, seqKV, "n1", "y")
		require.GreaterOrEqual(t, y, seen)
		require.GreaterOrEqual(t, read(s, seqKV, "n1", "x"), y, "x was written before y")
		seen = y
		if y < n {
			stale++
		}
	}
	require.Positive(t, stale)
	require.Len(t, s.undo, maxStale)
}

func TestLWWKVIsStaleButConverges(t *testing.T) {
	s, stale := newState(), 0
	for n := 1; n <= 100; n++ {
		write(s, lwwKV, "x", n)
		for range 30 {
			if read(s, lwwKV, "n0", "x") != n {
				stale++
			}
		}
		require.Equal(t, n, read(s, lwwKV, "n0", "x"))
	}
	require.Positive(t, stale)
}
