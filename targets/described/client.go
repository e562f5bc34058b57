package described

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"math/rand/v2"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"sync/atomic"

	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/node"
	"github.com/sunder-dev/sunder/harness/target"
	"github.com/sunder-dev/sunder/workloads"
)

// nodeClient calls one member over HTTP. It never retries and follows no redirects, which would call another member.
type nodeClient struct {
	description   Description
	base          string
	transport     *http.Transport
	http          http.Client
	members       *directory // nil if redirects are of no interest
	number, calls int        // see [Call]
	location      string     // of the last response, if that was a redirect
}

// Clients are numbered from a random base, because those of locks run in several processes. The numbers fit in 31 bits.
var (
	clientBase  = rand.IntN(1 << 30)
	clientCount atomic.Int32
)

// identify returns a call with the numbers of the client and of its next request.
func (c *nodeClient) identify(call Call) Call {
	if c.calls == 0 {
		c.number = clientBase + int(clientCount.Add(1))
	}
	c.calls++
	call.Client, call.Sequence = c.number, c.calls
	return call
}

var _ interface {
	workloads.KV
	workloads.Deleter
} = (*nodeClient)(nil)

func newClient(d Description, addr string) *nodeClient {
	// One connection suffices, because a client makes one call at a time. Go's transport resends a request only if none
	// of it was written or it is a GET, and only reads use GET. HTTP_PROXY is ignored, so traffic goes only to members.
	transport := &http.Transport{MaxIdleConnsPerHost: 1, DisableCompression: true}
	return &nodeClient{description: d, base: "http://" + addr, transport: transport, http: http.Client{
		Transport:     transport,
		CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
	}}
}

// Close closes the connection.
func (c *nodeClient) Close() error {
	c.transport.CloseIdleConnections()
	return nil
}

// Read returns the value of a key, or nil if there is none.
func (c *nodeClient) Read(ctx context.Context, key string) (*string, history.Stamp, error) {
	r, call := &c.description.Read, c.identify(Call{Key: key})
	is, body, err := c.call(ctx, r, call)
	switch {
	case err != nil || is == outcomeAbsent:
		return nil, history.Stamp{}, err
	case r.Value == "":
		return normalize(string(body)), history.Stamp{}, nil
	}
	path, err := c.description.fill(r.Value, call)
	if err != nil {
		return nil, history.Stamp{}, err
	}
	value, err := jsonAt(body, path)
	if value != nil {
		value = normalize(*value)
	}
	return value, history.Stamp{}, err
}

// Write sets a key.
func (c *nodeClient) Write(ctx context.Context, key, value string) (history.Stamp, error) {
	_, _, err := c.call(ctx, &c.description.Write, c.identify(Call{Key: key, Value: value}))
	return history.Stamp{}, err
}

// CompareAndSet sets a key if it holds old.
func (c *nodeClient) CompareAndSet(ctx context.Context, key, old, value string) (history.Stamp, error) {
	r := c.description.CAS
	if r == nil {
		return history.Stamp{}, fmt.Errorf("the description has no cas: %w", target.ErrNotApplied) // nothing was sent
	}
	is, _, err := c.call(ctx, r, c.identify(Call{Key: key, Value: value, Old: old}))
	if is == outcomeMismatch {
		err = target.Refusal{Reason: history.Mismatch} // the description defines this response as a mismatch
	}
	return history.Stamp{}, err
}

// Delete removes a key.
func (c *nodeClient) Delete(ctx context.Context, key string) error {
	if c.description.Delete == nil {
		return fmt.Errorf("the description has no delete: %w", target.ErrNotApplied) // nothing was sent
	}
	_, _, err := c.call(ctx, c.description.Delete, c.identify(Call{Key: key}))
	return err
}

// send makes one request that is not a client's, on its own connection. Its outcome must be ok.
func (d *Description) send(ctx context.Context, r *Request, n node.Node, data any) error {
	c := newClient(*d, n.Addr(portClient))
	defer c.Close()
	code, body, err := c.ask(ctx, *r, data)
	if err == nil {
		_, err = d.classify(r, data, code, body)
	}
	if err != nil && code/100 == 4 { // such as a wrong path, which must not count as an operation that began
		return fmt.Errorf("%w: %w", err, target.ErrNotApplied)
	}
	return err
}

