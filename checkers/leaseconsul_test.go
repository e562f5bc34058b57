package checkers

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/harness/history"
)

// The variants of Consul's known bugs must not cover a session that ends although it was renewed in time.
func TestEarlyExpiryInConsul(t *testing.T) {
	for _, c := range []struct {
		name, target string
		renewals     []int
		want         string
	}{
		{"renewed as the timer fires", "consul@v1.21.0", []int{3995}, "early-expiry-after-late-renewal"},
		{"renewed in time", "consul@v1.21.0", []int{3000}, "early-expiry"},
		{"renewed in time, and again as the first timer would fire", "consul@v1.21.0", []int{1500, 3995}, "early-expiry"},
		{"another target", "etcd@v3.7.5", []int{3995}, "early-expiry"},
	} {
		extend := func(f string, at int) call {
			return call{f: f, key: "k", node: "n1", ask: "7", tell: `{"lease":7,"ttl_ms":2000}`, start: at, end: at + 10, kind: history.OK}
		}
		calls := []call{extend("grant", 0)}
		for _, at := range c.renewals {
			calls = append(calls, extend("keepalive", at))
		}
		h := &history.History{}
		note(t, h, 0, history.Controller, history.FTest, "", history.Test{Target: c.target, Nodes: []string{"n1"}})
		for process, c := range append(calls, on("n1", read("k", "null", 4500, 4510))) {
			for _, e := range callEvents(process, c) {
				require.NoError(t, h.Append(e))
			}
		}
		r := check(t, "lease", h)
		require.Equal(t, Invalid, r.Verdict, r.Why)
		require.Equal(t, c.want, r.Findings[0].Variant, c.name)
	}
}
