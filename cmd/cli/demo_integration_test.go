//go:build integration

package cli

import (
	"html"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/cmd/child"
	"github.com/sunder-dev/sunder/cmd/internal/clitest"
	"github.com/sunder-dev/sunder/reports"
)

// A demo that ends as expected prints its lesson, and its report has it too. The release tier runs each demo at full length.
func TestADemo(t *testing.T) {
	out := t.TempDir()
	c := Default()
	require.Equal(t, "split-brain", c.Demos[0].Name)
	c.Demos[0].Args += " --time-limit 7s"
	code, output := clitest.RetryStarved(t, func() (int, string) {
		var output strings.Builder
		code := Execute(t.Context(), c, []string{"demo", "split-brain", "-o", out}, &output, io.Discard)
		return code, output.String()
	})
	require.Equal(t, child.Valid, code, output)
	require.Contains(t, output, "as expected: invalid:leader:single,linear\n")
	require.Equal(t, c.Demos[0].Lesson, lastLine(output))
	page, err := os.ReadFile(filepath.Join(out, "latest", reports.HTMLFile))
	require.NoError(t, err)
	require.Contains(t, html.UnescapeString(string(page)), c.Demos[0].Lesson)
}
