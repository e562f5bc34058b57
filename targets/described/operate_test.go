package described

import (
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/harness/capability"
	"github.com/sunder-dev/sunder/harness/node"
	"github.com/sunder-dev/sunder/harness/target"
)

const operated = whole + `delete: {method: DELETE, path: "/{{.Key}}", failed: [503]}
transfer: {method: POST, path: "/transfer?to={{.Node}}", failed: [503]}
snapshot: {method: POST, path: "/snapshot/{{.Node}}"}
add: {method: POST, path: '/add?id={{.Number}}.{{.Incarnation}}&at={{.Addr "peer"}}'}
remove: {method: POST, path: "/remove?id={{json .Number}}.{{.Incarnation}}"}
`

// placedTarget returns the target of a file, in a cluster of three.
func placedTarget(t *testing.T, text string) target.Target {
	d, err := Parse("db.yaml", []byte(text))
	require.NoError(t, err)
	system, err := New(*d)
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, system.(io.Closer).Close()) })
	system.(target.PlacementReceiver).Placed([]node.Placement{d.placeholder("n1", 3)})
	return system
}

func TestRequestsOfAnOperator(t *testing.T) {
	asked := make(chan string, 1)
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		asked <- r.Method + " " + r.URL.String()
		if r.FormValue("to") == "n1" {
			w.WriteHeader(http.StatusNotFound)
		}
	}))
	t.Cleanup(server.Close)
	n1, ctx := fakeNode{addr: strings.TrimPrefix(server.URL, "http://")}, t.Context()
	system := placedTarget(t, operated)
	require.Subset(t, system.Can(), []capability.Name{
		capability.Delete, capability.MoveLeader, capability.SaveSnapshot, capability.ReplaceMember,
	})
	sends := func(want string, err error) {
		t.Helper()
		require.NoError(t, err)
		require.Equal(t, want, <-asked)
	}

	client, err := system.Dial(ctx, n1)
	require.NoError(t, err)
	sends("DELETE /k", client.(*nodeClient).Delete(ctx, "k"))
	require.NoError(t, client.Close())

	operator := system.(target.Operator)
	sends("POST /snapshot/n1", operator.Operate(ctx, n1, capability.SaveSnapshot))
	sends("POST /transfer?to=n3", operator.Operate(ctx, n1, capability.MoveLeader))
	sends("POST /transfer?to=n2", operator.Operate(ctx, n1, capability.MoveLeader))
	require.ErrorIs(t, operator.Operate(ctx, n1, capability.Compact), target.ErrNotApplied)

	mover := system.(target.LeaderMover)
	sends("POST /transfer?to=n2", mover.MoveLeaderTo(ctx, n1, node.Member{Name: "n2"}))
	require.ErrorIs(t, mover.MoveLeaderTo(ctx, n1, node.Member{Name: "n1"}), target.ErrNotApplied)
	<-asked

	changer, successor := system.(target.MembershipChanger), node.Member{Name: "n2", Incarnation: 1}
	sends("POST /remove?id=2.0", changer.RemoveMember(ctx, n1, node.Member{Name: "n2"}))
	sends("POST /add?id=2.1&at=127.0.0.1:7000", changer.AddMember(ctx, n1, successor))
	require.Error(t, changer.PromoteMember(ctx, n1, successor), "only the new member shows that it runs")
	sends("POST /remove?id=2.1", changer.RemoveMember(ctx, n1, successor))
}

// A member that cannot be asked to lead must not fail the check that each can.
func TestOnlyATransferThatNamesItsReceiverLetsEachMemberLead(t *testing.T) {
	for request, names := range map[string]bool{
		`path: /step-down`:                            false,
		`path: /to, body: '{{.Addr "peer"}}'`:         true,
		`path: /to, headers: {X-To: '{{.Number}}'}`:   true,
		`path: '/step-down?after={{.Incarnation}}ms'`: false,
	} {
		_, moves := placedTarget(t, whole+"transfer: {method: POST, "+request+"}").(target.LeaderMover)
		require.Equal(t, names, moves, request)
	}
	counters := placedTarget(t, "program: sh\ndriver: {program: sh, operations: [counter, status, transfer]}")
	require.NotImplements(t, (*target.LeaderMover)(nil), counters, "it cannot write a key")
}

// On the local fleet, the members would pass on an address that bypasses the partitions of some of them.
func TestAddingByAddressNeedsOneAddressForEachNode(t *testing.T) {
	require.Contains(t, placedTarget(t, operated).(target.FleetRequirer).Needs(), capability.NodeAddress)
	byName := strings.Replace(operated, `&at={{.Addr "peer"}}`, "", 1)
	require.Empty(t, placedTarget(t, byName).(target.FleetRequirer).Needs())
	driven := placedTarget(t, whole+"driver: {program: sh, operations: [add, remove]}")
	require.Contains(t, driven.(target.FleetRequirer).Needs(), capability.NodeAddress)
}

