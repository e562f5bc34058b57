package harness

import (
	"context"
	"fmt"
	"math/rand/v2"
	"time"

	"github.com/sunder-dev/sunder/harness/clock"
	"github.com/sunder-dev/sunder/harness/failpoint"
)

// Node is a launched node. The other interfaces in this file are optional features of a node.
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

// NodeNames returns the names of n nodes: n1, n2, and so on.
func NodeNames(n int) []string {
	names := make([]string, n)
	for i := range names {
		names[i] = fmt.Sprintf("n%d", i+1)
	}
	return names
}

// NodeSpec says how a node is launched.
type NodeSpec struct {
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

// NonRootID is the user and group ID of a node with [NodeSpec].NonRoot. Most systems name this user nobody.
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
	LaunchAs(s NodeSpec)
}

// Unplugger is a node that can be disconnected from the network, including its clients.
type Unplugger interface {
	// Unplug disconnects the node, and returns when that is confirmed.
	Unplug(ctx context.Context) error
	// Plug reconnects the node, with the same address and with the impairments that its links should have.
	Plug(ctx context.Context) error
}

// Wiper is a node whose disk can be wiped while it is down.
type Wiper interface {
	// Wipe removes everything that the node has stored, and returns its size.
	Wipe(ctx context.Context) (bytes int64, err error)
}

// Disked is a node whose disk can lose unsynced data, be slow, or return errors.
type Disked interface {
	// LoseUnsynced simulates a power failure. It removes everything that the node has written but not synced; the
	// node's process must have ended. If torn is not nil, some randomly chosen pages survive, regardless of the order
	// in which they were written.
	LoseUnsynced(torn *rand.Rand) (DiskLoss, error)
	// LoseNames undoes the changes of directories that the node has not synced, and returns how many entries that
	// affects; the node's process must have ended. It needs [NodeFileNames].
	LoseNames() (int, error)
	// SlowSyncs delays every sync, until it is called with 0. The channel is closed when the first sync is delayed.
	SlowSyncs(by time.Duration) (felt <-chan struct{})
	// FailDisk makes file operations fail, until it is called with "". The channel is closed at the first failure.
	FailDisk(how DiskError) (felt <-chan struct{})
}

// DiskLoss counts the unsynced data that a power failure destroyed.
type DiskLoss struct {
	Files int `json:"files"`
	Pages int `json:"pages"` // of 4 KiB
}

// DiskError is a way in which a disk fails.
type DiskError string

// The values of DiskError.
const (
	// SyncFails fails one sync, whose data does not reach the disk. Later syncs succeed but do not write this data
	// either, because Linux regards it as already written.
	SyncFails DiskError = "sync"
	// ReadsFail fails every read. A process that has mapped a file into memory gets SIGBUS.
	ReadsFail DiskError = "read"
	// WritesFail fails every write.
	WritesFail DiskError = "write"
	// DiskFull fails every write for lack of space, even an overwrite, as on a copy-on-write file system.
	DiskFull DiskError = "full"
)

// Rotting is a node whose files can be corrupted while it is down (bit rot).
type Rotting interface {
	// Damage corrupts one of the node's files, and describes the file and the position.
	Damage(how Damage, r *rand.Rand) (what string, err error)
	// Restore undoes any damage. Accept makes it permanent.
	Restore() error
	Accept() error
}

// Damage is a way in which a file is corrupted.
type Damage string

// The values of Damage.
const (
	BitFlipped Damage = "flip"     // one bit is inverted
	PageZeroed Damage = "zero"     // a page of 4 KiB is zeroed
	Truncated  Damage = "truncate" // the file is cut within the last page that contains data
)

// Clocked is a node with its own clock.
type Clocked interface {
	// SetClock changes the node's clock. The function seen reports whether the process uses the new setting yet.
	SetClock(s clock.Setting) (seen func() bool, err error)
}

// Failpointed is a node whose process can be stopped at failpoints, which are named places in its code.
type Failpointed interface {
	// Failpoints returns the failpoints, sorted by name.
	Failpoints(ctx context.Context) ([]failpoint.Point, error)
	// SetTrap sets a trap in the process until ctx ends. The caller must call wait, which returns the name of the
	// failpoint as soon as the trap has caught a goroutine, or an error when ctx or the process ends.
	SetTrap(ctx context.Context, trap failpoint.Trap) (wait func() (string, error), err error)
}
