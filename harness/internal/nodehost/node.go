// Package nodehost does what has to happen on the machine of a node: it runs the node's process with a disk that can
// fail, a clock of its own and failpoints, copies its files, and captures its packets. The netns fleet calls it
// directly. Package nodeagent serves it to the docker and ssh fleets.
package nodehost

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/sunder-dev/sunder/harness/capability"
	"github.com/sunder-dev/sunder/harness/clock"
	"github.com/sunder-dev/sunder/harness/failpoint"
	"github.com/sunder-dev/sunder/harness/fleet/process"
	"github.com/sunder-dev/sunder/harness/node"
)

// Config says what a node has besides its process.
type Config struct {
	// DataDir is the only directory that faults touch. Scratch is the prefix of the paths of the clock's page, of
	// counters and of backups, and is outside DataDir.
	DataDir, Scratch string
	// Backing, if set, is an existing directory that stores the files of a disk that can fail, instead of DataDir. Such a
	// disk needs room next to its directory, on the same file system.
	Backing string
	// Can are the fleet's capabilities. Those in [Costly] matter here.
	Can []capability.Name
	// Failpoints is the address on loopback at which the process serves them, or the path of a Unix socket.
	Failpoints string
	// The clock runs Speed times as fast as real time, and was correct at Origin. A Speed of 0 means 1.
	Speed  int
	Origin time.Time
	// Env is added to the environment of every process.
	Env []string
}

// Costly lists the capabilities that a run must ask for, because they have an overhead even while they are not used.
var Costly = []capability.Name{
	capability.NodeDisk, capability.NodeFileNames, capability.NodeClock, capability.NodeFailpoint,
}

// Hooks tell a tap about a node. Each may be nil.
type Hooks struct {
	Starting func(at time.Time)           // a process is about to start
	Synced   func(began, ended time.Time) // a sync has succeeded, and the process does not know that yet
}

// Node is a process, and the resources that outlive it.
type Node struct {
	*process.Node
	config Config
	hooks  Hooks
	thread process.Thread
	disk   faultyDisk   // nil if the node uses the machine's disk directly
	clock  *clock.Clock // nil if it uses the machine's
	// counters is the path of the file that has the passes of blocks. It is empty without failpoints.
	counters string
	// unstarted is set while no process has started on the disk; see [settled].
	unstarted atomic.Bool
}

// Features are the optional interfaces of a node that this package implements.
type Features interface {
	node.BlockCounter
	node.ClockSetter
	node.Corruptible
	node.Dumper
	node.FailpointSetter
	node.FaultyDisk
	node.Relauncher
	node.Stopper
	node.Wiper
	node.MetadataLoser
}

var _ interface {
	Features
	node.Process
	node.LiveDumper
} = (*Node)(nil)

// Open sets up the resources of a process that has not started yet. Its thread must be in the node's network
// namespace. Call [Node.LaunchAs] before the first start.
func Open(c Config, p *process.Node, thread process.Thread, hooks Hooks) (_ *Node, err error) {
	n := &Node{Node: p, config: c, hooks: hooks, thread: thread}
	n.config.Env = slices.Clip(c.Env)
	p.BackUpTo(c.Scratch + ".whole")
	defer func() {
		if err != nil {
			err = errors.Join(err, n.Close())
		}
	}()
	if err := os.MkdirAll(c.DataDir, 0o755); err != nil {
		return nil, err
	}
	if err := n.openDisk(); err != nil {
		return nil, fmt.Errorf("disk of %s: %w", p.Name(), err)
	}
	if err := n.openClock(); err != nil {
		return nil, fmt.Errorf("clock of %s: %w", p.Name(), err)
	}
	if n.can(capability.NodeFailpoint) {
		if n.counters, err = filepath.Abs(c.Scratch + ".counters"); err != nil {
			return nil, err
		}
		if strings.Contains(c.Failpoints, "/") { // the process has another working directory
			if n.config.Failpoints, err = filepath.Abs(c.Failpoints); err != nil {
				return nil, err
			}
		}
		n.config.Env = append(n.config.Env, failpoint.Env+"="+n.config.Failpoints, failpoint.CountersEnv+"="+n.counters)
	}
	return n, nil
}

func (n *Node) can(c capability.Name) bool { return slices.Contains(n.config.Can, c) }

