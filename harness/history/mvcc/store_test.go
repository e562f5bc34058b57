package mvcc

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func filled(t *testing.T) *Store {
	s := &Store{Revision: 1}
	for _, key := range []string{"a", "b", "c"} {
		_, err := s.Apply(Op{Put: &Put{Key: key, Value: "1" + key, Lease: 7}})
		require.NoError(t, err)
	}
	_, err := s.Apply(Op{Put: &Put{Key: "b", Value: "2b"}})
	require.NoError(t, err)
	return s
}

// The expected answers are etcd's. The targets' conformance suite compares the model with a real server.
func TestAnswers(t *testing.T) {
	a, b, c := KV{"a", "1a", 2, 2, 1, 7}, KV{"b", "2b", 3, 5, 2, 0}, KV{"c", "1c", 4, 4, 1, 7}
	all := Span{"a", "\x00"}
	for _, one := range []struct {
		name string
		op   Op
		want Result
		at   int64
	}{
		{"all", Op{Range: &Range{Span: all}}, Result{KVs: KVs{a, b, c}, Count: 3}, 5},
		{"a page", Op{Range: &Range{Span: all, Limit: 2}}, Result{KVs: KVs{a, b}, Count: 3, More: true}, 5},
		{"by change", Op{Range: &Range{Span: all, Sort: ByMod, Descending: true, Limit: 1}}, Result{KVs: KVs{b}, Count: 3, More: true}, 5},
		{"what changed since", Op{Range: &Range{Span: all, MinMod: 4}}, Result{KVs: KVs{b, c}, Count: 3}, 5},
		{"what is old", Op{Range: &Range{Span: all, MaxCreate: 2}}, Result{KVs: KVs{a}, Count: 3}, 5},
		{"how many", Op{Range: &Range{Span: all, CountOnly: true}}, Result{Count: 3}, 5},
		{"nothing there", Op{Delete: &Delete{Key: "x"}}, Result{}, 5},
		{"two at once", Op{Delete: &Delete{Span: Span{"b", "d"}, Prev: true}}, Result{KVs: KVs{b, c}, Count: 2}, 6},
		{
			"a transaction that reads what it wrote",
			Op{Txn: &Txn{
				If: []Compare{{Span: Span{Key: "a"}, Field: ByVersion, Is: "=", Number: 1}, {Span: Span{Key: "x"}, Field: ByCreate, Is: "="}},
				Then: []Op{{Put: &Put{Key: "a", KeepValue: true, Prev: true}}, {Range: &Range{Span: Span{Key: "a"}}}, {Txn: &Txn{
					If:   []Compare{{Span: Span{Key: "a"}, Field: ByVersion, Is: ">", Number: 1}}, // evaluated on the state before the transaction
					Then: []Op{{Delete: &Delete{Span: all}}},
				}}},
			}},
			Result{Succeeded: true, All: []Result{{KVs: KVs{a}}, {KVs: KVs{{"a", "1a", 2, 6, 2, 0}}, Count: 1}, {}}}, 6,
		},
		{"no value to compare", Op{Txn: &Txn{If: []Compare{{Key: "x", Field: ByValue, Is: "!", Value: "y"}}}}, Result{}, 5},
	} {
		t.Run(one.name, func(t *testing.T) {
			s := filled(t)
			got, err := s.Apply(one.op)
			require.NoError(t, err)
			require.Empty(t, got.Differs(one.op, one.want))
			require.Empty(t, one.want.KVs == nil && got.KVs != nil)
			require.Equal(t, one.at, s.Revision)
			require.Equal(t, one.at > 5, one.op.Changes(got))
		})
	}
}

func TestFailedRequestsChangeNothing(t *testing.T) {
	s := filled(t)
	before := s.Clone()
	for _, op := range []Op{
		{Put: &Put{Key: "x", KeepLease: true}},
		{Txn: &Txn{Then: []Op{{Put: &Put{Key: "a", Value: "9"}}, {Put: &Put{Key: "x", KeepValue: true}}}}},
		{Txn: &Txn{If: []Compare{{Key: "a", Field: ByMod, Is: "~"}}}},
		{Compact: 3},
	} {
		_, err := s.Apply(op)
		require.Error(t, err)
		require.Equal(t, before, s)
	}
}

func TestLeases(t *testing.T) {
	s := filled(t)
	require.Equal(t, []string{"a", "c"}, s.Under(7))
	require.False(t, s.End(8))
	require.False(t, s.End(0))
	require.True(t, s.End(7))
	require.Equal(t, int64(6), s.Revision)
	require.Len(t, s.All(), 1)
}

func TestDiffers(t *testing.T) {
	s := filled(t)
	sorted := Op{Range: &Range{Span: Span{"a", "\x00"}, Sort: ByVersion, Limit: 1}}
	want, err := s.Apply(sorted)
	require.NoError(t, err)
	a, b, c := s.All()[0], s.All()[1], s.All()[2]
	for _, kv := range []KV{a, c} { // both have version 1
		require.Empty(t, want.Differs(sorted, Result{KVs: KVs{kv}, Count: 3, More: true}))
	}
	unknown := a
	unknown.Key = "x"
	wrong := a
	wrong.Value = "?"
	for text, kv := range map[string]KV{"instead of a = 1a": b, "which did not exist": unknown, "the store held a = 1a": wrong} {
		require.Contains(t, want.Differs(sorted, Result{KVs: KVs{kv}, Count: 3, More: true}), text)
	}
	plain := Op{Range: &Range{Span: Span{"a", "\x00"}}}
	want, err = s.Apply(plain)
	require.NoError(t, err)
	for text, got := range map[string]Result{
		"it counts 2 keys": {Count: 2}, "there are more": {Count: 3, More: true}, "it lacks c": {Count: 3, KVs: KVs{a, b}},
		"which did not exist": {Count: 3, KVs: KVs{a, b, c, unknown}}, "version 9 and lease 7, instead of": {Count: 3, KVs: KVs{{"a", "1a", 2, 2, 9, 7}, b, c}},
	} {
		require.Contains(t, want.Differs(plain, got), text)
	}
}
