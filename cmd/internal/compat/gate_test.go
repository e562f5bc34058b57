package compat

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/spf13/cobra"
	"github.com/stretchr/testify/require"
)

// The tests in this file plant breaks in small examples, and check that the gate finds them.

func writeTree(t *testing.T, files map[string]string) string {
	dir := t.TempDir()
	for name, text := range files {
		require.NoError(t, os.MkdirAll(filepath.Dir(filepath.Join(dir, name)), 0o755))
		require.NoError(t, os.WriteFile(filepath.Join(dir, name), []byte(text), 0o644))
	}
	return dir
}

func listAPI(t *testing.T, files map[string]string) (*Module, string) {
	files["go.mod"] = "module example.com/m\n\ngo 1.26\n"
	m, err := Load(t.Context(), writeTree(t, files))
	require.NoError(t, err)
	api, err := m.API()
	require.NoError(t, err)
	return m, api
}

const library = `package a

import "example.com/m/internal/b"

const Ratio = 1.0 / 3
const Letter = 'x'

type Store interface{ Get(key string) b.Value }
type base struct{ Promoted int }
type Options struct {
	base
	Keys   int
	hidden int
}
type List[T ~int | ~string] []T

func (l List[T]) First() T { return l[0] }
func Run(o Options, more ...string) <-chan error { return nil }
`

func TestIncompatibleAPI(t *testing.T) {
	load := func(t *testing.T, edit *strings.Replacer) (*Module, string) {
		files := map[string]string{}
		for name, text := range map[string]string{
			"a/a.go":          library,
			"gone/gone.go":    "package gone\n",
			"internal/b/b.go": "package b\n\ntype Value struct{ Text string }\n\nfunc Private() {}\n",
		} {
			files[edit.Replace(name)] = edit.Replace(text)
		}
		return listAPI(t, files)
	}
	_, released := load(t, strings.NewReplacer())
	for name, c := range map[string]struct {
		old, new string
		want     string // a part of the one incompatible change
		listed   bool   // whether the listing changes
	}{
		"removed function":      {"func Run", "func run", "./a.Run: removed", true},
		"removed package":       {"gone/gone.go", "internal/gone/gone.go", "package example.com/m/gone: removed", true},
		"removed method":        {"First", "first", "First: removed", true},
		"removed field":         {"Keys ", "keys ", "./a.Options.Keys: removed", true},
		"removed promoted":      {"Promoted", "promoted", "./a.Options.Promoted: removed", true},
		"changed signature":     {"...string", "[]string", "./a.Run: changed", true},
		"changed constant":      {"1.0 / 3", "1.0 / 4", "./a.Ratio: value changed", true},
		"larger interface":      {"b.Value }", "b.Value; Close() }", "./a.Store.Close: added", true},
		"no longer comparable":  {"hidden int", "hidden []int", "old is comparable, new is not", true},
		"exposed internal type": {"Text string", "text string", "./internal/b.Value.Text: removed", true},
		"new export":            {"const Letter", "const New = 1\nconst Letter", "", true},
		"renamed parameter":     {"key string", "name string", "", false},
		"renamed hidden field":  {"hidden", "secret", "", false},
		"internal function":     {"Private", "Other", "", false},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			m, current := load(t, strings.NewReplacer(c.old, c.new))
			require.Equal(t, c.listed, current != released)
			changes, err := m.Incompatible(released, current)
			require.NoError(t, err)
			if c.want == "" {
				require.Empty(t, changes)
				return
			}
			require.Len(t, changes, 1)
			require.Contains(t, changes[0], c.want)
		})
	}
}

