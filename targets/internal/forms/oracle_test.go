//go:build integration

package forms

import (
	"bytes"
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// A projectGenerator writes Compose projects in which the files determine every value.
type projectGenerator struct{ *rand.Rand }

func (g projectGenerator) pick(choices ...string) string { return choices[g.IntN(len(choices))] }

func (g projectGenerator) some(most int, one func() string) (all []string) {
	for range g.IntN(most + 1) {
		all = append(all, one())
	}
	return all
}

func (g projectGenerator) name() string { return g.pick("A", "B", "C", "D") }

func (g projectGenerator) value() string {
	switch g.IntN(8) {
	case 0, 1, 2:
		return "${" + g.name() + g.pick(":-", "-", ":+", "+") + g.value() + "}"
	case 3:
		return g.pick("$SET", "${SET}", "${EMPTY}", "$$A", "${SET:?}", "${EMPTY?}", "${MAYBE:?}", "")
	}
	return fmt.Sprint(g.IntN(100))
}

func (g projectGenerator) envFile() string {
	return strings.Join(g.some(4, func() string {
		quote := g.pick("", "", `"`, "'")
		return g.pick("", "export ") + g.name() + "=" + quote + "v" + g.value() + quote + g.pick("", " # note") + "\n"
	}), "")
}

func (g projectGenerator) service(name string, mayReset bool, more ...string) string {
	key := func(name string, values ...string) {
		tag := ""
		if mayReset {
			tag = g.pick("", "", "", "!override ", "!reset ")
		}
		if g.IntN(3) > 0 {
			more = append(more, name+": "+tag+g.pick(values...))
		}
	}
	list := func(one func() string) string { return "[" + strings.Join(g.some(3, one), ", ") + "]" }
	key("environment", list(func() string { return "'" + g.name() + "=" + g.value() + "'" }), "{"+g.name()+": '"+g.value()+"'}")
	key("env_file", list(func() string { return g.pick("a.env", "b.env") }), "a.env", "[{path: b.env}]")
	key("command", list(func() string { return "'--a=" + g.value() + "'" }), `--b "x `+g.value()+`" --c=\'`)
	key("entrypoint", "[etcd]", "etcd --d", "[]")
	return "  " + name + ":\n    " + strings.Join(more, "\n    ") + "\n"
}

// write returns the path of the project's first file.
func (g projectGenerator) write(t *testing.T, dir string) string {
	first := g.pick(composeNames...)
	files := map[string]string{
		".env":  "SET=set\nEMPTY=\nMAYBE=" + g.pick("", "1", "2", "3") + "\n" + g.pick("", "A=env\n", "B=\n"),
		"a.env": g.envFile(),
		"b.env": g.envFile(),
		first: "services:\n" + g.service("etcd", false, "image: etcd", g.pick("", "extends: template")) +
			g.service("template", false, "image: etcd"),
	}
	for _, name := range g.some(2, func() string { return g.pick(overrideNames...) }) {
		files[name] = "services:\n" + g.service("etcd", true, "image: etcd")
	}
	for name, text := range files {
		require.NoError(t, os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600))
	}
	return filepath.Join(dir, first)
}

func goOutput(t *testing.T, args ...string) []byte {
	var stderr bytes.Buffer
	cmd := exec.CommandContext(t.Context(), "go", args...)
	cmd.Stderr = &stderr
	out, err := cmd.Output()
	require.NoError(t, err, stderr.String())
	return out
}

func TestComposeAgainstAnOracle(t *testing.T) {
	const projects = 500
	args := []string{"-C", "testdata/oracle", "run", "."}
	var files []string
	for seed := range uint64(projects) {
		dir := t.TempDir()
		files = append(files, projectGenerator{rand.New(rand.NewPCG(seed, 0))}.write(t, dir))
		args = append(args, dir)
	}
	answers := json.NewDecoder(bytes.NewReader(goOutput(t, args...)))

	compared := 0
	for seed, file := range files {
		var want struct {
			Args    []string
			Env     map[string]string
			Refusal string
		}
		require.NoError(t, answers.Decode(&want))
		if want.Refusal != "" { // Compose also judges values that do not reach the server
			require.Contains(t, want.Refusal, "required variable MAYBE", "seed %d", seed)
			continue
		}
		launch, problems := Read([]string{file}, etcd)
		require.Empty(t, problems, "seed %d", seed)

		got := []string{"etcd"}
		for _, arg := range launch.Args {
			got = append(got, arg.Text)
		}
		if len(want.Args) == 0 || want.Args[0] != "etcd" {
			got = got[1:]
		}
		require.Equal(t, fmt.Sprintf("%q", want.Args), fmt.Sprintf("%q", got), "seed %d", seed)
		env := map[string]string{}
		for _, v := range launch.Env {
			env[v.Name] = v.Text
		}
		require.Equal(t, fmt.Sprintf("%q", want.Env), fmt.Sprintf("%q", env), "seed %d", seed)
		compared++
	}
	require.Greater(t, compared, projects*3/4)
}
