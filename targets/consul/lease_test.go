package consul

import (
	"encoding/base64"
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/target"
)

// A lease call's outcome follows from the server's answers about the session and its key. It is a definite failure only
// if the server says that it did nothing.
func TestLeasesOfSessions(t *testing.T) {
	type step struct {
		method string // "grant", "keep" or "revoke"
		says   map[string]string
		proof  bool
		reason string
		err    string
	}
	held := fmt.Sprintf(`[{"Session":"s","Value":%q}]`, base64.StdEncoding.EncodeToString([]byte("7")))
	for name, s := range map[string]step{
		"granted":              {"grant", map[string]string{"/v1/session/create": `{"ID":"s"}`, "/v1/kv/k": "true"}, false, "", ""},
		"taken":                {"grant", map[string]string{"/v1/session/create": `{"ID":"s"}`, "/v1/kv/k": "false"}, true, history.Taken, ""},
		"no session":           {"grant", map[string]string{"/v1/session/create": `{}`}, true, "", "it names no session"},
		"a session that ended": {"grant", map[string]string{"/v1/session/create": `{"ID":"s"}`, "/v1/kv/k": "500 invalid session"}, true, history.Gone, ""},
		"renewed":              {"keep", map[string]string{"/v1/kv/k": held, "/v1/session/renew/s": "[]"}, false, "", ""},
		"another's":            {"keep", map[string]string{"/v1/kv/k": strings.Replace(held, "Nw", "OA", 1)}, true, history.Gone, ""},
		"not held":             {"keep", map[string]string{"/v1/kv/k": strings.Replace(held, `"s"`, `""`, 1)}, true, history.Gone, ""},
		"ended": {"keep", map[string]string{"/v1/kv/k": held, "/v1/session/renew/s": "404 Session id 's' not found"},
			true, history.Gone, ""},
		"in doubt":  {"keep", map[string]string{"/v1/kv/k": held, "/v1/session/renew/s": "500 rpc error"}, false, "", "rpc error"},
		"destroyed": {"revoke", map[string]string{"/v1/kv/k": held, "/v1/session/destroy/s": "true"}, false, "", ""},
		"not seen":  {"revoke", map[string]string{"/v1/kv/k": "500 rpc error"}, true, "", "rpc error"},
	} {
		server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			message, ok := s.says[r.URL.Path]
			if !ok {
				message = "500 not asked for"
			}
			w.Header().Set("X-Consul-Index", "7")
			if code, text, failed := strings.Cut(message, " "); failed {
				w.WriteHeader(map[string]int{"500": http.StatusInternalServerError, "404": http.StatusNotFound}[code])
				message = text
			}
			fmt.Fprint(w, message)
		}))
		c := &nodeClient{base: strings.TrimPrefix(server.URL, "http://"), http: newHTTP(target.Access{}), sessions: &sessionIDs{}}
		var err error
		switch s.method {
		case "grant":
			_, err = c.Grant(t.Context(), "k", 7, 2*time.Second)
		case "keep":
			_, err = c.KeepAlive(t.Context(), "k", 7, 2*time.Second)
		case "revoke":
			err = c.Revoke(t.Context(), "k", 7)
		}
		require.NoError(t, c.Close())
		server.Close()
		if s.reason == "" && s.err == "" {
			require.NoError(t, err, name)
			continue
		}
		require.Error(t, err, name)
		if s.proof {
			require.ErrorIs(t, err, target.ErrNotApplied, name)
		} else {
			require.NotErrorIs(t, err, target.ErrNotApplied, name)
		}
		if s.reason != "" {
			var refusal target.Refusal
			require.ErrorAs(t, err, &refusal, name)
			require.Equal(t, s.reason, refusal.Reason)
		} else {
			require.ErrorContains(t, err, s.err, name)
		}
	}
}

// Sessions belong to a node without health checks, which is registered once, and any client renews them without a read.
func TestSessionRequests(t *testing.T) {
	var requests []string
	registered := ""
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		requests = append(requests, r.Method+" "+r.URL.Path)
		var body struct{ Node string }
		_ = json.NewDecoder(r.Body).Decode(&body) // not every request names a node
		switch {
		case r.URL.Path == "/v1/catalog/register":
			registered = body.Node
		case r.URL.Path != "/v1/session/create":
			fmt.Fprint(w, "true")
		case registered == "" || body.Node != registered:
			http.Error(w, "apply failed: Missing node registration", http.StatusInternalServerError)
		default:
			fmt.Fprintf(w, `{"ID":"s%d"}`, len(requests))
		}
	}))
	defer server.Close()
	sessions := &sessionIDs{}
	client := func() *nodeClient {
		c := &nodeClient{base: strings.TrimPrefix(server.URL, "http://"), http: newHTTP(target.Access{}), sessions: sessions}
		t.Cleanup(func() { require.NoError(t, c.Close()) })
		return c
	}
	for value, key := range []string{"a", "b"} {
		_, err := client().Grant(t.Context(), key, uint64(value), time.Second)
		require.NoError(t, err)
	}
	_, err := client().KeepAlive(t.Context(), "a", 0, time.Second)
	require.NoError(t, err)
	require.Equal(t, []string{
		"PUT /v1/session/create", "PUT /v1/catalog/register", "PUT /v1/session/create", "PUT /v1/kv/a",
		"PUT /v1/session/create", "PUT /v1/kv/b", "PUT /v1/session/renew/s3",
	}, requests)
}
