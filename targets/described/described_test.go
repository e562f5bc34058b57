package described

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/harness"
	"github.com/sunder-dev/sunder/harness/capability"
	"github.com/sunder-dev/sunder/harness/target"
	"github.com/sunder-dev/sunder/workloads"
)

// whole is a valid description, of which tests break one line at a time.
const whole = `name: db
program: sh
arguments: ["-c", "{{.Node}} {{.Self.Addr \"client\"}}"]
environment: {WHO: "{{.Number}}"}
files: {db.conf: "data {{.DataDir}}"}
ports: [peer, client]
ready: /ready
read: {method: GET, path: "/{{.Key}}", value: value, absent: [404]}
write: {method: PUT, path: "/{{.Key}}", body: '{{json .Value}}', failed: [503]}
cas: {method: POST, path: "/{{.Key}}", body: '{{.Old}} {{.Value}}', mismatch: [409]}
status: {path: /status, leader: leader}
claim: 'leads (\d+)'
`

func TestDescriptionsAreChecked(t *testing.T) {
	d, err := Parse("x/db.yaml", []byte(whole))
	require.NoError(t, err)
	require.Equal(t, []int{200}, d.Read.OK)
	require.True(t, filepath.IsAbs(d.Program), d.Program)
	for _, c := range []struct{ line, spoiled, want string }{
		{"name: db", "name: d b", "db.yaml:1:7: name: invalid name \"d b\": use letters"},
		{"name: db", "nmae: db", "db.yaml:1:1: unknown field \"nmae\""},
		{"name: db", "name: [", "db.yaml: ["},
		{"program: sh", "program: nothing-like-this", "db.yaml:2:10: program: exec: \"nothing-like-this\""},
		{"program: sh", "program: ./nothing", "db.yaml:2:10: program: stat"},
		{"program: sh", "program: /tmp", "db.yaml:2:10: program: /tmp is not a program"},
		{"program: sh", "", "db.yaml: program: the program of a member is required"},
		{"{{.Node}}", "{{.Name}}", "db.yaml:3:19: arguments[1]: unknown field .Name; choose from .Addrs, .DataDir, .Dir, .First, .FirstMember"},
		{"{{.Node}}", "{{.Incarnation}}", "arguments[1]: unknown field .Incarnation; write .Self.Incarnation"},
		{"{{json .Value}}", "{{base64 .Value}}", `"base64" not defined; a driver can`},
		{"path: /status, ", "method: POST, path: /status, ", `unknown field "method"; a driver can`},
		{"claim: ", "raft: {protocol: etcd-io/raft}\nclaim: ", "with another transport, leave out the field raft"},
		{"{{.Node}}", "{{.Node", "db.yaml:3:19: arguments[1]: "},
		{"{{.Node}}", "{{range .Members}}", "db.yaml:3:19: arguments[1]: it ends within {{range}}, {{if}} or {{with}}"},
		{"{{.Node}}", "{{range .Members}}{{.Name}}{{end}}", "unknown field .Name; choose from .Addr, .Host, .Incarnation, .Index, .Node, .Number"},
		{`.Addr \"client\"`, `.Addr \"http\"`, `there is no port "http"; ports are client, peer`},
		{"{{.Number}}", "{{.Member}}", "db.yaml:4:20: environment.WHO: "},
		{"{{.DataDir}}", "{{.Data}}", "db.yaml:5:8: files: db.conf: unknown field .Data"},
		{"db.conf", "/etc/db.conf", `db.yaml:5:8: files: "/etc/db.conf" must be a path inside the data directory`},
		{"[peer, client]", "[peer, http]", "db.yaml:6:8: ports: a port named client is required"},
		{"[peer, client]", "[client, client]", "db.yaml:6:8: ports: a name is listed twice"},
		{"[peer, client]", "[client, 'a b']", "db.yaml:6:17: ports[1]: "},
		{"ready: /ready", "ready: ready", "db.yaml:7:8: ready: \"ready\" does not begin with a slash"},
		{`GET, path: "/{{.Key}}"`, `GET, path: "{{.Key}}"`, "db.yaml:8:27: read.path: "},
		{"method: GET, ", "", "db.yaml:8:7: read.method: it is missing"},
		{"absent: [404]", "mismatch: [404]", "only a cas compares"},
		{"method: PUT", "method: get", `write.method: "get" is not one word in capital letters`},
		{"method: PUT", "method: 'POST '", `write.method: "POST " is not one word`},
		{"failed: [503]", "ok: []", "write.ok: the list is empty"},
		{`GET, path: "/{{.Key}}"`, `GET, path: "/{key}"`, "read: the request must use {{.Key}}"},
		{`PUT, path: "/{{.Key}}"`, `PUT, path: "/{key}"`, "write: the request must use {{.Key}}"},
		{"{{json .Value}}", "value", "write: the request must use {{.Value}}"},
		{"{{.Old}}", "old", "cas: the request must use {{.Old}}"},
		{"claim: ", "delete: {method: DELETE, path: '/{key}'}\nclaim: ", "delete: the request must use {{.Key}}"},
		{"claim: ", "add: {method: PUT, path: /}\nremove: {method: PUT, path: /}\nclaim: ", "same for all members"},
		{"method: PUT", "method: GET", "db.yaml:9:17: write.method: HTTP allows a GET to be sent twice"},
		{"leader: leader}", "leader: leader, exact: true, role: role}", "status.exact: it needs role and term"},
		{"failed: [503]", "absent: [503]", "only a read can find a key absent"},
		{"failed: [503]", "value: v", "only a read has a value"},
		{"failed: [503]", "failed: [200]", "write: 200 has two meanings"},
		{"failed: [503]", "failed: [5030]", "5030 is not an HTTP status"},
		{"{{json .Value}}", "{{jsn .Value}}", "write.body: "},
		{"path: /status, leader: leader}", "path: /status, leader: leader}\nsingle_leader: maybe", "single_leader"},
		{", mismatch: [409]", "", "cas: mismatch must list the statuses"},
		{"path: /status, ", "", "status: path is required, and leader or role"},
		{`leads (\d+)`, `leads (\d+`, "db.yaml:12:8: claim: error parsing regexp"},
		{`leads (\d+)`, `leads \d+`, "db.yaml:12:8: claim: it needs exactly one group, for the term, and has 0"},
		{"claim: ", "maelstrom: lin-kv\nclaim: ", "db.yaml:12:12: maelstrom: a program for Maelstrom cannot have the HTTP requests"},
		{"claim: ", "driver: {program: sh}\nclaim: ", "db.yaml:12:9: driver: a driver cannot be combined with the fields"},
		{"value: value", `value: "{{.Key}}"`, `db.yaml:8:47: read.value: only a JSONPath can be a template`},
		{"value: value", `value: "$.rows[0"`, "db.yaml:8:47: read.value: jsonpath: unexpected eof"},
		{"leader: leader}", `leader: "$.["}`, "status.leader: jsonpath: "},
		{"failed: [503]", "ok_if: $.n = 1", "write.ok_if: $[?$.n = 1]: jsonpath: "},
		{"failed: [503]", "ok_if: '$.a][0'", `write.ok_if: "$.a][0" is not one expression`},
		{"failed: [503]", "absent_if: $.none", "only a read can find a key absent"},
		{"failed: [503]", "headers: {'A B': c}", "is not a valid HTTP header"},
		{"failed: [503]", "headers: {Idempotency-Key: c}", "allows a request to be sent twice"},
		{"{{.Node}}", `{{flag \"level\"}}`, `the field flags does not declare "level"`},
		{"{{.Node}}", `{{.Role \"store\"}}`, `there is no role "store"; roles are members`},
		{"{{.Node}}", "{{if not .FirstStart}}{{.Again}}{{end}}", "unknown field .Again"},
		{"{{.Node}}", "{{if not .First}}{{.Second}}{{end}}", "unknown field .Second"},
		{"claim: ", "headers: {Key: '{{.Key}}'}\nclaim: ", "db.yaml:12:16: headers.Key: "},
		{"claim: ", "start: slowly\nclaim: ", `db.yaml:12:8: start: "slowly" is neither together nor in-order`},
		{"claim: ", "serves: some\nclaim: ", `db.yaml:12:9: serves: "some" is not one of all, leader and by-key`},
		{"claim: ", "workdir: '{{.Data}}'\nclaim: ", "db.yaml:12:10: workdir: unknown field .Data"},
		{"claim: ", "prepare: [{program: sh, only: last}]\nclaim: ", `prepare[0].only: "last" is neither first nor others`},
		{"claim: ", "prepare: [{arguments: [a]}]\nclaim: ", "prepare[0]: program is required"},
		{"claim: ", "prepare: [{program: ./nothing}]\nclaim: ", "prepare[0].program: stat"},
		{"claim: ", "prepare: [{program: sh, only: others, arguments: ['{{.X}}']}]\nclaim: ", "prepare[0].arguments[0]: unknown field .X"},
		{"claim: ", "serves: by-key\nclaim: ", `serves: each shard has its own leader`},
		{"claim: ", "nodes: -1\nclaim: ", `nodes: a cluster needs at least one node`},
		{"claim: ", "nodes: 100000\nclaim: ", `db.yaml:12:8: nodes: `},
		{"claim: ", "launch_timeout: soon\nclaim: ", `launch_timeout: `},
		{"claim: ", "recover_timeout: -1s\nclaim: ", `recover_timeout: it must not be negative`},
		{"claim: ", "prepare: [{program: sh, when: never}]\nclaim: ", `prepare[0].when: "never" is not one of`},
		{"claim: ", "prepare: [{program: sh, adds_arguments: true}]\nclaim: ", `prepare[0].adds_arguments: it needs when`},
		{"claim: ", "prepare: [{program: sh, when: always}, {program: sh}]\nclaim: ", `prepare[1]: the commands that run once must come first`},
		{"claim: ", "prepare: [{program: sh, when: restart, arguments: ['{{.X}}']}]\nclaim: ", `prepare[0].arguments[0]: unknown field .X`},
		{"claim: ", "dump: {signal: QUIT}\nclaim: ", `dump.signal: unknown signal "QUIT"`},
		{"claim: ", "dump: {signal: SIGQUIT, program: sh}\nclaim: ", `dump: a dump has either`},
		{"claim: ", "dump: {program: sh, arguments: ['{{.PID}}']}\nclaim: ", `.Others, .Pid, `},
		{"claim: ", "setup: [{}]\nclaim: ", "setup[0]: a step has either a request, or a program"},
		{"claim: ", "setup: [{request: {method: GET, path: x}}]\nclaim: ", "setup[0].request.path: "},
		{"claim: ", "setup: [{request: {method: GET, path: '/{{.Key}}'}}]\nclaim: ", "setup[0].request.path: unknown field .Key"},
		{"claim: ", "roles: {My-Store: {program: sh}}\nclaim: ", `roles: invalid name "My-Store"`},
		{"claim: ", "roles: {store: {program: sh, nodes: -1}}\nclaim: ", "roles.store.nodes: a role needs at least one node"},
		{"claim: ", "roles: {store: {nodes: 3}}\nclaim: ", "roles.store: program is required"},
		{"claim: ", "roles: {store: {target: etcd, arguments: [a]}}\nclaim: ", "roles.store.target: a built-in target can be"},
		{"claim: ", "roles: {store: {program: sh, flags: {a: b}}}\nclaim: ", "roles.store.flags: only a built-in target"},
		{"claim: ", "roles: {store: {program: sh, arguments: ['{{.X}}']}}\nclaim: ", "roles.store.arguments[0]: unknown field .X"},
		{"claim: ", "ready_log: '('\nclaim: ", "db.yaml:12:12: ready_log: error parsing regexp"},
	} {
		require.Contains(t, whole, c.line)
		_, err := Parse("x/db.yaml", []byte(strings.Replace(whole, c.line, c.spoiled, 1)))
		require.ErrorContains(t, err, c.want, "%s", c.spoiled)
	}
	const driverProcess = "program: sh\ndriver:\n  program: sh\n  arguments: ['{{.Node}}']\n  operations: [read, write]\n"
	for _, c := range []struct{ line, spoiled, want string }{
		{"  program: sh", "  program: ./nowhere", "db.yaml:3:12: driver.program: stat"},
		{"[read, write]", "[status]", "a driver without calls of clients needs the HTTP requests"},
		{"[read, write]", "[txn, cas]", "must include read, because it has cas"},
		{"[read, write]", "[]", "driver.operations: the list is empty"},
		{"  program: sh\n", "", "driver.program: the program of the driver is required"},
		{"{{.Node}}", "{{.Self}}", "db.yaml:4:15: driver.arguments[0]: "},
		{"{{.Node}}", `{{.Addr "http"}}`, `there is no port "http"`},
		{"write]", "update]", `driver.operations[1]: "update" is not one of read, write, cas, delete, status`},
		{", write]", "]", "db.yaml:5:15: driver.operations: the list must include write"},
		{"write]", "write, status]\nstatus: {path: /, leader: l}", "db.yaml:6:9: status: use either an HTTP status or"},
		{"driver:", "maelstrom: lin-kv\ndriver:", "db.yaml:2:12: maelstrom: a program for Maelstrom needs no driver"},
	} {
		_, err := Parse("x/db.yaml", []byte(driverProcess))
		require.NoError(t, err)
		_, err = Parse("x/db.yaml", []byte(strings.Replace(driverProcess, c.line, c.spoiled, 1)))
		require.ErrorContains(t, err, c.want, "%s", c.spoiled)
	}
	for line, want := range map[string]string{
		"ready: /x": "db.yaml:3:8: ready: a program for Maelstrom is ready once", "status: {path: /s, leader: l}": "db.yaml:3:9: status: a program",
	} {
		_, err = Parse("x/db.yaml", []byte("program: sh\nmaelstrom: lin-kv\n"+line+"\n"))
		require.ErrorContains(t, err, want)
	}
	_, err = Parse("x/db.yaml", []byte("program: sh\nmaelstrom: g-set\n"))
	require.ErrorContains(t, err, `db.yaml:2:12: maelstrom: unknown workload "g-set"; choose from`)
	_, err = Parse("x/db.yaml", nil)
	require.ErrorContains(t, err, "x/db.yaml: program: the program of a member is required")
	_, err = Read("nowhere.yaml")
	require.ErrorIs(t, err, os.ErrNotExist)
}

