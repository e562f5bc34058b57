package reports

import (
	"encoding/json"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/harness/history"
)

func TestAPICoverage(t *testing.T) {
	historyOf := func(checker string, calls ...[3]string) *history.History {
		h := &history.History{}
		test, err := json.Marshal(history.Test{Version: 1, Nodes: []string{"n1"}, Checkers: []string{checker}})
		require.NoError(t, err)
		require.NoError(t, h.Append(history.Event{Process: history.Controller, Kind: history.Note, F: history.FTest, Value: test}))
		for _, c := range calls {
			e := history.Event{Kind: history.Invoke, F: "txn", Node: "n1", Value: json.RawMessage(c[0])}
			require.NoError(t, h.Append(e))
			e.Kind, e.Value, e.Err = history.OK, json.RawMessage(c[1]), c[2]
			if e.Err != "" {
				e.Kind = history.Fail
			}
			require.NoError(t, h.Append(e))
		}
		return h
	}
	require.Nil(t, APICoverageOf(historyOf("linear")))
	require.Empty(t, APICoverage(nil).Sentence())

	c := APICoverageOf(historyOf("kv",
		[3]string{`{"txn":{"then":[{"put":{"key":"a"}}],"else":[{"txn":{"then":[{"range":{"key":"a","sort":"mod"}}]}}]}}`, `{"all":[{"succeeded":true,"all":[{}]}]}`},
		[3]string{`{"put":{"key":"a","lease":1}}`, `{}`, history.NoLease},
		[3]string{`{"watch":{"key":"a"}}`, `{"watched":{"batches":[{"revision":2}]}}`},
	))
	reached := map[string][]string{}
	for _, g := range c {
		if g.Reached != nil {
			reached[g.Name] = g.Reached
		}
	}
	require.Equal(t, map[string][]string{
		"range in nested then": {"key", "sort mod"}, "refusal": {"no lease"}, "watch": {"key"},
		"watch messages": {"periodic progress"},
	}, reached, "neither a branch that was not taken nor a refused request counts")
	require.Regexp(t, `^5 of \d+ API features were exercised; missed: range: key, range: end, .*, and \d+ more that the report lists$`, c.Sentence())
}
