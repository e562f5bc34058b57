package scheduler

import (
	"flag"
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"os"
	"path/filepath"
	"reflect"
	"regexp"
	"runtime"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/harness/capability"
	"github.com/sunder-dev/sunder/harness/fault"
	"github.com/sunder-dev/sunder/harness/target"
)

var update = flag.Bool("update", false, "rewrite testdata/scenarios.md")

// name returns the name of the function or method that defines the row's scenario.
func (r row) name() string {
	full := runtime.FuncForPC(reflect.ValueOf(r.scenario).Pointer()).Name()
	return regexp.MustCompile(`(\w+)(\.func\d+|-fm)?$`).FindStringSubmatch(full)[1]
}

// played returns the names of the scenarios of a focus that a cluster allows.
func played(v fault.View, f focus) (names []string) {
	for _, c := range candidates(builtIn().withExplicit(), v, f) {
		names = append(names, c.name())
	}
	return names
}

func TestAClusterGetsOnlyTheScenariosThatItAllows(t *testing.T) {
	for _, test := range []struct {
		scenario string
		focus    focus
		lacks    func(*fault.View)
	}{
		{"keptLeader", defaultRun, func(v *fault.View) { v.MajorityServes = false }},
		{"slowSplitVote", onRareScenarios, func(v *fault.View) { v.MajorityServes = false }},
		{"installedSnapshot", defaultRun, func(v *fault.View) { v.Adapt = false }},
		{"reloadedSnapshot", defaultRun, func(v *fault.View) { v.Adapt = false }},
		{"handOvers", onDefault, func(v *fault.View) { v.Can = []capability.Name{capability.Leader} }},
		{"frozenLeader", defaultRun, func(v *fault.View) { v.Avoid = []string{target.StalledGoroutines} }},
		{"staleLeaderAndNewcomer", onRareScenarios, func(v *fault.View) { v.Nodes = v.Nodes[:4] }},
		{"interruptedSnapshot", onMishaps, func(v *fault.View) { v.LogKept = 0 }},
	} {
		v := searchView(5)
		v.MajorityServes = true
		v.Adapt = true
		v.LogKept = 100
		require.Contains(t, played(v, test.focus), test.scenario)
		test.lacks(&v)
		require.NotContains(t, played(v, test.focus), test.scenario)
	}
	require.Empty(t, played(fault.View{}, onRareScenarios))
}

// The page of faults in the reference includes this file.
func TestTheReferenceListsTheTable(t *testing.T) {
	const file = "testdata/scenarios.md"
	runs := map[focus]string{
		defaultRun: "default", onDefault: "search: default", onRareScenarios: "search: rare", onMishaps: "search: mishaps",
	}
	comments := commentsOfFunctions(t)

	var page strings.Builder
	page.WriteString("| scenario | runs | weight | bugs | what the nemesis does |\n| --- | --- | --- | --- | --- |\n")
	for _, r := range table(Catalogue{}, fault.View{}) {
		require.NotEmpty(t, comments[r.name()], "%s needs a comment", r.name())
		var in []string
		for _, f := range r.in {
			in = append(in, runs[f])
		}
		title := strings.ToLower(regexp.MustCompile(`[A-Z]`).ReplaceAllString(r.name(), " $0"))
		fmt.Fprintf(&page, "| %s | %s | %v | %s | It %s |\n", title, strings.Join(in, "; "), r.weight, r.finds, comments[r.name()])
	}

	if *update {
		require.NoError(t, os.WriteFile(file, []byte(page.String()), 0o644))
	}
	stored, err := os.ReadFile(file)
	require.NoError(t, err)
	if string(stored) != page.String() {
		t.Errorf("%s is out of date; run 'make docs'", file)
	}
}

// commentsOfFunctions returns the comment of each function of this package on one line, without its first word.
func commentsOfFunctions(t *testing.T) map[string]string {
	paths, err := filepath.Glob("*.go")
	require.NoError(t, err)
	comments := map[string]string{}
	for _, path := range slices.DeleteFunc(paths, func(path string) bool { return strings.HasSuffix(path, "_test.go") }) {
		file, err := parser.ParseFile(token.NewFileSet(), path, nil, parser.ParseComments)
		require.NoError(t, err)
		for _, d := range file.Decls {
			if f, ok := d.(*ast.FuncDecl); ok && f.Doc != nil {
				comments[f.Name.Name] = strings.Join(strings.Fields(f.Doc.Text())[1:], " ")
			}
		}
	}
	return comments
}