// call sends one request and classifies the response.
func (c *nodeClient) call(ctx context.Context, r *Request, call Call) (is outcome, answer []byte, err error) {
	code, answer, err := c.ask(ctx, *r, call)
	if err == nil {
		is, err = c.description.classify(r, call, code, answer)
		err = c.members.redirect(c.location, err)
	}
	return is, answer, err
}

// statusError converts an unsuccessful status to an error.
func statusError(r Request, code int, body []byte) error {
	err := responseError(code, body)
	if slices.Contains(r.Failed, code) {
		return fmt.Errorf("%w: %w", err, target.ErrNotApplied) // the description defines this status as a definite failure
	}
	return err
}

// ask sends one request. Its templates get data, which is escaped in the path if it is a [Call].
func (c *nodeClient) ask(ctx context.Context, r Request, data any) (code int, answer []byte, err error) {
	d, inPath := &c.description, data
	if call, ok := data.(Call); ok {
		call.Key, call.Value, call.Old = url.PathEscape(call.Key), url.PathEscape(call.Value), url.PathEscape(call.Old)
		inPath = call
	}
	path, err := d.fill(r.Path, inPath)
	body, bodyErr := d.fill(r.Body, data)
	headers, headersErr := d.fillHeaders(r.Headers, data)
	if err = errors.Join(err, bodyErr, headersErr); err != nil {
		return 0, nil, fmt.Errorf("%w: %w", err, target.ErrNotApplied) // nothing was sent
	}
	return c.do(ctx, r.Method, path, body, headers)
}

// get returns the body at a path, which must be answered with status 200.
func (c *nodeClient) get(ctx context.Context, path string) ([]byte, error) {
	headers, err := c.description.fillHeaders(nil, nil)
	if err != nil {
		return nil, err
	}
	code, body, err := c.do(ctx, http.MethodGet, path, "", headers)
	if err == nil && code != http.StatusOK {
		err = fmt.Errorf("%s is answered with %d: %.200q", path, code, bytes.TrimSpace(body))
	}
	return body, err
}

// fillHeaders returns the headers of all requests, overridden by those of one.
func (d *Description) fillHeaders(own map[string]string, data any) (http.Header, error) {
	headers := http.Header{}
	for _, texts := range []map[string]string{d.Headers, own} {
		for name, text := range texts {
			value, err := d.fill(text, data)
			if err != nil {
				return nil, err
			}
			headers.Set(name, value)
		}
	}
	return headers, nil
}

// maxAnswer limits the size of a response.
const maxAnswer = 1 << 20

func (c *nodeClient) do(
	ctx context.Context, method, path, body string, headers http.Header,
) (code int, answer []byte, err error) {
	request, err := http.NewRequestWithContext(ctx, method, c.base+path, strings.NewReader(body))
	if err != nil {
		return 0, nil, fmt.Errorf("%w: %w", err, target.ErrNotApplied) // nothing was sent
	}
	if strings.HasPrefix(body, "{") || strings.HasPrefix(body, "[") {
		request.Header.Set("Content-Type", "application/json")
	}
	maps.Copy(request.Header, headers)
	request.Host = cmp.Or(headers.Get("Host"), request.Host)
	trace(ctx, true, "%s %s %s", method, path, body)
	response, err := target.DoHTTP(&c.http, request)
	if err != nil {
		return 0, nil, err
	}
	defer response.Body.Close()
	c.location = ""
	if response.StatusCode/100 == 3 {
		c.location = response.Header.Get("Location")
	}
	answer, err = io.ReadAll(io.LimitReader(response.Body, maxAnswer+1))
	if len(answer) > maxAnswer {
		err = fmt.Errorf("it has more than %d bytes", maxAnswer)
	}
	if err != nil {
		return 0, nil, fmt.Errorf("answer of %s %s: %w", method, path, err)
	}
	trace(ctx, false, "%d %s", response.StatusCode, answer)
	return response.StatusCode, answer, nil
}
