package programs

import (
	"fmt"
	"go/parser"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/harness/failpoint"
)

func rewritten(t *testing.T, text string) (string, []failpoint.Point) {
	f, err := parseSource("m/wal.go", []byte(text), parser.ParseComments)
	require.NoError(t, err)
	newRewriter("wal").rewrite(f)
	f.importHook()
	return string(f.result()), f.points
}

// Failpoints are inserted before blocking statements and at the authors' failpoint comments. Nothing else changes.
func TestFailpointPlacement(t *testing.T) {
	text, points := rewritten(t, `package wal

func (w *WAL[T]) Save() error {
	w.mu.Lock()
	defer w.mu.Unlock()
	// gofail: var beforeSave struct{}
	if err := w.f.Sync(); err != nil {
		return err
	}
	go func() { w.mu.RLock() }()
	return nil
}

func open() {
	select {
	case m := <-in:mu.Lock()
		// gofail: var afterCase struct{}
	case <-idle:
	default: f()
	}
	// gofail-go: var afterOpen string
	// undo()
	// return errors.New(afterOpen)
	// Prose stays.
}
`)
	require.Equal(t, `package wal; import sunderhook "sunder.invalid/hook"

func (w *WAL[T]) Save() error {
	sunderhook.Reach("wal.WAL.Save.1"); w.mu.Lock()
	defer w.mu.Unlock()
	sunderhook.Reach("beforeSave")
	sunderhook.Reach("wal.WAL.Save.2"); if err := w.f.Sync(); err != nil {
		return err
	}
	go func() { sunderhook.Reach("wal.WAL.Save.3"); w.mu.RLock() }()
	return nil
}

func open() {
	select {
	case m := <-in:sunderhook.Reach("wal.open.select.1"); sunderhook.Reach("wal.open.1"); mu.Lock()
		sunderhook.Reach("afterCase")
	case <-idle:
	default: f()
	}
	if sunderhook.Reach("afterOpen") { const afterOpen = "injected by sunder at afterOpen"
 undo()
 return errors.New(afterOpen) }
	// Prose stays.
}
`, text)
	require.Equal(t, []failpoint.Point{
		{Name: "wal.WAL.Save~w.mu.Lock", Numbered: "wal.WAL.Save.1", Source: "m/wal.go:4"},
		{Name: "wal.WAL.Save~w.f.Sync", Numbered: "wal.WAL.Save.2", Source: "m/wal.go:7", Syncs: true},
		{Name: "wal.WAL.Save~w.mu.RLock", Numbered: "wal.WAL.Save.3", Source: "m/wal.go:10"},
		{Name: "wal.open~case.in", Numbered: "wal.open.select.1", Source: "m/wal.go:16", Wakes: true},
		{Name: "wal.open~mu.Lock", Numbered: "wal.open.1", Source: "m/wal.go:16"},
		{Name: "beforeSave", Source: "m/wal.go:6"},
		{Name: "afterCase", Source: "m/wal.go:17"},
		{Name: "afterOpen", Source: "m/wal.go:21", CanFail: true},
	}, points)
}

