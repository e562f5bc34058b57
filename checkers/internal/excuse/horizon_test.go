package excuse

import (
	"encoding/json"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/harness/history"
)

func TestHorizon(t *testing.T) {
	h := &history.History{}
	for _, c := range []struct {
		node, f string
		at      time.Duration
	}{
		{"n2", "read", 6 * s}, {"n1", "grant", 7 * s}, {"n1", "read", 8 * s}, {"n1", "keepalive", 9 * s},
		{"n2", "grant", 12 * s}, {"n2", "read", 16 * s},
	} {
		e := history.Event{At: c.at, Kind: history.Invoke, F: c.f, Node: c.node, Value: json.RawMessage("1")}
		require.NoError(t, h.Append(e))
		e.At += s / 10
		e.Kind = history.OK
		require.NoError(t, h.Append(e))
	}

	for name, tt := range map[string]struct {
		events   []event
		at, want time.Duration
	}{
		"no known leader":                 {nil, 11 * s, 0},
		"the new leader is further back":  {[]event{deposed}, 11 * s, 6 * s},
		"an answer that has not come yet": {[]event{deposed}, 12*s + s/10, 6 * s},
		"the old leader is further back":  {[]event{deposed}, 13 * s, 8 * s},
		"the old leader has stepped down": {[]event{deposed}, 17 * s, 16 * s},
		"the old leader is still down":    {[]event{deposed, faultAt(9*s, 20*s, killed)}, 10 * s, 6 * s},
		"the old leader has restarted":    {[]event{deposed, faultAt(9*s, 10*s, killed)}, 10 * s, 0},
		"Consul's new leader is unproved": {[]event{deposed, consul}, 11 * s, 0},
		"Consul's old leader":             {[]event{deposed, consul}, 13 * s, 7 * s},
		"Consul's new leader alone":       {[]event{deposed, consul}, 17 * s, 12 * s},
	} {
		l := run(tt.events...)
		l.calls = h.Calls()
		require.Equal(t, tt.want, l.Horizon(false, tt.at, tt.at), name)
	}

	// A keep-alive needs the process that has won.
	for node, want := range map[string]time.Duration{"n1": 6 * s, "n2": 0} {
		l := run(deposed, faultAt(9*s, 10*s, history.Impact{Killed: []string{node}}))
		l.calls = h.Calls()
		require.Equal(t, want, l.Horizon(true, 10*s, 10*s), "%s has restarted", node)
	}
}
