package mvcc

import (
	"slices"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestFlaws(t *testing.T) {
	put := func(key string) Op { return Op{Put: &Put{Key: key}} }
	del := func(key, end string) Op { return Op{Delete: &Delete{Span: Span{key, end}}} }
	then := func(ops ...Op) Op { return Op{Txn: &Txn{Then: ops}} }
	reads := func(n int) Op { return then(slices.Repeat([]Op{{Range: &Range{Key: "a"}}}, n)...) }
	for name, c := range map[string]struct {
		op   Op
		want []string
	}{
		"no key":                   {put(""), []string{EmptyKey}},
		"no key to compare":        {Op{Txn: &Txn{If: []Compare{{}}}}, []string{EmptyKey}},
		"no key in else":           {Op{Txn: &Txn{Else: []Op{then(del("", "b"))}}}, []string{EmptyKey}},
		"set and kept":             {Op{Put: &Put{Key: "a", Value: "1", Lease: 1, KeepValue: true, KeepLease: true}}, []string{LeaseProvided, ValueProvided}},
		"two puts":                 {then(put("a"), then(put("a"))), []string{DuplicateKey}},
		"a put in an open delete":  {then(del("a", "\x00"), put("b")), []string{DuplicateKey}},
		"a put at a delete's end":  {then(del("a", "b"), put("b")), nil},
		"two deletes":              {then(del("a", ""), del("a", "c")), nil},
		"exclusive branches":       {then(Op{Txn: &Txn{Then: []Op{put("a")}, Else: []Op{del("a", "")}}}), nil},
		"nested siblings":          {then(then(put("a")), then(del("a", ""))), []string{DuplicateKey}},
		"the most operations":      {reads(MaxOps), nil},
		"one more":                 {reads(MaxOps + 1), []string{TooManyOps}},
		"the most, nested":         {then(reads(MaxOps)), []string{TooManyOps}},
		"a large value":            {Op{Put: &Put{Key: "a", Value: Large("1", 1<<20)}}, nil},
		"too large a value":        {Op{Put: &Put{Key: "a", Value: Large("1", MaxBytes)}}, []string{TooLarge}},
		"the longest TTL":          {Op{Grant: &Lease{TTL: MaxTTL}}, nil},
		"a longer one":             {Op{Grant: &Lease{TTL: MaxTTL + 1}}, []string{TTLTooLarge}},
		"a watch of nothing":       {Op{Watch: &Watch{Span: Span{"a", "a"}}}, []string{EmptyRange}},
		"a watch of the empty key": {Op{Watch: &Watch{Span: Span{"", "\x00"}}}, nil},
	} {
		require.Equal(t, c.want, c.op.Flaws(), name)
	}
}

func TestPadding(t *testing.T) {
	large := Large("7", 100)
	stored := Expand(large)
	require.Len(t, stored, Size(large))
	require.Len(t, stored, len(large)+100)
	require.Equal(t, large, Shorten(stored))
	require.NotEqual(t, large, Shorten(stored[:len(stored)-1]), "a byte is missing")
	require.NotEqual(t, large, Shorten([]byte(large)), "all are missing")
	stored[len(stored)-1] = 1
	require.NotEqual(t, large, Shorten(stored), "a byte has changed")
	for _, plain := range []string{"", "7", "7\x00", Large("7", -1), Large("7", maxPadding+1)} {
		require.Equal(t, plain, Shorten(Expand(plain)))
	}
}