func TestAReplacementNeverFoundsACluster(t *testing.T) {
	const template = `"{{.First}} {{.FirstMember.Node}} {{.FirstStart}} {{.Joins}}"`
	d, err := Parse("db.yaml", []byte(strings.Replace(operated, `"-c"`, template, 1)))
	require.NoError(t, err)
	var got []string
	for _, place := range d.starts(d.placeholder("n1", 3)) {
		got = append(got, d.mustSpec(d.member(place)).Command[1])
	}
	require.Equal(t,
		[]string{"true n1 true false", "true n1 false false", "false n2 true true", "false n2 false true"}, got)
}

func TestADriverSendsTheRequestsOfAnOperator(t *testing.T) {
	calls := filepath.Join(t.TempDir(), "calls")
	script := `echo '{"type": "ready"}'; i=0
while read -r call; do i=$((i+1)); echo "$call" >>` + calls + `; echo '{"id": '$i', "type": "ok"}'; done`
	require.NoError(t, os.WriteFile(calls+".sh", []byte(script), 0o600))
	system := placedTarget(t, whole+"driver: {program: sh, arguments: ['"+calls+".sh'], operations: [transfer, add, remove]}")
	n1, n2 := fakeNode{addr: "127.0.0.1:1"}, node.Member{Name: "n2", Incarnation: 1}
	require.NoError(t, system.(target.MembershipChanger).AddMember(t.Context(), n1, n2))
	require.NoError(t, system.(target.LeaderMover).MoveLeaderTo(t.Context(), n1, n2))

	const member = `"member":{"node":"n2","number":2,"incarnation":1,` +
		`"addresses":{"client":"127.0.0.1:7001","peer":"127.0.0.1:7000"}}}`
	got, err := os.ReadFile(calls)
	require.NoError(t, err)
	first, second, _ := strings.Cut(string(got), "\n")
	require.JSONEq(t, `{"id":1,"op":"add-member",`+member, first)
	require.JSONEq(t, `{"id":2,"op":"transfer-leadership",`+member, second)
}

func TestWrongRequests(t *testing.T) {
	const plain = "program: sh\nread: {method: GET, path: /}\nwrite: {method: PUT, path: /}\n"
	for text, want := range map[string]string{
		plain + "delete: {method: GET, path: /}":                                 "sent twice",
		plain + "delete: {method: DELETE, path: /}\npromise: eventual":           "can judge deletes",
		plain + "transfer: {method: POST, path: /}":                              "needs a status",
		plain + "add: {method: POST, path: /}":                                   "both add and remove",
		plain + "driver: {program: sh, operations: [remove]}":                    "both add and remove",
		plain + "snapshot: {method: POST, path: '/{{.Key}}'}":                    "choose from .Addr, .Host",
		operated + "driver: {program: sh, operations: [snapshot]}":               "either an HTTP request or",
		"program: sh\nmaelstrom: lin-kv\nsnapshot: {method: POST, path: /}":      "no such request",
		"program: sh\ndriver: {program: sh}\ndelete: {method: DELETE, path: /}":  "cannot be combined",
		operated + "workdir: '{{if .Joins}}{{.Self.Addr \"missing\"}}{{end}}'\n": "there is no port",
	} {
		_, err := Parse("db.yaml", []byte(text))
		require.ErrorContains(t, err, want, text)
	}
}

func TestAFileSaysWhatItLeavesOut(t *testing.T) {
	few := placedTarget(t, whole)
	require.Equal(t, []string{"deletes (delete), leadership transfers (transfer), snapshots on request (snapshot), " +
		"snapshots sent to followers (log_kept), changes of members (add, remove), a bare majority (majority), " +
		"Raft's messages (raft); the target file lacks the fields in parentheses",
	}, few.(target.UncheckedReporter).Unchecked())
	require.Equal(t, "its file lacks the request transfer", few.(target.Adviser).Advice(capability.MoveLeader))
	require.Contains(t, few.(target.Adviser).Advice(capability.ReplaceMember), "add, and remove")

	all := placedTarget(t, operated+"log_kept: 9\nraft: {protocol: hashicorp/raft, all_vote: true}")
	require.Empty(t, all.(target.UncheckedReporter).Unchecked())
	require.Empty(t, all.(target.Adviser).Advice(capability.MoveLeader))
}
