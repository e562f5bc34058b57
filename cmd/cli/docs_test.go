package cli

import (
	"bytes"
	"cmp"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/checkers/checking"
	"github.com/sunder-dev/sunder/cmd/internal/checkflags"
	"github.com/sunder-dev/sunder/cmd/internal/child"
	"github.com/sunder-dev/sunder/harness/history"
)

const root = "../.."

// sourceFiles returns the paths of the repository's files that match a pattern, without test data and build output. It
// makes the repository's root the working directory, to which the paths in the manual are relative.
func sourceFiles(t *testing.T, pattern string) (paths []string) {
	t.Chdir(root)
	matches := regexp.MustCompile(pattern).MatchString
	require.NoError(t, filepath.WalkDir(".", func(path string, d fs.DirEntry, err error) error {
		switch {
		case err != nil:
			return err
		case d.IsDir() && slices.Contains([]string{".git", "testdata", "runs", "bin", "dist"}, d.Name()):
			return fs.SkipDir
		case d.Type().IsRegular() && matches(path):
			paths = append(paths, path)
		}
		return nil
	}))
	require.NotEmpty(t, paths)
	return paths
}

// codeBlocks returns the contents of a page's code blocks in a language.
func codeBlocks(t *testing.T, page, language string) (blocks []string) {
	fenced := regexp.MustCompile("(?s)```" + language + "\n(.*?)```")
	for _, block := range fenced.FindAllSubmatch(storedBytes(t, page), -1) {
		blocks = append(blocks, string(block[1]))
	}
	return blocks
}

// inTutorial reports whether a page is the tutorial, which works in its example's directory, and that has a file.
func inTutorial(page, file string) bool {
	_, err := os.Stat(file)
	return err == nil && page == "docs/your-system/tutorial.md"
}

// sunder accepts every command in the manual, and can plan every run and score.
func TestRunsInDocs(t *testing.T) {
	pretendPython(t)
	a := app{Catalogue: Default()}
	command := regexp.MustCompile(`(?m)^(?:.*\| )?(?:go run \./cmd/)?sunder (.*)`)
	runs := 0
	for _, page := range sourceFiles(t, `\.md$`) {
		for _, line := range command.FindAllStringSubmatch(strings.Join(codeBlocks(t, page, "sh"), ""), -1) {
			args := words(line[1])
			understood(t, a, page, args)
			switch {
			case args[0] == "score":
				f := a.scoreFlags()
				require.NoError(t, f.Command().ParseFlags(args[1:]), "%s: %s", page, line[0])
				_, _, err := f.Plan()
				require.NoError(t, err, "%s: %s", page, line[0])
			case args[0] == "run" && !slices.Contains(args, "--schedule") && !slices.Contains(args, "--source"): // the reader's files
				runs++
				if file := filepath.Join("docs/examples/hashicorp-raft", args[min(2, len(args)-1)]); inTutorial(page, file) {
					args[2] = file
				}
				require.NoError(t, a.try(args[1:]), "%s: %s", page, line[0])
			}
		}
	}
	require.Greater(t, runs, 40)
}

// sunder can read every suite, schedule, accept file and history in the manual.
func TestFilesInDocs(t *testing.T) {
	pretendPython(t)
	a := app{Catalogue: Default()}
	schedule := func(path string) error { _, err := a.Nemeses.ReadSchedule(path); return err }
	readers := map[string]func(path string) error{ // by a pattern that identifies the kind of file
		`(?m)^runs:`:             func(path string) error { _, err := a.readSuite(path); return err },
		`^findings:\n`:           new(checkflags.Accept).Set,
		`^(every: .*\n)?faults:`: schedule,
		`^{"at":`: func(path string) error {
			_, _, err := history.Read(bytes.NewReader(storedBytes(t, path)), path)
			return err
		},
	}
	unused := maps.Clone(readers)
	usersReproducer := strings.NewReplacer("bug/reproducer.yaml", writeFile(t, "r.yaml", uncheckedCAS))
	for _, page := range sourceFiles(t, `\.md$`) {
		for _, block := range codeBlocks(t, page, "(?:yaml|json)") {
			block = usersReproducer.Replace(block)
			for pattern, read := range readers {
				if regexp.MustCompile(pattern).MatchString(block) {
					require.NoError(t, read(writeFile(t, "example.yaml", block)), page)
					delete(unused, pattern)
				}
			}
		}
	}
	require.Empty(t, unused)
}

