package coverage

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/harness/failpoint"
	"github.com/sunder-dev/sunder/harness/programs"
)

func TestChangedLines(t *testing.T) {
	for name, c := range map[string]struct {
		before, after string
		want          []int
	}{
		"none":                  {"a b", "a b", nil},
		"edited and added":      {"a b c", "a x c y z", []int{2, 4, 5}},
		"a new file":            {"", "a b", []int{1, 2}},
		"removed":               {"a b c d", "a c d", []int{1, 2}},
		"removed at both ends":  {"a b c d", "b c", []int{1, 2}},
		"removed amid comments": {"a //x b //y c", "a //x //y c", []int{1, 4}},
		"replaced by a comment": {"a b c", "a //b c", []int{1, 3}},
		"removed after an if":   {"f{ \tif{ \t\ta \t} \tb }", "f{ \tif{ \t\ta \t} }", []int{2, 5}},
		"moved into an if":      {"if{ } a", "if{ \ta }", []int{1, 2}},
		"only comments":         {"a //x b c", "a b //y c", nil},
		"everything removed":    {"a", "", nil},
	} {
		lines := func(words string) string { return strings.TrimPrefix(strings.ReplaceAll(words+" ", " ", "\n"), "\n") }
		require.Equal(t, c.want, changedLines(lines(c.before), lines(c.after)), name)
	}
}

func sumOf(t *testing.T, passes ...uint32) Sum {
	blocks := []failpoint.Block{
		{Function: "kv.get", File: "m/kv/kv.go", ID: "1", Line: 2, Column: 2, EndLine: 3, EndColumn: 9, Statements: 2},
		{Function: "kv.get", File: "m/kv/kv.go", ID: "2", Line: 3, Column: 11, EndLine: 3, EndColumn: 17, Statements: 1},
		{Function: "kv.put", File: "m/kv/kv.go", ID: "3", Line: 6, Column: 2, EndLine: 6, EndColumn: 9, Statements: 1},
		{Function: "tool.f", File: "m/tool/f.go", ID: "4", Line: 1, Column: 1, EndLine: 1, EndColumn: 2, Statements: 1},
	}
	var text strings.Builder
	require.NoError(t, Sum{profile: failpoint.Profile{Program: "p", Table: failpoint.Table(blocks), Passes: passes}}.Encode(&text))
	dir := t.TempDir()
	require.NoError(t, os.WriteFile(filepath.Join(dir, failpoint.ProfileFile), []byte(text.String()), 0o644))
	s, err := Read(dir)
	require.NoError(t, err)
	return s
}

func TestReports(t *testing.T) {
	var sum Sum
	require.NoError(t, sum.Add(sumOf(t, 3, 0, 0, 0)))
	require.NoError(t, sum.Add(sumOf(t, 4, 0, 0, 0)))

	var profile strings.Builder
	require.NoError(t, sum.WriteProfile(&profile))
	require.Equal(t, `mode: count
m/kv/kv.go:2.2,3.9 2 7
m/kv/kv.go:3.11,3.17 1 0
m/kv/kv.go:6.2,6.9 1 0
m/tool/f.go:1.1,1.2 1 0
`, profile.String())

	ran, neverRan := sum.Packages()
	require.Equal(t, []Package{{Path: "m/kv", Statements: 4, Ran: 2, NeverRan: []string{"kv.put"}}}, ran)
	require.Equal(t, 50, ran[0].Percent())
	require.Equal(t, []Package{{Path: "m/tool", Statements: 1, NeverRan: []string{"tool.f"}}}, neverRan)

	repository := t.TempDir()
	require.NoError(t, os.Mkdir(filepath.Join(repository, ".git"), 0o755))
	change := NewChange([]programs.ChangedFile{
		{Name: "m/kv/kv.go", Path: filepath.Join(repository, "kv", "kv.go"), After: []byte("1\n2\n3\n4\n5\n6\n")},
		{Name: "m/kv/kv.pb.go", Path: "/kv.pb.go", After: []byte("package kv\nfunc f() { g() }\n")},
		{Name: "m/kv/types.go", Path: "/types.go", After: []byte("package kv\ntype T int\n")},
	})
	require.Equal(t, map[string]FileLines{"m/kv/kv.go": {Path: "kv/kv.go", Lines: []int{3, 6}}},
		change.Unexecuted(sum), "a part of line 3 has not run")
	require.Equal(t, []string{"/kv.pb.go"}, change.Uncounted(sum))
	require.Empty(t, change.Unexecuted(sumOf(t, 1, 1, 1, 0)))
}
