package etcd

import (
	"testing"

	"github.com/stretchr/testify/require"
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
