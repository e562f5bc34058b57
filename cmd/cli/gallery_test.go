package cli

import (
	"flag"
	"fmt"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/cmd/internal/suite"
	"github.com/sunder-dev/sunder/reports"
)

var takePictures = flag.Bool("gallery", false, "retake the pictures of the gallery and of the morning's page")

// galleryEntry matches an entry of the gallery in docs/start/reports.md: the violation's class and its picture.
var galleryEntry = regexp.MustCompile(`(?m)^- \[([^]]+)\]\(\.\./(gallery/[^)]+)\)`)

// The gallery has a picture for each run of its suite, in the same order. With -gallery, the pictures are retaken from
// new runs, which must show a violation of that class.
func TestGallery(t *testing.T) {
	entries := galleryEntry.FindAllStringSubmatch(string(storedBytes(t, root, "docs", "start", "reports.md")), -1)
	gallery, err := app{Catalogue: Default()}.readSuite("gallery")
	require.NoError(t, err)
	require.Len(t, entries, len(gallery.TestCases))
	for i, e := range entries {
		class, picture := strings.ToLower(e[1]), filepath.Join(root, "docs", e[2])
		if *takePictures {
			t.Run(class, func(t *testing.T) { takePicture(t, class, gallery.TestCases[i], picture) })
			continue
		}
		require.FileExists(t, picture)
	}
}

// takePicture tries the given seed and the next two, because a run may find a worse violation than the wanted one.
func takePicture(t *testing.T, class string, c suite.TestCase, picture string) {
	report, found := "", []string(nil)
	for more := 0; !slices.Contains(found, class); more++ {
		require.Less(t, more, 3, "found in place of it: %q", found)
		_, stdout, stderr := typed(t, append([]string{"run", "-o", t.TempDir()}, c.Args()...)...)
		c.Seed++
		var err error
		report, err = filepath.Abs(lastLine(stdout))
		require.NoError(t, err)
		summary, err := reports.ReadSummary(filepath.Dir(report))
		require.NoError(t, err, stderr)
		found = append(found, "nothing")
		if summary.Story != nil {
			found[more] = string(summary.Story.Class)
		}
	}
	screenshot(t, report, picture, 1100, 720)
}

// screenshot saves the top of a page, which has an absolute path, as a picture with this height in pixels.
func screenshot(t *testing.T, page, picture string, width, height int) {
	out, err := exec.CommandContext(t.Context(), "chromium", "--headless=new", "--no-sandbox", "--hide-scrollbars",
		fmt.Sprintf("--window-size=%d,%d", width, height), "--screenshot="+picture, "file://"+page).CombinedOutput()
	require.NoError(t, err, string(out))
}
