package consul

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/node"
	"github.com/sunder-dev/sunder/harness/target"
	"github.com/sunder-dev/sunder/targets/internal/speed"
	"github.com/sunder-dev/sunder/workloads"
)

// nodeClient talks to one server.
type nodeClient struct {
	base     string
	read     string // the query string that selects the consistency of reads
	http     *http.Client
	sessions *sessionIDs // shared by all clients: any of them may renew a lease
	users    *sync.Map   // shared too; see [Target]
	secret   string      // the management token
	speed    speed.Factor
}

var _ interface {
	workloads.Guarded
	workloads.KV
	workloads.Leaser
	workloads.Transactor
	workloads.TreeStore
	workloads.ValueWaiter
	workloads.Waiter
	workloads.LocalWaiter
} = (*nodeClient)(nil)

// Dial implements [target.Target]. Nothing is sent yet.
func (t *Target) Dial(_ context.Context, n node.Node) (target.Client, error) {
	return t.client(n, newHTTP(t.access)), nil
}

func (t *Target) client(n node.Node, via *http.Client) *nodeClient {
	c := &nodeClient{
		base: n.Addr(portHTTP), http: via, sessions: &t.sessions, users: &t.users, secret: t.access.Secret, speed: t.speed,
	}
	if t.Consistency != Default {
		c.read = "?" + string(t.Consistency)
	}
	return c
}

// newHTTP returns a client that keeps one connection. Go's transport resends a request only if it is a GET or none of
// it was written. The client follows no redirect, which would take the token to another host.
func newHTTP(a target.Access) *http.Client {
	return &http.Client{
		Transport: transport{&http.Transport{
			MaxIdleConnsPerHost: 1, DisableCompression: true, ExpectContinueTimeout: time.Second, TLSClientConfig: a.TLS,
			DialContext: (&net.Dialer{Timeout: time.Second}).DialContext, TLSHandshakeTimeout: time.Second,
		}, a},
		CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
	}
}

// Close closes the connection.
func (c *nodeClient) Close() error {
	c.http.CloseIdleConnections()
	return nil
}

// An entry is a key as Consul's API returns it.
type entry struct {
	Key, Session                               string
	CreateIndex, ModifyIndex, LockIndex, Flags uint64
	Value                                      []byte // base64 in JSON
}

func path(key string) string { return "/v1/kv/" + url.PathEscape(key) }

// Read returns the value of a key, or nil if there is none.
func (c *nodeClient) Read(ctx context.Context, key string) (*string, history.Stamp, error) {
	var entries []entry
	_, err := get(ctx, c.http, c.base, path(key)+c.read, &entries)
	at := history.Stamp{} // no revision: the response's index belongs to the key, and does not order different keys
	if err != nil || len(entries) == 0 {
		return nil, at, err
	}
	value := string(entries[0].Value)
	at.Version = entries[0].ModifyIndex
	return &value, at, nil
}

// Await makes a blocking query, and reports whether the key changed after version.
func (c *nodeClient) Await(
	ctx context.Context, key string, version uint64, patience time.Duration,
) (woken bool, err error) {
	_, at, err := c.AwaitValue(ctx, key, version, patience)
	return at.Version > version, err
}

// AwaitValue makes a blocking query and returns its value. The version is the query's index, even if there is no value.
func (c *nodeClient) AwaitValue(
	ctx context.Context, key string, version uint64, patience time.Duration,
) (*string, history.Stamp, error) {
	return c.query(ctx, key, c.readQuery(version, patience))
}

// AwaitLocal is like AwaitValue, but allows a stale answer, which the server gives from its own state. Its error is
// [context.Canceled] only if the query had begun.
func (c *nodeClient) AwaitLocal(
	ctx context.Context, key string, version uint64, patience time.Duration,
) (*string, history.Stamp, error) {
	var self agentSelf
	if _, err := get(ctx, c.http, c.base, "/v1/agent/self", &self); err != nil {
		return nil, history.Stamp{}, errors.New("ask for the server's state: " + err.Error()) // not wrapped; see above
	}
	if self.Stats.Raft.LastContact == "never" { // it would forward the query (rpc.go: canServeReadRequest)
		return nil, history.Stamp{}, errors.New("the server has not heard from a leader yet")
	}

	query := c.readQuery(version, patience)
	query.Del(string(Consistent))
	query.Set(string(Stale), "")
	return c.query(ctx, key, query)
}

