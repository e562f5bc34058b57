package consul

import (
	"encoding/csv"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// The settings of a search are valid, and leave the checkers all that they know without them.
func TestSearchSettings(t *testing.T) {
	for _, version := range []string{"v1.16.3", DefaultVersion} {
		plain, err := New(version, "", nil)
		require.NoError(t, err)
		for seed := range uint64(200) {
			settings := searchSettings(rand.New(rand.NewPCG(seed, 0)), version)
			limits := strings.FieldsFunc(settings["limits"], func(r rune) bool { return r == ',' })
			require.NoError(t, buildRecipe(version).CheckLimits(limits))
			flags, _ := csv.NewReader(strings.NewReader(settings["target-flag"])).Read() // none is io.EOF
			for _, flag := range flags {
				target, err := New(version, "", []string{"-" + flag})
				require.NoError(t, err)
				require.Equal(t, plain.Timing(), target.Timing())
				require.Equal(t, plain.RaftWire(), target.RaftWire())
				require.Equal(t, plain.Traits(), target.Traits())
				require.False(t, version == "v1.16.3" && strings.Contains(flag, "prevote"))
			}
		}
	}
}

func TestLogKept(t *testing.T) {
	for hcl, want := range map[string]uint64{
		"": 0, "raft_trailing_logs=10": 0, "raft_trailing_logs=1 raft_snapshot_threshold = 50 raft_trailing_logs=10": 60,
	} {
		require.Equal(t, want, (&Target{Flags: []string{"-hcl=" + hcl}}).LogKept(), hcl)
	}
}

func TestLogKeptIsUnknownWhileTheWALServesDeletedEntries(t *testing.T) {
	for store, want := range map[string]uint64{
		"": 0, "raft_logstore { wal { segment_size_mb=16 } }": 0, smallSegments: 60, `raft_logstore { backend="boltdb" }`: 60,
	} {
		flags := []string{"-hcl=raft_snapshot_threshold=50 raft_trailing_logs=10 " + store}
		require.Equal(t, want, (&Target{version: DefaultVersion, Flags: flags}).LogKept(), store)
	}
}
