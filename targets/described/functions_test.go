package described

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestFunctions(t *testing.T) {
	const calls = "read: {method: GET, path: '/{{.Key}}'}\nwrite: {method: PUT, path: '/{{.Key}}', body: '{{.Value}}'}\n"
	const built = calls + "build: {package: .}\n"
	for text, want := range map[string]string{
		calls + "program: sh\nfunctions: {apply: [x]}": "use build",
		built + "functions: {snapshot: [x]}":           `unknown operation "snapshot"`,
		built + "functions: {apply: ['']}":             "not a part of a function's name",
		built + "functions: {apply: ['a|b']}":          "not a part of a function's name",
	} {
		_, err := Parse("kv.yaml", []byte(text))
		require.ErrorContains(t, err, want)
	}

	d, err := Parse("kv.yaml", []byte(built+"log_kept: 60\nfunctions: {install-snapshot: [restore]}"))
	require.NoError(t, err)
	target := &Target{description: *d}
	require.EqualValues(t, 60, target.LogKept())
	require.Equal(t, map[string][]string{"install-snapshot": {"restore"}}, target.OperationFunctions())
}
