package checkers

import (
	"os"
	"path/filepath"
	"regexp"
	"testing"

	"github.com/stretchr/testify/require"
)

// The package comment names every package, checker and interface of the contract.
func TestPackageCommentIsComplete(t *testing.T) {
	read := func(path string) string {
		text, err := os.ReadFile(path)
		require.NoError(t, err)
		return string(text)
	}
	doc := read("doc.go")
	for _, name := range Default().Names() {
		require.Regexp(t, `[:, ] `+name+`[,\n]`, doc)
	}
	files, err := filepath.Glob("*/*.go")
	require.NoError(t, err)
	for _, path := range files {
		pkg := filepath.Dir(path)
		require.Regexp(t, `[\t\[]`+pkg+`\b`, doc)
		for _, m := range regexp.MustCompile(`(?m)^type ([A-Z]\w*) interface`).FindAllStringSubmatch(read(path), -1) {
			require.Contains(t, doc, pkg+"."+m[1])
		}
	}
}
