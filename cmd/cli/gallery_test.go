package cli

import (
	"flag"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/spf13/pflag"
	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/reports"
)

var takePictures = flag.Bool("gallery", false, "run what docs/gallery.md shows, and take its pictures anew")

// galleryEntry matches an entry of docs/gallery.md: the violation's class, the command and the picture.
var galleryEntry = regexp.MustCompile("(?s)\n## ([^\n]+)\n.*?```sh\nsunder ([^\n]+)\n```.*?\\]\\((gallery/[^)]+)\\)")

// Every entry of the gallery has a picture. With -gallery, the pictures are retaken from new runs, which must show a
// violation of that class.
func TestGallery(t *testing.T) {
	docs := filepath.Join(root, "docs")
	text, err := os.ReadFile(filepath.Join(docs, "gallery.md"))
	require.NoError(t, err)
	entries := galleryEntry.FindAllStringSubmatch(string(text), -1)
	require.Len(t, entries, strings.Count(string(text), "\n```sh\n"))
	var shown []map[string]string
	for _, e := range entries {
		shown = append(shown, settingsOf(t, strings.Fields(e[2])[1:]))
	}
	suite, err := app{Catalogue: Default()}.readSuite("gallery")
	require.NoError(t, err)
	var published []map[string]string
	for _, c := range suite.Cells {
		published = append(published, settingsOf(t, c.Args()))
	}
	require.Equal(t, published, shown, "the suite runs what the page shows")
	for _, e := range entries {
		class, args, picture := strings.ToLower(e[1]), strings.Fields(e[2]), filepath.Join(docs, e[3])
		if *takePictures {
			t.Run(class, func(t *testing.T) { takePicture(t, class, args, picture) })
			continue
		}
		require.FileExists(t, picture)
	}
}

// settingsOf returns the value of each flag of a run.
func settingsOf(t *testing.T, args []string) map[string]string {
	flags := newRunCommand(app{Catalogue: Default()}).Flags()
	require.NoError(t, flags.Parse(args))
	all := make(map[string]string)
	flags.VisitAll(func(f *pflag.Flag) { all[f.Name] = f.Value.String() })
	if !strings.HasPrefix(all["target"], "etcd") || all["bug"] != "[]" {
		delete(all, "known-bugs") // it has no effect
	}
	return all
}

// takePicture tries the given seed and the next two, because a run may find a worse violation than the wanted one.
func takePicture(t *testing.T, class string, args []string, picture string) {
	report, found := "", []string(nil)
	for more := 0; !slices.Contains(found, class); more++ {
		require.Less(t, more, 3, "found in place of it: %q", found)
		seed, err := strconv.Atoi(args[len(args)-1])
		require.NoError(t, err, "the seed comes last")
		_, stdout, stderr := typed(t, append(slices.Clone(args), "--seed", strconv.Itoa(seed+more), "-o", t.TempDir())...)
		report, err = filepath.Abs(lastLine(stdout))
		require.NoError(t, err)
		summary, err := reports.ReadSummary(filepath.Dir(report))
		require.NoError(t, err, stderr)
		found = append(found, "nothing")
		if summary.Story != nil {
			found[more] = string(summary.Story.Class)
		}
	}
	out, err := exec.CommandContext(t.Context(), "chromium", "--headless=new", "--no-sandbox", "--hide-scrollbars",
		"--window-size=1100,720", "--screenshot="+picture, "file://"+report).CombinedOutput()
	require.NoError(t, err, string(out))
}
