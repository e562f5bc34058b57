//go:build unix

// Package process runs nodes as child processes of the controller, for the local and netns fleets. Nodes die with the
// controller, however it ends.
package process

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"syscall"
	"time"

	"github.com/sunder-dev/sunder/harness/node"
)

// Node is a node as a child process of the controller, in a process group of its own.
type Node struct {
	name   string
	addrs  map[string]string
	log    *output
	thread Thread
	mark   string // see [tree]
	backup string // see [Node.BackUpTo]

	mu       sync.Mutex
	spec     node.Spec
	cmd      *exec.Cmd
	watchdog *os.File // the write end of the watchdog pipe
	exited   chan struct{}
}

var _ interface {
	node.Corruptible
	node.Dumper
	node.Process
	node.Relauncher
	node.Stopper
	node.Wiper
} = (*Node)(nil)

// New returns a node that is not started yet, and is reached at the given addresses, by port. Its output goes to log.
// The given thread starts it, and it dies with that thread.
func New(s node.Spec, addrs map[string]string, log io.Writer, thread Thread) *Node {
	return &Node{
		name: s.Name, spec: s, addrs: addrs, log: &output{log: log}, thread: thread, mark: markEnv + "=" + rand.Text(),
	}
}

// Name implements [node.Node].
func (p *Node) Name() string { return p.name }

// Addr implements [node.Node].
func (p *Node) Addr(port string) string { return p.addrs[port] }

// Pid implements [node.Process].
func (p *Node) Pid() int {
	p.mu.Lock()
	defer p.mu.Unlock()
	if !p.running() {
		return 0
	}
	return p.cmd.Process.Pid
}

// Exited implements [node.Node].
func (p *Node) Exited() <-chan struct{} {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.exited
}

// Start implements [node.Node].
func (p *Node) Start(ctx context.Context) error {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.running() {
		return nil
	}
	for name, text := range p.spec.Files {
		file := filepath.Join(p.spec.DataDir, name)
		if err := errors.Join(os.MkdirAll(filepath.Dir(file), 0o700), os.WriteFile(file, []byte(text), 0o600)); err != nil {
			return fmt.Errorf("write the node's file %s: %w", name, err)
		}
	}
	if p.cmd == nil {
		for _, command := range p.spec.Prepare {
			if err := p.prepare(ctx, command); err != nil {
				return fmt.Errorf("prepare: %s: %w", filepath.Base(command[0]), err)
			}
		}
	}
	read, write, err := os.Pipe()
	if err != nil {
		return err
	}
	defer read.Close()
	cmd := p.command(p.spec.Command)
	cmd.Env = append(cmd.Env, fmt.Sprintf("%s=3", node.WatchdogEnv))
	cmd.ExtraFiles = []*os.File{read} // becomes descriptor 3
	if err := p.thread.start(cmd, p.spec.NonRoot); err != nil {
		return errors.Join(err, write.Close())
	}
	exited := make(chan struct{})
	p.cmd, p.watchdog, p.exited = cmd, write, exited
	go func() {
		_ = cmd.Wait()            // the node's log says more than its exit status
		_, _ = p.tree(cmd).kill() // the children that it left behind
		write.Close()
		close(exited)
	}()
	return nil
}

// command returns a command with the node's environment, directory and output.
func (p *Node) command(args []string) *exec.Cmd {
	cmd := exec.Command(args[0], args[1:]...)
	cmd.Dir = p.spec.Dir
	cmd.Env = slices.Concat(slices.DeleteFunc(WithoutProxies(cmd.Environ()), p.unsets), p.spec.Env, []string{p.mark})
	cmd.Stdout, cmd.Stderr = p.log, p.log
	// A grandchild that holds the output open must not keep us waiting.
	cmd.WaitDelay = time.Second
	return cmd
}

// unsets reports whether the node must not inherit a variable, which has the form NAME=VALUE.
func (p *Node) unsets(variable string) bool {
	name, _, _ := strings.Cut(variable, "=")
	return slices.ContainsFunc(p.spec.Unset, func(pattern string) bool {
		matches, _ := path.Match(pattern, name) // a malformed pattern matches nothing
		return matches
	})
}

func (p *Node) tree(cmd *exec.Cmd) tree { return tree{group: cmd.Process.Pid, mark: p.mark} }

