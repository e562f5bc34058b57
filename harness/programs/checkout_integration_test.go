//go:build integration

package programs

import (
	"io"
	"os"
	"os/exec"
	"runtime"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestACheckoutIsBuiltAsTheGoCommandWould(t *testing.T) {
	ownCache(t)
	for name, c := range map[string]struct {
		files map[string]string
		want  string
	}{
		"a local replacement": {nil, "embedded library false"},
		"a workspace": {map[string]string{
			"go.work": "go 1.23\ngodebug panicnil=1\nuse ./app\nuse ./lib\n", "app/go.mod": "module app\ngo 1.21\n",
		}, "embedded library true"},
		"a patched vendor directory, and the defaults of an old Go": {map[string]string{
			"app/go.mod":                             "module app\ngo 1.19\nrequire example.com/raft/v2 v2.0.0\n",
			"app/vendor/modules.txt":                 "# example.com/raft/v2 v2.0.0\n## explicit; go 1.18\nexample.com/raft/v2\n",
			"app/vendor/example.com/raft/v2/raft.go": strings.Replace(library, "library", "patched", 1),
		}, "embedded patched true"},
	} {
		t.Run(name, func(t *testing.T) {
			dir := workTreeWith(t, c.files)
			before := contentOf(t, dir)
			program, err := Program(t.Context(), recipeIn(dir), runtime.GOARCH, false, io.Discard)
			require.NoError(t, err)
			require.Equal(t, before, contentOf(t, dir))
			out, err := exec.Command(program).CombinedOutput()
			require.NoError(t, err, "%s", out)
			require.Equal(t, c.want+"\n", string(out))
			text, err := os.ReadFile(program)
			require.NoError(t, err)
			for _, point := range []string{"cmd.early.get.1", "raft.Name.1"} {
				require.Positive(t, strings.Count(string(text), point), point)
			}
		})
	}
}
