//go:build unix

package docker

import (
	"encoding/json"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"net/rpc"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/docker/docker/api/types/system"
	"github.com/docker/docker/pkg/stdcopy"
	"github.com/stretchr/testify/require"
	"golang.org/x/sys/unix"

	"github.com/sunder-dev/sunder/harness/internal/nodeagent"
	"github.com/sunder-dev/sunder/harness/internal/packets"
)

// fakeEngine speaks the engine's API on a socket of its own, and records the requests.
type fakeEngine struct {
	host string

	mu       sync.Mutex
	replies  map[string]any // by method and path: a value for JSON, a func(filters string) any, a handler, or hang
	requests []fakeRequest
}

type fakeRequest struct{ route, body string }

// hang is a reply that blocks forever.
type hang struct{}

var apiVersion = regexp.MustCompile(`^/v[0-9.]+`)

// nativeInfo describes an engine that shares this machine's kernel.
func nativeInfo(t *testing.T) system.Info {
	var u unix.Utsname
	require.NoError(t, unix.Uname(&u))
	return system.Info{Name: t.Name(), OperatingSystem: "Debian", KernelVersion: unix.ByteSliceToString(u.Release[:])}
}

// newFakeEngine starts an engine that has no images, containers, networks or volumes, and points DOCKER_HOST at it.
func newFakeEngine(t *testing.T, info system.Info) *fakeEngine {
	dir, err := os.MkdirTemp("", "engine") // not t.TempDir: the path of a socket must be short
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, os.RemoveAll(dir)) })
	socket := filepath.Join(dir, "docker.sock")
	l, err := (&net.ListenConfig{}).Listen(t.Context(), "unix", socket)
	require.NoError(t, err)
	none := []any{}
	f := &fakeEngine{host: "unix://" + socket, replies: map[string]any{
		"HEAD /_ping": "", "GET /info": info, "GET /images/json": none, "GET /containers/json": none,
		"GET /volumes": object{},
		"GET /networks": func(filters string) any {
			if filters != "" {
				return none
			}
			return []object{{"Name": "bridge"}}
		},
	}}
	server := &httptest.Server{Listener: l, Config: &http.Server{Handler: f}}
	server.Start()
	t.Cleanup(server.Close)
	t.Setenv("DOCKER_HOST", f.host)
	t.Setenv("XDG_CACHE_HOME", t.TempDir()) // for leases
	t.Setenv("HOME", t.TempDir())
	return f
}

type object = map[string]any

func (f *fakeEngine) on(route string, reply any) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.replies[route] = reply
}

// ServeHTTP implements [http.Handler].
func (f *fakeEngine) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	body, _ := io.ReadAll(r.Body) // a truncated request is recorded as received
	route := r.Method + " " + apiVersion.ReplaceAllString(r.URL.Path, "")
	f.mu.Lock()
	f.requests = append(f.requests, fakeRequest{route, string(body)})
	reply, known := f.replies[route]
	f.mu.Unlock()
	w.Header().Set("Api-Version", "1.48")
	w.Header().Set("Content-Type", "application/json")
	if answer, ok := reply.(func(filters string) any); ok {
		reply = answer(r.URL.Query().Get("filters"))
	}
	if handler, ok := reply.(http.HandlerFunc); ok {
		handler(w, r)
		return
	}
	if _, ok := reply.(hang); ok {
		<-r.Context().Done()
		return
	}
	if !known {
		w.WriteHeader(http.StatusNotFound)
		reply = object{"message": fmt.Sprintf("the fake engine has no %s", route)}
	}
	_ = json.NewEncoder(w).Encode(reply) // the client may be gone
}

// changes returns the mutating requests so far.
func (f *fakeEngine) changes() []fakeRequest {
	f.mu.Lock()
	defer f.mu.Unlock()
	return slices.DeleteFunc(slices.Clone(f.requests), func(r fakeRequest) bool {
		return strings.HasPrefix(r.route, "GET ") || strings.HasPrefix(r.route, "HEAD ")
	})
}

// bodyOf returns the body of the last change with a route; empty if there was none.
func (f *fakeEngine) bodyOf(route string) string {
	for _, r := range slices.Backward(f.changes()) {
		if r.route == route {
			return r.body
		}
	}
	return ""
}

func (f *fakeEngine) connect(t *testing.T) *Engine {
	e, err := Connect(t.Context())
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, e.Close()) })
	return e
}

// runAgents lets the engine start containers of "image", whose agents accept the calls of [Fleet.Plan].
func (f *fakeEngine) runAgents(t *testing.T, lacks ...packets.Capability) {
	id, server := strings.Repeat("a0", 32), rpc.NewServer()
	require.NoError(t, server.RegisterName("Container", fakeAgent{lacks}))
	f.on("GET /images/image/json", object{"Config": object{}})
	f.on("POST /volumes/create", object{})
	f.on("POST /containers/create", object{"Id": id})
	f.on("POST /containers/"+id+"/start", "")
	f.on("GET /containers/"+id+"/json", object{
		"State": object{}, "NetworkSettings": object{"Ports": object{"7001/tcp": []object{{"HostPort": "40001"}}}},
	})
	f.on("POST /containers/"+id+"/attach", http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		conn, input, err := http.NewResponseController(w).Hijack()
		if err != nil {
			return // the client reports it
		}
		fmt.Fprint(conn, "HTTP/1.1 101 UPGRADED\r\nConnection: Upgrade\r\nUpgrade: tcp\r\n\r\n")
		_ = nodeagent.Serve(t.Context(), server, input, struct {
			io.Writer
			io.Closer
		}{stdcopy.NewStdWriter(conn, stdcopy.Stdout), conn})
	}))
}

type fakeAgent struct{ lacks []packets.Capability }

func (a fakeAgent) Examine(_ nodeagent.None, tried *[]packets.Capability) error {
	*tried = a.lacks
	return nil
}

func (fakeAgent) Now(nodeagent.None, *int64) error              { return nil }
func (fakeAgent) Install(nodeagent.None, *nodeagent.None) error { return nil }
func (fakeAgent) Join(nodeagent.Network, *nodeagent.None) error { return nil }
