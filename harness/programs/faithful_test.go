package programs

import (
	"context"
	"io"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/harness/failpoint"
)

// mustBuild returns a recipe's program, and what its build said.
func mustBuild(t *testing.T, r Recipe) (program, notes string) {
	var output strings.Builder
	program, err := Program(t.Context(), r, runtime.GOARCH, false, &output)
	require.NoError(t, err)
	return program, output.String()
}

func outputOf(t *testing.T, cmd *exec.Cmd) string {
	out, err := cmd.CombinedOutput()
	require.NoError(t, err, "%s", out)
	return string(out)
}

// treeOf writes a working tree. Unless it has a go.mod, it is the module example.test/kv.
func treeOf(t *testing.T, files map[string]string) string {
	all := fileSet{"go.mod": []byte("module example.test/kv\ngo 1.24\n")}
	for name, text := range files {
		all[name] = []byte(text)
	}
	dir := t.TempDir()
	require.NoError(t, all.write(dir))
	return dir
}

// requireFaithful builds the package in dir, and requires that it prints the same as the go command's build.
func requireFaithful(t *testing.T, c *Checkout, points ...string) (notes string) {
	plain := exec.Command("go", "run", "-trimpath", ".")
	plain.Dir = c.Dir
	want := outputOf(t, plain)
	program, notes := mustBuild(t, Recipe{Name: "kv", Local: true, Checkout: c})
	require.Equal(t, want, outputOf(t, exec.Command(program)))
	for _, point := range append(points, failpoint.Env) {
		requireContains(t, program, point)
	}
	return notes
}

const locks = "\nvar mu sync.Mutex\nfunc Locked() int { mu.Lock(); defer mu.Unlock(); return 1 }\n"

// One program has all the features that do not exclude each other, because each build takes a second or two.
func TestAProgramBehavesAsWithoutFailpoints(t *testing.T) {
	ownCache(t)
	t.Setenv("GOFLAGS", "-tags=mine '-ldflags=-X main.version=v7'")
	dir := treeOf(t, map[string]string{
		"go.mod": "module example.test/kv/v1\ngo 1.24\n",
		"_examples/kv/001_init.go": `package main
var all interface{ add() int } = registry{}
var first = say("first", all.add())
var second = say("second", Locked())
var third = say("third", 3)`,
		"_examples/kv/main.go": `package main // a comment
import ("embed"; "io/fs"; "runtime"; "sync"
	_ "example.test/kv/v1/a"; _ "example.test/kv/v1/b"; _ "example.test/kv/v1/c"; "example.test/kv/v1/_examples/kv/migrations")
//go:embed migrations templates
var files embed.FS
var version string
type registry struct{}
func (registry) add() int { mu.Lock(); defer mu.Unlock(); return 1 }
func say(name string, n int) int { println(name); return n }
func main() {
	fs.WalkDir(files, ".", func(name string, _ fs.DirEntry, _ error) error {
		text, _ := files.ReadFile(name)
		println(name, string(text))
		return nil
	})
	mu.Lock(); _, _, line, _ := runtime.Caller(0); mu.Unlock()
	println(line, version, tagged(), migrations.Locked(), ` + "`\n// gofail: var text struct{}\n`)\n}" + locks,
		"_examples/kv/mine.go":             "//go:build mine\r\n\r\npackage main\r\nfunc tagged() string {\r\n\tmu.Lock()\r\n\treturn \"mine\"\r\n}\r\n",
		"_examples/kv/other.go":            "//go:build !mine\n\npackage main\nfunc tagged() string { return \"other\" }",
		"_examples/kv/migrations/m.go":     "package migrations\nimport \"sync\"" + locks,
		"include/n.h":                      "#define N 1\n",
		"_examples/kv/templates/client.go": "package client\nfunc {{.Name}}() {}",
		// If a had to wait for the failpoints' server, or z had anything to initialize, the order would change.
		"a/a.go": "package a\nfunc init() { println(\"a\") }\nfunc f(l interface{ Lock() }) { l.Lock() }",
		"b/b.go": "package b\nimport _ \"example.test/kv/v1/z\"\nfunc init() { println(\"b\") }",
		"c/c.go": "package c\nfunc init() { println(\"c\") }",
		"c/c.s":  "#include \"../include/n.h\"\n",
		"c/f.go": "package c\nfunc f() error {\n// gofail: var mode string\n// if mode != \"\" {\n// return nil\n// }\nreturn nil\n}",
		"z/z.go": "package z\nfunc f(l interface{ Lock() }) { l.Lock() }",
	})
	require.NoError(t, os.Symlink("missing", filepath.Join(dir, "include", "config.h")))
	c := &Checkout{Dir: filepath.Join(dir, "_examples", "kv"), Tags: []string{"another"}}
	notes := requireFaithful(t, c, "_examples.kv.registry.add.1", "_examples.kv.tagged.1", "example.test/kv/v1/z/z.go:2")
	require.Contains(t, notes, "failpoints: 7 in example.test/kv\n")
	require.Contains(t, notes, "migrations/m.go gets no failpoints, because the program embeds that file")
}

