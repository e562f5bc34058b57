package consul

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/targets/internal/deploy"
)

func TestConfigNesting(t *testing.T) {
	r := strings.Repeat
	for name, nested := range map[string]func(n int) string{
		"blocks":  func(n int) string { return r("a { ", n) + `b = "{{" ` + r("}", n) },
		"labels":  func(n int) string { return "b = \"x\"\n" + r("a ", n) + "{}" },
		"lists":   func(n int) string { return "a = " + r("[", n) + r("]", n) },
		"objects": func(n int) string { return r(`{"a":`, n) + `"${"` + r("}", n) },
	} {
		_, err := parseConfig(nested(maxConfigDepth))
		require.NoError(t, err, name)
		for _, depth := range []int{maxConfigDepth + 1, 50_000} {
			_, err = parseConfig(nested(depth))
			require.ErrorContains(t, err, "nested more than 100 deep", name)
		}
	}
}

func TestConfigBlocksAreMerged(t *testing.T) {
	if testing.Short() {
		t.Skip("slow under the race detector")
	}
	given, err := parseConfig("a b { c = 1 }\na { d = [1] }\na { d = [2] }\ne = [{f = true}]")
	require.NoError(t, err)
	require.Equal(t, deploy.Tree{
		"a": map[string]any{"b": map[string]any{"c": 1}, "d": []any{1, 2}}, "e": []any{map[string]any{"f": true}},
	}, given)

	var long strings.Builder
	for i := range 50_000 {
		fmt.Fprintf(&long, "k%d label { a = 1 }\n", i)
	}
	given, err = parseConfig(long.String())
	require.NoError(t, err)
	require.Len(t, withOwnFiles(given, "DATA"), 50_000)
}
