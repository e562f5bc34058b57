package programs

import (
	"io"
	"os"
	"os/exec"
	"runtime"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"
)

// An edit of a server's source takes effect only when switched on. If the source does not match the edit, the build
// fails.
func TestChangedSource(t *testing.T) {
	aProxy(t)
	r := Recipe{
		Name: "tool", Version: "v1.2.0", Module: "example.com/tool", Package: "example.com/tool", Edition: "bugs",
		Edits: []Edit{{
			Module: "example.com/tool", File: "main.go", Old: `println("here")`,
			New: `if sunderSwitch("there") && sunderSwitch("there") { println("there") } else { println("here") }`,
		}},
	}
	require.Equal(t, "v1.2.0+bugs", r.Called())
	require.Regexp(t, "^sunder/tool:v1.2.0-bugs-[0-9a-f]{8}$", r.Ref(), "a tag of an image has no plus sign")
	more := r
	more.Edits = append(slices.Clone(r.Edits), r.Edits...)
	require.NotEqual(t, r.Ref(), more.Ref(), "an older image does not have what is new")
	if runtime.GOOS == "linux" {
		program, err := buildProgram(t.Context(), r, runtime.GOARCH, t.TempDir(), io.Discard)
		require.NoError(t, err)
		const there = triggeredPrefix + "there\nthere\n" // reported once
		for switched, want := range map[string]string{"": "here\n", "there": there, "a,there,b": there, "ther": "here\n"} {
			cmd := exec.CommandContext(t.Context(), program)
			cmd.Env = append(os.Environ(), SwitchEnv+"="+switched)
			output, err := cmd.CombinedOutput()
			require.NoError(t, err)
			require.Equal(t, want, string(output), switched)
		}
	}
	for _, c := range []struct {
		edit Edit
		say  string
	}{
		{Edit{File: "main.go", Old: "nowhere"}, "build tool v1.2.0+bugs: example.com/tool: tool v1.2.0 has the text to replace 0 times in main.go"},
		{Edit{File: "main.go", Old: "e"}, "times in main.go, instead of once"},
		{Edit{File: "other.go", Old: "e"}, "tool v1.2.0 has no file other.go to edit"},
	} {
		c.edit.Module = r.Module
		r.Edits = []Edit{c.edit}
		_, err := buildProgram(t.Context(), r, runtime.GOARCH, t.TempDir(), io.Discard)
		require.ErrorContains(t, err, c.say)
	}
	r.Edits = []Edit{{Module: "example.com/none", File: "main.go"}}
	_, err := buildProgram(t.Context(), r, runtime.GOARCH, t.TempDir(), io.Discard)
	require.ErrorContains(t, err, "source of example.com/none: ")
}

func TestTriggered(t *testing.T) {
	for line, want := range map[string]string{
		triggeredPrefix + "forget":                "forget",
		"unfinished" + triggeredPrefix + "forget": "forget",
		"planted bug forget":                      "",
	} {
		name, ok := Triggered([]byte(line))
		require.Equal(t, want, name, line)
		require.Equal(t, want != "", ok, line)
	}
}
