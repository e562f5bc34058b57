package raft_test

import (
	"flag"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"go.uber.org/goleak"

	"github.com/sunder-dev/sunder/harness/capability"
	"github.com/sunder-dev/sunder/harness/fleet/local"
	"github.com/sunder-dev/sunder/harness/node"
	"github.com/sunder-dev/sunder/harness/target"
	"github.com/sunder-dev/sunder/targets/raft"
	"github.com/sunder-dev/sunder/targets/targettest"
)

func TestMain(m *testing.M) {
	raft.ServeIfNode()
	flag.Parse()
	if testing.Short() { // the simulations are slow under the race detector
		return
	}
	goleak.VerifyTestMain(m)
}

func TestTarget(t *testing.T) {
	target, err := raft.New(map[string]string{"election-timeout": "200ms"})
	require.NoError(t, err)
	targettest.Test(t, targettest.Config{Target: target, Fleet: func() (node.Fleet, error) {
		return local.New(t.TempDir(), 0), nil
	}})
}

func TestOptionsOfNodes(t *testing.T) {
	for want, flags := range map[string]map[string]string{
		`a node has no flag "fsync"`: {"fsync": "false"}, "flag heartbeat=often of a node": {"heartbeat": "often"},
	} {
		_, err := raft.New(flags)
		require.ErrorContains(t, err, want)
	}
	_, err := raft.New(nil, "beetle")
	require.ErrorContains(t, err, `unknown bug "beetle"`)
	target, err := raft.New(map[string]string{"heartbeat": "20ms"}, "stale-read", "two-votes")
	require.NoError(t, err)
	require.Equal(t, []string{"--heartbeat=20ms", "--bug", "stale-read,two-votes"}, target.Flags)
	require.Equal(t, "20ms", target.Timing().Heartbeat.String())
}

// aNode is a node with a fixed address.
type aNode struct {
	node.Node
	addr string
}

func (n aNode) Addr(string) string { return n.addr }

// MoveLeader requests a transfer. A 409 proves that none was started.
func TestMoveLeader(t *testing.T) {
	system, err := raft.New(nil)
	require.NoError(t, err)
	require.Contains(t, system.Can(), capability.MoveLeader)
	for code, outcome := range map[int]error{http.StatusOK: nil, http.StatusConflict: target.ErrNotApplied} {
		asked := make(chan string, 1)
		server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			asked <- r.Method + " " + r.URL.Path
			w.WriteHeader(code)
			_, _ = w.Write([]byte(`{"value":null}`))
		}))
		n := aNode{addr: strings.TrimPrefix(server.URL, "http://")}
		require.ErrorIs(t, system.Operate(t.Context(), n, capability.MoveLeader), outcome)
		require.Equal(t, "POST /transfer", <-asked)
		server.Close()
		require.ErrorIs(t, system.Operate(t.Context(), n, capability.MoveLeader), target.ErrNotApplied, "nobody is there")
	}
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		w.WriteHeader(http.StatusServiceUnavailable)
		_, _ = w.Write([]byte(`{"value":null,"error":"no other node leads yet"}`))
	}))
	defer server.Close()
	n := aNode{addr: strings.TrimPrefix(server.URL, "http://")}
	err = system.Operate(t.Context(), n, capability.MoveLeader)
	require.ErrorContains(t, err, "no other node leads yet")
	require.NotErrorIs(t, err, target.ErrNotApplied, "it was begun")
	require.ErrorIs(t, system.Operate(t.Context(), n, capability.Defragment), target.ErrNotApplied)
}
