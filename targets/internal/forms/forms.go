// Package forms reads etcd's settings from the forms in which operators keep them: etcd's YAML file, environment files,
// systemd units and Kubernetes manifests. It runs nothing, and its errors quote no values.
package forms

import (
	"fmt"
	"regexp"
	"strings"

	"github.com/sunder-dev/sunder/harness/yamlfile"
	"github.com/sunder-dev/sunder/targets/internal/deploy"
)

type reader struct {
	Launch
	server    Server
	problems  []error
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
func Read(paths []string, server Server) (Launch, []error) {
	r := reader{server: server, variables: map[string]variable{}, expanded: map[string]bool{}}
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
	r.flags()
	r.fromVariables()
	return r.Launch, r.problems
}

func (r *reader) problem(format string, args ...any) {
	r.problems = append(r.problems, fmt.Errorf(format, args...))
}

// yaml reads a manifest. Any other text is the server's own.
func (r *reader) yaml(path, text string) error {
	var tree deploy.Tree
	doc, err := yamlfile.Parse(path, []byte(text))
	if err == nil && doc.Decode(&tree) == nil && (tree["apiVersion"] != nil || tree["kind"] != nil) {
		return r.manifest(path, tree)
	}
	r.Own = append(r.Own, File{path, text})
	return nil
}

func valueAt(place, text string) Value {
	v := Value{Text: text, Place: place}
	if strings.Contains(text, "$") {
		v.Unknown = "a variable that the files do not set"
	}
	return v
}
