package idmap

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"
)

const (
	initial  = "         0          0 4294967295\n"
	rootless = "0 1000 1\n1 100000 65536\n"
)

func parse(t *testing.T, text string) Map {
	path := filepath.Join(t.TempDir(), "uid_map")
	require.NoError(t, os.WriteFile(path, []byte(text), 0o644))
	m, err := Read(path)
	require.NoError(t, err)
	return m
}

func TestRename(t *testing.T) {
	for _, c := range []struct {
		outside, inside int
		current, want   string
	}{
		{1000, 0, "", "0 1000 1"},
		{0, 0, initial, "0 0 1\n1 1 4294967294"},
		{0, 0, rootless, "0 0 1\n1 1 65536"},
		{0, 0, "0 1000 1", "0 0 1"},
		{50, 0, initial, "0 50 1\n1 1 49\n51 51 4294967244"},
		{0, 65534, initial, "65534 0 1\n1 1 65533\n65535 65535 4294901760"},
		{0, 65534, "0 1000 1", "65534 0 1"},
	} {
		require.Equal(t, parse(t, c.want), rename(c.outside, c.inside, parse(t, c.current)), "%+v", c)
	}
}

func TestOfRoot(t *testing.T) {
	for _, own := range []string{"0 1000 1", "0 0 1", "0 0 1\n1 1 4294967294"} {
		require.True(t, OfRoot(parse(t, own)), own)
	}
	for _, foreign := range []string{initial, rootless, "", "0 100000 65536", "0 0 1\n1 100000 65536", "1000 1000 1"} {
		require.False(t, OfRoot(parse(t, foreign)), foreign)
	}
}