// After an edit, a name means the statement on the line with the mark, or nothing.
func TestANameFollowsItsStatementOrEnds(t *testing.T) {
	const (
		single = "mu.Lock() // mark\nread()"
		read   = "mu.Lock() // mark\ndefer mu.Unlock()\nread()\n"
		write  = "mu.Lock()\ndefer mu.Unlock()\nwrite()\n"
		count  = "mu.Lock()\ndefer mu.Unlock()\nn++\n"
	)
	marked := func(body string) (name string, all []string) {
		above, _, _ := strings.Cut(body, "// mark")
		_, points := rewritten(t, "package wal\nfunc f() {\n"+body+"\n}")
		for _, p := range points {
			require.Regexp(t, `^[\w.~]+$`, p.Name)
			all = append(all, p.Name)
			if p.Source == fmt.Sprint("m/wal.go:", 3+strings.Count(above, "\n")) {
				name = p.Name
			}
		}
		return name, all
	}
	for _, c := range []struct {
		edit, before, after string
		follows             bool
	}{
		{"another lock", single, "stats.Lock()\n" + single, true},
		{"a check of the error", "f.Sync() // mark", "if err := f.Sync(); err != nil { // mark\n}", true},
		{"another case", "select {\ncase v := <-in: // mark\nf()}",
			"select {\ncase out <- 1: f()\ncase v, ok := <-in: // mark\nf()}", true},
		{"another lock among twins", write + read, write + "stats.Lock()\n" + read, true},
		{"a first twin", single, write + single, false},
		{"a further twin", write + read, write + count + read, false},
		{"a removed twin", write + read, read, false},
		{"swapped twins", write + read, read + write, false},
		{"one twin for another", write + read, read + count, false},
	} {
		before, _ := marked(c.before)
		after, all := marked(c.after)
		require.NotEmpty(t, before, c.edit)
		require.Equal(t, c.follows, before == after, c.edit)
		require.Equal(t, c.follows, slices.Contains(all, before), c.edit)
	}
}

func TestTextThatIsNoGofailComment(t *testing.T) {
	const comment = "\n// gofail: var a struct{}\n"
	for name, source := range map[string]string{
		"in a string":            "func f() { s := `" + comment + "` }",
		"in a block comment":     "func f() { /*" + comment + "*/ }",
		"between declarations":   comment + "func f() {}",
		"in a literal":           "func f() { g([]int{" + comment + "}) }",
		"on a local declaration": "func f() { var (" + comment + "a int) }",
		"before the first case":  "func f() { switch {" + comment + "case true: } }",
		"in an empty switch":     "func f() { switch {" + comment + "} }",
		"after a return":         "func f() int { return 1" + comment + "}",
		"after fallthrough":      "func f() { switch { case true: fallthrough" + comment + "default: } }",
	} {
		text, points := rewritten(t, "package p\n"+source)
		require.Equal(t, "package p\n"+source, text, name)
		require.Empty(t, points, name)
	}
}

func TestWhichPackagesGetFailpoints(t *testing.T) {
	r := Recipe{Module: "a.b/tool", Points: []string{"a.b/server/v4"}, PointDirs: []string{"agent/server"}}
	for _, c := range []struct{ module, dir, want string }{
		{"a.b/server/v4", ".", "server"},
		{"a.b/server/v4", "storage/wal", "storage.wal"},
		{"a.b/tool", "agent/server", "agent.server"},
		{"a.b/tool", "agent/server/mock", ""},
		{"a.b/library", "agent/server", ""},
	} {
		p := sourcePackage{Module: c.module, Dir: c.dir}
		require.Equal(t, c.want != "", r.hasPointsIn(p))
		if c.want != "" {
			require.Equal(t, c.want, p.prefix())
		}
	}
	for module, want := range map[string]bool{
		"go.etcd.io/bbolt": true, "github.com/dgraph-io/badger/v4": true, "github.com/cockroachdb/pebble": true,
		"go.etcd.io/etcd/server/v3": true, "github.com/tidwall/wal": true,
		"go.etcd.io/etcd/api/v3": false, "example.com/firewal": false, "example.com/pebble/logger": false,
	} {
		require.Equal(t, want, storageEngine.MatchString(module), module)
	}
}

func TestPlacesWithOneNameAreOneFailpoint(t *testing.T) {
	table := pointTable([]failpoint.Point{{Name: "a", Source: "x.go:1", CanFail: true}, {Name: "a", Source: "y.go:2"}})
	const row = `"a": {Name: "a", Numbered: "", Source: "x.go:1 or y.go:2", CanFail: false, Wakes: false, Syncs: false, Own: false},`
	require.Equal(t, "\t\t"+row+"\n", table)

	table = pointTable([]failpoint.Point{{Name: "p.f~a.Lock", Numbered: "p.f.1"}, {Name: "p.f~b.Lock", Numbered: "p.f.1"}})
	require.Contains(t, table, `"p.f.1": {Name: "p.f~a.Lock~or~b.Lock", Numbered: "p.f.1"`)
}
