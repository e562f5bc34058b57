package history

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestCurrentNemesis(t *testing.T) {
	for stored, want := range map[string]string{
		"watch":               "random-faults",
		"kill=1s/2s+watch":    "kill=1s/2s+random-faults",
		"watch+by-hand":       "random-faults+by-hand",
		"kill,watch:x":        "kill,random-faults:x",
		"watchdog+kill@watch": "watchdog+kill@watch",
	} {
		require.Equal(t, want, CurrentNemesis(stored))
		require.Equal(t, stored, FormerNemesis(want))
	}
}

func TestCurrentTestCase(t *testing.T) {
	for _, c := range []struct{ stored, entry, want string }{
		{"etcd/auto/kv/watch", "", "etcd/auto/kv/random-faults"},
		{"etcd/auto/kv/watch seed 1", "", "etcd/auto/kv/random-faults seed 1"},
		{"etcd/auto/kv/watch+kill source=a/watch", "", "etcd/auto/kv/random-faults+kill source=a/watch"},
		{"my db/watch/a.yaml/auto/kv/kill+watch", "", "my db/watch/a.yaml/auto/kv/kill+random-faults"},
		{"etcd/watch seed 1", "etcd/watch", "etcd/watch seed 1"},
		{"etcd/watch/watch seed 1", "etcd/watch", "etcd/watch/random-faults seed 1"},
	} {
		require.Equal(t, c.want, CurrentTestCase(c.stored, c.entry))
	}
}
