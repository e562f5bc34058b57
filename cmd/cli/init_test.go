package cli

import (
	"bytes"
	"os"
	"path/filepath"
	"regexp"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/cmd/internal/child"
	"github.com/sunder-dev/sunder/targets/described"
)

func TestInitWritesAValidTargetFile(t *testing.T) {
	dir := t.TempDir()
	path := filepath.Join(dir, "mydb.yaml")
	var out bytes.Buffer
	require.Zero(t, Execute(t.Context(), Default(), []string{"init", path}, &out, &out), out.String())
	require.NoError(t, os.WriteFile(filepath.Join(dir, "server"), nil, 0o755))
	text, err := os.ReadFile(path)
	require.NoError(t, err)
	_, err = described.Parse(path, text)
	require.NoError(t, err)

	d, err := described.Parse(path, regexp.MustCompile(`(?m)^#([a-z]|  [a-z])`).ReplaceAll(text, []byte("$1")))
	require.NoError(t, err, "with the optional fields")
	require.NotNil(t, d.CAS)

	require.Equal(t, child.Usage, Execute(t.Context(), Default(), []string{"init", path}, &out, &out))
	require.Contains(t, out.String(), "already exists")
}

func TestWrongArgumentsOfInitAndDoctor(t *testing.T) {
	for want, args := range map[string][]string{
		"must end in .yaml":      {"init", "mydb"},
		"the defaults of flags":  {"init", "sunder.yaml"},
		"is not a target file":   {"doctor", "--target", "etcd"},
		"--nodes needs --target": {"doctor", "--nodes", "5"},
		"missing.yaml":           {"doctor", "--target", "missing.yaml"},
	} {
		var out bytes.Buffer
		require.Equal(t, child.Usage, Execute(t.Context(), Default(), args, &out, &out), args)
		require.Contains(t, out.String(), want)
	}
}
