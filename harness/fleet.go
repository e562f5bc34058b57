package harness

import (
	"context"
	"fmt"
	"io"
	"math/rand/v2"
	"time"

	"github.com/sunder-dev/sunder/harness/clock"
	"github.com/sunder-dev/sunder/harness/failpoint"
)

// Fleet runs the nodes of one cluster. One that shapes the links between them too is a [Shaper].
type Fleet interface {
	// Can returns what the fleet can do. It refuses what it cannot.
	Can() []Capability
	// Plan gives every node an address for each port. It is called once, first.
	Plan(ctx context.Context, nodes, ports []string) error
	// Placement tells one node of its place in the plan.
	Placement(node string) Placement
	// Launch starts a node. What it prints goes to log, line by line or not.
	Launch(ctx context.Context, s NodeSpec, log io.Writer) (Node, error)
	// Close ends all nodes and leaves nothing behind.
	Close() error
}

// Inspector is a fleet that can tell whether somebody else has interfered with what it made: ended, paused or
// disconnected it. What such a run measured is not what it was to measure.
type Inspector interface {
	// Inspect returns an error that names what was done, and to what.
	Inspect(ctx context.Context) error
}

// Node is a launched node.
type Node interface {
	Name() string
	// Addr returns where the controller reaches a port of the node.
	Addr(port string) string
	// Kill ends the node at once, as a crash does, and returns when it is gone.
	Kill(ctx context.Context) error
	// Start launches a killed node again, with its data and addresses.
	Start(ctx context.Context) error
	// Pause stops the node in its tracks, and returns when it stands still.
	Pause(ctx context.Context) error
	// Resume lets a paused node go on.
	Resume(ctx context.Context) error
	// Exited is closed when the node's process ends, killed or not. Each Start has its own.
	Exited() <-chan struct{}
}

// Drainer is a node whose output comes a while after it was written.
type Drainer interface {
	// Drain returns once all that an ended node has written has come, or ctx ends.
	Drain(ctx context.Context)
}

// Unplugger is a node whose network can be pulled out altogether, clients' way to it included.
type Unplugger interface {
	// Unplug pulls the network out, and returns when it is seen to be gone.
	Unplug(ctx context.Context) error
	// Plug puts it back: with the same address, and every link in the state that it is to be in.
	Plug(ctx context.Context) error
}

// Wiper is a node whose disk can be wiped while its process is ended.
type Wiper interface {
	// Wipe removes all that the node has stored, and returns how many bytes that was.
	Wipe(ctx context.Context) (bytes int64, err error)
}

// NodeNames returns n1, n2, ... as nodes are named everywhere.
func NodeNames(n int) []string {
	names := make([]string, n)
	for i := range names {
		names[i] = fmt.Sprintf("n%d", i+1)
	}
	return names
}

// Disked is a node whose disk can fail as disks do.
type Disked interface {
	// LoseUnsynced simulates a power failure. It removes everything that the node has written but not synced; the
	// node's process must have ended. If torn is not nil, some randomly chosen pages survive, regardless of the order
	// in which they were written.
	LoseUnsynced(torn *rand.Rand) (DiskLoss, error)
	// LoseNames undoes what the node changed in directories that it has not synced since, and returns how many names
	// that affects; the node's process must have ended. It needs [NodeFileNames].
	LoseNames() (int, error)
	// SlowSyncs makes every sync take so much longer, until it is called with 0. The channel is closed once one does.
	SlowSyncs(by time.Duration) (felt <-chan struct{})
	// FailDisk makes calls fail, until it is called with "". The channel is closed once one has.
	FailDisk(how DiskError) (felt <-chan struct{})
}

// DiskError is how a disk fails.
type DiskError string

// The ways.
const (
	// SyncFails: one sync fails, and its data does not reach the disk. Later syncs succeed but do not write this data
	// either, because Linux regards it as already written.
	SyncFails DiskError = "sync"
	// ReadsFail: nothing can be read. A process that has mapped a file into its memory gets SIGBUS.
	ReadsFail DiskError = "read"
	// WritesFail: nothing can be written.
	WritesFail DiskError = "write"
	// DiskFull: there is no space for any write. Overwriting existing data fails too, as on a copy-on-write file
	// system.
	DiskFull DiskError = "full"
)

// Rotting is a node whose files can be damaged while it has no process, as disks do in time.
type Rotting interface {
	// Damage damages one of the files that it has stored, and says which, and where.
	Damage(how Damage, r *rand.Rand) (what string, err error)
	// Restore puts all files back as they were before that, if they were damaged. Accept leaves them as they are: after it
	// there is nothing to restore.
	Restore() error
	Accept() error
}

// Damage is what becomes of a file.
type Damage string

// The ways.
const (
	BitFlipped Damage = "flip"     // one bit is another one
	PageZeroed Damage = "zero"     // a page of 4 KiB is zero
	Truncated  Damage = "truncate" // its end is gone, from somewhere in the last page on that something was written to
)

// Clocked is a node with a clock of its own.
type Clocked interface {
	// SetClock changes how the node's clock runs. The function that it returns reports whether the node's process
	// already uses the new setting.
	SetClock(s clock.Setting) (seen func() bool, err error)
}

// Failpointed is a node whose process can be stopped at places in its code.
type Failpointed interface {
	// Failpoints returns those places, sorted by name.
	Failpoints(ctx context.Context) ([]failpoint.Point, error)
	// SetTrap sets a trap in the process until ctx ends. The caller must call wait, which returns the name of the
	// failpoint as soon as the trap has caught a goroutine, or an error when ctx or the process ends.
	SetTrap(ctx context.Context, trap failpoint.Trap) (wait func() (string, error), err error)
}

// DiskLoss is what a disk had not got when its power failed.
type DiskLoss struct {
	Files int `json:"files"`
	Pages int `json:"pages"` // of 4 KiB
}
