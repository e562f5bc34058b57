package holder

import (
	"context"
	"crypto/rand"
	"encoding/json"
	"fmt"
	"net/http"
	"time"

	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/target"
	"github.com/sunder-dev/sunder/workloads/internal/endpoint"
)

// ServeHTTP accepts a [Call] by POST and responds with a [Reply].
func (h *holder) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	if r.Method != http.MethodPost {
		return // a readiness probe
	}
	var c Call
	if !endpoint.Decode(w, r, &c) {
		return
	}
	w.Header().Set("Content-Type", "application/json")
	_ = json.NewEncoder(w).Encode(h.Call(r.Context(), c)) // the caller may have hung up
}

// Client sends the calls of one process to a holder.
type Client struct {
	addr      string
	name      string
	http      *http.Client
	process   int
	hasCalled bool
}

// Dial returns a client of the holder at an address. Nothing is sent yet.
func Dial(addr string) *Client {
	return &Client{addr: addr, name: rand.Text(), http: &http.Client{Transport: &http.Transport{MaxIdleConnsPerHost: 1}}}
}

// Call sends a call. An error means that there was no reply; it wraps [target.ErrNotApplied] if nothing was sent.
func (c *Client) Call(ctx context.Context, call Call) (r Reply, err error) {
	c.process, c.hasCalled = call.Process, true
	call.Client = c.name
	status, body, err := endpoint.Post(ctx, c.http, c.addr, call)
	if err != nil {
		return r, err
	}
	switch status {
	case http.StatusOK:
	case http.StatusServiceUnavailable: // not accepting calls yet
		return r, fmt.Errorf("the holder is not ready: %w", target.ErrNotApplied)
	default:
		return r, fmt.Errorf("the holder answers %d", status)
	}
	if r, err = history.Strictly[Reply](body, "outcome"); err != nil {
		return r, fmt.Errorf("the holder's answer: %w", err)
	}
	return r, nil
}

// endTimeout limits the End call, because the holder may be paused or gone.
const endTimeout = 300 * time.Millisecond

// Close ends the process, which releases its locks.
func (c *Client) Close() error {
	defer c.http.CloseIdleConnections()
	if !c.hasCalled {
		return nil
	}
	ctx, cancel := context.WithTimeout(context.Background(), endTimeout)
	defer cancel()
	_, _ = c.Call(ctx, Call{F: End, Process: c.process}) // on failure, the holder releases them once the process is idle
	return nil
}
