package described

import (
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/harness/capability"
	"github.com/sunder-dev/sunder/harness/node"
	"github.com/sunder-dev/sunder/harness/target"
	"github.com/sunder-dev/sunder/workloads"
)

// targetFrom returns the target of a file.
func targetFrom(t *testing.T, text string) target.Target {
	t.Helper()
	d, err := Parse("db.yaml", []byte(text))
	require.NoError(t, err)
	system, err := New(*d)
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, system.(io.Closer).Close()) })
	system.(target.PlacementReceiver).Placed([]node.Placement{{Node: "n1", Members: []node.Member{
		{Name: "n2", Addr: map[string]string{portClient: "127.0.0.1:2"}},
	}}})
	return system
}

const overHTTP = `program: sh
read: {method: GET, path: "/{{.Client}}-{{.Sequence}}?key={{.Key}}"}
write: {method: PUT, path: "/{{.Key}}", body: "{{.Value}}", failed: [307]}
`

func clientFor(t *testing.T, system target.Target, server *httptest.Server) workloads.KV {
	c, err := system.Dial(t.Context(), fakeNode{addr: server.Listener.Addr().String()})
	require.NoError(t, err)
	t.Cleanup(func() { _ = c.Close() })
	return c.(*nodeClient)
}

func TestTheDefaultWorkloadTestsThePromise(t *testing.T) {
	for _, c := range []struct{ operations, promise, want string }{
		{"read, write, txn", "linearizable", ""},
		{"read, write, txn", "serializable", "append"},
		{"txn", "linearizable", "append"},
		{"txn, set", "eventual", "set"},
		{"bank", "snapshot-isolation", "bank"},
		{"counter", "eventual", "counter"},
	} {
		text := fmt.Sprintf("program: sh\ndriver: {program: sh, operations: [%s]}\npromise: %s", c.operations, c.promise)
		require.Equal(t, c.want, strings.Join(targetFrom(t, text).(*Target).description.workloads(), ","), c)
	}
}

func TestALeaderThatServesAloneCanBeSelected(t *testing.T) {
	require.NotContains(t, targetFrom(t, overHTTP).Can(), capability.Leader)
	require.Contains(t, targetFrom(t, overHTTP+"serves: leader").Can(), capability.Leader)
}

func TestADriverForTheStatusOnly(t *testing.T) {
	system := targetFrom(t, overHTTP+answering("status", `"type":"ok","leader":"127.0.0.1:2"`))
	s, err := system.(target.StatusReporter).Status(t.Context(), fakeNode{})
	require.NoError(t, err)
	require.Equal(t, "n2", s.Leader)
	c, err := system.Dial(t.Context(), fakeNode{})
	require.NoError(t, err)
	require.IsType(t, &nodeClient{}, c)
	require.Equal(t, []capability.Name{capability.KV, capability.Leader}, system.Can())
	require.Zero(t, system.(target.ClientLimiter).MostClients())
}

func TestRequestsAreNumbered(t *testing.T) {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) { fmt.Fprint(w, r.URL.Path) }))
	defer server.Close()
	system, sequences := targetFrom(t, overHTTP), map[string]string{}
	a, b := clientFor(t, system, server), clientFor(t, system, server)
	for _, c := range []workloads.KV{a, b, a, b} {
		path, _, err := c.Read(t.Context(), "k")
		require.NoError(t, err)
		client, sequence, _ := strings.Cut(*path, "-")
		sequences[client] += sequence
	}
	require.Len(t, sequences, 2)
	for _, sequence := range sequences {
		require.Equal(t, "12", sequence)
	}
}

func TestRedirectsOverHTTP(t *testing.T) {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		location, _ := io.ReadAll(r.Body)
		http.Redirect(w, r, string(location), map[string]int{"/listed": 307, "/unlisted": 308}[r.URL.Path])
	}))
	defer server.Close()
	client := clientFor(t, targetFrom(t, overHTTP+"serves: by-key"), server)
	for _, c := range []struct{ status, location, to string }{
		{"listed", "http://127.0.0.1:2/k", "n2"},
		{"unlisted", "http://127.0.0.1:2/k", "n2"},
		{"listed", server.URL, ""}, // not a member
	} {
		_, err := client.Write(t.Context(), c.status, c.location)
		redirect, _ := errors.AsType[target.Redirect](err)
		require.Equal(t, c.to, redirect.To)
		require.Equal(t, c.status == "listed", errors.Is(err, target.ErrNotApplied))
	}
}
