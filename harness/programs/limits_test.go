package programs

import (
	"io"
	"os"
	"os/exec"
	"runtime"
	"testing"

	"github.com/stretchr/testify/require"
)

// A limit may be a constant, a variable or a field. It keeps its value unless the environment sets it, and one that the
// source lacks can be built, but not set.
func TestLimits(t *testing.T) {
	if runtime.GOOS != "linux" {
		t.Skip("programs are built for Linux")
	}
	aProxy(t)
	const module = "example.com/tool"
	r := Recipe{
		Name: "tool", Version: "v1.2.0", Module: module, Package: module,
		Edits: []Edit{{Module: module, File: "main.go", Old: `func main() { println("here") }`, New: `import "time"
const (
	size  = 1 << 10
	delay = 2 * time.Second
)
var batch = 7
var twice = 2 * batch
type config struct{ Pool int }
func main() { var n uint64 = size; println(n, delay.String(), twice, config{Pool: 3}.Pool) }`}},
		Limits: []Limit{
			{Name: "size", Module: module, Dir: ".", Type: "uint64"},
			{Name: "delay", Module: module, Dir: ".", Type: "time.Duration"},
			{Name: "batch", Module: module, Dir: ".", Type: "int"},
			{Name: "Pool", Module: module, Dir: ".", Type: "int"},
			{Name: "renamed", Module: module, Dir: ".", Type: "int"},
			{Name: "moved", Module: module, Dir: "elsewhere", Type: "int"},
		},
	}
	program, err := buildProgram(t.Context(), r, runtime.GOARCH, t.TempDir(), io.Discard)
	require.NoError(t, err)
	for _, c := range []struct {
		limits, want string
		fails        bool
	}{
		{limits: "", want: "1024 2s 14 3\n"},
		{limits: "batch=1", want: "1024 2s 2 3\n"},
		{limits: "size=5,delay=10,batch=2,Pool=1", want: "5 10ms 4 1\n"},
		{limits: "renamed=1", want: "sunder: this server cannot set the limit renamed=1\n", fails: true},
		{limits: "moved=1", want: "sunder: this server cannot set the limit moved=1\n", fails: true},
		{limits: "size=big", want: "sunder: this server cannot set the limit size=big\n", fails: true},
	} {
		cmd := exec.CommandContext(t.Context(), program)
		cmd.Env = append(os.Environ(), LimitsEnv+"="+c.limits)
		output, err := cmd.CombinedOutput()
		require.Equal(t, c.want, string(output))
		require.Equal(t, c.fails, err != nil, c.limits)
	}
}

func TestCheckLimits(t *testing.T) {
	r := Recipe{Name: "tool", Version: "v1.2.0", Limits: []Limit{
		{Name: "size", Type: "int", Least: 1, Most: 8}, {Name: "delay", Type: "time.Duration", Least: 10, Most: 99},
	}}
	require.NoError(t, r.CheckLimits([]string{"size=8", "delay=10"}))
	for want, pairs := range map[string][]string{
		`tool v1.2.0 has no limit "Size"; choose from size, delay`:    {"Size=1"},
		`size must be a number from 1 to 8, got "0"`:                  {"size=0"},
		`size must be a number from 1 to 8, got "9"`:                  {"size=9"},
		`size must be a number from 1 to 8, got ""`:                   {"size"},
		`delay must be a number from 10 to 99 milliseconds, got "1s"`: {"delay=1s"},
		`size is set twice`: {"size=1", "size=2"},
	} {
		require.EqualError(t, r.CheckLimits(pairs), want)
	}
	r.Limits = nil
	require.NoError(t, r.CheckLimits(nil))
	require.EqualError(t, r.CheckLimits([]string{"size=1"}), "tool v1.2.0 has no limits that sunder can set")
}

// A limit that cannot be a variable is left out with a warning, and the others can still be set.
func TestLimitsThatMustStayConstant(t *testing.T) {
	ownCache(t)
	r := recipeIn(workTreeWith(t, map[string]string{
		"app/cmd/main.go": "package main\nimport \"example.com/raft/v2\"\nfunc main() { println(raft.Sum()) }",
		"lib/limit.go":    "package raft\nconst batch = 64\nconst slots = 2\nconst depth = 3\nconst free = 1000",
		"lib/uses.go":     "package raft\nconst half = batch / 2\nvar a [slots]int\nvar d uint8 = depth\nfunc Sum() int { return half + len(a) + int(d) + free }",
	}))
	for _, name := range []string{"batch", "slots", "depth", "free"} {
		r.Limits = append(r.Limits, Limit{Name: name, Module: "example.com/raft/v2", Type: "int"})
	}
	require.False(t, r.HasLimit("batch"))
	require.False(t, r.HasLimit("slots"))
	require.True(t, r.HasLimit("free"))

	program, notes := mustBuild(t, r)
	require.Contains(t, notes, "cannot set batch, because it must stay a constant for example.com/raft/v2/uses.go:2")
	require.Contains(t, notes, "cannot set slots")
	require.Contains(t, notes, "cannot set depth, because the source does not compile")
	t.Setenv(LimitsEnv, "free=100")
	require.Equal(t, "137\n", outputOf(t, exec.Command(program)))
}

// Every field of a recipe that can change the program changes the fingerprint.
func TestFingerprintCoversTheRecipe(t *testing.T) {
	seen := map[string]bool{}
	for _, r := range []Recipe{
		{}, {Name: "a"}, {Version: "a"}, {Module: "a"}, {Package: "a"}, {Variables: map[string]string{"a": "b"}},
		{Replace: map[string]string{"a": "v1.0.0"}}, {Replace: map[string]string{"a": "v1.0.1"}}, {Path: "a"}, {Local: true},
		{Clock: true}, {Points: []string{"a"}}, {PointDirs: []string{"a"}}, {Limits: []Limit{{Name: "a"}}}, {Race: true},
		{Edits: []Edit{{Old: "a b"}}}, {Edits: []Edit{{Old: "a", New: "b"}}},
	} {
		require.NotContains(t, seen, r.Fingerprint(), "%+v", r)
		seen[r.Fingerprint()] = true
	}
	require.Equal(t, Recipe{}.Fingerprint(), Recipe{Licence: "a"}.Fingerprint())
}
