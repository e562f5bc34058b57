package interactive

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"time"
)

// SocketFile is the name of the control socket in the directory of a running test.
const SocketFile = "control.sock"

// maxSocketPath is the longest socket path that all platforms accept.
const maxSocketPath = 103

// Listen creates the control socket in a run directory. Only its owner can connect.
func Listen(ctx context.Context, dir string) (net.Listener, error) {
	path, done, err := socketIn(dir)
	if err != nil {
		return nil, err
	}
	l, err := (&net.ListenConfig{}).Listen(ctx, "unix", path)
	if err != nil {
		done()
		return nil, err
	}
	if err := os.Chmod(path, 0o600); err != nil {
		done()
		return nil, errors.Join(err, l.Close())
	}
	return &listener{l, done}, nil
}

// listener also closes the directory descriptor that its path refers to.
type listener struct {
	net.Listener
	done func()
}

func (l *listener) Close() error {
	defer l.done()
	return l.Listener.Close()
}

// socketIn returns a path to a directory's socket, which is valid until done is called. If the real path is too long,
// it goes through a descriptor in /proc/self/fd, which needs Linux.
func socketIn(dir string) (path string, done func(), err error) {
	path = filepath.Join(dir, SocketFile)
	if len(path) <= maxSocketPath {
		return path, func() {}, nil
	}
	open, err := os.Open(dir)
	if err != nil {
		return "", nil, err
	}
	short := fmt.Sprintf("/proc/self/fd/%d", open.Fd())
	if _, err := os.Stat(short); err != nil {
		open.Close()
		return "", nil, fmt.Errorf("%s exceeds the limit of %d characters for a socket path: use a shorter --out",
			path, maxSocketPath)
	}
	return filepath.Join(short, SocketFile), sync.OnceFunc(func() { open.Close() }), nil
}

// Serve executes the commands that arrive on a socket, until ctx ends.
func (d *Desk) Serve(ctx context.Context, l net.Listener) error {
	mux := http.NewServeMux()
	mux.HandleFunc("POST /do", func(w http.ResponseWriter, r *http.Request) {
		line, err := io.ReadAll(io.LimitReader(r.Body, 4096))
		var out bytes.Buffer
		if err == nil {
			err = d.Do(r.Context(), string(line), &out)
		}
		if err != nil && !errors.Is(err, ErrDown) {
			w.WriteHeader(http.StatusUnprocessableEntity)
			fmt.Fprintln(w, err)
			return
		}
		_, _ = out.WriteTo(w) // the client may be gone
	})
	mux.HandleFunc("GET /state", func(w http.ResponseWriter, _ *http.Request) {
		s, err := d.State()
		if err != nil {
			http.Error(w, err.Error(), http.StatusServiceUnavailable)
			return
		}
		w.Header().Set("Content-Type", "application/json")
		_ = json.NewEncoder(w).Encode(s) // the client may be gone
	})
	server := &http.Server{Handler: mux, ReadHeaderTimeout: 10 * time.Second}
	stop := context.AfterFunc(ctx, func() { _ = server.Close() })
	defer stop()
	if err := server.Serve(l); !errors.Is(err, http.ErrServerClosed) {
		return err
	}
	return nil
}

// Remote is a cluster that another process keeps running.
type Remote struct{ Dir string } // the run directory

// ErrNotUp reports that no cluster is running in the directory.
var ErrNotUp = errors.New("no cluster is running in that directory; 'sunder up' starts one")

// Do executes a command, and returns its output.
func (r Remote) Do(ctx context.Context, line string) (string, error) {
	return r.call(ctx, http.MethodPost, "/do", line)
}

// State returns the current state of the cluster.
func (r Remote) State(ctx context.Context) (s State, err error) {
	text, err := r.call(ctx, http.MethodGet, "/state", "")
	if err != nil {
		return s, err
	}
	return s, json.Unmarshal([]byte(text), &s)
}

func (r Remote) call(ctx context.Context, method, path, line string) (string, error) {
	socket, done, err := socketIn(r.Dir)
	if err != nil {
		return "", fmt.Errorf("%w: %w", ErrNotUp, err)
	}
	defer done()
	transport := &http.Transport{DialContext: func(ctx context.Context, _, _ string) (net.Conn, error) {
		return (&net.Dialer{}).DialContext(ctx, "unix", socket)
	}}
	defer transport.CloseIdleConnections()
	request, err := http.NewRequestWithContext(ctx, method, "http://sunder"+path, strings.NewReader(line))
	if err != nil {
		return "", err
	}
	response, err := (&http.Client{Transport: transport}).Do(request)
	if dial, ok := errors.AsType[*net.OpError](err); ok && dial.Op == "dial" {
		return "", fmt.Errorf("%s: %w", r.Dir, ErrNotUp)
	}
	if err != nil {
		return "", err
	}
	defer response.Body.Close()
	text, err := io.ReadAll(response.Body)
	if err == nil && response.StatusCode != http.StatusOK {
		err = errors.New(strings.TrimSpace(string(text)))
		text = nil
	}
	return string(text), err
}
