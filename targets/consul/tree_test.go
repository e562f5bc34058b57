package consul

import (
	"go/ast"
	"go/parser"
	"go/token"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/harness/history/kvtree"
	"github.com/sunder-dev/sunder/harness/target"
)

// Every verb of transactions in Consul's API package is generated, or is left out for a reason. The workload's own test
// shows that it generates all of kvtree.TxnVerbs.
func TestEveryVerbOfTheAPI(t *testing.T) {
	const catalog = "the catalog is not part of the key-value store"
	leftOut := map[string]string{
		"NodeOp": catalog, "ServiceOp": catalog, "CheckOp": catalog,
		"CensusOp":  "it does not concern keys or sessions",
		"SessionOp": "/v1/txn ignores it; sessions end through /v1/session/destroy",
	}
	dir, err := exec.Command("go", "list", "-f", "{{.Dir}}", "github.com/hashicorp/consul/api").Output()
	require.NoError(t, err)
	file, err := parser.ParseFile(token.NewFileSet(), filepath.Join(strings.TrimSpace(string(dir)), "txn.go"), nil, 0)
	require.NoError(t, err)
	var verbs []kvtree.Verb
	for node := range ast.Preorder(file) {
		spec, ok := node.(*ast.ValueSpec)
		if !ok || len(spec.Values) != 1 {
			continue
		}
		kind, typed := spec.Type.(*ast.Ident)
		value, literal := spec.Values[0].(*ast.BasicLit)
		switch {
		case !typed || !literal:
		case kind.Name == "KVOp":
			verbs = append(verbs, kvtree.Verb(strings.Trim(value.Value, `"`)))
		default:
			require.Contains(t, leftOut, kind.Name, "verb %s is neither generated nor listed", value.Value)
		}
	}
	require.ElementsMatch(t, verbs, kvtree.TxnVerbs())
}

func TestTree(t *testing.T) {
	type (
		op     = kvtree.Op
		answer = kvtree.Answer
	)
	one := func(o op) kvtree.Request { return kvtree.Request{Ops: []op{o}} }
	txn := kvtree.Request{Txn: true, Ops: []op{{Verb: kvtree.Get, Key: "a"}, {Verb: kvtree.Lock, Key: "a", Session: "s"}}}
	const stored = `{"Key":"t/a","CreateIndex":3,"ModifyIndex":7,"LockIndex":2,"Flags":18446744073709551615,"Session":"s","Value":"NDI="}`
	entries := []kvtree.Entry{{Key: "a", Value: "42", Flags: 1<<64 - 1, Session: "s", Locks: 2, Create: 3, Modify: 7}}
	for _, c := range []struct {
		request        kvtree.Request
		printed, asked string
		want           answer
	}{
		{kvtree.Request{Ops: []op{{Verb: kvtree.GetTree}}, After: 5, Patience: 20}, "200 9 [" + stored + "]", "GET /v1/kv/t%2F?consistent=&index=5&recurse=&wait=20ms", answer{Entries: entries, Index: 9}},
		{one(op{Verb: kvtree.Keys, Separator: "/"}), `200 9 ["t/d/"]`, "GET /v1/kv/t%2F?consistent=&keys=&separator=%2F", answer{Keys: []string{"d/"}, Index: 9}},
		{one(op{Verb: kvtree.Get, Key: "a"}), "404 9 ", "GET /v1/kv/t%2Fa?consistent=", answer{Index: 9}},
		{one(op{Verb: kvtree.DeleteCAS, Key: "a", Index: 4}), "200 0 false", "DELETE /v1/kv/t%2Fa?cas=4", answer{Failed: []int{0}}},
		{one(op{Verb: kvtree.Lock, Key: "a", Session: "s", Flags: 1}), `500 0 invalid session "s"`, "PUT /v1/kv/t%2Fa?acquire=s&flags=1", answer{Failed: []int{0}}},
		{kvtree.Request{Ops: []op{{Verb: kvtree.DeleteTree}}, Flaw: kvtree.ConflictingOptions}, "400 0 Conflicting flags", "DELETE /v1/kv/t%2F?cas=0&recurse=&release=", answer{Rejected: true}},
		{txn, `200 0 {"Results":[{"KV":` + stored + `}]}`, "PUT /v1/txn?consistent", answer{Entries: entries}},
		{txn, `409 0 {"Errors":[{"OpIndex":1,"What":"failed to lock key due to lock delay"}]}`, "PUT /v1/txn?consistent", answer{Failed: []int{1}, Delayed: true}},
	} {
		s, client := client(t, Consistent, c.printed)
		got, err := client.Tree(t.Context(), "t/", c.request)
		require.NoError(t, err)
		require.Equal(t, c.want, got)
		require.Equal(t, []string{c.asked}, s.asked)
	}
}

func TestAnUnconfirmedDestroyIsIndeterminate(t *testing.T) {
	for text, confirmed := range map[string]bool{"200 9 []": true, `200 9 [{"ID":"s"}]`: false, "500 0 No cluster leader": false} {
		_, c := client(t, Consistent, "200 0 true", text)
		_, err := c.Tree(t.Context(), "t/", kvtree.Request{Ops: []kvtree.Op{{Verb: kvtree.DestroySession, Session: "s"}}})
		require.Equal(t, confirmed, err == nil, text)
		require.NotErrorIs(t, err, target.ErrNotApplied)
	}
}
