package node

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
)

// Dumper is a node that can make its process show its stacks.
type Dumper interface {
	// Dump returns what the process or the command printed, even with an error. That output does not reach the node's
	// log. The process may have exited afterwards.
	Dump(ctx context.Context, d Dump) ([]byte, error)
}

// Dump says how a process is made to show its stacks. The zero value sends SIGQUIT to a Go program, and leaves other
// programs alone.
type Dump struct {
	// Signal, such as "SIGQUIT", makes the process write its stacks to its standard output or standard error. The
	// process may exit afterwards.
	Signal string
	// Command prints the stacks. It has the node's network, environment, directory and user. [DumpPID] in an argument
	// stands for the ID of the node's process.
	Command []string
}

// DumpPID is the placeholder for a process ID in [Dump].Command.
const DumpPID = "{{.Pid}}"

// dumpSignals are named, because their numbers differ between the controller's system and a node's.
var dumpSignals = []string{"SIGABRT", "SIGALRM", "SIGHUP", "SIGINT", "SIGQUIT", "SIGSEGV", "SIGUSR1", "SIGUSR2"}

// Validate returns an error if no node could make the dump.
func (d Dump) Validate() error {
	switch {
	case d.Signal == "":
	case len(d.Command) > 0:
		return errors.New("a dump has either a signal or a command")
	case !slices.Contains(dumpSignals, d.Signal):
		return fmt.Errorf("unknown signal %q; choose from %s", d.Signal, strings.Join(dumpSignals, ", "))
	}
	return nil
}

// LiveDumper is a node whose process can show its stacks and go on, if it was built with failpoints.
type LiveDumper interface {
	LiveStacks(ctx context.Context) ([]byte, error)
}
