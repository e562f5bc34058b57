package consul

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestKeepsVoters(t *testing.T) {
	for _, c := range []struct {
		answer string
		voters int
		want   string
	}{
		{`{"CleanupDeadServers": true}`, 3, "-min-quorum=3"},
		{`{"CleanupDeadServers": true, "MinQuorum": 3}`, 5, "-min-quorum=5"},
		{`{"CleanupDeadServers": true, "MinQuorum": 3}`, 3, ""},
		{`{"CleanupDeadServers": false}`, 3, ""},
		{`{"CleanupDeadServers": true}`, 1, ""},
		{`null`, 3, "read the configuration"},
	} {
		server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { fmt.Fprint(w, c.answer) }))
		target, err := New(DefaultVersion, "", nil)
		require.NoError(t, err)
		err = target.KeepsVoters(t.Context(), aNode{addr: server.Listener.Addr().String()}, c.voters)
		if c.want == "" {
			require.NoError(t, err, c.answer)
		} else {
			require.ErrorContains(t, err, c.want)
		}
		require.NoError(t, target.Close())
		server.Close()
	}
}
