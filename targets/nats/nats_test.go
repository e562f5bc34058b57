package nats

import (
	"context"
	"flag"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/node"
	"github.com/sunder-dev/sunder/harness/target"
	"github.com/sunder-dev/sunder/targets/targettest"
)

func TestConformance(t *testing.T) {
	target, err := New(DefaultVersion, "")
	require.NoError(t, err)
	targettest.Test(t, targettest.Config{Target: target})
}

func TestOptionsOfTheTarget(t *testing.T) {
	flags := flag.NewFlagSet("", flag.ContinueOnError)
	newTarget := Entry().New(flags)
	require.NoError(t, flags.Parse([]string{"--sync", "always"}))
	system, err := newTarget(target.Config{Version: DefaultVersion})
	require.NoError(t, err)
	require.Empty(t, system.(*Target).Caveat())
	require.Error(t, system.(*Target).Fits(2))
	require.NoError(t, system.(*Target).Fits(5))
	require.Error(t, system.(*Target).Fits(7))
	_, err = newTarget(target.Config{Version: "v2.10.4"})
	require.ErrorContains(t, err, "nats v2.10.4: use v2.11.0 or later")
	_, err = newTarget(target.Config{Version: DefaultVersion, Flags: map[string]string{"debug": "true"}})
	require.ErrorContains(t, err, "the only setting is --sync")
	require.NoError(t, flags.Parse([]string{"--sync", "often"}))
	_, err = newTarget(target.Config{Version: DefaultVersion})
	require.ErrorContains(t, err, "--sync often: use always, or an interval such as 2m")
}

// The configuration lists the peers, and sets sync_interval only on request.
func TestConfig(t *testing.T) {
	place := node.Placement{Node: "n2", DataDir: "/data/n2"}
	for _, name := range node.Names(3) {
		place.Members = append(place.Members, node.Member{Name: name, Addr: map[string]string{
			portCluster: name + ":1", portClient: name + ":2", portMonitor: name + ":3",
		}})
	}
	spec := (&Target{}).Spec(place)
	require.Equal(t, []string{program, "--config", "/data/n2/nats.conf"}, spec.Command)
	require.Contains(t, spec.Files[configFile], `routes: ["nats://n1:1", "nats://n3:1"]`)
	require.NotContains(t, spec.Files[configFile], "sync_interval")
	for _, sync := range []string{"always", "2m", "500ms"} { // 2m without quotes is 2,000,000 seconds
		require.Contains(t, (&Target{Sync: sync}).Spec(place).Files[configFile], `  sync_interval: "`+sync+"\"\n")
	}
	place.DataDir = `/jörg's "data"\new`
	require.Contains(t, (&Target{}).Spec(place).Files[configFile], `store_dir: "/jörg's \"data\"\\new/jetstream"`)
}

// monitored is a node with only a monitoring port.
type monitored struct {
	node.Node
	addr string
}

func (monitored) Name() string { return "n1" }

func (m monitored) Addr(port string) string {
	if port != portMonitor {
		return "127.0.0.1:0" // which refuses connections
	}
	return m.addr
}

// Every server reports the leader by its node name.
func TestStatus(t *testing.T) {
	answer := ""
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path == "/raftz" && r.URL.Query().Get("acc") == account {
			_, _ = w.Write([]byte(answer))
		}
	}))
	defer server.Close()
	target, err := New(DefaultVersion, "")
	require.NoError(t, err)
	defer target.Close()
	n := monitored{addr: strings.TrimPrefix(server.URL, "http://")}
	const tells = `{"$G":{"S-R3F-x":{"id":"a","state":"FOLLOWER","leader":"b","term":7,"committed":5,"applied":4,
		"peers":{"b":{"name":"n2"},"c":{"name":"n3"}}}}}`
	for _, c := range []struct {
		answer string
		want   history.Status
		ready  string
	}{
		{tells, history.Status{Role: "follower", Term: 7, Leader: "n2", Commit: 5, Applied: 4}, "does not reach"},
		{
			strings.NewReplacer("FOLLOWER", "LEADER", `"leader":"b"`, `"leader":"a"`).Replace(tells),
			history.Status{Role: "leader", Term: 7, Leader: "n1", Commit: 5, Applied: 4}, "does not reach",
		},
		{
			strings.ReplaceAll(tells, `"leader":"b"`, `"leader":""`),
			history.Status{Role: "follower", Term: 7, Commit: 5, Applied: 4}, "its stream has no leader",
		},
		{
			strings.ReplaceAll(tells, `"id":"a"`, `"id":"a","catching_up":true`),
			history.Status{Role: "follower", Term: 7, Leader: "n2", Commit: 5, Applied: 4}, "it has not caught up",
		},
	} {
		answer = c.answer
		s, err := target.Status(t.Context(), n)
		require.NoError(t, err)
		require.Equal(t, c.want, s)
		require.ErrorContains(t, target.Ready(t.Context(), n), c.ready, "a leader in the monitor alone is not enough")
	}
	answer = `{}`
	_, err = target.Status(context.Background(), n)
	require.ErrorIs(t, err, errNoStream)
}
