package jepsen

import (
	"bytes"
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/harness/history"
)

func TestTheFinalMarkSurvivesConversion(t *testing.T) {
	h, err := ReadJSON(strings.NewReader(`
		{"process":0,"type":"invoke","f":"read","final?":false} {"process":0,"type":"ok","f":"read","value":1}
		{"process":0,"type":"invoke","f":"read","final?":true} {"process":0,"type":"ok","f":"read","value":1}
		{"process":0,"type":"invoke","f":"read"} {"process":0,"type":"ok","f":"read","value":1,"final?":true}`), "h")
	require.NoError(t, err)
	var lines, edn bytes.Buffer
	for e := range h.Events() {
		lines.Write(e.Line())
	}
	spaced, _, err := history.Read(strings.NewReader(strings.ReplaceAll(lines.String(), ":", ": ")), "h")
	require.NoError(t, err)
	stored, _, err := history.Read(&lines, "h")
	require.NoError(t, err)
	require.NoError(t, WriteEDN(&edn, stored, nil))
	exported, err := ReadEDN(&edn, "h")
	require.NoError(t, err)

	for _, h := range []*history.History{h, spaced, stored, exported} {
		var marks []bool
		for c := range h.Calls() {
			marks = append(marks, c.Final())
		}
		require.Equal(t, []bool{false, true, true}, marks)
	}
}

func TestATransactionThatReadsASet(t *testing.T) {
	for value, refused := range map[string]bool{
		"[[:append 1 2] [:r 1 #{1 2}]]":         true,
		"[[:r 1 #sorted #{1 2}] [:append 1 3]]": true,
		"[[:append 1 2] [:r 1 #{2}]]":           false,
		"[[:append 1 #{1 2}] [:r 1 [#{1 2}]]]":  false,
		"[[:append #{1 2} 1] [:r #{1 2} [1]]]":  false,
		"[[:w 1 #{1 2}] [:r 1 #{1 2}]]":         false,
	} {
		_, ednErr := ReadEDN(strings.NewReader(fmt.Sprintf("{:type :invoke :f :txn :value %s}\n{:type :ok :f :txn :value %[1]s}", value)), "h")
		_, textErr := ReadText(strings.NewReader(fmt.Sprintf("0 :invoke :txn %s\n0 :ok :txn %[1]s\n", value)), "h")
		for _, err := range []error{ednErr, textErr} {
			if refused {
				require.ErrorContains(t, err, "h:2: a transaction reads a set", value)
			} else {
				require.NoError(t, err, value)
			}
		}
	}
}
