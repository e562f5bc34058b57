package programs

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestSuppliedProgramsAreAssignedToVersions(t *testing.T) {
	comma := filepath.Join(t.TempDir(), "a,b")
	require.NoError(t, os.WriteFile(comma, nil, 0o600))
	for text, want := range map[string]map[string]string{
		"":                      {},
		comma + ",new":          {"v1.22.7": comma, "v2.0.3": "new"},
		"v2.0.3=new":            {"v2.0.3": "new"},
		"2.0.3=new,v1.22.7=old": {"v1.22.7": "old", "v2.0.3": "new"},
		"one":                   nil, "a,b,c": nil, "v2.0.4=new": nil, "v2.0.3=a,v2.0.3=b": nil, "v2.0.3=": nil,
	} {
		var s Supplied
		require.NoError(t, s.Set(text))
		got, err := s.ByVersion("program", "v1.22.7", []string{"v2.0.3"})
		require.Equal(t, want == nil, err != nil, text)
		require.Equal(t, want, got, text)
	}
}
