package described

import (
	"context"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"go.uber.org/goleak"

	"github.com/sunder-dev/sunder/harness/capability"
	"github.com/sunder-dev/sunder/harness/fleet/local"
	"github.com/sunder-dev/sunder/harness/node"
	"github.com/sunder-dev/sunder/harness/target"
	"github.com/sunder-dev/sunder/targets/raft"
	"github.com/sunder-dev/sunder/targets/targettest"
)

func TestMain(m *testing.M) {
	raft.ServeIfNode()
	if len(os.Args) == 3 && os.Args[1] == "driver" {
		play(os.Args[2])
		return
	}
	if len(os.Args) > 2 && os.Args[1] == "picky" {
		picky(os.Args[2], os.Args[3:])
		return
	}
	goleak.VerifyTestMain(m)
}

// raftAsDescribed returns the built-in Raft as a described target, with this test binary as its program.
func raftAsDescribed(t *testing.T, replace ...string) target.Target {
	text, err := os.ReadFile("testdata/raft.yaml")
	require.NoError(t, err)
	program, err := os.Executable()
	require.NoError(t, err)
	d, err := Parse("raft.yaml", []byte(strings.NewReplacer(append(replace, "PROGRAM", program)...).Replace(string(text))))
	require.NoError(t, err)
	target, err := New(*d)
	require.NoError(t, err)
	return target
}

func TestTarget(t *testing.T) {
	targettest.Test(t, targettest.Config{Target: raftAsDescribed(t), Fleet: func() (node.Fleet, error) {
		return local.New(t.TempDir(), 0), nil
	}})
}

// A target offers only what its description says its members report, so the harness waits for nothing else.
func TestOptionalCapabilities(t *testing.T) {
	place := node.Placement{Node: "n2", DataDir: "/data", Seed: 7}
	for _, name := range node.Names(2) {
		place.Members = append(place.Members, node.Member{Name: name, Addr: map[string]string{"peer": name + ":1", "client": name + ":2"}})
	}
	all := raftAsDescribed(t)
	spec := all.Spec(place)
	require.Contains(t, spec.Command, "--peers=n1=n1:1,n2=n2:1")
	require.Equal(t, []string{"WHO=n2 of 2"}, spec.Env)
	require.Contains(t, all.Can(), capability.Leader)
	require.Equal(t, []string{"leader"}, all.(target.CheckerSelector).Checkers())
	term, ok := all.(target.ClaimParser).Claim([]byte(`{"msg":"became leader","node":"n1","term":12}`))
	require.True(t, ok)
	require.Equal(t, uint64(12), term)
	term, ok = all.(target.ClaimParser).Claim([]byte(`{"msg":"became leader","term":99999999999999999999}`))
	require.True(t, ok, "what cannot be read is not left out")
	require.Zero(t, term, "nor taken for the claim to some term")
	_, ok = all.(target.ClaimParser).Claim([]byte(`{"msg":"became follower","term":9}`))
	require.False(t, ok)

	vague := raftAsDescribed(t, "exact: true", "exact: false", "claim: '", "# '")
	require.Nil(t, vague.(target.CheckerSelector).Checkers())
	require.NotImplements(t, (*target.ClaimParser)(nil), vague)
	require.Implements(t, (*target.StatusReporter)(nil), vague)
	silent := raftAsDescribed(t, "status:\n  path: /status\n  role: role\n  term: term\n  leader: leader\n  exact: true\n", "")
	require.NotImplements(t, (*target.StatusReporter)(nil), silent)
	require.Contains(t, silent.Can(), capability.Leader, "its claims identify the leader")
	require.Implements(t, (*target.ClaimParser)(nil), silent)
	same := raftAsDescribed(t, "environment:", "same_addresses: true\nenvironment:")
	require.Equal(t, []capability.Name{capability.NodeAddress}, same.(target.FleetRequirer).Needs())
	require.Nil(t, all.(target.FleetRequirer).Needs())
}

// A status with only the leader's name is enough to tell that a cluster serves.
func TestMinimalStatus(t *testing.T) {
	target := raftAsDescribed(t, "  role: role\n  term: term\n", "", "  exact: true\n", "")
	targettest.Test(t, targettest.Config{Target: target, Fleet: func() (node.Fleet, error) {
		return local.New(t.TempDir(), 0), nil
	}})
}