// prepare runs a command to its end. A daemon that it starts lives until the node is killed.
func (p *Node) prepare(ctx context.Context, args []string) error {
	cmd := p.command(args)
	if err := p.thread.start(cmd, p.spec.NonRoot); err != nil {
		return err
	}
	stop := context.AfterFunc(ctx, func() { _, _ = p.tree(cmd).kill() })
	err := cmd.Wait()
	if !stop() {
		return context.Cause(ctx)
	}
	if err == nil || errors.Is(err, exec.ErrWaitDelay) {
		return nil
	}
	_, killErr := p.tree(cmd).kill()
	return errors.Join(err, killErr)
}

// LaunchAs implements [node.Relauncher].
func (p *Node) LaunchAs(s node.Spec) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.spec = s
}

// running reports whether the process is there; the caller holds mu.
func (p *Node) running() bool {
	if p.cmd == nil {
		return false
	}
	select {
	case <-p.exited:
		return false
	default:
		return true
	}
}

// Kill implements [node.Node] by SIGKILL to the process and its descendants; paused ones die of it too.
func (p *Node) Kill(ctx context.Context) error {
	p.mu.Lock()
	defer p.mu.Unlock()
	if !p.running() {
		return nil
	}
	strays, err := p.tree(p.cmd).kill()
	if err != nil {
		return err
	}
	select {
	case <-p.exited:
		return awaitNone(ctx, strays, status.alive)
	case <-ctx.Done():
		return fmt.Errorf("the process has not exited: %w", ctx.Err())
	}
}

// Stop implements [node.Stopper] by SIGTERM.
func (p *Node) Stop(ctx context.Context) error {
	p.mu.Lock()
	defer p.mu.Unlock()
	if !p.running() {
		return nil
	}
	if err := signal(syscall.SIGTERM, p.cmd.Process.Pid); err != nil {
		return err
	}
	select {
	case <-p.exited:
		return nil
	case <-ctx.Done():
		return fmt.Errorf("the process has not exited: %w", ctx.Err())
	}
}

// Wipe implements [node.Wiper].
func (p *Node) Wipe(context.Context) (bytes int64, err error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.running() {
		return 0, errors.New("the disk of a running node cannot be wiped")
	}
	err = filepath.WalkDir(p.spec.DataDir, func(_ string, e fs.DirEntry, err error) error {
		if err != nil || e.IsDir() {
			return err
		}
		info, err := e.Info()
		if err == nil {
			bytes += info.Size()
		}
		return err
	})
	if err != nil {
		return 0, err
	}
	return bytes, empty(p.spec.DataDir)
}

var errNoProcess = errors.New("there is no process to pause")

// Pause implements [node.Node] by SIGSTOP to the process and its descendants.
func (p *Node) Pause(ctx context.Context) error {
	p.mu.Lock()
	defer p.mu.Unlock()
	if !p.running() {
		return errNoProcess
	}
	strays, err := p.tree(p.cmd).signal(syscall.SIGSTOP)
	if err != nil {
		return err
	}
	return errors.Join(p.await(ctx, halt), awaitNone(ctx, strays, status.running))
}

// Resume implements [node.Node] by SIGCONT.
func (p *Node) Resume(ctx context.Context) error {
	p.mu.Lock()
	defer p.mu.Unlock()
	if !p.running() {
		return nil // it died meanwhile, which is reported elsewhere
	}
	if _, err := p.tree(p.cmd).signal(syscall.SIGCONT); err != nil {
		return err
	}
	return p.await(ctx, func(pid int) (bool, error) {
		stopped, err := isStopped(pid)
		return !stopped, err
	})
}

// await waits until the process is seen to have reacted to a signal.
func (p *Node) await(ctx context.Context, reacted func(pid int) (bool, error)) error {
	tick := time.NewTicker(time.Millisecond)
	defer tick.Stop()
	for {
		done, err := reacted(p.cmd.Process.Pid)
		if err == nil && done {
			return nil
		}
		select {
		case <-p.exited:
			return errors.New("the process ended")
		case <-ctx.Done():
			return fmt.Errorf("the process did not react to the signal: %w", errors.Join(err, ctx.Err()))
		case <-tick.C:
		}
	}
}
