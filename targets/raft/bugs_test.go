package raft

import (
	"go/ast"
	"go/parser"
	"go/token"
	"path/filepath"
	"slices"
	"strconv"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/targets/raft/core"
	"github.com/sunder-dev/sunder/targets/raft/sim"
)

// Bugs lists exactly the bugs for which the code has a switch.
func TestBugListIsComplete(t *testing.T) {
	var listed []string
	for _, b := range Bugs() {
		listed = append(listed, b.Name)
	}
	require.ElementsMatch(t, switches(t, "core", "node"), listed)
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

// rarely maps each bug that shows once in hundreds of seeds, or less often, to a seed from which to search. After a
// change of the simulation, the test's log has new ones.
var rarely = map[string]uint64{
	"change-not-rolled-back": 3208, "snapshot-over-newer": 993, "forget-vote": 585, "changes-overlap": 141,
	"election-commits-all": 101, "heartbeat-resets-vote": 99,
}

// played lists the bugs that did not show in 20,000 seeds. Package core scripts them instead (TestTheMistakeOf2015).
var played = []string{string(core.ChangeBeforeNoop)}

// The simulation catches each bug in the core through one of the properties that it is declared to break. Only clients
// can see the bugs outside the core.
func TestSimulationCatchesCoreBugs(t *testing.T) {
	inCore := switches(t, "core")
	for _, b := range Bugs() {
		if !slices.Contains(inCore, b.Name) {
			require.Empty(t, b.Breaks, "%s is outside of the core, which is all that is simulated", b.Name)
			continue
		}
		if slices.Contains(played, b.Name) {
			continue
		}
		t.Run(b.Name, func(t *testing.T) {
			t.Parallel()
			require.NotEmpty(t, b.Breaks)
			nodes := 5
			if b.Layer == "members" {
				nodes = 4 // with four nodes, two changes can create disjoint majorities
			}
			for s := rarely[b.Name] + 1; s <= rarely[b.Name]+3000; s++ {
				if v := sim.Run(s, sim.Options{Nodes: nodes, Bugs: core.Bugs{core.Bug(b.Name): true}}); v != nil {
					require.Contains(t, b.Breaks, v.Property, "%v", v)
					t.Logf("caught with seed %d", s)
					return
				}
			}
			t.Fatal("not caught in 3000 seeds")
		})
	}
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
			require.Empty(t, b.Hunt, "%s: who made a recipe has looked at it", b.Name)
		}
	}
	require.GreaterOrEqual(t, seen, 40)
	require.GreaterOrEqual(t, 3*heldOut, seen)
	require.GreaterOrEqual(t, len(layers), 5)
}
