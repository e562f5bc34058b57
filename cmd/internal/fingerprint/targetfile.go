package fingerprint

import (
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/sunder-dev/sunder/harness/yamlfile"
	"github.com/sunder-dev/sunder/targets/described"
)

var (
	// interpreter matches programs that run the user's code and are no part of it, wherever they are installed.
	interpreter = regexp.MustCompile(
		`^(python|pypy|uv|node|npx|deno|bun|java|bb|ruby|perl|php|lua|elixir|escript|dotnet|go|(ba|da|z)?sh|env)[0-9.]*$`)
	// script matches the names of files with code.
	script = regexp.MustCompile(`\.(py|[cm]?js|ts|jar|java|clj|rb|pl|php|lua|exs|erl|dll|go|(ba)?sh)$`)
	// dirTemplate stands for the directory of a target file.
	dirTemplate = regexp.MustCompile(`{{\s*\.Dir\s*}}`)
)

// AddTargetFile records a target file, and the programs and scripts of its nodes and its driver. It leaves out the
// operating system's programs, and the other files among the arguments, which may be data that a run changes.
func (f Facts) AddTargetFile(path string) error {
	if err := f.AddFile("target", path); err != nil {
		return err
	}

	var d described.Description
	if _, err := yamlfile.Load(path, &d); err != nil {
		return nil //nolint:nilerr // the catalogue has accepted the file, so it has a format of its own
	}
	dir, err := filepath.Abs(filepath.Dir(path))
	if err != nil {
		return err
	}

	var files []string
	if d.Driver != nil {
		files = codeOf(dir, "", d.Driver.Program, d.Driver.Arguments)
	}
	if d.Image == "" {
		files = append(files, codeOf(dir, d.Workdir, d.Program, d.Arguments)...)
		for _, role := range d.Roles {
			files = append(files, codeOf(dir, role.Workdir, role.Program, role.Arguments)...)
		}
	}
	for _, file := range files {
		if err := f.AddFile("program", file); err != nil {
			return err
		}
	}
	return nil
}

// codeOf returns the user's programs and scripts in a command of the target file in dir.
func codeOf(dir, workdir, program string, arguments []string) (files []string) {
	resolve := func(base, path string) string {
		path = dirTemplate.ReplaceAllLiteralString(path, dir)
		if filepath.IsAbs(path) {
			return path
		}
		return filepath.Join(base, path)
	}

	if strings.Contains(program, "/") {
		program = resolve(dir, program)
	}
	if found, err := exec.LookPath(program); err == nil {
		files = append(files, found)
	}

	if workdir != "" {
		workdir = resolve(dir, workdir)
	}
	for i, argument := range arguments {
		path := resolve(workdir, argument)
		isInterpreted := i == 0 && interpreter.MatchString(filepath.Base(program))
		if (isInterpreted || script.MatchString(path)) && isRegular(path) {
			files = append(files, path)
		}
	}
	return slices.DeleteFunc(files, isSystemProgram)
}

func isSystemProgram(path string) bool {
	inSystemDir := slices.Contains([]string{"/bin", "/sbin", "/usr/bin", "/usr/sbin"}, filepath.Dir(path))
	return inSystemDir || interpreter.MatchString(filepath.Base(path))
}