// A catalogue entry reflects its description, and its name defaults to the file's.
func TestEntries(t *testing.T) {
	path := filepath.Join(t.TempDir(), "other.yml")
	require.NoError(t, os.WriteFile(path, []byte(strings.Replace(whole, "name: db\n", "", 1)), 0o644))
	name, e, err := Builtins(nil).Entry(path)
	require.NoError(t, err)
	require.Equal(t, "other", name)
	require.True(t, e.Installed)
	_, err = New(Description{})
	require.ErrorIs(t, err, errUnchecked)
}

// single_leader enables its check, and needs a status or a driver to learn who leads.
func TestSingleLeader(t *testing.T) {
	const text = "program: sh\nread: {method: GET, path: /}\nwrite: {method: PUT, path: /}\nsingle_leader: true\n"
	_, err := Parse("x/db.yaml", []byte(text))
	require.ErrorContains(t, err, "db.yaml:4:16: single_leader: it needs status, or a driver")
	d, err := Parse("x/db.yaml", []byte(text+"status: {path: /, leader: l}\n"))
	require.NoError(t, err)
	system, err := New(*d)
	require.NoError(t, err)
	require.Equal(t, []string{"leader:single"}, system.(target.CheckerSelector).Checkers())
}

func TestRaft(t *testing.T) {
	const text = "program: sh\nread: {method: GET, path: /}\nwrite: {method: PUT, path: /}\nvolatile: true\n"
	_, err := Parse("x/db.yaml", []byte(text+"raft: {protocol: paxos}\n"))
	require.ErrorContains(t, err, `raft: unknown Raft protocol "paxos"; choose from etcd/rafthttp, hashicorp/raft`)
	_, err = Parse("x/db.yaml", []byte(text+"raft: {protocol: etcd/rafthttp, prefix: r}\n"))
	require.ErrorContains(t, err, "only hashicorp/raft can have a prefix")
	d, err := Parse("x/db.yaml", []byte(text+`raft: {protocol: hashicorp/raft, prefix: "\x01"}`))
	require.NoError(t, err)
	system, err := New(*d)
	require.NoError(t, err)
	require.Equal(t, []string{"wire"}, system.(target.CheckerSelector).Checkers())
	require.Contains(t, system.Can(), capability.RaftMessages)
	require.Equal(t, target.RaftWire{Protocol: target.HashicorpRaft, Prefix: "\x01", NoSync: true},
		system.(target.Tappable).RaftWire())
}