// query reads a key, and returns the index of the query as its version.
func (c *nodeClient) query(ctx context.Context, key string, query url.Values) (*string, history.Stamp, error) {
	var entries []entry
	index, err := get(ctx, c.http, c.base, path(key)+"?"+query.Encode(), &entries)
	if err != nil || len(entries) == 0 {
		return nil, history.Stamp{Version: index}, err
	}
	value := string(entries[0].Value)
	return &value, history.Stamp{Version: index}, nil
}

// readQuery returns the parameters of a read. With a nonzero index, the read blocks until its index is higher.
func (c *nodeClient) readQuery(index uint64, patience time.Duration) url.Values {
	query := url.Values{}
	if index > 0 {
		query.Set("index", strconv.FormatUint(index, 10))
		query.Set("wait", c.speed.Fast(patience).String())
	}
	if c.read != "" {
		query.Set(strings.TrimPrefix(c.read, "?"), "")
	}
	return query
}

// Write sets a key.
func (c *nodeClient) Write(ctx context.Context, key, value string) (history.Stamp, error) {
	_, err := c.put(ctx, path(key), value)
	return history.Stamp{}, err
}

// CompareAndSet sets a key if it holds old. Consul compares indexes, not values, so this reads the key and then writes
// it if its index is unchanged. Each write has a unique index, so the value is then unchanged too.
func (c *nodeClient) CompareAndSet(ctx context.Context, key, old, value string) (history.Stamp, error) {
	now, at, err := c.Read(ctx, key)
	switch {
	case err != nil:
		return at, fmt.Errorf("%w: %w", err, target.ErrNotApplied) // only a read was sent
	case now == nil || *now != old:
		if c.read != "?"+string(Consistent) {
			// The read may be stale, so it proves no mismatch, only that nothing was written.
			return at, fmt.Errorf("%s holds another value, according to a read that "+
				"may be stale: %w", key, target.ErrNotApplied)
		}
		// Proof: a linearizable read, within the call, saw another value.
		return at, target.Refusal{Reason: history.Mismatch, Found: now, Known: true}
	}
	set, err := c.put(ctx, path(key)+"?cas="+strconv.FormatUint(at.Version, 10), value)
	if err == nil && !set {
		// Proof: the comparison of indexes failed. This does not imply a mismatch of values, because the same value may
		// have been written again.
		return history.Stamp{}, fmt.Errorf("%s was modified concurrently: %w", key, target.ErrNotApplied)
	}
	return history.Stamp{}, err
}

// put sends a PUT and parses its boolean response.
func (c *nodeClient) put(ctx context.Context, path, value string) (bool, error) {
	output, err := c.send(ctx, path, value)
	if err != nil {
		return false, err
	}
	return strconv.ParseBool(strings.TrimSpace(string(output)))
}

// send sends a PUT and returns the response body.
func (c *nodeClient) send(ctx context.Context, path, body string) ([]byte, error) {
	return c.request(ctx, http.MethodPut, path, body)
}

func (c *nodeClient) request(ctx context.Context, method, path, body string) ([]byte, error) {
	r, err := http.NewRequestWithContext(ctx, method, "http://"+c.base+path, strings.NewReader(body))
	if err != nil {
		return nil, fmt.Errorf("%w: %w", err, target.ErrNotApplied) // nothing was sent
	}
	if len(body) > maxValueBytes { // otherwise the server closes the connection mid-body, and its response is lost
		r.Header.Set("Expect", "100-continue")
	}
	output, _, err := do(c.http, r)
	return output, err
}

// get decodes a JSON response into answer, which it leaves unchanged for a missing key.
func get(ctx context.Context, c *http.Client, addr, path string, answer any) (index uint64, err error) {
	r, err := http.NewRequestWithContext(ctx, http.MethodGet, "http://"+addr+path, nil)
	if err != nil {
		return 0, err
	}
	output, index, err := do(c, r)
	if err != nil || output == nil {
		return index, err
	}
	if err := json.Unmarshal(output, answer); err != nil {
		return 0, fmt.Errorf("answer of GET %s: %w", path, err)
	}
	return index, nil
}

// maxAnswer limits the size of a response.
const maxAnswer = 64 << 20

// do sends one request. It returns a nil body for a missing key.
func do(c *http.Client, r *http.Request) (output []byte, index uint64, err error) {
	response, err := target.DoHTTP(c, r)
	if err != nil {
		return nil, 0, err
	}
	defer response.Body.Close()
	output, err = io.ReadAll(io.LimitReader(response.Body, maxAnswer))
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
		return output, index, nil
	case response.StatusCode == http.StatusNotFound && r.Method == http.MethodGet && index > 0:
		return nil, index, nil
	}
	return nil, 0, classify(response.StatusCode, strings.TrimSpace(string(output)))
}
