package raft

import (
	"go/ast"
	"go/parser"
	"go/token"
	"path/filepath"
	"strconv"
	"testing"

	"github.com/stretchr/testify/require"
)

// Bugs lists exactly the bugs for which the code has a switch.
func TestBugListIsComplete(t *testing.T) {
	var listed []string
	for _, b := range Bugs() {
		listed = append(listed, b.Name)
	}
	require.ElementsMatch(t, switches(t, "internal/core", "internal/node"), listed)
}

// switches returns the bugs that the code of some packages has switches for.
func switches(t *testing.T, dirs ...string) (names []string) {
	for _, dir := range dirs {
		files, err := filepath.Glob(filepath.Join(dir, "*.go"))
		require.NoError(t, err)
		for _, file := range files {
			f, err := parser.ParseFile(token.NewFileSet(), file, nil, 0)
			require.NoError(t, err)
			ast.Inspect(f, func(n ast.Node) bool { // matches X Bug = "name" and X core.Bug = "name"
				v, ok := n.(*ast.ValueSpec)
				if !ok || len(v.Values) != 1 {
					return true
				}
				of, _ := v.Type.(*ast.Ident)
				from, _ := v.Type.(*ast.SelectorExpr)
				if of != nil && of.Name == "Bug" || from != nil && from.Sel.Name == "Bug" {
					name, err := strconv.Unquote(v.Values[0].(*ast.BasicLit).Value)
					require.NoError(t, err)
					names = append(names, name)
				}
				return true
			})
		}
	}
	return names
}

// There are enough planted bugs for a meaningful score, and a third of them are held out when tuning defaults.
func TestBugCoverageAndHoldOut(t *testing.T) {
	heldOut, seen, layers := 0, 0, map[string]int{}
	for _, b := range Bugs() {
		if !b.NotByDefault {
			seen++
		}
		layers[b.Layer]++
		if b.HeldOut {
			heldOut++
			require.Empty(t, b.ReproduceWith, "%s: who made a recipe has looked at it", b.Name)
		}
	}
	require.GreaterOrEqual(t, seen, 40)
	require.GreaterOrEqual(t, 3*heldOut, seen)
	require.GreaterOrEqual(t, len(layers), 5)
}