// Close kills the process and releases the resources. The node's own files stay.
func (n *Node) Close() error {
	err := n.Kill(context.Background())
	if n.counters != "" {
		err = errors.Join(err, n.removeCounters())
	}
	if n.disk != nil {
		err = errors.Join(err, n.disk.Close())
	}
	if n.clock != nil {
		err = errors.Join(err, n.clock.Close())
	}
	return err
}

// LaunchAs implements [node.Relauncher].
func (n *Node) LaunchAs(s node.Spec) {
	s.Env = slices.Concat(s.Env, n.config.Env)
	n.Node.LaunchAs(s)
}

// Start implements [node.Node]. It tells the tap, which must know the process that sent each message.
func (n *Node) Start(ctx context.Context) error {
	if n.hooks.Starting != nil && n.Pid() == 0 {
		n.hooks.Starting(time.Now())
	}
	if err := n.Node.Start(ctx); err != nil || !n.unstarted.Swap(false) {
		return err
	}
	return n.keepNames() // its preparation, or the wait for this start, may have taken long
}

func (n *Node) openClock() error {
	if !n.can(capability.NodeClock) {
		return nil
	}
	page, err := filepath.Abs(n.config.Scratch + ".clock") // the process may have another working directory
	if err != nil {
		return err
	}
	n.config.Env = append(n.config.Env, clock.Env+"="+page)
	n.clock, err = clock.Create(page)
	if err != nil || n.config.Speed <= 1 {
		return err
	}
	return n.clock.SetSpeed(n.config.Speed, n.config.Origin)
}

// SetClock implements [node.ClockSetter].
func (n *Node) SetClock(s clock.Setting) (seen func() bool, err error) {
	if n.clock == nil {
		return nil, fmt.Errorf("it has no clock of its own: %w", capability.ErrUnsupported)
	}
	return n.ClockSeen, n.clock.Set(s)
}

// ClockSeen reports whether the process has read the last setting of its clock.
func (n *Node) ClockSeen() bool { return n.clock != nil && n.clock.Seen() }

func (n *Node) failpoints() *failpoint.Client {
	return failpoint.New(func(ctx context.Context) (conn net.Conn, err error) {
		if path := n.config.Failpoints; filepath.IsAbs(path) {
			dir, err := os.Open(filepath.Dir(path)) // its path may be too long for the address of a socket
			if err != nil {
				return nil, err
			}
			defer dir.Close()
			return new(net.Dialer).DialContext(ctx, "unix", fmt.Sprintf("/proc/self/fd/%d/%s", dir.Fd(), filepath.Base(path)))
		}
		err = n.thread.Do(func() error { // so that the socket is created in the node's namespace
			conn, err = new(net.Dialer).DialContext(ctx, "tcp4", n.config.Failpoints)
			return err
		})
		return conn, err
	})
}

// Failpoints implements [node.FailpointSetter].
func (n *Node) Failpoints(ctx context.Context) ([]failpoint.Point, error) {
	return n.failpoints().Points(ctx)
}

// Profile implements [node.BlockCounter].
func (n *Node) Profile(_ context.Context, known string) (failpoint.Profile, error) {
	p, err := failpoint.ReadCounters(n.counters, known)
	if errors.Is(err, fs.ErrNotExist) {
		err = fmt.Errorf("the server does not count its blocks: %w", capability.ErrUnsupported)
	}
	return p, err
}

// removeCounters removes the counters and their tables, which have megabytes.
func (n *Node) removeCounters() (err error) {
	dir, name := filepath.Split(n.counters)
	files, _ := os.ReadDir(dir) // without the directory, there is nothing to remove
	for _, f := range files {
		if strings.HasPrefix(f.Name(), name) {
			err = errors.Join(err, os.Remove(dir+f.Name()))
		}
	}
	return err
}

// LiveStacks returns the stacks of a process that has failpoints, and leaves it running.
func (n *Node) LiveStacks(ctx context.Context) ([]byte, error) { return n.failpoints().Stacks(ctx) }

// SetTrap implements [node.FailpointSetter]. It converts the durations to the clock of the process, which measures
// them.
func (n *Node) SetTrap(ctx context.Context, t failpoint.Trap) (wait func() (string, error), err error) {
	by := time.Duration(max(n.config.Speed, 1))
	t.InsideFor *= by
	t.Stall *= by
	t.After = maps.Clone(t.After)
	for name := range t.After {
		t.After[name] *= by
	}
	return n.failpoints().Set(ctx, t)
}

// PrivateFailpoints is [Config].Failpoints for a node with a network namespace of its own, whose loopback no other
// program can reach and no network fault affects.
const PrivateFailpoints = "127.0.0.1:1381"
