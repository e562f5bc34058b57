//nolint:staticcheck // These tests use the deprecated packages as a program written for 61f98e7 does.
package compat_test

import (
	"io"
	"path/filepath"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/harness/ddmin"
	"github.com/sunder-dev/sunder/harness/fleet"
	"github.com/sunder-dev/sunder/harness/images"
	"github.com/sunder-dev/sunder/harness/suite"
	"github.com/sunder-dev/sunder/targets/etcd"
)

func TestDeprecatedMinimize(t *testing.T) {
	require.Equal(t, []int{3}, ddmin.Minimize(t.Context(), 8, func(kept []int) bool { return slices.Contains(kept, 3) }))
}

func TestDeprecatedSuite(t *testing.T) {
	var seen []suite.Expectation
	rules := suite.Rules{
		Flag: func(string, string) error { return nil },
		Cell: func(c suite.Cell) error { seen = append(seen, c.Expect); return nil },
	}
	s, err := suite.Parse("s.yaml", []byte("runs:\n  - seed: 1\n  - {seed: 2, expect: invalid}\n"), rules)
	require.NoError(t, err)
	require.Equal(t, []suite.Expectation{suite.Valid, suite.Invalid}, seen)
	require.Equal(t, s.Cells[1:], suite.Shard(s.Cells, 2, 2))
	_, err = suite.Parse("s.yaml", []byte("runs:\n  - expect: perhaps\n"), rules)
	require.ErrorContains(t, err, "s.yaml:2:")
}

func TestDeprecatedLocalFleet(t *testing.T) {
	dir := t.TempDir()
	f := fleet.NewLocal(filepath.Join(dir, fleet.DataDir), 0)
	require.NoError(t, f.Plan(t.Context(), []string{"n1"}, []string{"peer", "client"}))
	require.Equal(t, filepath.Join(dir, "data", "n1"), f.Placement("n1").DataDir)
	require.NoError(t, f.Close())
}

// Building takes minutes, so this checks only that the calls reach the builder, which refuses them.
func TestDeprecatedImages(t *testing.T) {
	var r images.Recipe = etcd.Recipe("v3.6")
	_, err := images.Build(t.Context(), r, "amd64", t.TempDir(), io.Discard)
	require.ErrorContains(t, err, `etcd has no version "v3.6"`)

	t.Setenv("PATH", t.TempDir())
	_, _, err = images.Self(t.Context(), "amd64", t.TempDir(), io.Discard)
	require.ErrorContains(t, err, "need a static sunder")
}
