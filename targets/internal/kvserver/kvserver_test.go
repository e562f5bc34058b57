package kvserver

import (
	"context"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/targets/internal/kvhttp"
)

func TestRoutes(t *testing.T) {
	for _, c := range []struct {
		method, path, body string
		code               int
		want               Request // zero if it must not reach the store
	}{
		{"GET", "/kv/a%2Fb", "", 404, Request{Op: Get, Key: "a/b"}},
		{"PUT", "/kv/k", `{"value":"1"}`, 200, Request{Op: Put, Key: "k", Value: "1"}},
		{"POST", "/kv/k/cas", `{"old":"1","value":"2"}`, 409, Request{Op: CAS, Key: "k", Value: "2", Old: "1"}},
		{"PUT", "/kv/k", `{"valeu":"1"}`, 400, Request{}},
		{"PUT", "/kv/%ff", `{"value":"1"}`, 400, Request{}},
		{"PUT", "/kv/k", `{"value":"` + strings.Repeat("x", maxBody) + `"}`, 400, Request{}},
		{"DELETE", "/kv/k", "", 405, Request{}},
	} {
		var got Request
		mux := NewMux(JSON, func(_ context.Context, r Request) Response {
			got = r
			return Result(r.Op, r.Op == Put, kvhttp.Reply{})
		}, CAS)
		w := httptest.NewRecorder()
		mux.ServeHTTP(w, httptest.NewRequest(c.method, c.path, strings.NewReader(c.body)))
		require.Equal(t, c.code, w.Code, "%s %s", c.method, c.path)
		require.Equal(t, c.want, got)
	}
}
