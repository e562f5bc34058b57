package zookeeper

import (
	"testing"

	"github.com/stretchr/testify/require"
)

// An answer that is accepted names a known role, and has every field that is returned.
func FuzzParseSrvr(f *testing.F) {
	f.Add("Zookeeper version: 3.8.0\nZxid: 0x100000002\nMode: leader\n")
	f.Add("This ZooKeeper instance is not currently serving requests\n")
	f.Add("Mode: standalone\n")
	f.Fuzz(func(t *testing.T, text string) {
		fields, err := parseSrvr(text)
		if err != nil {
			return
		}
		require.Contains(t, []string{"leader", "follower"}, fields["Mode"])
		for name, value := range fields {
			require.Contains(t, text, name+": "+value)
		}
	})
}
