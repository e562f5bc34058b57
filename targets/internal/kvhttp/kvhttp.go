// Package kvhttp is the client of the HTTP API that the built-in Raft, Paxos and Bully targets serve.
//
//	GET  /kv/{key}                        -> 200 Reply, 404 Reply
//	PUT  /kv/{key}     {"value": "v"}     -> 200 Reply
//	POST /kv/{key}/cas {"old", "value"}   -> 200 Reply, 409 Reply with the current value
//	POST /txn          {"value": "[...]"} -> 200 Reply with the transaction and its reads, if the server supports it
//
// Status 503 means that the request did not and never will take effect. Status 504 means that the outcome is unknown.
package kvhttp

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"

	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/target"
	"github.com/sunder-dev/sunder/workloads"
)

// Reply is the body of a response.
type Reply struct {
	// Value is the key's value (get) or previous value (put, cas, delete), or null if it had none.
	Value *string `json:"value"`
	// Index is the log index at which the request took effect.
	Index uint64 `json:"index,omitempty"`
	Error string `json:"error,omitempty"`
}

// Request is the body of a put or cas.
type Request struct {
	Value string `json:"value"`
	Old   string `json:"old,omitempty"`
}

// Client talks to one member. It never retries.
type Client struct {
	base      string
	transport *http.Transport
	http      http.Client
}

var _ interface {
	workloads.KV
	workloads.TransactingClient
} = (*Client)(nil)

// NewClient returns a client of the member that serves at addr. It connects on the first call.
func NewClient(addr string) *Client {
	// One connection suffices, because a client makes one call at a time. Go's transport resends a request only if it
	// is a GET or none of it was written.
	transport := &http.Transport{MaxIdleConnsPerHost: 1, DisableCompression: true}
	return &Client{base: "http://" + addr, transport: transport, http: http.Client{Transport: transport}}
}

// Close closes the connection.
func (c *Client) Close() error {
	c.transport.CloseIdleConnections()
	return nil
}

// Read returns the value of a key, or nil if there is none. The read is linearizable.
func (c *Client) Read(ctx context.Context, key string) (*string, history.Stamp, error) {
	var r Reply
	code, err := c.Do(ctx, http.MethodGet, keyPath(key), nil, &r)
	switch {
	case err != nil:
		return nil, history.Stamp{}, err
	case code == http.StatusOK && r.Value != nil:
		return r.Value, history.Stamp{}, nil
	case code == http.StatusNotFound:
		return nil, history.Stamp{}, nil
	}
	return nil, history.Stamp{}, answerError(code, r)
}

// Write sets a key.
func (c *Client) Write(ctx context.Context, key, value string) (history.Stamp, error) {
	var r Reply
	code, err := c.Do(ctx, http.MethodPut, keyPath(key), Request{Value: value}, &r)
	if err == nil && code != http.StatusOK {
		err = answerError(code, r)
	}
	return history.Stamp{}, err
}

// CompareAndSet sets a key if it holds old. Otherwise it returns a [target.Refusal].
func (c *Client) CompareAndSet(ctx context.Context, key, old, value string) (history.Stamp, error) {
	var r Reply
	code, err := c.Do(ctx, http.MethodPost, keyPath(key)+"/cas", Request{Old: old, Value: value}, &r)
	switch {
	case err != nil:
		return history.Stamp{}, err
	case code == http.StatusOK:
		return history.Stamp{}, nil
	case code == http.StatusConflict:
		// Proof: the command was committed and applied, and its comparison failed.
		return history.Stamp{}, target.Refusal{Reason: history.Mismatch, Found: r.Value, Known: true}
	}
	return history.Stamp{}, answerError(code, r)
}

// Transact executes a transaction in Jepsen's notation, and returns it with the values that it read.
func (c *Client) Transact(ctx context.Context, txn string) (string, history.Stamp, error) {
	var r Reply
	code, err := c.Do(ctx, http.MethodPost, "/txn", Request{Value: txn}, &r)
	at := history.Stamp{Revision: r.Index}
	switch {
	case err != nil:
		return "", at, err
	case code != http.StatusOK:
		return "", at, answerError(code, r)
	case r.Value == nil:
		return "", at, errors.New("the response to a transaction has no result")
	}
	return *r.Value, at, nil
}

func keyPath(key string) string { return "/kv/" + url.PathEscape(key) }

// answerError converts an unexpected status to an error.
func answerError(code int, r Reply) error {
	err := fmt.Errorf("%d: %s", code, r.Error)
	switch code {
	case http.StatusServiceUnavailable, http.StatusBadRequest:
		// Proof: a node sends these only for a request that it has dropped without logging or forwarding it.
		return fmt.Errorf("%w: %w", err, target.ErrNotApplied)
	}
	return err
}

// maxAnswer limits the size of a response.
const maxAnswer = 1 << 20

// Do sends one request and decodes the response into answer. The error wraps [target.ErrNotApplied] if nothing was
// sent.
func (c *Client) Do(ctx context.Context, method, path string, body, answer any) (code int, err error) {
	var content io.Reader
	if body != nil {
		b, err := json.Marshal(body)
		if err != nil {
			return 0, fmt.Errorf("%w: %w", err, target.ErrNotApplied) // nothing was sent
		}
		content = bytes.NewReader(b)
	}
	request, err := http.NewRequestWithContext(ctx, method, c.base+path, content)
	if err != nil {
		return 0, fmt.Errorf("%w: %w", err, target.ErrNotApplied) // nothing was sent
	}
	response, err := target.DoHTTP(&c.http, request)
	if err != nil {
		return 0, err
	}
	defer response.Body.Close()
	if err := json.NewDecoder(io.LimitReader(response.Body, maxAnswer)).Decode(answer); err != nil {
		return 0, fmt.Errorf("answer of %s %s: %w", method, path, err)
	}
	_, _ = io.Copy(io.Discard, io.LimitReader(response.Body, maxAnswer)) // drain it, so that the connection is reused
	return response.StatusCode, nil
}
