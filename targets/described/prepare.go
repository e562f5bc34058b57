package described

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/sunder-dev/sunder/harness/node"
)

// A Preparation is a command that runs at a node before it starts, such as one that creates or repairs its data. It
// runs after "files" are written, with the node's network, environment, working directory and user. Its output goes to
// the node's log.
//
// Commands that run once must be listed first. If one fails, the launch fails. They rule out the faults that wipe or
// corrupt a disk, because the node could not create its data again.
//
// The other commands need "/bin/sh", and are a part of the node: faults hit them, and a failure is an exit of the node.
type Preparation struct {
	// Program is a name on PATH, or a path with a slash, relative to the file.
	Program string `yaml:"program"`
	// Arguments are templates that can use [Member].
	Arguments []string `yaml:"arguments"`
	// Only is "first" or "others" for a command that runs only at the first node, or only at the others.
	Only string `yaml:"only"`
	// When is "once", the default, for the first start, "restart" for all later ones, or "always".
	When string `yaml:"when"`
	// AddsArguments appends the words that the command prints to the node's arguments. When must not be "once".
	AddsArguments bool `yaml:"adds_arguments"`
}

// The values of the fields only and when.
const (
	onlyFirst   = "first"
	onlyOthers  = "others"
	whenOnce    = "once"
	whenRestart = "restart"
	whenAlways  = "always"
)

func (p Preparation) once() bool { return p.When == "" || p.When == whenOnce }

func (d *Description) preparesOnce() bool { return slices.ContainsFunc(d.Prepare, Preparation.once) }

func (d *Description) checkPrepare() (field string, err error) {
	for i := range d.Prepare {
		p, field := &d.Prepare[i], fmt.Sprintf("prepare[%d]", i)
		switch {
		case p.Only != "" && p.Only != onlyFirst && p.Only != onlyOthers:
			return field + ".only", fmt.Errorf("%q is neither %s nor %s", p.Only, onlyFirst, onlyOthers)
		case !p.once() && p.When != whenRestart && p.When != whenAlways:
			return field + ".when", fmt.Errorf("%q is not one of %s, %s and %s", p.When, whenOnce, whenRestart, whenAlways)
		case p.once() && p.AddsArguments:
			return field + ".adds_arguments", fmt.Errorf("it needs when: %s or when: %s", whenRestart, whenAlways)
		case p.once() && i > 0 && !d.Prepare[i-1].once():
			return field, errors.New("the commands that run once must come first")
		case p.Program == "":
			return field, errors.New("program is required")
		}
		if p.Program, err = d.nodeProgram(p.Program); err != nil {
			return field + ".program", err
		}
	}
	return "", nil
}

// addPreparations adds the commands that precede one start of a node to its specification.
//
// Those that repeat run in a shell, which then becomes the node's program. They are thus a part of the node: faults hit
// them, a heal does not wait for them, and their failure is an exit of the node and not an error of the harness.
func (d *Description) addPreparations(spec *node.Spec, m Member) (field string, err error) {
	var script []string
	for i, p := range d.Prepare {
		if p.Only == onlyFirst && !m.First || p.Only == onlyOthers && m.First || p.When == whenRestart && m.FirstStart {
			continue
		}
		args, j, err := d.fillArguments(p.Arguments, m)
		if err != nil {
			return fmt.Sprintf("prepare[%d].arguments[%d]", i, j), err
		}
		switch command := append([]string{p.Program}, args...); {
		case p.once():
			spec.Prepare = append(spec.Prepare, command)
		case p.AddsArguments:
			script = append(script, "sunder_words=$("+shellCommand(command)+")", `set -- "$@" $sunder_words`)
		default:
			script = append(script, shellCommand(command))
		}
	}
	if script != nil {
		script = append(script, `exec "$@"`)
		spec.Command = append([]string{"/bin/sh", "-efc", strings.Join(script, "\n"), "prepare"}, spec.Command...)
	}
	return "", nil
}

// shellCommand quotes a command for a POSIX shell.
func shellCommand(words []string) string {
	quoted := make([]string, len(words))
	for i, word := range words {
		quoted[i] = "'" + strings.ReplaceAll(word, "'", `'\''`) + "'"
	}
	return strings.Join(quoted, " ")
}
