package server

import (
	"context"
	"embed"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"path/filepath"
)

// Interactive inject and heal faults manually in a cluster that 'sunder up' keeps running.
type Interactive interface {
	// Do executes a command line and returns its output, or why the command failed.
	Do(ctx context.Context, line string) (string, error)
	// State returns the state of the cluster as JSON. The error wraps [ErrNobody] if the cluster is not running.
	State(ctx context.Context) (json.RawMessage, error)
}

// tokenHeader carries the token that authorizes fault injection.
const tokenHeader = "X-Sunder-Token"

//go:embed interactive.html interactive.js interactive.css
var interactiveFiles embed.FS

// interactivePolicy is the Content Security Policy of the page, which allows only its own files.
const interactivePolicy = "default-src 'none'; script-src 'self'; style-src 'self'; connect-src 'self'; " +
	"img-src data:; base-uri 'none'; form-action 'none'"

// handle registers the routes for manual fault injection.
func (s Server) handle(mux *http.ServeMux) {
	mux.HandleFunc("GET /hands/{run}", func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Content-Security-Policy", interactivePolicy)
		http.ServeFileFS(w, r, interactiveFiles, "interactive.html")
	})
	for _, name := range []string{"interactive.js", "interactive.css"} {
		mux.HandleFunc(
			"GET /"+name,
			func(w http.ResponseWriter, r *http.Request) { http.ServeFileFS(w, r, interactiveFiles, name) },
		)
	}
	mux.HandleFunc("GET /api/runs/{run}/state", func(w http.ResponseWriter, r *http.Request) {
		state, err := s.of(r).State(r.Context())
		switch {
		case errors.Is(err, ErrNobody):
			w.WriteHeader(http.StatusNoContent)
			return
		case err != nil: // the cluster is starting or stopping
			w.WriteHeader(http.StatusAccepted)
			return
		}
		w.Header().Set("Content-Type", "application/json")
		_, _ = w.Write(state) // the client may have gone
	})
	mux.HandleFunc("POST /api/runs/{run}/do", func(w http.ResponseWriter, r *http.Request) {
		if !s.isToken(r.Header.Get(tokenHeader)) {
			http.Error(w, "the token is missing or wrong; open the address that 'sunder serve' printed", http.StatusForbidden)
			return
		}
		line, err := io.ReadAll(http.MaxBytesReader(w, r.Body, 4096))
		if err != nil {
			http.Error(w, err.Error(), http.StatusBadRequest)
			return
		}
		text, err := s.of(r).Do(r.Context(), string(line))
		w.Header().Set("Content-Type", "text/plain; charset=utf-8")
		if err != nil {
			w.WriteHeader(http.StatusUnprocessableEntity)
			text = fmt.Sprintln(err)
		}
		_, _ = io.WriteString(w, text) // the client may have gone
	})
}

// of returns the [Interactive] of the requested run, which must be directly inside the served directory.
func (s Server) of(r *http.Request) Interactive {
	run := r.PathValue("run")
	if !filepath.IsLocal(run) || run != filepath.Base(run) {
		return noLiveCluster{}
	}
	return s.Interactive(run)
}

// noLiveCluster is the [Interactive] of a run without a live cluster.
type noLiveCluster struct{}

// ErrNobody means that a run has no live cluster.
var ErrNobody = errors.New("this run has no live cluster")

func (noLiveCluster) Do(context.Context, string) (string, error)     { return "", ErrNobody }
func (noLiveCluster) State(context.Context) (json.RawMessage, error) { return nil, ErrNobody }
