package coverage

import (
	"bytes"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/aymanbagabas/go-udiff"

	"github.com/sunder-dev/sunder/harness/failpoint"
	"github.com/sunder-dev/sunder/harness/programs"
)

// A Change has the changed lines of a program.
type Change struct {
	// Lines has them, sorted, by the name that their file has in a profile.
	Lines map[string][]int
	// paths has the path of each file in its repository.
	paths         map[string]string
	withFunctions []string
}

// NewChange compares the two versions of each file.
func NewChange(files []programs.ChangedFile) Change {
	c := Change{Lines: map[string][]int{}, paths: map[string]string{}}
	for _, f := range files {
		c.Lines[f.Name] = changedLines(string(f.Before), string(f.After))
		c.paths[f.Name] = inRepository(f.Path)
		if bytes.Contains(f.After, []byte("\nfunc ")) {
			c.withFunctions = append(c.withFunctions, f.Name)
		}
	}
	return c
}

// changedLines returns the lines of code in after that are new. Where lines were only removed, the code before
// and after them stands for them: taking out a check changes a program as much as adding one.
func changedLines(before, after string) (changed []int) {
	oldCode, _ := codeOf(before)
	code, numbers := codeOf(after)
	lines := strings.Split(code, "\n")
	for _, edit := range udiff.Lines(code, oldCode) { // its offsets are those of the first text
		from := strings.Count(code[:edit.Start], "\n")
		to := from + strings.Count(code[edit.Start:edit.End], "\n")
		if from == to {
			from = precedingStatement(lines, from, indentOf(edit.New))
			changed = append(changed, numbers[from:min(from+1, to)]...)
			from, to = to, min(to+1, len(numbers))
		}
		changed = append(changed, numbers[from:to]...)
	}
	slices.Sort(changed)
	return slices.Compact(changed)
}

// precedingStatement returns the last line before another that is indented no further than given, and is no closing
// brace. It belongs to the statement that led to code with that indentation.
func precedingStatement(lines []string, before, indent int) int {
	i := max(before-1, 0)
	for i > 0 && (indentOf(lines[i]) > indent || strings.TrimSpace(lines[i]) == "}") {
		i--
	}
	return i
}

func indentOf(line string) int { return len(line) - len(strings.TrimLeft(line, " \t")) }

// codeOf returns a file without its blank lines and those that are comments, and the numbers of the others.
func codeOf(text string) (code string, numbers []int) {
	var b strings.Builder
	for i, line := range strings.Split(text, "\n") {
		if words := strings.TrimSpace(line); words != "" && !strings.HasPrefix(words, "//") {
			b.WriteString(line[:indentOf(line)] + words + "\n")
			numbers = append(numbers, i+1)
		}
	}
	return b.String(), numbers
}

// inRepository returns the path of a file below the top of its git repository, as annotations need it. Outside of one,
// the path stays as it is.
func inRepository(file string) string {
	for dir := filepath.Dir(file); dir != filepath.Dir(dir); dir = filepath.Dir(dir) {
		if _, err := os.Stat(filepath.Join(dir, ".git")); err == nil {
			return filepath.ToSlash(strings.TrimPrefix(file, dir+string(filepath.Separator)))
		}
	}
	return file
}

// FileLines are some lines of a file, in order. Shards may have the file at different paths.
type FileLines struct {
	Path  string `json:"path"`
	Lines []int  `json:"lines"`
}

// Unexecuted returns the changed lines that have a block which never ran, by the name of their file. Lines outside of
// all blocks, such as declarations, are not executed at all, and are left out.
func (c Change) Unexecuted(s Sum) map[string]FileLines {
	missed := map[string]FileLines{}
	for i, b := range s.blocks {
		for _, line := range c.Lines[b.File] {
			if s.profile.Passes[i] == 0 && b.Line <= line && line <= b.EndLine {
				missed[b.File] = FileLines{Path: c.paths[b.File], Lines: append(missed[b.File].Lines, line)}
			}
		}
	}
	for name, f := range missed {
		slices.Sort(f.Lines)
		f.Lines = slices.Compact(f.Lines)
		missed[name] = f
	}
	return missed
}

// Uncounted returns the paths of the changed files that have functions but no counters, sorted.
func (c Change) Uncounted(s Sum) (paths []string) {
	for _, name := range c.withFunctions {
		if !slices.ContainsFunc(s.blocks, func(b failpoint.Block) bool { return b.File == name }) {
			paths = append(paths, c.paths[name])
		}
	}
	slices.Sort(paths)
	return paths
}