// Types move from package a to package b, and Deed becomes Action. Package c uses them.
func TestMovedTypes(t *testing.T) {
	const declarations = `
type Base struct{ ID int }
type Deed struct {
	Base
	Kind string "json:\"kind\""
}
type Doer interface{ Do(Deed) }

func (Deed) String() string { return "" }
`
	list := func(t *testing.T, files map[string]string) (m *Module, api, formats string) {
		m, api = listAPI(t, files)
		formats, err := Formats(os.DirFS(writeTree(t, files)), func(string) bool { return false })
		require.NoError(t, err)
		return m, api, formats
	}
	_, releasedAPI, releasedFormats := list(t, map[string]string{
		"a/a.go": "package a" + declarations,
		"c/c.go": `package c; import "example.com/m/a"; func Run(a.Deed) {}`,
	})
	for name, c := range map[string]struct{ edit, want []string }{
		"only moved":            {nil, nil},
		"to an internal one":    {[]string{"b/b.go", "internal/b/b.go", "m/b", "m/internal/b"}, nil},
		"removed field":         {[]string{"ID int", ""}, []string{"a.Base.ID", "a.Deed.ID"}},
		"removed method":        {[]string{"String()", "text()"}, []string{"a.Deed.String"}},
		"larger interface":      {[]string{"Do(Action)", "Do(Action); Undo()"}, []string{"b.Doer.Undo"}},
		"removed alias":         {[]string{"Doer = b.Doer", ""}, []string{"a.Doer"}},
		"other parameter":       {[]string{"Run(b.Action)", "Run(b.Base)"}, []string{"c.Run"}},
		"renamed embedded type": {[]string{"Base =", "Base =", "Base", "Core"}, []string{"a.Deed.Base"}},
		"copy instead of alias": {[]string{"Base = b.Base", "Base b.Base"}, []string{"a.Deed.Base"}},
		"pointer receiver":      {[]string{"func (Action)", "func (*Action)"}, []string{"a.Deed.String"}},
		"no longer embedded":    {[]string{"\tBase\n", "\tBase Base\n"}, []string{"a.Deed.ID"}},
		"internal, and smaller": {
			[]string{"b/b.go", "internal/b/b.go", "m/b", "m/internal/b", "String()", "text()"}, []string{"a.Deed.String"},
		},
		"renamed key": {[]string{"kind", "sort"}, []string{"json a.Deed"}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			files, edit := map[string]string{}, strings.NewReplacer(c.edit...)
			for name, text := range map[string]string{
				"a/a.go": `package a; import "example.com/m/b"; type (Base = b.Base; Deed = b.Action; Doer = b.Doer)`,
				"b/b.go": "package b" + strings.ReplaceAll(declarations, "Deed", "Action"),
				"c/c.go": `package c; import "example.com/m/b"; func Run(b.Action) {}`,
			} {
				files[edit.Replace(name)] = edit.Replace(text)
			}
			m, api, formats := list(t, files)
			changes, err := m.Incompatible(releasedAPI, api)
			require.NoError(t, err)
			var got []string
			for _, change := range append(changes, MissingFormats(releasedFormats, formats)...) {
				got = append(got, subject(change))
			}
			require.Equal(t, c.want, got)
		})
	}
}

func TestMissingFormats(t *testing.T) {
	source := strings.ReplaceAll(`package r

type Suite struct {
	Name string 'json:"name"'
	Part int    'json:"part,omitempty"'
}
type entry struct {
	Seed  int 'yaml:"seed"'
	Nodes int 'yaml:"nodes"'
}

func serve() { mux.HandleFunc("GET /api/live", live) }
`, "'", "`")
	list := func(t *testing.T, source string) string {
		formats, err := Formats(fstest.MapFS{"r/r.go": {Data: []byte(source)}}, func(string) bool { return false })
		require.NoError(t, err)
		return formats
	}
	for name, c := range map[string]struct {
		old, new string
		want     []string
	}{
		"renamed key":              {`"part,`, `"shard,`, []string{"json r.Suite: part"}},
		"ignored field":            {`"name"`, `"-"`, []string{"json r.Suite: name"}},
		"key of an unexported one": {`"seed"`, `"seeds"`, []string{"yaml r: nodes seed"}},
		"other method":             {"GET /", "POST /", []string{"route r: GET /api/live"}},
		"renamed type":             {"entry", "line", nil},
		"new field":                {"Seed ", "Rate int\nSeed ", nil},
	} {
		t.Run(name, func(t *testing.T) {
			require.ElementsMatch(t, c.want, MissingFormats(list(t, source), list(t, strings.Replace(source, c.old, c.new, 1))))
		})
	}
}

