package mvcc

import (
	"encoding/json"
	"testing"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"
)

func someKV(t *rapid.T, name string) KV {
	n := rapid.Int64Range(-3, 1<<40)
	return KV{
		Key: rapid.String().Draw(t, name+" key"), Value: rapid.String().Draw(t, name+" value"), Create: n.Draw(t, "create"),
		Mod: n.Draw(t, "mod"), Version: n.Draw(t, "version"), Lease: n.Draw(t, "lease"),
	}
}

// Keys and events survive a round trip, whatever bytes a target returns.
func TestResultRoundTrip(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		var want Result
		for range rapid.IntRange(0, 3).Draw(t, "keys") {
			want.KVs = append(want.KVs, someKV(t, "a"))
		}
		want.Watched = &Watched{Created: 3, Batches: []Batch{{Revision: 7}}}
		for range rapid.IntRange(0, 3).Draw(t, "events") {
			e := Event{KV: someKV(t, "e"), Deleted: rapid.Bool().Draw(t, "deleted")}
			if rapid.Bool().Draw(t, "before") {
				prev := someKV(t, "prev")
				e.Prev = &prev
			}
			want.Watched.Batches[0].Events = append(want.Watched.Batches[0].Events, e)
		}
		text, err := json.Marshal(want)
		require.NoError(t, err)
		var got Result
		require.NoError(t, json.Unmarshal(text, &got), "%s", text)
		require.Equal(t, want, got)
	})
}

func TestMalformedKeys(t *testing.T) {
	for _, text := range []string{
		`{}`, `7`, `[["k"]]`, `[["k","v",1,2,3]]`, `[["k","v",1,2,3,4,5]]`, `[["k","v",1,2,3,x]]`, `[["k","v",1.5,2,3,4]]`, `[[1,"v",1,2,3,4]]`,
		`[["k", "v",1,2,3,4]]`, `[["k","v",1,2,3,4],]`,
	} {
		var kvs KVs
		require.Error(t, json.Unmarshal([]byte(text), &kvs), text)
		var events Events
		require.Error(t, json.Unmarshal([]byte(text), &events), text)
	}
}

func TestSpans(t *testing.T) {
	require.Equal(t, Span{"ab", "ac"}, Prefix("ab"))
	require.Equal(t, Span{"a\xff", "b"}, Prefix("a\xff"))
	require.Equal(t, Span{"\xff", "\x00"}, Prefix("\xff"))
	require.True(t, Prefix("ab").Has("abc"))
	require.False(t, Prefix("ab").Has("b"))
	require.True(t, Span{"b", "\x00"}.Has("z"))
	require.False(t, Span{Key: "b"}.Has("bc"))
	for want, s := range map[string]Span{
		"key a": {Key: "a"}, "keys a*": Prefix("a"), "keys from a on": {"a", "\x00"}, "keys from a to c": {"a", "c"},
	} {
		require.Equal(t, want, s.String())
	}
}