// The manual has a history that fails each checker, and quotes what the checker says about it.
func TestFailingHistoriesInDocs(t *testing.T) {
	page := storedBytes(t, root, "docs/reference/checking.md")
	example := regexp.MustCompile("(?s)```json\n(.*?)```\n\n```text\n((\\w+) (invalid|unknown) .*?)```")
	var shown []string
	for _, m := range example.FindAllStringSubmatch(string(page), -1) {
		events, output, checker, verdict := m[1], m[2], m[3], m[4]
		want := map[string]int{"invalid": child.Invalid, "unknown": child.Unknown}[verdict]
		stdout := requireExit(t, want, "check", "--checker", checker, writeFile(t, "h.jsonl", events))
		require.Contains(t, unwrapped(stdout), unwrapped(output))
		require.NotContains(t, stdout, "malformed")
		shown = append(shown, checker)
	}

	var all []string
	each(Default().Checkers, func(name string, _ checking.Entry) { all = append(all, name) })
	require.ElementsMatch(t, all, shown)
}

// Every relative link and image in a Markdown file leads to a file, and to a heading if it has an anchor.
func TestLinksInDocs(t *testing.T) {
	link := regexp.MustCompile(`\]\(([^)\s]+)\)`)
	for _, page := range sourceFiles(t, `\.md$`) {
		for _, m := range link.FindAllStringSubmatch(proseOf(t, page), -1) {
			if path, anchor, _ := strings.Cut(m[1], "#"); !strings.Contains(path, "://") {
				path = filepath.Join(filepath.Dir(page), cmp.Or(path, filepath.Base(page)))
				assert.NoError(t, checkLink(t, path, anchor), "%s links to %s", page, m[1])
			}
		}
	}
}

// Every path below docs that code, help texts, workflows and scripts mention exists.
func TestDocPathsInSources(t *testing.T) {
	mention := regexp.MustCompile(`(?:^|[^\w/]|\.\./)(docs/[\w./-]*\w)(?:#([\w-]+))?`)
	for _, file := range sourceFiles(t, `\.(go|md|ya?ml|tmpl|js|py|sh)$|^Makefile$|^\.(ci|github)/`) {
		for _, m := range mention.FindAllStringSubmatch(string(storedBytes(t, file)), -1) {
			assert.NoError(t, checkLink(t, m[1], m[2]), "%s mentions %s", file, m[1])
		}
	}
}

// The manual's index links to every page.
func TestIndexListsAllPages(t *testing.T) {
	for _, page := range sourceFiles(t, `^docs/[^/]+/[^/]+\.md$`) {
		assert.Contains(t, proseOf(t, "docs/README.md"), "]("+strings.TrimPrefix(page, "docs/")+")")
	}
}

func TestBrokenLinksAreFound(t *testing.T) {
	page := writeFile(t, "page.md", "# 1. A `--flag`, and etcd's/own\n\n```sh\n# comment\n```\n")
	require.NoError(t, checkLink(t, page, "1-a---flag-and-etcdsown"))
	require.Error(t, checkLink(t, page, "comment"))
	require.Error(t, checkLink(t, page+".missing", ""))
}

// proseOf returns a page without its code blocks.
func proseOf(t *testing.T, page string) string {
	return regexp.MustCompile("(?s)```.*?```").ReplaceAllString(string(storedBytes(t, page)), "")
}

// checkLink returns an error unless the path exists and has a heading to which GitHub gives this anchor.
func checkLink(t *testing.T, path, anchor string) error {
	if _, err := os.Stat(path); err != nil || anchor == "" {
		return err
	}
	punctuation := regexp.MustCompile(`[^\pL\pN_ -]`)
	for _, heading := range regexp.MustCompile(`(?m)^#+ (.*)`).FindAllStringSubmatch(proseOf(t, path), -1) {
		if strings.ReplaceAll(punctuation.ReplaceAllString(strings.ToLower(heading[1]), ""), " ", "-") == anchor {
			return nil
		}
	}
	return fmt.Errorf("%s has no heading with the anchor %q", path, anchor)
}

// understood checks that the command exists and accepts these flags and arguments.
func understood(t *testing.T, a app, page string, args []string) {
	cmd, rest, err := a.newRoot().Find(args)
	require.NoError(t, err, "%s: %v", page, args)
	require.NoError(t, cmd.ParseFlags(rest), "%s: %v", page, args)
	require.NoError(t, cmd.ValidateArgs(cmd.Flags().Args()), "%s: %v", page, args)
}

// words splits a line as a shell does, without its comment.
func words(line string) (all []string) {
	for _, w := range regexp.MustCompile(`'([^']*)'|(#.*)|(\S+)`).FindAllStringSubmatch(line, -1) {
		if w[2] != "" {
			break
		}
		all = append(all, w[1]+w[3])
	}
	return all
}

// Nothing of sunder is published, so no page may fetch it by a version.
func TestDocsWorkFromAClone(t *testing.T) {
	for _, page := range sourceFiles(t, `\.md$|^docs/examples/`) {
		assert.Empty(t, regexp.MustCompile(`(go (install|get|run) github.com/|uses: )sunder-dev\S*`).FindString(string(storedBytes(t, page))), page)
	}
}
