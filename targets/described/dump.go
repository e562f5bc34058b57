package described

import (
	"errors"
	"fmt"

	"github.com/sunder-dev/sunder/harness/node"
)

// Dump is the way to make a member show its stacks: either a signal or a command.
type Dump struct {
	// Signal is a name such as "SIGUSR1", or "none" to leave a Go program alone.
	Signal string `yaml:"signal"`
	// Program is a program that prints the stacks, such as "jstack".
	Program string `yaml:"program"`
	// Arguments are templates that can use [Member], and "{{.Pid}}" for the ID of the member's process.
	Arguments []string `yaml:"arguments"`
}

const noSignal = "none"

// dumpedMember is the data for the templates of a [Dump].
type dumpedMember struct {
	Member
	Pid string
}

func (d *Description) checkDump() (field string, err error) {
	switch dump := d.Dump; {
	case dump == nil:
	case (dump.Signal == "") == (dump.Program == "") || dump.Signal != "" && dump.Arguments != nil:
		return "dump", errors.New("a dump has either a signal, or a program and its arguments")
	case dump.Program != "":
		dump.Program, err = d.nodeProgram(dump.Program)
		return "dump.program", err
	case dump.Signal != noSignal:
		return "dump.signal", node.Dump{Signal: dump.Signal}.Validate()
	}
	return "", nil
}

// dump executes the templates of a member's dump.
func (d *Description) dump(m Member) (dump node.Dump, field string, err error) {
	switch {
	case d.Dump == nil:
		return node.Dump{}, "", nil
	case d.Dump.Program == "":
		return node.Dump{Signal: d.Dump.Signal}, "", nil
	}
	m.DataDir = d.dataDir(m)
	args, i, err := d.fillArguments(d.Dump.Arguments, dumpedMember{m, node.DumpPID})
	if err != nil {
		return dump, fmt.Sprintf("dump.arguments[%d]", i), err
	}
	return node.Dump{Command: append([]string{d.Dump.Program}, args...)}, "", nil
}

// StackDump implements [target.StackDumper].
func (t *Target) StackDump(p node.Placement) (node.Dump, bool) {
	d := &t.description
	dump, _, err := d.dump(d.member(p)) // the templates have been validated
	return dump, err == nil && dump.Signal != noSignal
}
