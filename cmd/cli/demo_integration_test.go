//go:build integration

package cli

import (
	"html"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/cmd/internal/child"
	"github.com/sunder-dev/sunder/reports"
)

// A demo that ends as expected prints its lesson, and its report has it too. The release tier runs each demo at full length.
func TestADemo(t *testing.T) {
	out := t.TempDir()
	demo := Default().Demos[0]
	require.Equal(t, "split-brain", demo.Name)
	var output string
	withMoreTime(t, 7*time.Second, func(limit string) bool {
		c := Default()
		c.Demos[0].Args += " --time-limit " + limit
		var stdout strings.Builder
		code := Execute(t.Context(), c, []string{"demo", demo.Name, "-o", out}, &stdout, io.Discard)
		output = stdout.String()
		t.Log(output)
		return code == child.Valid
	})
	require.Contains(t, output, "as expected: invalid:leader:single,linear\n")
	require.Equal(t, demo.Lesson, lastLine(output))
	page, err := os.ReadFile(filepath.Join(out, "latest", reports.HTMLFile))
	require.NoError(t, err)
	require.Contains(t, html.UnescapeString(string(page)), demo.Lesson)
}
