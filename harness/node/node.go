package node

import (
	"context"
	"fmt"

	"github.com/sunder-dev/sunder/harness/clock"
	"github.com/sunder-dev/sunder/harness/failpoint"
)

// Node is a launched node.
type Node interface {
	Name() string
	// Addr returns the address at which the controller reaches a port of the node.
	Addr(port string) string
	// Kill ends the node's process like a crash, and returns when it is gone.
	Kill(ctx context.Context) error
	// Start restarts a killed node, with the same data and addresses.
	Start(ctx context.Context) error
	// Pause suspends the node's process, and returns when it has stopped.
	Pause(ctx context.Context) error
	// Resume continues a paused node.
	Resume(ctx context.Context) error
	// Exited is closed when the node's process ends for any reason. Each Start makes a new channel.
	Exited() <-chan struct{}
}

// Names returns the names of n nodes: n1, n2, and so on.
func Names(n int) []string {
	names := make([]string, n)
	for i := range names {
		names[i] = fmt.Sprintf("n%d", i+1)
	}
	return names
}

// Spec says how a node is launched.
type Spec struct {
	Name string
	// Self says that the program is sunder itself. Command then contains only the arguments.
	Self    bool
	Command []string // program and arguments
	Env     []string
	DataDir string
	// Files maps paths below DataDir to contents, such as a configuration file. They are written before each start.
	Files map[string]string
	// Prepare lists commands that run one after the other before the node's first start, once Files are written. They
	// have the node's network, environment, directory and user. If one fails, so does the launch.
	Prepare [][]string
	// Dir is the working directory. If it is empty, that is the controller's, or the image's in a container.
	Dir string
	// Unset has patterns, as for [path.Match], of the variables that the node must not inherit from its machine.
	Unset []string
	// NonRoot is for programs that refuse to run as root. If the node would have the user ID 0, it gets [NonRootID].
	NonRoot bool
}

// NonRootID is the user and group ID of a node with [Spec].NonRoot. Most systems name this user nobody.
const NonRootID = 65534

// Process is a node that runs on this machine, so that its CPU use can be measured.
type Process interface {
	// Pid returns the process ID, or 0 if the node is not running.
	Pid() int
}

// Drainer is a node whose output arrives with a delay.
type Drainer interface {
	// Drain returns when all output of an exited process has arrived, or when ctx ends.
	Drain(ctx context.Context)
}

// Relauncher is a node that can be restarted with another program or other arguments.
type Relauncher interface {
	// LaunchAs replaces the node's specification, from its next start on.
	LaunchAs(s Spec)
}

// Unplugger is a node that can be disconnected from the network, including its clients.
type Unplugger interface {
	// Unplug disconnects the node, and returns when that is confirmed.
	Unplug(ctx context.Context) error
	// Plug reconnects the node, with the same address and with the impairments that its links should have.
	Plug(ctx context.Context) error
}

// ClockSetter is a node with its own clock.
type ClockSetter interface {
	// SetClock changes the node's clock. The function seen reports whether the process uses the new setting yet.
	SetClock(s clock.Setting) (seen func() bool, err error)
}

// FailpointSetter is a node whose process can be stopped at failpoints, which are named places in its code.
type FailpointSetter interface {
	// Failpoints returns the failpoints, sorted by name.
	Failpoints(ctx context.Context) ([]failpoint.Point, error)
	// SetTrap sets a trap in the process until ctx ends. The caller must call wait, which returns the name of the
	// failpoint as soon as the trap has caught a goroutine, or an error when ctx or the process ends.
	SetTrap(ctx context.Context, trap failpoint.Trap) (wait func() (string, error), err error)
}

// BlockCounter is a node whose processes count the passes through each block of their code.
type BlockCounter interface {
	// Profile returns the counts of all processes that ran the node's latest program, even of those that were killed. It
	// may leave out the table if known is the ID of that program.
	Profile(ctx context.Context, known string) (failpoint.Profile, error)
}

// Stopper is a node that can shut down cleanly.
type Stopper interface {
	// Stop asks the node's process to end, and returns when it has, or when ctx ends.
	Stop(ctx context.Context) error
}

// ProgramReporter is a node that knows which program it runs. That confirms a change of version while the server does
// not answer. A [Process] on this machine does not need it.
type ProgramReporter interface {
	// Runs reports whether the node has a process of the program with this path.
	Runs(program string) bool
}

// RemoteClock is a node that may run on another kernel, whose [Monotonic] differs from the controller's.
type RemoteClock interface {
	LocalMonotonic(reading int64) int64
}