func TestMissingCommands(t *testing.T) {
	list := func(edit func(run *cobra.Command)) string {
		root, run := &cobra.Command{Use: "x"}, &cobra.Command{Use: "run", Aliases: []string{"go"}, Hidden: true}
		run.Flags().StringP("out", "o", "", "")
		run.Flags().Int("nodes", 0, "")
		root.AddCommand(run)
		edit(run)
		return Listing(Commands(root))
	}
	flags := func(declare func(*cobra.Command)) func(*cobra.Command) {
		return func(run *cobra.Command) { run.ResetFlags(); declare(run) }
	}
	for name, c := range map[string]struct {
		edit func(run *cobra.Command)
		want []string
	}{
		"removed flag":      {flags(func(c *cobra.Command) { c.Flags().StringP("out", "o", "", "") }), []string{"flag x run --nodes int"}},
		"removed shorthand": {func(c *cobra.Command) { c.Flag("out").Shorthand = "" }, []string{"shorthand x run --out -o"}},
		"other type":        {func(c *cobra.Command) { c.Flag("out").Value = c.Flag("nodes").Value }, []string{"flag x run --out text"}},
		"removed alias":     {func(c *cobra.Command) { c.Aliases = nil }, []string{"command x go"}},
		"fewer arguments":   {func(c *cobra.Command) { c.Args = cobra.MaximumNArgs(2) }, []string{"arguments x run 3"}},
		"new flag":          {func(c *cobra.Command) { c.Flags().Bool("quiet", false, "") }, nil},
	} {
		t.Run(name, func(t *testing.T) {
			require.ElementsMatch(t, c.want, Missing(list(func(*cobra.Command) {}), list(c.edit)))
		})
	}
}

func TestLostAndShape(t *testing.T) {
	stored := []byte(`{"at":9007199254740993,"runs":[{"bug":"a","ok":true},{"bug":"b"}]}`)
	lost, err := Lost(stored, []byte(`{"at":9007199254740992,"new":1,"runs":[{"bug":"a","ok":true},{}]}`))
	require.NoError(t, err)
	require.Equal(t, []string{".at", ".runs[1].bug"}, lost)
	shape, err := Shape(stored)
	require.NoError(t, err)
	require.Equal(t, []string{".at number", ".runs[].bug string", ".runs[].ok boolean"}, shape)
}

func TestCheck(t *testing.T) {
	const (
		data     = "cmd/internal/compat/testdata/"
		released = "a\nb\nc: value changed from 1 to 2\n"
	)
	for name, c := range map[string]struct {
		release, documented, current string
		update                       bool
		want                         string // a part of the error
	}{
		"unchanged":               {"v1", "", released, false, ""},
		"addition":                {"v1", "", released + "d\n", false, "out of date"},
		"addition with update":    {"v1", "", released + "d\n", true, ""},
		"removal":                 {"v1", "", released[2:], false, "incompatible with v1: a"},
		"removal with update":     {"v1", "", released[2:], true, "incompatible with v1: a"},
		"documented removal":      {"v1", "a", released[2:], true, "incompatible with v1: a"},
		"documented constant":     {"v1", "c", "a\nb\n", true, ""},
		"undocumented constant":   {"v1", "", "a\nb\n", true, "does not list"},
		"removal before the gate": {beforeGate, "a", released[2:], true, ""},
		"incomplete page":         {beforeGate, "a", released[4:], true, "does not list this change since 61f98e7: b"},
		"stale page":              {beforeGate, "a", released, false, "lists a, which is compatible"},
	} {
		t.Run(name, func(t *testing.T) {
			page := "# Upgrading\n\n## Go API since " + c.release + "\n\n| name | instead |\n"
			if c.documented != "" {
				page += "| `" + c.documented + "` | `b` |\n"
			}
			baseline := data + "releases/" + c.release + "/" + APIFile
			root := writeTree(t, map[string]string{upgradePage: page, baseline: released, data + "current/" + APIFile: released})
			defer func(before bool) { *update = before }(*update)
			*update = c.update

			err := Gate{root}.Check(APIFile, c.current, func(released, current string) ([]string, error) {
				return Missing(released, current), nil
			})
			want := map[string]string{baseline: released, data + "current/" + APIFile: released}
			if c.want == "" {
				require.NoError(t, err)
				want[data+"current/"+APIFile] = c.current
			} else {
				require.ErrorContains(t, err, c.want)
			}
			for name, text := range want {
				got, err := os.ReadFile(filepath.Join(root, name))
				require.NoError(t, err)
				require.Equal(t, text, string(got), name)
			}
		})
	}
}
