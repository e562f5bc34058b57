//go:build integration

package cli

import (
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// The Go code in the manual compiles, each block as the file that its first line names.
func TestTheGuideCompiles(t *testing.T) {
	var blocks []string
	for _, page := range sourceFiles(t, `\.md$`) {
		blocks = append(blocks, codeBlocks(t, page, "go")...)
	}
	overlay := struct{ Replace map[string]string }{map[string]string{}}
	var dirs, tests []string
	whole, err := os.Getwd()
	require.NoError(t, err)
	for i, text := range blocks {
		block := regexp.MustCompile(`(?s)^// (\S+\.go)\n(.*)`).FindStringSubmatch(text)
		if block == nil { // a fragment
			continue
		}
		source := filepath.Join(t.TempDir(), fmt.Sprintf("%d.go", i))
		require.NoError(t, os.WriteFile(source, []byte(block[2]), 0o600))
		overlay.Replace[filepath.Join(whole, block[1])] = source
		switch dir := "./" + filepath.Dir(block[1]); {
		case strings.HasSuffix(block[1], "_test.go"):
			tests = append(slices.DeleteFunc(tests, func(other string) bool { return other == dir }), dir)
		case !slices.Contains(dirs, dir):
			dirs = append(dirs, dir)
		}
	}
	require.ElementsMatch(t, []string{"./cmd/mysunder", "./nemesis"}, dirs) // the other parts are in docs/examples
	require.Len(t, tests, 1)
	b, err := json.Marshal(overlay)
	require.NoError(t, err)
	file := filepath.Join(t.TempDir(), "overlay.json")
	require.NoError(t, os.WriteFile(file, b, 0o600))
	for _, args := range [][]string{ // -export compiles without linking, whose result Go would not cache
		append([]string{"list", "-export", "-overlay", file}, dirs...),
		append([]string{"list", "-export", "-test", "-overlay", file}, tests...),
	} {
		cmd := exec.CommandContext(t.Context(), "go", args...)
		out, err := cmd.CombinedOutput()
		require.NoError(t, err, string(out))
	}
}
