package failpoint

import (
	"context"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"go.uber.org/goleak"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

// process is one that comes to some of its failpoints again and again, and serves them as gofail does.
type process struct {
	mu    sync.Mutex
	names []string
	busy  []string // where it comes
	terms map[string]string
}

func (p *process) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	p.mu.Lock()
	defer p.mu.Unlock()
	name := strings.TrimPrefix(r.URL.Path, "/")
	switch r.Method {
	case http.MethodPut:
		body, _ := io.ReadAll(r.Body)
		for term := range strings.SplitSeq(string(body), ";") {
			name, what, _ := strings.Cut(term, "=")
			if !slices.Contains(p.names, name) {
				http.Error(w, "fail to set failpoint: failpoint does not exist", http.StatusBadRequest)
				return
			}
			p.terms[name] = what
		}
		w.WriteHeader(http.StatusNoContent)
	case http.MethodDelete:
		if p.terms[name] == "" {
			http.Error(w, "failpoint is disabled", http.StatusBadRequest)
		}
		delete(p.terms, name)
	case http.MethodGet:
		if of, ok := strings.CutSuffix(name, "/count"); ok {
			count := 0
			if slices.Contains(p.busy, of) && p.terms[of] != "" {
				count = 1
			}
			fmt.Fprint(w, count)
			return
		}
		for _, name := range p.names {
			fmt.Fprintf(w, "%s=%s\n", name, p.terms[name])
		}
	}
}

// serve returns a client of the process.
func serve(t *testing.T, p *process) *Client {
	p.terms = map[string]string{}
	s := httptest.NewServer(p)
	t.Cleanup(s.Close)
	return New(func(ctx context.Context) (net.Conn, error) {
		return new(net.Dialer).DialContext(ctx, "tcp", s.Listener.Addr().String())
	})
}

func TestStop(t *testing.T) {
	p := &process{names: []string{"d", "b", "c", "a", "e"}, busy: []string{"c", "e"}}
	c := serve(t, p)
	names, err := c.Names(t.Context())
	require.NoError(t, err)
	require.Equal(t, []string{"a", "b", "c", "d", "e"}, names)

	reached, err := c.Stop(t.Context(), []string{"e", "c"}, time.Second)
	require.NoError(t, err)
	require.Equal(t, "e", reached, "the first is preferred")
	reached, err = c.Stop(t.Context(), names, time.Second)
	require.NoError(t, err)
	require.Equal(t, "c", reached, "others are waited for where it never comes to the first")
	require.Empty(t, p.terms, "nothing is left set")

	ctx, cancel := context.WithTimeout(t.Context(), 50*time.Millisecond)
	defer cancel()
	_, err = c.Stop(ctx, []string{"a", "b"}, time.Second)
	require.ErrorIs(t, err, ErrNotReached)
	require.Empty(t, p.terms)

	_, err = c.Stop(t.Context(), []string{"unknown"}, time.Second)
	require.ErrorContains(t, err, "failpoint does not exist")
}

func TestNobodyIsThere(t *testing.T) {
	c := New(func(context.Context) (net.Conn, error) { return nil, net.ErrClosed })
	_, err := c.Names(t.Context())
	require.ErrorIs(t, err, net.ErrClosed)
}
