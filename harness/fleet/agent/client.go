package agent

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/netip"
	"strings"
	"sync/atomic"

	"github.com/sunder-dev/sunder/harness/capability"
	"github.com/sunder-dev/sunder/harness/node"
)

// Client talks to one agent.
type Client struct {
	base, token string
	http        http.Client
	requests    atomic.Uint64
}

// NewClient returns a client of the agent at addr, a host and port. It connects on first use, and keeps the connection.
func NewClient(addr, token string) *Client {
	return &Client{
		base:  "http://" + addr,
		token: token,
		http:  http.Client{Transport: &http.Transport{MaxIdleConnsPerHost: 2}},
	}
}

// Close closes the connections.
func (c *Client) Close() { c.http.CloseIdleConnections() }

// Set sets the impairments of all links to the agent's node, and returns when they are in effect. Calls must not
// overlap, or the agent may refuse one.
func (c *Client) Set(ctx context.Context, links map[netip.Addr]node.Impairment) (Shaped, error) {
	var s Shaped
	err := c.do(ctx, http.MethodPut, "/links", linksRequest{c.requests.Add(1), links}, &s)
	return s, err
}

// Traffic returns the counters of each link to the agent's node.
func (c *Client) Traffic(ctx context.Context) (map[netip.Addr]node.Traffic, error) {
	var t map[netip.Addr]node.Traffic
	err := c.do(ctx, http.MethodGet, "/links", nil, &t)
	return t, err
}

// Probe makes the agent send a numbered probe to each given peer. It returns the times of sending, on the same clock as
// [Client.Arrived].
func (c *Client) Probe(ctx context.Context, numbers map[netip.Addr]uint64) (sent map[netip.Addr]int64, err error) {
	err = c.do(ctx, http.MethodPost, "/probe", numbers, &sent)
	return sent, err
}

// Arrived returns the arrival times of those probes that have reached the agent, in nanoseconds of the machine's
// monotonic clock.
func (c *Client) Arrived(ctx context.Context, numbers []uint64) (at map[uint64]int64, err error) {
	err = c.do(ctx, http.MethodPost, "/arrived", numbers, &at)
	return at, err
}

// Lacks returns the link capabilities that the agent's kernel does not support.
func (c *Client) Lacks(ctx context.Context) (lacks []capability.Name, err error) {
	err = c.do(ctx, http.MethodGet, "/lacks", nil, &lacks)
	return lacks, err
}

func (c *Client) do(ctx context.Context, method, path string, body, answer any) error {
	content, err := json.Marshal(body)
	if err != nil {
		return err
	}
	r, err := http.NewRequestWithContext(ctx, method, c.base+path, bytes.NewReader(content))
	if err != nil {
		return err
	}
	r.Header.Set("Authorization", "Bearer "+c.token)
	response, err := c.http.Do(r)
	if err != nil {
		return fmt.Errorf("agent: %w", err)
	}
	defer response.Body.Close()
	said, err := io.ReadAll(io.LimitReader(response.Body, maxBody))
	if err != nil {
		return fmt.Errorf("agent: %w", err)
	}
	if response.StatusCode != http.StatusOK {
		return fmt.Errorf("agent: %s %s: %s: %s", method, path, response.Status, strings.TrimSpace(string(said)))
	}
	if err := json.Unmarshal(said, answer); err != nil {
		return fmt.Errorf("agent: %s %s: %w", method, path, err)
	}
	return nil
}
