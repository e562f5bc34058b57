package serial

import (
	"encoding/json"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/harness/history"
)

// Whitespace affects neither whether two transactions can be checked nor the anomaly found.
func FuzzTransactions(f *testing.F) {
	f.Add(`[["append",1,1],["r",2,[]]]`, `[["r",1,[1]],["append",2,"a"]]`)
	f.Add(`[["append",1,10],["append",1,11],["r",1,[10,11]]]`, `[["r",1,[10,1]],["r",1,[10,11,12]],["r",1,[10]]]`)
	f.Add(`[[":w","k",1.0],["r","k",1]]`, `[["r","k",null],["w","k",{"a":[]}],["r",3]]`)
	f.Fuzz(func(t *testing.T, first, second string) {
		check := func(spell func(string) ([]byte, error)) (anomaly Anomaly, judged bool) {
			var h history.History
			for _, text := range []string{first, second} {
				value, err := spell(text)
				if err != nil {
					t.Skip()
				}
				for _, kind := range []history.Kind{history.Invoke, history.OK} {
					require.NoError(t, h.Append(history.Event{Kind: kind, F: "txn", Value: value}))
				}
			}
			txns, err := loadDefault(&h)
			if err != nil {
				return "", false
			}
			found, err := Check(t.Context(), txns)
			require.NoError(t, err)
			if found == nil {
				return "", true
			}
			return found.Anomaly, true
		}
		anomaly, judged := check(func(text string) ([]byte, error) { return json.Marshal(json.RawMessage(text)) })
		spaced, judgedSpaced := check(func(text string) ([]byte, error) {
			return json.MarshalIndent(json.RawMessage(text), "", " ")
		})
		require.Equal(t, judged, judgedSpaced)
		require.Equal(t, anomaly, spaced)
	})
}
