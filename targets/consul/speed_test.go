package consul

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/harness/history/kvtree"
)

// Every duration in a request is converted, so that it lasts as long in real time as the history says.
func TestDurationsAtSpeed(t *testing.T) {
	sessions := make(chan sessionRequest, 1)
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path != "/v1/session/create" {
			fmt.Fprint(w, "true")
			return
		}
		var s sessionRequest
		assert.NoError(t, json.NewDecoder(r.Body).Decode(&s))
		sessions <- s
		fmt.Fprint(w, `{"ID":"s"}`)
	}))
	defer server.Close()
	target, err := New(DefaultVersion, "", nil)
	require.NoError(t, err)
	target.SetSpeed(4)
	require.Equal(t, 250*time.Millisecond, target.Timing().Election)
	client, err := target.Dial(t.Context(), gossiper{addr: server.Listener.Addr().String()})
	require.NoError(t, err)
	defer client.Close()
	c := client.(*nodeClient)

	ttl, err := c.Grant(t.Context(), "k", 1, 2*time.Second)
	require.NoError(t, err)
	require.Equal(t, 2*time.Second, ttl)
	require.Equal(t, "8s", (<-sessions).TTL)
	_, err = c.Tree(t.Context(), "t/", kvtree.Request{Ops: []kvtree.Op{{Verb: kvtree.CreateSession, LockDelay: 150}}})
	require.NoError(t, err)
	require.Equal(t, "600ms", (<-sessions).LockDelay)
	require.Equal(t, "4s", c.readQuery(1, time.Second).Get("wait"))
}
