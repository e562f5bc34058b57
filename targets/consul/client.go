package consul

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"time"

	"github.com/sunder-dev/sunder/harness"
	"github.com/sunder-dev/sunder/harness/history"
)

// Client talks to one server.
type Client struct {
	base     string
	read     string // query of reads
	http     *http.Client
	sessions *sessionIDs // shared by all clients: any of them may renew a lease
}

// Dial implements [harness.Target]. Nothing is sent yet.
func (t *Target) Dial(_ context.Context, n harness.Node) (harness.Client, error) {
	c := &Client{base: n.Addr(portHTTP), http: newHTTP(), sessions: &t.sessions}
	if t.Consistency != Default {
		c.read = "?" + string(t.Consistency)
	}
	return c, nil
}

// newHTTP returns a client of one connection. Go's transport sends a request again only if not a byte
// of it was written, or if it is a GET.
func newHTTP() *http.Client {
	return &http.Client{Transport: &http.Transport{
		MaxIdleConnsPerHost: 1, DisableCompression: true, ExpectContinueTimeout: time.Second,
		DialContext: (&net.Dialer{Timeout: time.Second}).DialContext,
	}}
}

// Close closes the connection.
func (c *Client) Close() error {
	c.http.CloseIdleConnections()
	return nil
}

// entry is a key as Consul tells of it.
type entry struct {
	Key, Session                               string
	CreateIndex, ModifyIndex, LockIndex, Flags uint64
	Value                                      []byte // of base64
}

func path(key string) string { return "/v1/kv/" + url.PathEscape(key) }

// Read returns the value of a key, or nil if there is none.
func (c *Client) Read(ctx context.Context, key string) (*string, history.Stamp, error) {
	var entries []entry
	_, err := get(ctx, c.http, c.base, path(key)+c.read, &entries)
	at := history.Stamp{} // the index that it tells of is that of the key, and of no use to compare keys
	if err != nil || len(entries) == 0 {
		return nil, at, err
	}
	value := string(entries[0].Value)
	at.Version = entries[0].ModifyIndex
	return &value, at, nil
}

// Await waits until a key is not what it was any more, by a blocking query. It reports false if that ended for no such
// reason.
func (c *Client) Await(
	ctx context.Context, key string, version uint64, patience time.Duration,
) (woken bool, err error) {
	_, at, err := c.AwaitValue(ctx, key, version, patience)
	return at.Version > version, err
}

// AwaitValue makes a blocking query and returns its value. The version is the query's index, even if there is no value.
func (c *Client) AwaitValue(
	ctx context.Context, key string, version uint64, patience time.Duration,
) (*string, history.Stamp, error) {
	var entries []entry
	index, err := get(ctx, c.http, c.base, path(key)+"?"+c.readQuery(version, patience).Encode(), &entries)
	if err != nil || len(entries) == 0 {
		return nil, history.Stamp{Version: index}, err
	}
	value := string(entries[0].Value)
	return &value, history.Stamp{Version: index}, nil
}

// readQuery returns the options of a read. It blocks until its index is above the given one, unless that is 0.
func (c *Client) readQuery(index uint64, patience time.Duration) url.Values {
	query := url.Values{}
	if index > 0 {
		query.Set("index", strconv.FormatUint(index, 10))
		query.Set("wait", patience.String())
	}
	if c.read != "" {
		query.Set(strings.TrimPrefix(c.read, "?"), "")
	}
	return query
}

// Write sets a key.
func (c *Client) Write(ctx context.Context, key, value string) (history.Stamp, error) {
	_, err := c.put(ctx, path(key), value)
	return history.Stamp{}, err
}

// CompareAndSet sets a key if it holds old. Consul compares indices, not values: the key is read, and
// set if nobody has written to it since. No two writes have the same index, so what is set had the
// value that was read.
func (c *Client) CompareAndSet(ctx context.Context, key, old, value string) (history.Stamp, error) {
	now, at, err := c.Read(ctx, key)
	switch {
	case err != nil:
		return at, fmt.Errorf("%w: %w", err, harness.ErrNotApplied) // nothing was asked but to read
	case now == nil || *now != old:
		if c.read != "?"+string(Consistent) {
			// It may have been old when the call was made; only that nothing was set is certain.
			return at, fmt.Errorf("%s holds another value, by a read that may be stale: %w", key, harness.ErrNotApplied)
		}
		// Proof: a linearizable read, within the call, saw another value.
		return at, harness.Refusal{Reason: history.Mismatch, Found: now, Known: true}
	}
	set, err := c.put(ctx, path(key)+"?cas="+strconv.FormatUint(at.Version, 10), value)
	if err == nil && !set {
		// Proof: the server compared the index, and comparing was all that it did. It says nothing of
		// the value: the same one may have been written again.
		return history.Stamp{}, fmt.Errorf("%s was written to in between: %w", key, harness.ErrNotApplied)
	}
	return history.Stamp{}, err
}

// put makes one PUT and returns what it was answered: true or false.
func (c *Client) put(ctx context.Context, path, value string) (bool, error) {
	said, err := c.send(ctx, path, value)
	if err != nil {
		return false, err
	}
	return strconv.ParseBool(strings.TrimSpace(string(said)))
}

// send makes one PUT and returns what it was answered.
func (c *Client) send(ctx context.Context, path, body string) ([]byte, error) {
	return c.request(ctx, http.MethodPut, path, body)
}

func (c *Client) request(ctx context.Context, method, path, body string) ([]byte, error) {
	r, err := http.NewRequestWithContext(ctx, method, "http://"+c.base+path, strings.NewReader(body))
	if err != nil {
		return nil, fmt.Errorf("%w: %w", err, harness.ErrNotApplied) // nothing was sent
	}
	if len(body) > maxValueBytes { // or the server closes the connection on the body, and its answer is lost
		r.Header.Set("Expect", "100-continue")
	}
	said, _, err := do(c.http, r)
	return said, err
}

// get reads JSON. A key that is not there leaves answer as it is.
func get(ctx context.Context, c *http.Client, addr, path string, answer any) (index uint64, err error) {
	r, err := http.NewRequestWithContext(ctx, http.MethodGet, "http://"+addr+path, nil)
	if err != nil {
		return 0, err
	}
	said, index, err := do(c, r)
	if err != nil || said == nil {
		return index, err
	}
	if err := json.Unmarshal(said, answer); err != nil {
		return 0, fmt.Errorf("answer of GET %s: %w", path, err)
	}
	return index, nil
}

// maxAnswer bounds what a server can make us read.
const maxAnswer = 64 << 20

// do makes one request. It returns nil for what is not found.
func do(c *http.Client, r *http.Request) (said []byte, index uint64, err error) {
	response, err := harness.DoHTTP(c, r)
	if err != nil {
		return nil, 0, err
	}
	defer response.Body.Close()
	said, err = io.ReadAll(io.LimitReader(response.Body, maxAnswer))
	if err != nil {
		return nil, 0, err
	}
	if text := response.Header.Get("X-Consul-Index"); text != "" {
		if index, err = strconv.ParseUint(text, 10, 64); err != nil {
			return nil, 0, fmt.Errorf("X-Consul-Index: %w", err)
		}
	}
	switch {
	case response.StatusCode == http.StatusOK:
		return said, index, nil
	case response.StatusCode == http.StatusNotFound && r.Method == http.MethodGet && index > 0:
		return nil, index, nil
	}
	return nil, 0, judge(response.StatusCode, strings.TrimSpace(string(said)))
}
