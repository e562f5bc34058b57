// Package failpoint stops servers at failpoints: places in their code where a pause or a crash is most likely to leave
// an unexpected state. It also counts which blocks of their code run, in a [Profile]. Package programs compiles a
// [Process] into a server, and a [Client] sets traps in it.
package failpoint

import (
	"bytes"
	"context"
	_ "embed" // for Source
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
)

//go:embed process.go
var source string

//go:embed counters.go
var countersSource string

// Source returns the file that is compiled into servers: this package without its client and its counters.
func Source() string { return source }

// CountersSource returns the file that is compiled into servers beside [Source], to count the passes of their blocks.
func CountersSource() string { return countersSource }

// Client controls the failpoints of one process.
type Client struct{ http *http.Client }

// New returns a client that connects to its process with dial.
func New(dial func(ctx context.Context) (net.Conn, error)) *Client {
	return &Client{&http.Client{Transport: &http.Transport{
		DialContext:       func(ctx context.Context, _, _ string) (net.Conn, error) { return dial(ctx) },
		DisableKeepAlives: true, // the process may be restarted at any time
	}}}
}

// Points returns all failpoints of the process, sorted by their numbered names, or else by their names.
func (c *Client) Points(ctx context.Context) (points []Point, err error) {
	answer, err := c.ask(ctx, http.MethodGet, "/", nil)
	if err == nil {
		err = read(answer, &points)
	}
	if err != nil {
		return nil, fmt.Errorf("list failpoints: %w", err)
	}
	return points, nil
}

// Stacks returns the stacks of all goroutines. Unlike a signal, it leaves the process running.
func (c *Client) Stacks(ctx context.Context) ([]byte, error) {
	answer, err := c.ask(ctx, http.MethodGet, stacksPath, nil)
	if err != nil {
		return nil, fmt.Errorf("ask for stacks: %w", err)
	}
	defer answer.Close()
	return io.ReadAll(io.LimitReader(answer, maxAnswerBytes))
}

// ErrNotReached says that a trap has caught nothing.
var ErrNotReached = errors.New("the process did not reach the failpoint in time")

// Set sets a trap until ctx ends. The caller must call wait, which returns the name of the failpoint as soon as a
// goroutine is caught there, or [ErrNotReached] when ctx ends.
func (c *Client) Set(ctx context.Context, trap Trap) (wait func() (string, error), err error) {
	body, err := json.Marshal(trap)
	if err != nil {
		return nil, err
	}
	answer, err := c.ask(ctx, http.MethodPost, "/", body)
	if err != nil {
		return nil, fmt.Errorf("set failpoints: %w", err)
	}
	if body := answer; trap.Hold { // closing the connection releases the goroutine
		context.AfterFunc(ctx, func() { _ = body.Close() })
		answer = io.NopCloser(body)
	}
	return func() (name string, err error) {
		switch err := read(answer, &name); {
		case err == nil:
			return name, nil
		case ctx.Err() != nil:
			return "", ErrNotReached
		default:
			return "", fmt.Errorf("wait for a failpoint: %w", err)
		}
	}, nil
}

// ask returns the body of an answer once its header has arrived.
func (c *Client) ask(ctx context.Context, method, path string, body []byte) (io.ReadCloser, error) {
	req, err := http.NewRequestWithContext(ctx, method, "http://failpoints"+path, bytes.NewReader(body))
	if err != nil {
		return nil, err
	}
	resp, err := c.http.Do(req)
	if err != nil {
		return nil, err
	}
	if resp.StatusCode != http.StatusOK {
		resp.Body.Close()
		return nil, fmt.Errorf("the answer has status %d", resp.StatusCode)
	}
	return resp.Body, nil
}

// read decodes an answer, and closes it.
func read[T any](answer io.ReadCloser, into *T) error {
	defer answer.Close()
	return json.NewDecoder(io.LimitReader(answer, maxAnswerBytes)).Decode(into)
}
