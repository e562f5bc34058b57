package forms

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// fuzz reads a text, and an environment file beside it. The reader must end within its limits, mark each unknown part,
// and not quote the value of a variable.
func fuzz(f *testing.F, examples map[string]example) {
	const value = "kT9qZ4wX7"
	for _, e := range examples {
		if text, _, _ := strings.Cut(e.text, "\n== "); len(text) < 2000 {
			f.Add(text, "A=1\nexport ETCD_B=\"$A\"\n")
		}
	}
	dir := f.TempDir()
	f.Fuzz(func(t *testing.T, text, env string) {
		if strings.Contains(text, "env_file") { // it would open a file of this machine
			t.Skip()
		}
		r := &reader{server: etcd, hostPaths: map[string]bool{}, private: map[string]bool{}}
		r.envFiles = []File{{dir + "/.env", "ETCD_PASSWORD=" + value + "\n" + env}}
		text = strings.ReplaceAll(text, " --a=hush", " --a="+value)
		if err := r.add(dir+"/file", []byte(text)); err != nil {
			require.Less(t, len(err.Error()), 2000)
			return
		}
		launch, problems := r.read()
		require.NotContains(t, fmt.Sprint(problems), value)

		size := 0
		for _, arg := range launch.Args {
			size += len(arg.Text)
			require.True(t, arg.Unknown == "" || strings.Contains(arg.Text, Placeholder))
		}
		for _, v := range launch.Env {
			size += len(v.Text)
		}
		require.Less(t, size, 16*maxWork)
	})
}

func FuzzEnvironmentFile(f *testing.F) { fuzz(f, environmentExamples) }
func FuzzUnit(f *testing.F)            { fuzz(f, unitExamples) }
func FuzzScript(f *testing.F)          { fuzz(f, scriptExamples) }
func FuzzManifest(f *testing.F)        { fuzz(f, manifestExamples) }
func FuzzCompose(f *testing.F)         { fuzz(f, composeExamples) }
