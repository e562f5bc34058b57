package target_test

import (
	"context"
	"net"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/harness/target"
)

// A request is known to be unsent if no connection was established, whatever the reason.
func TestUnsentRequests(t *testing.T) {
	l, err := (&net.ListenConfig{}).Listen(t.Context(), "tcp", "127.0.0.1:0")
	require.NoError(t, err)
	defer l.Close() // never accepts, so the request is sent but not answered
	refused, err := (&net.ListenConfig{}).Listen(t.Context(), "tcp", "127.0.0.1:0")
	require.NoError(t, err)
	require.NoError(t, refused.Close())
	hangs := func(ctx context.Context, _, _ string) (net.Conn, error) { // as if all packets were lost
		<-ctx.Done()
		return nil, ctx.Err()
	}
	for name, c := range map[string]struct {
		addr   string
		dial   func(context.Context, string, string) (net.Conn, error)
		unsent bool
	}{
		"refused":                {addr: refused.Addr().String(), unsent: true},
		"no answer to the dial":  {addr: l.Addr().String(), dial: hangs, unsent: true},
		"no answer to the write": {addr: l.Addr().String()},
	} {
		t.Run(name, func(t *testing.T) {
			ctx, cancel := context.WithTimeout(t.Context(), 50*time.Millisecond)
			defer cancel()
			transport := &http.Transport{DialContext: c.dial}
			defer transport.CloseIdleConnections()
			r, err := http.NewRequestWithContext(ctx, http.MethodPut, "http://"+c.addr, strings.NewReader("a"))
			require.NoError(t, err)
			_, err = target.DoHTTP(&http.Client{Transport: transport}, r) //nolint:bodyclose // there is none
			require.Error(t, err)
			if c.unsent {
				require.ErrorIs(t, err, target.ErrNotApplied)
			} else {
				require.NotErrorIs(t, err, target.ErrNotApplied)
			}
		})
	}
}
