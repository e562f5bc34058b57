package harness_test

import (
	"go/ast"
	"go/parser"
	"go/token"
	"path/filepath"
	"regexp"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/harness/internal/lists"
)

// The comment of a contract package is the only list of its interfaces, so it must name each of them.
func TestPackageCommentsNameEveryInterface(t *testing.T) {
	for _, dir := range []string{".", "node", "fleet/provider", "target", "workload", "fault"} {
		words, interfaces := readPackage(t, dir)
		require.Empty(t, lists.Without(interfaces, words...), "%s/doc.go lacks these interfaces", dir)
	}
}

// Package workloads declares the interfaces of clients, but targets implement them.
func TestTargetCommentNamesEveryClientInterface(t *testing.T) {
	words, _ := readPackage(t, "target")
	_, interfaces := readPackage(t, "../workloads")
	require.Empty(t, lists.Without(interfaces, words...), "target/doc.go lacks these interfaces")
}

// readPackage returns the words of a package's comment, and the names of its exported interfaces.
func readPackage(t *testing.T, dir string) (words, interfaces []string) {
	files, err := filepath.Glob(filepath.Join(dir, "*.go"))
	require.NoError(t, err)
	for _, name := range files {
		file, err := parser.ParseFile(token.NewFileSet(), name, nil, parser.ParseComments)
		require.NoError(t, err)
		words = append(words, regexp.MustCompile(`\w+`).FindAllString(file.Doc.Text(), -1)...)
		for n := range ast.Preorder(file) {
			if spec, ok := n.(*ast.TypeSpec); ok && spec.Name.IsExported() {
				if _, ok := spec.Type.(*ast.InterfaceType); ok {
					interfaces = append(interfaces, spec.Name.Name)
				}
			}
		}
	}
	require.NotEmpty(t, interfaces, dir)
	return words, interfaces
}
