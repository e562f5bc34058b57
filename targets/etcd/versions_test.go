package etcd

import (
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/harness/capability"
)

// Versions that may be mixed are one minor version apart; flags follow the version of the member.
func TestMix(t *testing.T) {
	target, err := New("v3.5.35", false, nil)
	require.NoError(t, err)
	require.NotContains(t, target.Can(), capability.MixVersions)
	require.NotContains(t, target.Needs(), capability.NodeRelaunch)
	require.ErrorContains(t, target.setOthers([]string{"v3.7.0"}), "a cluster of v3.5.35 cannot run v3.7.0")
	require.ErrorContains(t, target.setOthers([]string{"latest"}), `no version "latest"`)
	require.ErrorContains(t, target.setOthers([]string{"v3.4.30"}), "cannot run v3.4.30", "it would not start")
	require.NoError(t, target.setOthers([]string{"v3.5.2", "v3.6.16"}))
	require.Contains(t, target.Can(), capability.MixVersions)
	require.Contains(t, target.Needs(), capability.NodeRelaunch)
	p := placement()
	require.Contains(t, target.Spec(p).Command, "--experimental-snapshot-catchup-entries=100")
	p.Version = "v3.6.16"
	require.Contains(t, target.Spec(p).Command, "--snapshot-catchup-entries=100")
}

func TestRollingPairs(t *testing.T) {
	for _, c := range []struct {
		from, to string
		mixes    bool
		warning  string
	}{
		{"v3.5.35", "v3.6.16", true, ""},
		{"v3.5.21", "v3.6.16", true, "update to v3.5.32"},
		{"v3.6.4", "v3.7.5", true, "update to v3.6.11"},
		{"v3.5.2", "v3.5.35", true, ""},
		{"v3.6.16", "v3.5.35", false, ""},
	} {
		target, err := New(c.from, false, nil)
		require.NoError(t, err)
		require.NoError(t, target.setOthers([]string{c.to}))
		require.Contains(t, target.Can(), capability.RollVersions)
		require.Equal(t, c.mixes, slices.Contains(target.Can(), capability.MixVersions), c)
		require.Equal(t, c.warning == "", len(target.Warnings()) == 0, c)
		require.Contains(t, strings.Join(target.Warnings(), ""), c.warning)
	}
}
