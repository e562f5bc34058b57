package docker

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"os"
	"strings"
	"sync/atomic"
	"time"

	cerrdefs "github.com/containerd/errdefs"

	"github.com/sunder-dev/sunder/harness/wait"
)

// enginePatience is how long the engine may be silent during a request. Every client connects through [dialer], so no
// request waits longer, while a pull or an import may take as long as it makes progress.
const enginePatience = time.Minute

// newHTTPClient returns a client with a connection for each request, so that a deadline belongs to that request.
func newHTTPClient() *http.Client {
	var plain http.Protocols // HTTP/2 would add TLS settings, which the engine's client takes as a request for HTTPS
	plain.SetHTTP1(true)
	return &http.Client{
		Transport:     &http.Transport{DisableKeepAlives: true, Protocols: &plain},
		CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
	}
}

// dialer returns the function that connects to the engine at a unix:// address.
func dialer(host string, patience time.Duration) func(ctx context.Context, _, _ string) (net.Conn, error) {
	return func(ctx context.Context, _, _ string) (net.Conn, error) {
		conn, err := (&net.Dialer{Timeout: patience}).DialContext(ctx, "unix", strings.TrimPrefix(host, "unix://"))
		if err != nil {
			return nil, err
		}
		return &engineConn{Conn: conn, patience: patience, isStream: ctx.Value(streamKey{}) != nil}, nil
	}
}

type streamKey struct{}

// asStream marks a request whose answer may be silent for any time, once it has begun.
func asStream(ctx context.Context) context.Context { return context.WithValue(ctx, streamKey{}, true) }

// An engineConn fails if no data moves in either direction for too long.
type engineConn struct {
	net.Conn
	patience time.Duration
	isStream bool
	answered atomic.Bool
}

func (c *engineConn) Read(p []byte) (int, error) {
	c.renew()
	n, err := c.Conn.Read(p)
	if n > 0 {
		c.answered.Store(true)
	}
	return n, c.explain(err)
}

func (c *engineConn) Write(p []byte) (int, error) {
	c.renew()
	n, err := c.Conn.Write(p)
	return n, c.explain(err)
}

func (c *engineConn) renew() {
	deadline := time.Now().Add(c.patience)
	if c.isStream && c.answered.Load() {
		deadline = time.Time{}
	}
	_ = c.SetDeadline(deadline) // it fails only if the connection is closed, which the next call reports
}

// explain replaces a timeout, which the engine's client would report as an engine that is not running.
func (c *engineConn) explain(err error) error {
	if errors.Is(err, os.ErrDeadlineExceeded) {
		return fmt.Errorf("the container engine has been silent for %s", c.patience)
	}
	return err
}

// retried makes a request of the set-up again after an error inside the engine. No verdict depends on such a request,
// so that hides nothing.
func retried[T any](ctx context.Context, request func() (T, error)) (T, error) {
	const attempts, pause = 3, 500 * time.Millisecond
	for attempt := 1; ; attempt++ {
		answer, err := request()
		mayPass := cerrdefs.IsInternal(err) || cerrdefs.IsUnavailable(err)
		if !mayPass || attempt == attempts || !wait.Sleep(ctx, pause) {
			return answer, err
		}
	}
}
