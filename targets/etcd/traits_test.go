package etcd

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/harness/history"
)

func TestFastKeepAliveFollowsVersionsAndGates(t *testing.T) {
	for name, c := range map[string]struct {
		target *Target
		want   bool
	}{
		"3.6":          {&Target{Version: "v3.6.16"}, false},
		"3.7":          {&Target{Version: "v3.7.5"}, true},
		"an upgrade":   {&Target{Version: "v3.6.16", Others: []string{"v3.7.5"}}, true},
		"another gate": {&Target{Version: "v3.7.5", Flags: []string{"--feature-gates=LeaseCheckpoint=false"}}, true},
		"turned off":   {&Target{Version: "v3.7.5", Flags: []string{"--feature-gates=LeaseCheckpoint=true,FastLeaseKeepAlive=false"}}, false},
	} {
		require.Equal(t, c.want, c.target.Traits()[history.FastKeepAlive], name)
	}
}

func TestTraitsFollowSettings(t *testing.T) {
	for flag, want := range map[string][]history.Trait{
		"--snapshot-count=100":           {history.KnownSettings},
		"--auto-compaction-retention=0":  {history.KnownSettings},
		"--auto-compaction-retention=1h": {history.KnownSettings, history.AutoCompaction},
		"--max-txn-ops=4":                {history.KnownSettings, history.CustomLimits},
		"--config-file=etcd.yaml":        nil,
	} {
		var got []history.Trait
		for trait, has := range (&Target{Version: "v3.6.16", Flags: []string{flag}}).Traits() {
			if has {
				got = append(got, trait)
			}
		}
		require.ElementsMatch(t, want, got, flag)
	}
}
