package consul

import (
	"encoding/base64"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/harness/node"
)

// lockServer fakes the part of Consul that a lock needs. The key holds the acquired value, or another one if stolen is
// set.
type lockServer struct {
	mu       sync.Mutex
	value    string
	acquired bool
	stolen   bool
}

func (s *lockServer) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	s.mu.Lock()
	defer s.mu.Unlock()
	switch {
	case strings.HasPrefix(r.URL.Path, "/v1/session/create"):
		fmt.Fprint(w, `{"ID":"mine"}`)
	case strings.HasPrefix(r.URL.Path, "/v1/session/"):
		fmt.Fprint(w, `[{"ID":"mine","TTL":"1s"}]`)
	case r.Method == http.MethodPut && r.URL.Query().Has("acquire"):
		body, _ := io.ReadAll(r.Body) // a few bytes
		s.value, s.acquired = string(body), true
		fmt.Fprint(w, "true")
	case r.Method == http.MethodPut:
		s.acquired = false
		fmt.Fprint(w, "true")
	case !s.acquired:
		w.WriteHeader(http.StatusNotFound)
	default:
		value, session := s.value, "mine"
		if s.stolen {
			value, session = "another's", "other"
		}
		w.Header().Set("X-Consul-Index", "7")
		fmt.Fprintf(w, `[{"Key":"a","Flags":3304740253564472344,"LockIndex":5,"Session":%q,"Value":%q}]`,
			session, base64.StdEncoding.EncodeToString([]byte(value)))
	}
}

// The token is read after the lock is acquired. If another client holds the lock by then, its token must not be used.
func TestAnotherHoldersTokenIsNotUsed(t *testing.T) {
	for _, stolen := range []bool{false, true} {
		s := &lockServer{stolen: stolen}
		server := httptest.NewServer(s)
		defer server.Close()
		target, err := New(DefaultVersion, "", nil)
		require.NoError(t, err)
		l, err := target.Locker([]node.Member{{Addr: map[string]string{portHTTP: strings.TrimPrefix(server.URL, "http://")}}}, time.Second)
		require.NoError(t, err)
		held, err := l.Acquire(t.Context(), "a")
		if stolen {
			require.ErrorIs(t, err, errLostEarly)
			continue
		}
		require.NoError(t, err)
		require.Equal(t, uint64(5), held.Token())
		require.NoError(t, held.Release(t.Context()))
		require.False(t, s.acquired)
		require.NoError(t, l.Close(t.Context()))
	}
}

func TestAClosedLockerSendsNothing(t *testing.T) {
	server := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		t.Errorf("%s was called", r.URL)
	}))
	defer server.Close()
	target, err := New(DefaultVersion, "", nil)
	require.NoError(t, err)
	member := node.Member{Addr: map[string]string{portHTTP: server.Listener.Addr().String()}}
	l, err := target.Locker([]node.Member{member}, time.Second)
	require.NoError(t, err)
	require.NoError(t, l.Close(t.Context()))
	_, err = l.Acquire(t.Context(), "lock")
	require.ErrorContains(t, err, net.ErrClosed.Error())
}

func TestALockerIgnoresTheOperatorsVariables(t *testing.T) {
	for name, value := range map[string]string{
		"CONSUL_HTTP_SSL": "true", "CONSUL_HTTP_TOKEN": "secret", "CONSUL_HTTP_TOKEN_FILE": t.TempDir() + "/missing",
		"CONSUL_HTTP_AUTH": "user:password", "CONSUL_NAMESPACE": "team", "CONSUL_PARTITION": "east",
		"CONSUL_CACERT": t.TempDir() + "/missing",
	} {
		t.Setenv(name, value)
	}
	locks := &lockServer{}
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		query := r.URL.Query()
		if extra := r.Header.Get(tokenHeader) + r.Header.Get("Authorization") + query.Get("ns") + query.Get("partition"); extra != "" {
			t.Errorf("%s carries %q", r.URL.Path, extra)
		}
		locks.ServeHTTP(w, r)
	}))
	defer server.Close()
	target, err := New(DefaultVersion, "", nil)
	require.NoError(t, err)
	l, err := target.Locker([]node.Member{{Addr: map[string]string{portHTTP: server.Listener.Addr().String()}}}, time.Second)
	require.NoError(t, err)
	held, err := l.Acquire(t.Context(), "a")
	require.NoError(t, err)
	require.NoError(t, held.Release(t.Context()))
	require.NoError(t, l.Close(t.Context()))
}
