package consul

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/harness/node"
)

type gossiper struct {
	node.Node
	name, addr string
}

func (g gossiper) Name() string       { return g.name }
func (g gossiper) Addr(string) string { return g.addr }

func TestSeparateGossipPoolsAreJoined(t *testing.T) {
	target, err := New(DefaultVersion, "", nil)
	require.NoError(t, err)
	defer target.Close()
	joins := make(chan string, 9)
	member := func(i, status int) string {
		return fmt.Sprintf(`{"Name":"n%d","Addr":"127.0.0.%[1]d","Port":8301,"Status":%d}`, i, status)
	}
	const failed = 4
	for i, pool := range [][]string{
		{member(1, statusAlive)},
		{member(1, statusAlive), member(2, statusAlive)},
		{member(2, failed), member(3, statusAlive)},
	} {
		name := fmt.Sprint("n", i+1)
		server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			if addr, ok := strings.CutPrefix(r.URL.Path, "/v1/agent/join/"); ok {
				joins <- name + " joins " + addr
			}
			fmt.Fprintf(w, "[%s]", strings.Join(pool, ","))
		}))
		defer server.Close()
		require.NoError(t, target.rejoinGossip(t.Context(), gossiper{name: name, addr: server.Listener.Addr().String()}))
	}
	require.Len(t, joins, 2)
	require.Equal(t, []string{"n3 joins 127.0.0.1:8301", "n3 joins 127.0.0.2:8301"}, []string{<-joins, <-joins})
}

func TestOnlyALeaderMissingFromGossipGetsMoreTime(t *testing.T) {
	for message, want := range map[string]time.Duration{leaderNotInGossip: gossipRecovery, "No cluster leader": 0} {
		var transient interface{ RecoversWithin() time.Duration }
		require.ErrorAs(t, classify(http.StatusInternalServerError, message), &transient)
		require.Equal(t, want, transient.RecoversWithin(), message)
	}
}
