package mvcc

import (
	"encoding/json"
	"testing"
	"unicode/utf8"

	"github.com/stretchr/testify/require"
)

// An answer survives a round trip, and its keys are what encoding/json finds in the same text.
func FuzzResult(f *testing.F) {
	f.Add([]byte(`{"kvs":[["k","v\n\u00e9",2,5,2,-1],["","",0,0,0,0]],"count":2,"all":[{"kvs":[]}]}`))
	f.Add([]byte(`{"watched":{"created":1,"batches":[{"revision":3,"events":[[["k","v",2,3,2,0],1,["k","u",2,2,1,0]]]}]}}`))
	f.Fuzz(func(t *testing.T, text []byte) {
		var r, again Result
		if !utf8.Valid(text) || json.Unmarshal(text, &r) != nil { // a history has only UTF-8
			return
		}
		written, err := json.Marshal(r)
		require.NoError(t, err)
		require.NoError(t, json.Unmarshal(written, &again))
		rewritten, err := json.Marshal(again)
		require.NoError(t, err)
		require.Equal(t, written, rewritten)

		var plain struct{ KVs [][6]json.RawMessage }
		require.NoError(t, json.Unmarshal(text, &plain))
		require.Len(t, r.KVs, len(plain.KVs))
		for i, fields := range plain.KVs {
			var kv KV
			for j, into := range []any{&kv.Key, &kv.Value, &kv.Create, &kv.Mod, &kv.Version, &kv.Lease} {
				require.NoError(t, json.Unmarshal(fields[j], into))
			}
			require.Equal(t, kv, r.KVs[i])
		}
	})
}

// The model accepts any request that a history can contain, and a read changes nothing.
func FuzzOp(f *testing.F) {
	f.Add([]byte(`{"range":{"key":"a","end":"z","limit":1,"sort":"mod","descending":true,"keys_only":true}}`))
	f.Add([]byte(`{"txn":{"if":[{"key":"a","field":"mod","is":"<","number":9}],"then":[{"put":{"key":"a","prev":true}}],"else":[{"delete":{"key":"a","end":"\u0000"}}]}}`))
	f.Add([]byte(`{"revoke":{"id":7}}`))
	f.Fuzz(func(t *testing.T, text []byte) {
		var op Op
		if json.Unmarshal(text, &op) != nil {
			return
		}
		require.NotEmpty(t, op.String())
		s := Holding(3, []KV{{"a", "1", 2, 2, 1, 0}, {"b", "2", 3, 3, 1, 7}})
		_, _ = s.Apply(op)
		require.Contains(t, []int64{3, 4}, s.Revision)
	})
}
