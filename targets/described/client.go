package described

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"slices"
	"strings"

	"github.com/sunder-dev/sunder/harness"
	"github.com/sunder-dev/sunder/harness/history"
)

// Client calls one member over HTTP. It never retries and follows no redirects, which would call another member.
type Client struct {
	description Description
	base        string
	transport   *http.Transport
	http        http.Client
}

func newClient(d Description, addr string) *Client {
	// One connection suffices, because a client makes one call at a time. Go's transport resends a request only if none
	// of it was written or it is a GET, and only reads use GET. HTTP_PROXY is ignored, so traffic goes only to members.
	transport := &http.Transport{MaxIdleConnsPerHost: 1, DisableCompression: true}
	return &Client{d, "http://" + addr, transport, http.Client{
		Transport:     transport,
		CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
	}}
}

// Close closes the connection.
func (c *Client) Close() error {
	c.transport.CloseIdleConnections()
	return nil
}

// Read returns the value of a key, or nil if there is none.
func (c *Client) Read(ctx context.Context, key string) (*string, history.Stamp, error) {
	r := c.description.Read
	code, body, err := c.ask(ctx, r, Call{Key: key})
	switch {
	case err != nil:
		return nil, history.Stamp{}, err
	case slices.Contains(r.Absent, code):
		return nil, history.Stamp{}, nil
	case !slices.Contains(r.OK, code):
		return nil, history.Stamp{}, statusError(r, code, body)
	case r.Value == "":
		return normalize(string(body)), history.Stamp{}, nil
	}
	value, err := jsonAt(body, r.Value)
	if value != nil {
		value = normalize(*value)
	}
	return value, history.Stamp{}, err
}

// Write sets a key.
func (c *Client) Write(ctx context.Context, key, value string) (history.Stamp, error) {
	r := c.description.Write
	code, body, err := c.ask(ctx, r, Call{Key: key, Value: value})
	if err == nil && !slices.Contains(r.OK, code) {
		err = statusError(r, code, body)
	}
	return history.Stamp{}, err
}

// CompareAndSet sets a key if it holds old.
func (c *Client) CompareAndSet(ctx context.Context, key, old, value string) (history.Stamp, error) {
	r := c.description.CAS
	if r == nil {
		return history.Stamp{}, fmt.Errorf("the description has no cas: %w", harness.ErrNotApplied) // nothing was sent
	}
	code, body, err := c.ask(ctx, *r, Call{Key: key, Value: value, Old: old})
	switch {
	case err != nil:
	case slices.Contains(r.Mismatch, code):
		err = harness.Refusal{Reason: history.Mismatch} // the description defines this status as a mismatch
	case !slices.Contains(r.OK, code):
		err = statusError(*r, code, body)
	}
	return history.Stamp{}, err
}

// statusError converts an unsuccessful status to an error.
func statusError(r Request, code int, body []byte) error {
	err := fmt.Errorf("%d: %s", code, shortened(bytes.TrimSpace(body)))
	if slices.Contains(r.Failed, code) {
		return fmt.Errorf("%w: %w", err, harness.ErrNotApplied) // the description defines this status as a definite failure
	}
	return err
}

// ask sends one request.
func (c *Client) ask(ctx context.Context, r Request, call Call) (code int, answer []byte, err error) {
	path, err := fill(r.Path, Call{url.PathEscape(call.Key), url.PathEscape(call.Value), url.PathEscape(call.Old)})
	body, bodyErr := fill(r.Body, call)
	if err = errors.Join(err, bodyErr); err != nil {
		return 0, nil, fmt.Errorf("%w: %w", err, harness.ErrNotApplied) // nothing was sent
	}
	return c.do(ctx, r.Method, path, body)
}

// maxAnswer limits the size of a response.
const maxAnswer = 1 << 20

func (c *Client) do(ctx context.Context, method, path, body string) (code int, answer []byte, err error) {
	request, err := http.NewRequestWithContext(ctx, method, c.base+path, strings.NewReader(body))
	if err != nil {
		return 0, nil, fmt.Errorf("%w: %w", err, harness.ErrNotApplied) // nothing was sent
	}
	if strings.HasPrefix(body, "{") || strings.HasPrefix(body, "[") {
		request.Header.Set("Content-Type", "application/json")
	}
	response, err := harness.DoHTTP(&c.http, request)
	if err != nil {
		return 0, nil, err
	}
	defer response.Body.Close()
	answer, err = io.ReadAll(io.LimitReader(response.Body, maxAnswer+1))
	if len(answer) > maxAnswer {
		err = fmt.Errorf("it has more than %d bytes", maxAnswer)
	}
	if err != nil {
		return 0, nil, fmt.Errorf("answer of %s %s: %w", method, path, err)
	}
	return response.StatusCode, answer, nil
}