func TestEveryLocalModuleGetsFailpoints(t *testing.T) {
	ownCache(t)
	dir := treeOf(t, map[string]string{
		"go.work":          "go 1.24\nuse ./server\nuse ./consensus\n",
		"server/go.mod":    "module server\ngo 1.24\n",
		"server/main.go":   "package main\nimport (\"consensus\"; _ \"embed\")\n//go:embed main.go\nvar self string\nfunc main() { println(self, consensus.Locked()) }",
		"consensus/go.mod": "module consensus\ngo 1.24\n",
		"consensus/c.go":   "package consensus\nimport \"sync\"" + locks,
	})
	c := &Checkout{Dir: filepath.Join(dir, "server")}
	const counts = "failpoints: 1 in consensus, 0 in server\n"
	require.Contains(t, requireFaithful(t, c, "consensus.Locked.1"), counts)

	_, again := mustBuild(t, Recipe{Name: "kv", Local: true, Checkout: c})
	require.Contains(t, again, counts, "a cached program has its notes")
	require.NotContains(t, again, "building")
}

// A built program lists its failpoints with their lines, and a trap catches it.
func TestABuiltProgramServesItsFailpoints(t *testing.T) {
	ownCache(t)
	dir := treeOf(t, map[string]string{
		"main.go": "package main\nimport (\"sync\"; \"time\")\nfunc main() { for range time.Tick(time.Millisecond) { Locked() } }" + locks,
	})
	program, err := Program(t.Context(), Recipe{Name: "kv", Local: true, Checkout: &Checkout{Dir: dir}}, runtime.GOARCH, false, io.Discard)
	require.NoError(t, err)
	free, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	require.NoError(t, free.Close())
	server := exec.Command(program)
	server.Env = []string{failpoint.Env + "=" + free.Addr().String()}
	require.NoError(t, server.Start())
	t.Cleanup(func() {
		server.Process.Kill()
		server.Wait()
	})

	client := failpoint.New(func(ctx context.Context) (net.Conn, error) {
		return new(net.Dialer).DialContext(ctx, "tcp", free.Addr().String())
	})
	require.EventuallyWithT(t, func(t *assert.CollectT) {
		points, err := client.Points(context.Background())
		require.NoError(t, err)
		require.Len(t, points, 1)
		require.Equal(t, "example.test/kv/main.go:5", points[0].Source)
		require.Positive(t, points[0].Rate)
	}, time.Minute, 10*time.Millisecond)
	wait, err := client.Set(t.Context(), failpoint.Trap{After: map[string]time.Duration{"kv.Locked.1": 0}})
	require.NoError(t, err)
	caught, err := wait()
	require.NoError(t, err)
	require.Equal(t, "kv.Locked.1", caught)
}

func requireContains(t *testing.T, program, text string) {
	t.Helper()
	content, err := os.ReadFile(program)
	require.NoError(t, err)
	found := strings.Contains(string(content), text)
	require.True(t, found, "%s does not contain %q", program, text)
}
