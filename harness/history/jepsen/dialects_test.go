package jepsen

import (
	"io"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/harness/history"
)

type reader = func(io.Reader, string) (*history.History, error)

func TestDialects(t *testing.T) {
	for name, c := range map[string]struct {
		read reader
		text string
		want []string
	}{
		"JSON with other fields": {
			ReadJSON, `[{"process":0,"type":"invoke","f":"write","value":1,"node":{"a":[]}},{"process":0,"type":"info","f":"write","error":null}]`,
			[]string{"0 invoke write  1", "0 info write"},
		},
		"JSON lines without f": {
			ReadJSON, `{"process":0,"type":"invoke","value":[["r",1]]}` + "\n\n" + `{"process":"nemesis","type":"info"} {"process":0,"type":"fail"}`,
			[]string{`0 invoke txn  [["r",1]]`, "0 fail txn"},
		},
		"no process": {
			ReadEDN, `{:type :invoke :value []} {:type :info} {:type :invoke :value [[:w 1 2]]} {:type :ok :value [[:w 1 2]]}`,
			[]string{"0 invoke txn  []", "0 info txn", `1 invoke txn  [[":w",1,2]]`, `1 ok txn  [[":w",1,2]]`},
		},
		"a transaction called read": {
			ReadEDN, `{:process 0 :type :invoke :f :read :value [[:r 1] [:r 2]]} {:process 0 :type :ok :f :read :value [[:r 1 3] [:r 2 nil]]}`,
			[]string{`0 invoke txn  [[":r",1],[":r",2]]`, `0 ok txn  [[":r",1,3],[":r",2,null]]`},
		},
		"a completion does not replace a transaction": {
			ReadEDN, `{:process 0 :type :invoke :f :txn :value [[:w 1 2]]} {:process 0 :type :ok :f :txn :value []}`,
			[]string{`0 invoke txn  [[":w",1,2]]`, "0 ok txn  []"},
		},
		"nil is the empty set": {
			ReadEDN, `{:process 0 :type :invoke :f :read :value [7 nil]} {:process 0 :type :ok :f :read :value [7 nil]} {:process 0 :type :invoke :f :add :value [7 1]}`,
			[]string{"0 invoke read 7", "0 ok read 7 []", "0 invoke add 7 1"},
		},
		"keys that are no keywords": {
			ReadEDN, `{"a" 1, ":f" 2, [3] 4, :process 0 :type :invoke :f :read}`, []string{"0 invoke read"},
		},
		"an error of several lines": {
			ReadText, "0\t:invoke\t:read\tnil\n0\t:fail\t:read\tnil\tno\n  at x.clj\n\n503 left\n1\t:invoke\t:read\tnil\n",
			[]string{"0 invoke read", "0 fail read   null\tno", "1 invoke read"},
		},
	} {
		h, err := c.read(strings.NewReader(c.text), "h")
		require.NoError(t, err, name)
		require.Equal(t, c.want, eventsOf(h), name)
	}
}

func TestAmbiguousHistoriesAreRefused(t *testing.T) {
	for want, c := range map[string]struct {
		read reader
		text string
	}{
		"h:2: an operation has no :process and overlaps another": {ReadEDN, "{:type :invoke :f :read}\n{:type :invoke :f :read}"},
		"h:1: an operation has no :f":                            {ReadEDN, `{:process 0 :type :invoke :value 3}`},
		`process "b" completes (ok) without an open call`:        {ReadEDN, `{:process "b" :type :ok :f :write :value 3}`},
		"process :b completes (ok) without an open call":         {ReadEDN, `{:process :b :type :ok :f :write :value 3}`},
		"h:3: a process must be followed by":                     {ReadText, "0 :invoke :read nil\n0 :info :read nil\n1 :invok :read nil\n"},
		"unexpected text after the operations":                   {ReadJSON, `{"process":0,"type":"invoke","f":"read"}]`},
	} {
		_, err := c.read(strings.NewReader(c.text), "h")
		require.ErrorContains(t, err, want)
	}
}
