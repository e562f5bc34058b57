//go:build integration

package programs

import (
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestCgoPrograms(t *testing.T) {
	if err := canBuildRace(t.Context()); err != nil {
		require.Empty(t, os.Getenv("CI"), "CI must have a C compiler")
		t.Skip(err)
	}
	ownCache(t)
	t.Setenv("GOFLAGS", "-tags=mine")
	dir := treeOf(t, map[string]string{
		"cmd/main.go": "//go:build mine\n\npackage main\n// #cgo LDFLAGS: -L${SRCDIR}/../lib -ltwo\n// int two(void);\nimport \"C\"\n" +
			"import (\"sync\"; \"example.test/kv/c\")\nfunc main() { println(C.two(), c.N(), Locked()) }" + locks,
		"c/c.go":        "package c\n// #include \"include/n.h\"\nimport \"C\"\nfunc N() int { return C.N }",
		"c/include/n.h": "#define N 3",
		"lib/two.c":     "int two(void) { return 2; }",
	})
	archive := exec.Command("sh", "-c", "cc -c two.c && ar rc libtwo.a two.o")
	archive.Dir = filepath.Join(dir, "lib")
	outputOf(t, archive)
	main := filepath.Join(dir, "cmd")
	requireFaithful(t, &Checkout{Dir: main, Cgo: true}, "cmd.Locked.1")

	require.NoError(t, os.WriteFile(filepath.Join(dir, "c", "include", "n.h"), []byte("#define N 4"), 0o644))
	program, _ := mustBuild(t, Recipe{Name: "kv", Local: true, Checkout: &Checkout{Dir: main, Cgo: true}})
	require.Equal(t, "2 4 1\n", outputOf(t, exec.Command(program)), "a changed header is compiled")
}

func TestCgoIsNotLeftOutSilently(t *testing.T) {
	ownCache(t)
	const cgo, advice = "package main\nimport \"C\"\n", `in example.test/kv; to include them, set "cgo: true"`
	for name, c := range map[string]struct {
		files  map[string]string
		builds bool
	}{
		"all files":   {map[string]string{"c.go": cgo + "func main() {}"}, false},
		"a function":  {map[string]string{"main.go": "package main\nfunc main() { save() }"}, false},
		"a fast path": {map[string]string{"main.go": "package main\nfunc main() {}"}, true},
	} {
		files := map[string]string{"c.go": cgo + "func save() {}"}
		maps.Copy(files, c.files)
		var output strings.Builder
		_, err := Program(t.Context(), Recipe{Name: "kv", Checkout: &Checkout{Dir: treeOf(t, files)}}, runtime.GOARCH, false, &output)
		if !c.builds {
			require.ErrorContains(t, err, advice, name)
			continue
		}
		require.NoError(t, err, name)
		require.Contains(t, output.String(), advice)
		require.Contains(t, output.String(), "warning: kv has no failpoints")
	}
}
