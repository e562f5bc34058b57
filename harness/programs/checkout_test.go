package programs

import (
	"fmt"
	"io"
	"io/fs"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// ownCache gives the test an empty cache of programs, and no module proxy. The go command keeps its build cache.
func ownCache(t *testing.T) {
	out, err := exec.Command("go", "env", "GOCACHE").Output()
	require.NoError(t, err)
	t.Setenv("GOCACHE", strings.TrimSpace(string(out)))
	t.Setenv("XDG_CACHE_HOME", t.TempDir())
	t.Setenv("GOPROXY", "off")
}

const library = `package raft
import "sync"
var mu sync.Mutex
func Name() string { mu.Lock(); defer mu.Unlock(); return "library" }
`

// workTreeWith returns a directory with a program and its library, and the given files besides or instead.
func workTreeWith(t *testing.T, changes map[string]string) string {
	files := map[string]string{
		"app/go.mod": "module app\ngo 1.21\nrequire example.com/raft/v2 v2.0.0\nreplace example.com/raft/v2 => ../lib\n",
		"app/cmd/main.go": `package main
import (_ "embed"; "sync"; "example.com/raft/v2")
//go:embed data/text
var text string
type early struct{ sync.Mutex }
func (e *early) get() int { e.Lock(); return 1 }
var getter interface{ get() int } = &early{}
var failpoint = getter.get()
func main() { defer func() { println(text, raft.Name(), recover() == nil) }(); panic(nil) }`,
		"app/cmd/data/text": "embedded",
		"lib/go.mod":        "module example.com/raft/v2\ngo 1.18\n",
		"lib/raft.go":       library,
	}
	maps.Copy(files, changes)
	dir := t.TempDir()
	for name, text := range files {
		require.NoError(t, os.MkdirAll(filepath.Dir(filepath.Join(dir, name)), 0o755))
		require.NoError(t, os.WriteFile(filepath.Join(dir, name), []byte(text), 0o644))
	}
	return dir
}

func recipeIn(dir string) Recipe {
	return Recipe{Name: "modules", Local: true, Checkout: &Checkout{Dir: filepath.Join(dir, "app", "cmd")}}
}

func contentOf(t *testing.T, dir string) fileSet {
	files := fileSet{}
	require.NoError(t, filepath.WalkDir(dir, func(path string, d fs.DirEntry, err error) error {
		if err != nil || d.IsDir() {
			return err
		}
		return files.read(path, path)
	}))
	return files
}

func TestOnlyAChangeOfTheProgramCounts(t *testing.T) {
	ownCache(t)
	dir := workTreeWith(t, nil)
	base := recipeIn(dir)
	for file, c := range map[string]struct {
		text    string
		rebuilt bool
		points  []string
	}{
		"lib/raft_test.go":  {"package raft", false, nil},
		"app/cmd/runs/log":  {"text", false, nil},
		"lib/unused/u.go":   {"package unused\nfunc f() { mu.Lock() }", false, nil},
		"app/cmd/data/text": {"other", true, nil},
		"lib/raft.go":       {library + "// changed", true, []string{"raft.Name~mu.Lock"}},
		"lib/new.go":        {"package raft\nfunc f() { mu.Lock() }", true, []string{"raft.f~mu.Lock"}},
	} {
		r := recipeIn(workTreeWith(t, map[string]string{file: c.text}))
		points, err := r.ChangedFailpoints(base.Checkout)
		require.NoError(t, err)
		require.Equal(t, c.points, points, file)
		require.Equal(t, c.rebuilt, r.Ref() != base.Ref(), file)
	}
	_, err := recipeIn(dir).ChangedFailpoints(base.Checkout)
	require.ErrorContains(t, err, "it needs its own copy")

	pinned := recipeIn(dir)
	pinned.Checkout.Pinned, err = base.Checkout.Snapshot(t.Context(), io.Discard)
	require.NoError(t, err)
	require.NoError(t, os.RemoveAll(dir))
	require.Equal(t, base.Ref(), pinned.Ref())
	pinned.Limits = []Limit{{Name: "mu", Module: "example.com/raft/v2"}, {Name: "gone", Module: "example.com/raft/v2"}}
	require.True(t, pinned.HasLimit("mu"))
	require.False(t, pinned.HasLimit("gone"))
	pinned.Points = []string{"example.com/typo"}
	require.ErrorContains(t, pinned.Check(), "does not use that module")
}

func TestOtherGoFlagsMakeAnotherProgram(t *testing.T) {
	ownCache(t)
	dir := workTreeWith(t, map[string]string{"lib/tagged.go": "//go:build mine\n\npackage raft"})
	plain := recipeIn(dir).Ref()
	t.Setenv("GOFLAGS", "-tags=mine")
	require.NoError(t, recipeIn(dir).Check())
	require.NotEqual(t, plain, recipeIn(dir).Ref())
}

func TestExcludedVersionsStayExcluded(t *testing.T) {
	ownCache(t)
	const exclude = "exclude example.com/bad v1.0.0\n"
	dir := workTreeWith(t, map[string]string{"app/go.mod": "module app\n" + exclude, "app/cmd/main.go": "package main"})
	s, err := recipeIn(dir).Checkout.snapshot()
	require.NoError(t, err)
	mod, err := s.unpack(t.TempDir())
	require.NoError(t, err)
	require.Len(t, mod.Exclude, 1)
}

func TestUnusableCheckouts(t *testing.T) {
	ownCache(t)
	for want, text := range map[string]string{"is not the main package": "package cmd", "app/missing": `package main; import "app/missing"`} {
		require.ErrorContains(t, recipeIn(workTreeWith(t, map[string]string{"app/cmd/main.go": text})).Check(), want)
	}
	require.ErrorIs(t, recipeIn(t.TempDir()).Check(), fs.ErrNotExist)
}

func TestEviction(t *testing.T) {
	all, now := t.TempDir(), time.Now()
	for i := range 9 {
		dir := filepath.Join(all, fmt.Sprint(i))
		require.NoError(t, os.Mkdir(dir, 0o755))
		require.NoError(t, os.Chtimes(dir, now, now.Add(-time.Duration(i)*230*time.Minute)))
	}
	for days, want := range []string{"6", "4"} {
		require.NoError(t, evict(all, now.AddDate(0, 0, days)))
		left, err := os.ReadDir(all)
		require.NoError(t, err)
		require.Equal(t, []string{"0", want}, []string{left[0].Name(), left[len(left)-1].Name()})
	}
}
