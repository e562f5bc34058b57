package harness

import (
	"fmt"
	"net/http"
	"net/http/httptrace"
	"sync/atomic"
)

// DoHTTP makes a request as [http.Client.Do] does. If no connection was obtained, nothing was sent, and the error wraps
// [ErrNotApplied]. The client's own error does not always show this: a timeout while connecting looks like any other
// timeout.
func DoHTTP(c *http.Client, r *http.Request) (*http.Response, error) {
	var connected atomic.Bool
	trace := httptrace.ClientTrace{GotConn: func(httptrace.GotConnInfo) { connected.Store(true) }}
	response, err := c.Do(r.WithContext(httptrace.WithClientTrace(r.Context(), &trace)))
	if err != nil && !connected.Load() {
		err = fmt.Errorf("%w: %w", err, ErrNotApplied)
	}
	return response, err
}
