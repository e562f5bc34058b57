// Package forms reads etcd's settings from the forms in which operators keep them: etcd's YAML file, environment files,
// systemd units and Kubernetes manifests. It runs nothing, and its errors quote no values.
package forms

import (
	"errors"
	"fmt"
	"regexp"
	"slices"

	"github.com/sunder-dev/sunder/harness/yamlfile"
	"github.com/sunder-dev/sunder/targets/internal/deploy"
)

// A Setting is one key, flag or variable.
type Setting struct {
	// Name is in lower case. If IsFlag is set, it is the name of a flag, and Value is a string. Otherwise it is a path
	// in etcd's YAML file.
	Name   string
	Value  any
	IsFlag bool
	// Referenced marks a variable that a command uses, so that it has a purpose even if etcd does not know it.
	Referenced bool
	// Wrap adds the file, the position and the name to an error about the setting.
	Wrap func(error) error
}

// Config is the content of all files.
type Config struct {
	// Settings has those that take precedence last.
	Settings []Setting
	// Ignored names the variables and flags that have no effect on etcd's settings.
	Ignored  []string
	Warnings []string
}

type reader struct {
	Config
	problems  []error
	yamlFiles int
	variables map[string]variable
	expanded  map[string]bool // the variables that a command or another variable refers to
	expansion int             // the bytes that references have produced
	// envFiles are those that a unit names, commandFile has the command, and args are its words.
	envFiles    []string
	commandFile string
	args        []string
	isPod       bool
}

var (
	unitSection = regexp.MustCompile(`(?m)^\s*\[(Unit|Service)\]\s*$`)
	// startsWithAssignment skips comments and blank lines.
	startsWithAssignment = regexp.MustCompile(`^(\s*[#;].*\n)*\s*(export\s+)?\w+[ \t]*=`)
)

// Read reads files, whose forms it tells from their contents. It returns all problems, and what it could read.
func Read(paths []string) (Config, []error) {
	r := reader{variables: map[string]variable{}, expanded: map[string]bool{}}
	var envFiles [][2]string
	for _, path := range paths {
		switch text, err := yamlfile.ReadText(path); {
		case err != nil:
			r.problems = append(r.problems, err)
		case unitSection.MatchString(text):
			r.unit(path, text)
		case startsWithAssignment.MatchString(text):
			envFiles = append(envFiles, [2]string{path, text})
		default:
			if err := r.yaml(path, text); err != nil {
				r.problems = append(r.problems, err)
			}
		}
	}
	for _, file := range envFiles { // systemd lets them override a unit's Environment
		r.environment(file[0], file[1])
	}
	r.namedEnvFiles(len(envFiles))
	flags := r.flags()
	r.combine(append(r.fromVariables(), flags...))
	return r.Config, r.problems
}

func (r *reader) problem(format string, args ...any) {
	r.problems = append(r.problems, fmt.Errorf(format, args...))
}

// combine adds flags and variables. etcd reads either those or one YAML file.
func (r *reader) combine(flags []Setting) {
	named := slices.IndexFunc(flags, func(s Setting) bool { return s.Name == "config-file" && s.Value != "" })
	switch {
	case r.yamlFiles > 1:
		r.problem("etcd reads only one YAML file, but %d were given", r.yamlFiles)
	case r.yamlFiles == 0 && named >= 0:
		r.problems = append(r.problems,
			flags[named].Wrap(errors.New("etcd would read only that file; give it to --server-config")))
	case r.yamlFiles == 0:
		r.Settings = flags
	case named < 0 && len(flags) > 0:
		r.problem("etcd ignores flags and variables beside its YAML file; give only the files that it uses")
	default:
		for _, s := range flags {
			r.Ignored = append(r.Ignored, "--"+s.Name)
		}
	}
	if len(r.Settings) == 0 && len(r.problems) == 0 {
		r.problem("found no settings of etcd")
	}
}

// yaml reads etcd's own file, or a manifest.
func (r *reader) yaml(path, text string) error {
	var tree deploy.Tree
	doc, err := yamlfile.Parse(path, []byte(text))
	if err == nil {
		err = doc.Decode(&tree)
	}
	switch {
	case err != nil:
		return err
	case len(tree) == 0:
		return fmt.Errorf("%s has no settings; for etcd's defaults, write a file with only a name", path)
	case tree["apiVersion"] != nil || tree["kind"] != nil:
		return r.manifest(path, tree)
	}
	r.yamlFiles++
	seen := map[string]bool{}
	for _, key := range tree.Paths() {
		s := Setting{Name: deploy.Fold(key), Value: tree.Get(key), Wrap: func(err error) error { return doc.Wrap(key, err) }}
		switch {
		case seen[s.Name]:
			r.problems = append(r.problems, s.Wrap(errors.New("it is set twice; etcd ignores the case of keys")))
		case s.Value == nil && tree[key] != nil:
			r.problems = append(r.problems, s.Wrap(errors.New("etcd would ignore a key with a dot; write a section")))
		}
		seen[s.Name] = true
		r.Settings = append(r.Settings, s)
	}
	return nil
}

// flag returns the setting of a flag or variable, which is spelled in some way at some place.
func flag(name, value, place, spelled string) Setting {
	return Setting{Name: name, Value: value, IsFlag: true, Wrap: func(err error) error {
		return fmt.Errorf("%s: %s: %w", place, spelled, err)
	}}
}
