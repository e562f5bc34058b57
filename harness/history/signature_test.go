package history

import (
	"slices"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestRelated(t *testing.T) {
	for _, c := range []struct {
		a, b string
		want bool
	}{
		{"linear/stale-read", "linear/reverted-value", true},
		{"linear/stale-read", "kv/stale-read", false},
		{"log/panic/nil-dereference/get", "log/panic/nil-dereference/get", true},
		{"log/panic/nil-dereference/get", "log/panic/nil-dereference/put", false},
		{"recovery/no-restart/open-wal", "recovery/no-restart/open-db", false},
		{"recovery/no-restart/open-wal", "recovery/no-recovery", false},
	} {
		require.Equal(t, c.want, RelatedSignatures(c.a, c.b), "%s and %s", c.a, c.b)
		require.Equal(t, c.want, RelatedSignatures(c.b, c.a), "%s and %s", c.b, c.a)
	}
	require.True(t, RelatedSignatures("log/panic", "log/panic/nil-dereference/get"), "a finding may leave out the place")
}

func TestListed(t *testing.T) {
	list := []string{"lease/broken-lease", anyRace}
	for name, want := range map[string]bool{
		"lease/broken-lease":              true,
		"lease/broken-lease/early-expiry": false,
		"lease/broken":                    false,
		anyRace + "/get/put":              true,
	} {
		require.Equal(t, want, SignatureListed(list, name), name)
	}
}

func TestOneFormerSignatureFindsACrashButDoesNotAcceptIt(t *testing.T) {
	crash := Signatures{Current: "log/panic/nil-dereference/get", Former: []string{"log/panic/a", "log/panic/b"}}
	in := func(list ...string) func(string) bool {
		return func(name string) bool { return slices.Contains(list, name) }
	}
	require.True(t, crash.Has("log/panic/a"))
	require.False(t, crash.FormerlyListed(in("log/panic/a")))
	require.True(t, crash.FormerlyListed(in("log/panic/a", "log/panic/b")))
	require.False(t, Signatures{Current: "log/panic/c"}.FormerlyListed(in("log/panic/a")))
}