// A template may assume a minimum number of members. The file is valid, and only smaller clusters are rejected.
func TestSizes(t *testing.T) {
	d, err := Parse("x/db.yaml", []byte(strings.Replace(whole, "{{.Node}}", "{{(index .Members 3).Node}}", 1)))
	require.NoError(t, err)
	system, err := New(*d)
	require.NoError(t, err)
	require.NoError(t, system.(target.SizeChecker).Fits(4))
	require.ErrorContains(t, system.(target.SizeChecker).Fits(3), "db cannot have 3 nodes: arguments[1]: ")
	for _, nodes := range []int{3, 4} {
		workload, err := workloads.NewRegister(workloads.DefaultRegister())
		require.NoError(t, err)
		test := harness.Test{Target: system, Workload: workload, Nodes: nodes}
		require.Equal(t, nodes == 3, strings.Contains(test.Validate().Error(), "cannot have 3 nodes"))
	}
}

func TestBuildIsChecked(t *testing.T) {
	for text, want := range map[string]string{
		"build: {}":                          "package is required",
		"build: {package: example.com/mine}": "it must be a directory",
		"build: {package: .}\nprogram: sh":   "it replaces program",
	} {
		_, err := Parse("store.yaml", []byte(text))
		require.ErrorContains(t, err, want)
	}
}
