package server

import (
	"context"
	"encoding/json"
	"errors"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/reports/reportstest"
)

// fakeLiveCluster is the manual control of a fake cluster.
type fakeLiveCluster struct {
	mu    sync.Mutex
	state string
	lines []string
}

func (f *fakeLiveCluster) Do(_ context.Context, line string) (string, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.lines = append(f.lines, line)
	if strings.HasPrefix(line, "wrong") {
		return "", errors.New(reportstest.Hostile)
	}
	return "did " + line + "\n", nil
}

func (f *fakeLiveCluster) State(context.Context) (json.RawMessage, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	return json.RawMessage(f.state), nil
}

func (f *fakeLiveCluster) did() string {
	f.mu.Lock()
	defer f.mu.Unlock()
	return strings.Join(f.lines, "\n")
}

// handled serves a cluster of three nodes, with n1 as a stale leader and with hostile text in its state.
func handled(t *testing.T) (interactive *fakeLiveCluster, url string) {
	hostile, err := json.Marshal(reportstest.Hostile)
	require.NoError(t, err)
	interactive = &fakeLiveCluster{state: `{"elapsed_ns": 5000000000, "ok": 10, "fail": 1, "info": 0, "finding": ` + string(hostile) + `, "nodes": [
		{"name": "n1", "up": true, "role": "leader", "term": 3}, {"name": "n2", "up": true, "role": "leader", "term": 4},
		{"name": "n3", "up": true, "role": ` + string(hostile) + `, "term": 4}],
		"faults": [{"id": 7, "name": ` + string(hostile) + `, "nodes": [` + string(hostile) + `], "since_ns": 1000000000,
		"cut": [{"from": "n1", "to": "n2"}, {"from": "n2", "to": "n1"}, {"from": "n1", "to": "n3"}]}]}`}
	handler, err := Server{Dir: t.TempDir(), Token: "secret", Interactive: func(run string) Interactive {
		if run != "run" {
			return noLiveCluster{}
		}
		return interactive
	}}.Handler()
	require.NoError(t, err)
	server := httptest.NewServer(handler)
	t.Cleanup(server.Close)
	return interactive, server.URL
}

// Injecting a fault needs the token, and works only for runs in the served directory.
func TestFaultInjectionNeedsTheToken(t *testing.T) {
	interactive, url := handled(t)
	do := func(path, token, host string) int {
		request, err := http.NewRequestWithContext(t.Context(), http.MethodPost, url+path, strings.NewReader("kill n1"))
		require.NoError(t, err)
		if token != "" {
			request.Header.Set(tokenHeader, token)
		}
		if host != "" {
			request.Host = host
		}
		response, err := http.DefaultClient.Do(request)
		require.NoError(t, err)
		require.NoError(t, response.Body.Close())
		return response.StatusCode
	}
	require.Equal(t, http.StatusForbidden, do("/api/runs/run/do", "", ""))
	require.Equal(t, http.StatusForbidden, do("/api/runs/run/do", "guess", ""))
	require.Equal(t, http.StatusForbidden, do("/api/runs/run/do", "secret", "evil.example"))
	require.Empty(t, interactive.did())
	require.Equal(t, http.StatusUnprocessableEntity, do("/api/runs/other/do", "secret", ""))
	require.Equal(t, http.StatusUnprocessableEntity, do("/api/runs/..%2frun/do", "secret", ""))
	require.Equal(t, http.StatusOK, do("/api/runs/run/do", "secret", ""))
	require.Equal(t, "kill n1", interactive.did())
	response, err := http.Get(url + "/api/runs/other/state")
	require.NoError(t, err)
	require.NoError(t, response.Body.Close())
	require.Equal(t, http.StatusNoContent, response.StatusCode)
	http.DefaultClient.CloseIdleConnections()

	handler, err := Server{Dir: t.TempDir()}.Handler()
	require.NoError(t, err)
	answer := httptest.NewRecorder()
	request := httptest.NewRequest(http.MethodPost, "http://localhost/api/runs/run/do", strings.NewReader("kill n1"))
	request.Header.Set(tokenHeader, "")
	handler.ServeHTTP(answer, request)
	require.Equal(t, http.StatusForbidden, answer.Code, "without a token of the server's, nobody may")
}
