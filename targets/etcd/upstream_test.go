package etcd

import (
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/harness/target"
)

func TestAffectedReleases(t *testing.T) {
	const permissions, rename = "etcd#14571", "etcd/defrag-rename"
	for _, c := range []struct{ bug, version, fixedIn string }{
		{permissions, "v3.4.19", ""},
		{permissions, "v3.4.20", "v3.4.22"},
		{permissions, "v3.4.22", ""},
		{permissions, "v3.5.4", ""},
		{permissions, "v3.5.5", "v3.5.6"},
		{permissions, "v3.5.6", ""},
		{rename, "v3.5.36", "v3.5.37"},
		{rename, "v3.6.17", "v3.6.18"},
		{rename, "v3.7.4", "v3.7.5"},
		{rename, "v3.7.5", ""},
	} {
		var fixes string
		for _, listed := range upstreamBugs {
			if b, affected := listed.In([]string{c.version}); affected && b.Name() == c.bug {
				require.NotEmpty(t, b.FixedIn, c)
				require.False(t, b.Narrow, "it must not be tolerated")
				fixes += b.FixedIn
			}
		}
		require.Equal(t, c.fixedIn, fixes, c)
	}
}

// A cluster gets only the suggestions that fit its size and its authentication.
func TestCausesOfAStaleRead(t *testing.T) {
	causes := func(server *Target, nodes int) (names []string) {
		bugs, _ := server.UpstreamBugs()
		for _, b := range bugs {
			fits := nodes >= b.MinNodes && (b.MaxNodes == 0 || nodes <= b.MaxNodes)
			if fits && b.Causes("linear/stale-read") {
				names = append(names, b.Name())
			}
		}
		return slices.Compact(names)
	}
	server := &Target{}
	require.Equal(t, []string{"etcd#14370"}, causes(server, 1))
	require.Equal(t, []string{"etcd#20418"}, causes(server, 3))

	server.SetAccess(target.Access{Secret: "password"})
	require.Equal(t, []string{"etcd#20418", "etcd#14571"}, causes(server, 3))
}

// Without the periodic check, a corruption must not be explained by the bug of that check.
func TestOnlyThePeriodicCheckRaisesAFalseAlarm(t *testing.T) {
	for flags, want := range map[string]bool{"": false, "--corrupt-check-time=3s": true} {
		server, err := New(lastSeen, false, strings.Fields(flags))
		require.NoError(t, err)
		bugs, _ := server.UpstreamBugs()
		named := slices.ContainsFunc(bugs, func(b target.UpstreamBug) bool { return b.ID == "etcd/empty-store-alarm" })
		require.Equal(t, want, named, flags)
	}
}

func TestOnlyAShortRetentionAvoidsSlowStarts(t *testing.T) {
	for retention, want := range map[string]bool{
		"2s": true, "10s": true, "0": false, "1": false, "5m": false, "2s --feature-gates=InitialCorruptCheck=true": false,
	} {
		server, err := New(lastSeen, false, strings.Fields("--auto-compaction-retention="+retention))
		require.NoError(t, err)
		bugs, _ := server.UpstreamBugs()
		avoids := slices.ContainsFunc(bugs, func(b target.UpstreamBug) bool { return b.Trigger == target.SlowStart })
		require.Equal(t, want, avoids, retention)
	}
}
