package failpoint

import (
	"context"
	"net"
	"net/http"
	"net/http/httptest"
	"strconv"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"go.uber.org/goleak"
)

func TestMain(m *testing.M) {
	const serves = "github.com/sunder-dev/sunder/harness/failpoint.(*Process).serve" // until the program ends
	goleak.VerifyTestMain(m, goleak.IgnoreAnyFunction(serves))
}

// serve serves a process's handler, and returns a client for it and the server.
func serve(t *testing.T, process http.Handler) (*Client, *httptest.Server) {
	s := httptest.NewServer(process)
	t.Cleanup(s.Close)
	return New(func(ctx context.Context) (net.Conn, error) {
		return new(net.Dialer).DialContext(ctx, "tcp", s.Listener.Addr().String())
	}), s
}

func TestTrapsOfTwoFaults(t *testing.T) {
	p := Serve()
	b, a := p.Add(Point{Name: "b", CanFail: true}), p.Add(Point{Name: "a"})
	c, _ := serve(t, p)
	points, err := c.Points(t.Context())
	require.NoError(t, err)
	require.Equal(t, []Point{{Name: "a"}, {Name: "b", CanFail: true}}, points)

	atA, err := c.Set(t.Context(), Trap{After: map[string]time.Duration{"a": 0}})
	require.NoError(t, err)
	atB, err := c.Set(t.Context(), Trap{After: map[string]time.Duration{"b": 0}, Fail: true})
	require.NoError(t, err)
	require.True(t, b.Reach())
	require.False(t, a.Reach())
	for want, wait := range map[string]func() (string, error){"a": atA, "b": atB} {
		name, err := wait()
		require.NoError(t, err)
		require.Equal(t, want, name)
	}
}

func TestHoldLastsAsLongAsTheTrap(t *testing.T) {
	p := Serve()
	site := p.Add(Point{Name: "a"})
	c, _ := serve(t, p)
	ctx, release := context.WithCancel(t.Context())
	wait, err := c.Set(ctx, Trap{After: map[string]time.Duration{"a": 0}, Hold: true})
	require.NoError(t, err)
	resumed := make(chan error)
	go func() { site.Reach(); resumed <- ctx.Err() }()
	name, err := wait()
	require.NoError(t, err)
	require.Equal(t, "a", name)
	require.False(t, site.Reach(), "other goroutines pass")
	_, err = c.Points(t.Context()) // a round trip, in which a closed connection would release the goroutine
	require.NoError(t, err)
	release()
	require.ErrorIs(t, <-resumed, context.Canceled)
}

func TestStacks(t *testing.T) {
	client, _ := serve(t, &Process{})
	text, err := client.Stacks(t.Context())
	require.NoError(t, err)
	require.Contains(t, string(text), "failpoint.TestStacks(")
}

func TestNoTrapIsLeftBehind(t *testing.T) {
	p := Serve()
	site := p.Add(Point{Name: "7", CanFail: true})
	c, server := serve(t, p)
	trap := Trap{After: map[string]time.Duration{}, Fail: true}
	for i := range 5000 { // too large for one read
		trap.After[strconv.Itoa(i)] = 0
	}
	ctx, cancel := context.WithCancel(t.Context())
	wait, err := c.Set(ctx, trap)
	require.NoError(t, err)
	cancel()
	_, err = wait()
	require.ErrorIs(t, err, ErrNotReached)
	server.Close() // waits for the handler
	require.False(t, site.Reach())
}

func TestProcessEndsMeanwhile(t *testing.T) {
	c, server := serve(t, Serve())
	wait, err := c.Set(t.Context(), Trap{})
	require.NoError(t, err)
	server.CloseClientConnections()
	_, err = wait()
	require.ErrorContains(t, err, "wait for a failpoint")
}

func TestNoFailpointServer(t *testing.T) {
	c := New(func(context.Context) (net.Conn, error) { return nil, net.ErrClosed })
	_, err := c.Points(t.Context())
	require.ErrorIs(t, err, net.ErrClosed)
	c, _ = serve(t, http.NotFoundHandler())
	_, err = c.Set(t.Context(), Trap{})
	require.ErrorContains(t, err, "status 404")
}
