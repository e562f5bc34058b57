package coordination

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/checkers/checking"
	"github.com/sunder-dev/sunder/checkers/internal/checktest"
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
		extend := func(f string, at int) checktest.Call {
			return checktest.Call{F: f, Key: "k", Node: "n1", Input: "7", Output: `{"lease":7,"ttl_ms":2000}`, Start: at, End: at + 10, Kind: history.OK}
		}
		calls := []checktest.Call{extend("grant", 0)}
		for _, at := range c.renewals {
			calls = append(calls, extend("keepalive", at))
		}
		h := &history.History{}
		checktest.AddNote(t, h, 0, history.Controller, history.FTest, "", history.Test{Target: c.target, Nodes: []string{"n1"}})
		for process, c := range append(calls, checktest.AtNode("n1", checktest.Read("k", "null", 4500, 4510))) {
			for _, e := range checktest.CallEvents(process, c) {
				require.NoError(t, h.Append(e))
			}
		}
		r := checktest.Check(t, "lease", h)
		require.Equal(t, checking.Invalid, r.Verdict, r.Why)
		require.Equal(t, c.want, r.Findings[0].Variant, c.name)
	}
}