// A status is untrusted: node names and roles are accepted only if they are well-formed.
func TestStatusValidation(t *testing.T) {
	var answer string
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { _, _ = io.WriteString(w, answer) }))
	t.Cleanup(server.Close)
	target := raftAsDescribed(t).(target.StatusReporter)
	for text, want := range map[string]string{
		`{"role": "Leader", "term": 3, "leader": "n1"}`:                                            "",
		`{"role": "follower", "term": 3}`:                                                          "",
		`{"role": "follower", "term": 3, "leader": null}`:                                          "",
		`{"role": "follower", "term": 3, "leader": "\u001b[31m` + strings.Repeat("x", 3000) + `"}`: "is not a node name",
		`{"role": "<b>", "term": 3, "leader": "n1"}`:                                               `"<b>" is not a role`,
		`{"role": "leader", "term": "x", "leader": "n1"}`:                                          "term: strconv",
		`{"role": null, "term": 3, "leader": "n1"}`:                                                "role is null",
	} {
		answer = text
		s, err := target.Status(t.Context(), fakeNode{addr: strings.TrimPrefix(server.URL, "http://")})
		if want == "" {
			require.NoError(t, err, text)
			require.Equal(t, uint64(3), s.Term)
			require.Equal(t, strings.Contains(text, "Leader"), s.Role == "leader")
			continue
		}
		require.ErrorContains(t, err, want)
		require.Less(t, len(err.Error()), 200)
		require.NotContains(t, err.Error(), "\x1b")
	}
}

func TestCommonFormsOfAStatus(t *testing.T) {
	var answer string
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		_, _ = io.WriteString(w, answer)
	}))
	t.Cleanup(server.Close)
	for _, tt := range []struct{ fields, answer, role, leader, err string }{
		{"role: r", `{"r": "StateLeader"}`, "leader", "n1", ""},
		{"role: r", `{"r": "StatePreCandidate"}`, "pre-candidate", "", ""},
		{"role: r", `{"r": true}`, "leader", "n1", ""},
		{"role: r", `{"r": false}`, "follower", "", ""},
		{"role: r, leader: l", `{"r": "StateLeader", "l": "12c"}`, "leader", "n1", ""},
		{"role: r, leader: l", `{"r": "StateFollower", "l": 1}`, "follower", "", ""}, // 1 need not be n1
		{"role: r, leader: l", `{"r": true, "l": "10.0.0.9:1"}`, "", "", "is not a node name"},
		{"leader: l", `{"l": 1}`, "", "", "give role too, or use a driver"},
		{"role: r", `{"r": 2}`, "", "", `"2" is not a role; a driver can`},
	} {
		t.Run(tt.answer, func(t *testing.T) {
			answer = tt.answer
			system := targetFrom(t, overHTTP+"status: {path: /, "+tt.fields+"}").(target.StatusReporter)
			s, err := system.Status(t.Context(), fakeNode{addr: server.Listener.Addr().String()})
			if tt.err != "" {
				require.ErrorContains(t, err, tt.err)
				return
			}
			require.NoError(t, err)
			require.Equal(t, tt.role, s.Role)
			require.Equal(t, tt.leader, s.Leader)
		})
	}
}

func TestPathsInAnswers(t *testing.T) {
	answer := `{"a": {"b": "x", "n": 12345678901234567890, "none": null, "list": []}, "r0.1": [{"n": 1, "name": "one"}, {"n": 2.50}]}`
	for path, want := range map[string]string{"a.b": "x", "a.n": "12345678901234567890",
		`$["r0.1"][1].n`: "2.50", `$["r0.1"][?@.n == 1].name`: "one"} {
		got, err := jsonAt([]byte(answer), path)
		require.NoError(t, err)
		require.Equal(t, want, *got)
	}
	got, err := jsonAt([]byte(answer), "a.none")
	require.NoError(t, err)
	require.Nil(t, got)
	for path, want := range map[string]string{
		"a.c": `a.c: no "c": the response has no such field`, "a.b.c": "not a JSON object", "a.list": "neither a string nor a number", "a": "neither",
		"$.a.list[0]": "no such field", "$..n": "it selects 3 values instead of one", "a.list.0": "an array needs a JSONPath",
	} {
		_, err := jsonAt([]byte(answer), path)
		require.ErrorContains(t, err, want)
	}
	_, err = jsonAt([]byte("<html>"), "a")
	require.ErrorContains(t, err, "not JSON")
	_, err = jsonAt([]byte(`{} {}`), "a")
	require.ErrorContains(t, err, "more than one")
}

// fakeNode is a node with a fixed address.
type fakeNode struct {
	node.Node
	addr string
}

func (n fakeNode) Name() string       { return "n1" }
func (n fakeNode) Addr(string) string { return n.addr }

func dial(t *testing.T, d *Description, url string) *nodeClient {
	target, err := New(*d)
	require.NoError(t, err)
	c, err := target.Dial(context.Background(), fakeNode{addr: strings.TrimPrefix(url, "http://")})
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, c.Close()) })
	return c.(*nodeClient)
}
