package described

import (
	"cmp"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
)

// findProgram returns the absolute path of a program that a file in dir names.
func findProgram(dir, name string) (path string, err error) {
	if !strings.Contains(name, "/") {
		found, err := exec.LookPath(name)
		if err != nil {
			return "", err
		}
		return filepath.Abs(found)
	}

	path = name
	if !filepath.IsAbs(name) {
		path = filepath.Join(dir, name)
	}
	err = checkProgram(path)
	if err != nil && strings.Contains(name, "*") {
		return findNewest(path)
	}
	return path, err
}

func checkProgram(path string) error {
	info, err := os.Stat(path)
	if err == nil && (info.IsDir() || info.Mode()&0o111 == 0) {
		err = fmt.Errorf("%s is not a program", path)
	}
	return err
}

// literalGlob leaves only "*" special in a pattern.
var literalGlob = strings.NewReplacer(`\`, `\\`, `[`, `\[`, `?`, `\?`)

// findNewest returns the program with the highest version among those that match a pattern. If there is none, it looks
// for the pattern's last element on PATH.
func findNewest(pattern string) (path string, err error) {
	matches, err := filepath.Glob(literalGlob.Replace(pattern))
	if err != nil {
		return "", err
	}
	matches = slices.DeleteFunc(matches, func(path string) bool { return checkProgram(path) != nil })
	if len(matches) > 0 {
		return slices.MaxFunc(matches, compareVersions), nil
	}
	if path, err = findProgram("", filepath.Base(pattern)); err != nil {
		return "", fmt.Errorf("no program matches %s, and %w", pattern, err)
	}
	return path, nil
}

var digits = regexp.MustCompile(`\d+`)

// compareVersions orders paths by the numbers in them, so that 9.6 comes before 16.
func compareVersions(a, b string) int {
	return slices.CompareFunc(digits.FindAllString(a, -1), digits.FindAllString(b, -1), func(x, y string) int {
		return cmp.Or(cmp.Compare(len(x), len(y)), cmp.Compare(x, y))
	})
}

// missingProgram is the failure of programDir, for which the template is not to blame.
type missingProgram struct{ error }

// programDir is the template function of that name. It fails only once the target flags are set, because one of them
// may name the program.
func (d *Description) programDir(name string) (string, error) {
	path, err := d.nodeProgram(name)
	if err != nil && d.flagsSet {
		return "", missingProgram{fmt.Errorf("%w; install it, or add its directory to PATH", err)}
	}
	if d.Image == "" {
		if resolved, err := filepath.EvalSymlinks(path); err == nil { // its siblings may have no links
			path = resolved
		}
	}
	return filepath.Dir(path), nil
}
