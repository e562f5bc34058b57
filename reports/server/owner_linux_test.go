package server

import (
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestOtherUsersNeedTheToken(t *testing.T) {
	if os.Geteuid() != 0 {
		t.Skip("only root can give a socket to another user")
	}
	dir := t.TempDir()
	require.NoError(t, os.Mkdir(filepath.Join(dir, "run"), 0o700))
	require.NoError(t, os.WriteFile(filepath.Join(dir, "run", "history.jsonl"), []byte(eventLines), 0o600))
	handler, err := Server{Dir: dir, Token: "right"}.Handler()
	require.NoError(t, err)
	server := httptest.NewServer(handler)
	defer server.Close()

	get := func(uid int, path, header string) int {
		dialer := net.Dialer{Control: func(_, _ string, c syscall.RawConn) error {
			return c.Control(func(fd uintptr) { require.NoError(t, syscall.Fchown(int(fd), uid, uid)) })
		}}
		client := http.Client{Transport: &http.Transport{DialContext: dialer.DialContext, DisableKeepAlives: true}}
		request, err := http.NewRequest(http.MethodGet, server.URL+path, nil)
		require.NoError(t, err)
		if name, value, ok := strings.Cut(header, ": "); ok {
			request.Header.Set(name, value)
		}
		response, err := client.Do(request)
		require.NoError(t, err)
		defer response.Body.Close()
		_, err = io.Copy(io.Discard, response.Body)
		require.NoError(t, err)
		return response.StatusCode
	}

	const owner, other = 0, 65534
	for _, path := range []string{"/", "/index.html", "/run/history.jsonl", "/api/runs/run/events", "/api/runs/run/zip"} {
		require.Equal(t, http.StatusOK, get(owner, path, ""), path)
		require.Equal(t, http.StatusForbidden, get(other, path, ""), path)
		require.Equal(t, http.StatusForbidden, get(other, path, tokenHeader+": wrong"), path)
		require.Equal(t, http.StatusOK, get(other, path, tokenHeader+": right"), path)
		require.Equal(t, http.StatusOK, get(other, path, "Cookie: "+tokenCookie+"=right"), path)
	}
	require.Equal(t, http.StatusForbidden, get(other, "/api/live", ""))
}
