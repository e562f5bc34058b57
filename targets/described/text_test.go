package described

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestTextIsKeptAsTyped(t *testing.T) {
	d, err := Parse("store.yaml", []byte("\ufeff"+`program: sh
volatile: &yes True
arguments: &all [1.10, 0022, 0x1F, 1e3, 1_000, .inf, *yes, &version 2.0, "3.0"]
environment: {VERSION: *version, UMASK: 007}
read: &read {method: GET, path: "/{{.Key}}", absent: [0x194]}
write: {method: PUT, path: "/{{.Key}}/{{.Value}}", body: 1.50}
`))
	require.NoError(t, err)
	require.True(t, d.Volatile)
	require.Equal(t, []string{"1.10", "0022", "0x1F", "1e3", "1_000", ".inf", "True", "2.0", "3.0"}, d.Arguments)
	require.Equal(t, map[string]string{"VERSION": "2.0", "UMASK": "007"}, d.Environment)
	require.Equal(t, []int{404}, d.Read.Absent)
	require.Equal(t, "1.50", d.Write.Body)
}

func TestAliasesAndMergesOfCollections(t *testing.T) {
	d, err := Parse("store.yaml", []byte(`program: sh
environment: &env {A: 1.10}
files: {<<: *env, B: 007}
arguments: &arguments [0022]
driver: {program: sh, arguments: *arguments}
`))
	require.NoError(t, err)
	require.Equal(t, map[string]string{"A": "1.10", "B": "007"}, d.Files)
	require.Equal(t, []string{"0022"}, d.Driver.Arguments)

	_, err = Parse("store.yaml", []byte("program: sh\n---\nready: /\n"))
	require.ErrorContains(t, err, "store.yaml:3:6: the file has a second YAML document")
}
