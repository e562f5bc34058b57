package cli

import (
	"fmt"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/cmd/internal/child"
)

func TestSavedInputs(t *testing.T) {
	for _, c := range []struct {
		args string
		code int
		says string
	}{
		{"kv-skip-lost-key.jsonl --checker kv", child.Invalid, "it lacks key kept"},
		{"kv-skip-lost-write.jsonl --checker kv", child.Invalid, "put kept = newer"},
		{"kv-skip-phantom.jsonl", child.Invalid, "kept = nobody wrote this"},
		{"cycles-gives-up.edn", child.Invalid, "8 of its 56 operations"},
		{"cycles-gives-up-si.edn --consistency-model snapshot-isolation", child.Invalid, "8 of its 111 operations"},
		{"key-field-stale.edn", child.Invalid, "key a is not linearizable"},
		{"key-field-stale.json", child.Invalid, "key a is not linearizable"},
		{"key-field-legal.edn", child.Valid, "2 keys"},
		{"by-client-stale.edn", child.Invalid, "sorted by time"},
		{"by-client-legal.edn", child.Valid, "sorted by time"},
		{"ties-same-client.jsonl", child.Invalid, "no order of 3 operations"},
		{"ties-same-client.jsonl --engine porcupine", child.Invalid, "no order of 3 operations"},
		{"bank-wrong-total.edn", child.Invalid, "a total of 95 instead of 100"},
		{"bank-wrong-total.edn --initial 95", child.Invalid, "a total of 100 instead of 95"},
		{"counter.edn", child.Valid, "within the bounds"},
		{"counter.edn --initial 1", child.Invalid, "require 3"},
		{"set-eventual.edn", child.Invalid, "--checker set:eventual"},
		{"set-eventual.edn --checker set:eventual", child.Valid, "1 stale read"},
		{"stale-after-crowd.edn", child.Invalid, "no order of 3 operations explains read -> 5"},
		{"err-null.jsonl", child.Valid, "3 operations"},
	} {
		t.Run(c.args, func(t *testing.T) {
			code, stdout, stderr := typed(t, strings.Fields("check "+filepath.Join("testdata", "inputs", c.args))...)
			require.Equal(t, c.code, code, stdout+stderr)
			require.Contains(t, stdout, c.says)
		})
	}
}

// The last call misses the one before it, and all times are equal. That is a violation only within one client.
func TestEqualTimes(t *testing.T) {
	const treeSet, treeGet = `{"ops":[{"verb":"set","key":"a","value":"%d"}]}`, `{"ops":[{"verb":"get","key":"a"}]}`
	for checker, calls := range map[string][][3]string{
		"linear":       {{"write", "1", "1"}, {"write", "2", "2"}, {"read", "null", "1"}},
		"set":          {{"add", "1", "1"}, {"add", "2", "2"}, {"read", "null", "[1]"}},
		"set:eventual": {{"add", "1", "1"}, {"add", "2", "2"}, {"read", "null", "[1]"}},
		"counter":      {{"add", "1", "1"}, {"add", "2", "2"}, {"read", "null", "1"}},
		"cycles":       {{"txn", `[["w",1,1]]`, `[["w",1,1]]`}, {"txn", `[["w",1,2]]`, `[["w",1,2]]`}, {"txn", `[["r",1,null]]`, `[["r",1,1]]`}},
		"kv":           {{"put", `{"put":{"key":"a","value":"1"}}`, `{},"revision":2`}, {"put", `{"put":{"key":"a","value":"2"}}`, `{},"revision":3`}, {"range", `{"range":{"key":"a"}}`, `{"kvs":[["a","1",2,2,1,0]],"count":1},"revision":2`}},
		"tree":         {{"tree-write", fmt.Sprintf(treeSet, 1), "{}"}, {"tree-write", fmt.Sprintf(treeSet, 2), "{}"}, {"tree-read", treeGet, `{"entries":[{"key":"a","value":"1","create":2,"modify":2}],"index":2}`}},
	} {
		concurrent := child.Valid
		if calls[0][0] == "add" {
			concurrent = child.Unknown // the read did not have to show an add
		}
		for reader, want := range []int{child.Invalid, concurrent} {
			var text strings.Builder
			for i, c := range calls {
				for j, kind := range []string{"invoke", "ok"} {
					fmt.Fprintf(&text, `{"index":null,"at":0,"process":%d,"kind":%q,"f":%q,"node":null,"key":"t/","value":%s}`+"\n\n", []int{0, 0, reader}[i], kind, c[0], c[1+j])
				}
			}
			code, stdout, stderr := typed(t, "check", "--checker", checker, writeFile(t, "h.jsonl", text.String()))
			require.Equal(t, want, code, stdout+stderr)
		}
	}
}

