//go:build unix

package docker

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/harness"
	"github.com/sunder-dev/sunder/harness/programs"
)

// A version with planted bugs has no official image, and its official name would not be a valid reference.
func TestBugEditionsHaveNoOfficialImage(t *testing.T) {
	entry := harness.TargetEntry{
		Image:  func(version string) string { return "example.com/store:" + version },
		Recipe: func(version string) programs.Recipe { return programs.Recipe{Name: "store", Version: version} },
		Bugs:   []harness.Bug{{Name: "forget"}},
	}
	official, built := Images(entry, "v1.0.0")
	require.Equal(t, []string{"example.com/store:v1.0.0", "sunder/store:v1.0.0"}, []string{official, built})
	official, built = Images(entry, "v1.0.0+bugs")
	require.Empty(t, official)
	require.Regexp(t, "^sunder/store:v1.0.0-bugs-", built)
}

// Derived images are removed before their bases.
func TestTheOrderOfRemoval(t *testing.T) {
	require.Less(t, rank("sunder/sunder:abc-def"), rank("sunder/files:abc"))
	require.Less(t, rank("sunder/files:abc"), rank("sunder/etcd:v3.6.16"))
	require.Equal(t, notOwn, rank("redis:7.2"))
}
