//go:build release

package programs

import (
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// Two libraries pass their own tests with failpoints in them.
func TestInstrumentedLibrariesPassTheirTests(t *testing.T) {
	for _, c := range []struct{ module, version, pkg, skipped string }{
		// The skipped tests repeat others millions of times.
		{"go.etcd.io/bbolt", "v1.5.1", "bbolt", "TestSimulate.*_(1000|10000)op|TestConcurrent|_Large|VeryLarge|Quick"},
		{"go.etcd.io/raft/v3", "v3.7.0", "raft", "^$"},
	} {
		t.Run(c.pkg, func(t *testing.T) {
			tree := treeOf(t, map[string]string{
				"go.mod":  fmt.Sprintf("module example.test/kv\ngo 1.27\nrequire %s %s\n", c.module, c.version),
				"main.go": fmt.Sprintf("package main\nimport _ %q\nfunc main() {}", c.module),
			})
			tidy := exec.CommandContext(t.Context(), "go", "get", ".")
			tidy.Dir = tree
			outputOf(t, tidy)

			dir := t.TempDir()
			r := Recipe{Name: "kv", Local: true, Checkout: &Checkout{Dir: tree}}
			b := &build{Recipe: r, arch: runtime.GOARCH, progress: io.Discard, program: filepath.Join(dir, "kv")}
			require.NoError(t, b.run(t.Context(), dir))
			require.Regexp(t, `failpoints: \d\d+ in `+c.module, b.notes)

			server := fmt.Appendf(nil, "package %s\nimport _ %q\n", c.pkg, pointsModule)
			require.NoError(t, os.WriteFile(filepath.Join(b.dir, copyDir(c.module), "server_test.go"), server, 0o644))
			tests := exec.CommandContext(t.Context(), "go", "test", "-mod=mod", "-trimpath", "-vet=off", "-short", "-v", "-skip", c.skipped, c.module)
			tests.Dir = b.dir
			tests.Env = append(os.Environ(), "GOWORK=off", "TEST_FREELIST_TYPE=hashmap")
			passed := strings.Count(outputOf(t, tests), "\n--- PASS")
			require.Greater(t, passed, 100)
			t.Logf("%d tests passed; %s", passed, b.notes)
		})
	}
}

// From Go 1.27 on, this version of x/net lacks a constant that gRPC uses, unless it is built with a tag.
func TestACheckoutWithAnOldHTTP2(t *testing.T) {
	tree := treeOf(t, map[string]string{
		"go.mod":  "module example.test/kv\ngo 1.25.0\nrequire golang.org/x/net v0.54.0\n",
		"main.go": "package main\nimport \"golang.org/x/net/http2\"\nfunc main() { println(http2.TrailerPrefix) }",
	})
	tidy := exec.CommandContext(t.Context(), "go", "get", ".")
	tidy.Dir = tree
	outputOf(t, tidy)

	var output strings.Builder
	r := Recipe{Name: "kv", Local: true, Checkout: &Checkout{Dir: tree}}
	_, err := buildProgram(t.Context(), r, runtime.GOARCH, t.TempDir(), &output)
	require.NoError(t, err)
	require.Contains(t, output.String(), "kv is built with the tag http2legacy")
}
