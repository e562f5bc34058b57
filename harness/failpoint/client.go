// Package failpoint stops servers at failpoints: places in their code where a process that pauses or ends is most
// likely to leave a state that others do not expect. The servers are built with failpoints; see package programs.
// Their processes make them available over HTTP, as etcd-io/gofail does.
package failpoint

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"time"
)

// Env is the environment variable that says where a process serves its failpoints.
const Env = "GOFAIL_HTTP"

// Client asks one process.
type Client struct{ http *http.Client }

// New returns a client that reaches its process by dial, whatever its address.
func New(dial func(ctx context.Context) (net.Conn, error)) *Client {
	return &Client{&http.Client{Transport: &http.Transport{
		DialContext:       func(ctx context.Context, _, _ string) (net.Conn, error) { return dial(ctx) },
		DisableKeepAlives: true, // the process may end at any time, and the next one is another
	}}}
}

// most is how much an answer may weigh.
const most = 1 << 20

func (c *Client) do(ctx context.Context, method, path, body string) (string, error) {
	req, err := http.NewRequestWithContext(ctx, method, "http://failpoints/"+path, strings.NewReader(body))
	if err != nil {
		return "", err
	}
	resp, err := c.http.Do(req)
	if err != nil {
		return "", err
	}
	defer resp.Body.Close()
	text, err := io.ReadAll(io.LimitReader(resp.Body, most))
	if err == nil && resp.StatusCode >= http.StatusMultipleChoices {
		err = errors.New(strings.TrimSpace(string(text)))
	}
	return string(text), err
}

// Names returns the names of all failpoints that the process has, sorted.
func (c *Client) Names(ctx context.Context) (names []string, err error) {
	text, err := c.do(ctx, http.MethodGet, "", "")
	if err != nil {
		return nil, fmt.Errorf("which failpoints there are: %w", err)
	}
	for line := range strings.Lines(text) {
		if name, _, ok := strings.Cut(line, "="); ok {
			names = append(names, name)
		}
	}
	slices.Sort(names)
	return names, nil
}

// patience is how long the client waits before it sets more failpoints, each time twice as many as before.
const patience = 20 * time.Millisecond

// look is how often the process is asked whether it has come to one.
const look = time.Millisecond

// ErrNotReached says that the process did not come to a failpoint.
var ErrNotReached = errors.New("the process did not come there")

// Stop lets the first part of the process that comes to one of some failpoints stand still there for so long, and
// returns once it does, and where. Those that are named first are preferred. When ctx ends before that, none is left
// set, and the error is [ErrNotReached].
func (c *Client) Stop(ctx context.Context, names []string, still time.Duration) (reached string, err error) {
	var set []string
	defer func() { err = errors.Join(err, c.clear(context.WithoutCancel(ctx), set)) }()
	for more := 1; ; more *= 2 {
		if next := names[len(set):min(len(names), len(set)+more)]; len(next) > 0 {
			terms := make([]string, len(next))
			for i, name := range next {
				terms[i] = fmt.Sprintf("%s=1*sleep(%d)", name, still.Milliseconds())
			}
			set = append(set, next...)
			if _, err := c.do(ctx, http.MethodPut, "failpoints", strings.Join(terms, ";")); err != nil {
				return "", notReached(ctx, fmt.Errorf("set %d failpoints: %w", len(next), err))
			}
		}
		for since := time.Now(); time.Since(since) < patience; {
			for _, name := range set {
				count, err := c.do(ctx, http.MethodGet, name+"/count", "")
				if err != nil {
					return "", notReached(ctx, fmt.Errorf("failpoint %s: %w", name, err))
				}
				if n, err := strconv.Atoi(count); err == nil && n > 0 {
					return name, nil
				}
			}
			select {
			case <-ctx.Done():
				return "", ErrNotReached
			case <-time.After(look):
			}
		}
	}
}

// notReached is an error that came of ctx being over.
func notReached(ctx context.Context, err error) error {
	if ctx.Err() != nil {
		return ErrNotReached
	}
	return err
}

// clearTimeout is how long it may take to take back what was set: a process that does not answer has other troubles.
const clearTimeout = time.Second

// clear removes the settings of failpoints. A thread that is stopped at one continues when its time is over.
func (c *Client) clear(ctx context.Context, names []string) error {
	ctx, cancel := context.WithTimeout(ctx, clearTimeout)
	defer cancel()
	for _, name := range names {
		if _, err := c.do(ctx, http.MethodDelete, name, ""); err != nil {
			return fmt.Errorf("take back failpoint %s: %w", name, err)
		}
	}
	return nil
}
