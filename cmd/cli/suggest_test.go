package cli

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/cmd/internal/child"
)

// The error for a typo suggests the closest valid name.
func TestSuggestions(t *testing.T) {
	for want, args := range map[string][]string{
		`there is no command "rnu"; did you mean run?`:          {"rnu"},
		`there is no command "frobnicate"` + "\n":               {"frobnicate"},
		"unknown flag: --nodse; did you mean --nodes?":          {"run", "--nodse", "3"},
		`unknown target "etdc"; did you mean etcd?`:             {"run", "--target", "etdc"},
		`unknown fleet "netsn"; did you mean netns?`:            {"run", "--fleet", "netsn"},
		`"--format" flag: use text or json`:                     {"run", "--format", "jsn"},
		"unknown workload \"registre\"; did you mean register?": {"run", "--workload", "registre"},
	} {
		code, _, stderr := typed(t, args...)
		require.Equal(t, child.Usage, code)
		require.Contains(t, stderr, want)
	}
	code, stdout, _ := typed(t, "--version")
	require.Equal(t, child.Valid, code)
	require.Regexp(t, `^sunder \S+\n$`, stdout)
}

func TestAnUnknownExample(t *testing.T) {
	code, _, stderr := typed(t, "run", "--target", "example:patrony")
	require.Equal(t, child.Usage, code)
	require.Contains(t, stderr, "did you mean patroni?")
}
