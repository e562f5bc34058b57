package coverage

import (
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/aymanbagabas/go-udiff"

	"github.com/sunder-dev/sunder/harness/programs"
)

// A Change has the changed lines of a program.
type Change struct {
	// Lines has them, sorted, by the name that their file has in a profile.
	Lines map[string][]int
	// paths has the path of each file in its repository.
	paths map[string]string
}

// NewChange compares the two versions of each file.
func NewChange(files []programs.ChangedFile) Change {
	c := Change{Lines: map[string][]int{}, paths: map[string]string{}}
	for _, f := range files {
		c.Lines[f.Name] = changedLines(string(f.Before), string(f.After))
		c.paths[f.Name] = inRepository(f.Path)
	}
	return c
}

// changedLines returns the lines of code in after that are new. Where lines were only removed, their two neighbours
// stand for them: taking out a check changes a program as much as adding one.
func changedLines(before, after string) (changed []int) {
	oldCode, _ := codeOf(before)
	code, numbers := codeOf(after)
	for _, edit := range udiff.Lines(code, oldCode) { // its offsets are those of the first text
		from := strings.Count(code[:edit.Start], "\n")
		to := from + strings.Count(code[edit.Start:edit.End], "\n")
		if from == to {
			from = max(from-1, 0)
			to = min(to+1, len(numbers))
		}
		changed = append(changed, numbers[from:to]...)
	}
	return slices.Compact(changed)
}

// codeOf returns a file without its blank lines and those that are comments, and the numbers of the others.
func codeOf(text string) (code string, numbers []int) {
	var b strings.Builder
	for i, line := range strings.Split(text, "\n") {
		if line = strings.TrimSpace(line); line != "" && !strings.HasPrefix(line, "//") {
			b.WriteString(line + "\n")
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

// Unexecuted returns the changed lines that have a block which never ran, sorted, by the path of their file. Lines
// outside of all blocks, such as declarations, are not executed at all, and are left out.
func (c Change) Unexecuted(s Sum) map[string][]int {
	missed := map[string][]int{}
	for i, b := range s.blocks {
		for _, line := range c.Lines[b.File] {
			if s.profile.Passes[i] == 0 && b.Line <= line && line <= b.EndLine {
				missed[c.paths[b.File]] = append(missed[c.paths[b.File]], line)
			}
		}
	}
	for file, lines := range missed {
		slices.Sort(lines)
		missed[file] = slices.Compact(lines)
	}
	return missed
}