func TestFieldsOfOtherTools(t *testing.T) {
	// call returns a call of a process, with more fields for each of its two events.
	call := func(process int, op, invoke, ok string) string {
		return fmt.Sprintf("{:process %d :type :invoke %s %s}\n{:process %[1]d :type :ok %[2]s %[4]s}\n", process, op, invoke, ok)
	}
	const write1, write2, read1 = ":f :write :value 1", ":f :write :value 2", ":f :read :value 1"
	for _, c := range []struct {
		text string
		code int
		says string
	}{
		{call(0, write1, ":key 1", "") + call(0, write2, "", ":key 2") + call(0, read1, ":key 1", ":key nil"), child.Valid, "2 keys"},
		{call(0, write1, ":key 1", ":key 2"), child.Usage, "but its invocation has 1"},
		{call(0, write1, ":key 1", "") + call(0, read1, "", ""), child.Usage, "has no :key"},
		{call(0, ":value [[:w 1 1]]", ":key 1", "") + call(0, ":value [[:w 1 2]]", ":key 2", ""), child.Usage, "check each :key by itself"},
		{call(0, write1, ":register 1", "") + call(0, read1, ":register 2", ""), child.Usage, `the field "register"`},
		{call(0, write1, ":colour :red", ":index 1") + call(0, read1, "", ""), child.Valid, `ignored fields: "colour"`},
		{call(0, read1, ":time 5", ":time 6") + call(1, write1, ":time 1", ":time 2"), child.Valid, "sorted by time"},
		{call(0, read1, ":time 0.5", ":time 1") + call(1, write1, ":time 0.1", ":time 0.2"), child.Valid, "sorted by time"},
		{call(0, write1, ":time 0", ":time 1000") + call(0, write2, ":time 2000", ":time 3000") + call(1, read1, ":time 2990", ":time 4000"), child.Invalid, "read -> 1"},
		{call(0, write1, ":time 50", ":time 51") + call(0, read1, ":time 1", ":time 2"), child.Usage, "within one process"},
		{call(0, write1, ":time 50", ":time 51") + call(1, read1, ":time 1", ""), child.Usage, "has no :time"},
		{call(0, write1, ":keyId 1", "") + call(0, read1, ":keyId 2", ""), child.Usage, `the field "keyId"`},
		{call(0, write1, ":db/Key 1", "") + call(0, read1, ":db/Key 2", ""), child.Usage, `the field "db/Key"`},
		{call(0, write1, ":id 1", "") + call(0, write2, ":id 2", "") + call(0, read1, ":id 1", ""), child.Usage, `the field "id"`},
		{call(0, write1, ":id 1", "") + call(0, write2, ":id 1", "") + call(1, write1, ":id 2", "") + call(2, read1, ":id 1", ""), child.Usage, `the field "id"`},
		{call(0, write1, ":id 1 :name :a", "") + call(0, read1, ":id 2 :name :a", "") + call(1, read1, ":id 1 :name :b", ""), child.Valid, `"id", "name"`},
		{call(0, ":f :write :value [1 1]", ":table 1", "") + call(0, ":f :read :value [1 1]", ":table 2", ""), child.Usage, `the field "table"`},
		{call(0, ":f :write :value [1 1]", ":k 1", "") + call(0, ":f :write :value [2 1]", ":k 2", "") + call(0, ":f :read :value [1 1]", ":k 1", ""), child.Valid, "2 keys"},
		{call(0, write1, ":timestamp 10", ":timestamp 11") + call(1, read1, ":timestamp 8", ":timestamp 9"), child.Usage, `"timestamp" goes back`},
		{call(0, write1, ":timestamp 8", ":timestamp 9") + call(1, read1, ":timestamp 10", ":timestamp 11"), child.Valid, "ignored fields"},
		{call(0, write1, ":time -5", ":time -4") + call(1, read1, ":time -9", ":time -8"), child.Usage, `"time" goes back`},
		{call(0, write1, ":time 0", ":time 10") + call(0, write2, ":time 11", ":time 30") + call(1, read1, ":time 21", ":time 35"), child.Valid, "sorted by time"},
		{call(0, ":f :read", "", "") + call(0, ":f :add :value -2", "", "") + call(0, ":f :read", "", ":value -2"), child.Valid, "2 reads"},
		{call(0, ":f :add :value [:a 2]", "", "") + call(0, ":f :read", ":value [:a nil]", ":value [:a 2]") + call(0, ":f :read :value [:a nil]", "", ""), child.Invalid, "found 0"},
		{call(0, ":f :read", "", ":value [5 5]") + call(0, ":f :transfer", "", "") + call(0, ":f :read", "", ":value [4N 6M]"), child.Valid, "total is constant"},
		{call(0, ":f :read", "", ":value {:a 5}") + call(0, ":f :transfer", "", "") + call(0, ":f :read", "", ""), child.Invalid, "total of 0 instead of 5"},
		{call(0, ":f :transfer", "", "") + call(0, ":f :read", `:value {"accounts" 2, "balance" 5}`, `:value {"0" 4, "1" 5}`), child.Invalid, "total of 9 instead of 10"},
		{call(0, ":f :enqueue :value 1", "", ""), child.Unknown, "history of a queue"},
		{call(0, ":f :acquire", "", ""), child.Unknown, "history of a lock"},
	} {
		code, stdout, stderr := typed(t, "check", writeFile(t, "history.edn", c.text))
		require.Equal(t, c.code, code, c.text+stdout+stderr)
		require.Contains(t, stdout+stderr, c.says)
	}
}
