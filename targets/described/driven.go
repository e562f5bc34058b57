package described

import (
	"bufio"
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"sync"
	"syscall"
	"time"

	"github.com/sunder-dev/sunder/harness/fleet/process"
	"github.com/sunder-dev/sunder/harness/foreign"
	"github.com/sunder-dev/sunder/harness/node"
	"github.com/sunder-dev/sunder/harness/target"
)

// driverProcess is a running driver process.
type driverProcess struct {
	name    string
	of      *Driver
	cmd     *exec.Cmd
	input   *os.File
	ready   chan struct{} // closed once it accepts calls
	lines   chan []byte   // closed at the end of its output
	quit    chan struct{}
	gone    chan struct{} // closed when the process has exited and its standard error is collected
	stderr  foreign.Tail
	id      int
	pending bool // its last call is unanswered
	end     func() error
	home    *drivers
	where   string
	members *directory
}

// drive starts a driver process for a member.
func (d *Description) drive(n node.Node) (*driverProcess, error) {
	args, _, err := d.fillArguments(d.Driver.Arguments, Door{n.Name(), d.dir, n.Addr})
	if err != nil {
		return nil, err
	}
	cmd := exec.Command(d.Driver.Program, args...)
	cmd.Env = process.WithoutProxies(cmd.Environ())
	theirs, input, err := os.Pipe()
	if err != nil {
		return nil, err
	}
	output, ours, err := os.Pipe()
	if err != nil {
		return nil, errors.Join(err, theirs.Close(), input.Close())
	}
	p := &driverProcess{
		name: "the driver of " + n.Name(), of: d.Driver, cmd: cmd, input: input,
		ready: make(chan struct{}), lines: make(chan []byte), quit: make(chan struct{}), gone: make(chan struct{}),
	}
	cmd.Stdin, cmd.Stdout, cmd.Stderr, cmd.WaitDelay = theirs, ours, &p.stderr, time.Second
	thread := process.NewThread() // the driver dies with this thread, and so with sunder
	err = thread.Start(cmd)
	err = errors.Join(err, theirs.Close(), ours.Close())
	if err != nil {
		thread.Close()
		return nil, errors.Join(err, input.Close(), output.Close())
	}
	var reading sync.WaitGroup
	reading.Go(func() { p.read(output) })
	reading.Go(func() {
		defer close(p.gone)
		_ = cmd.Wait() // its standard error is more informative than the exit status
	})
	p.end = sync.OnceValue(func() error {
		close(p.quit)
		var err error
		if !p.hasEnded() { // after its exit, the PID may be reused
			if err = syscall.Kill(-cmd.Process.Pid, syscall.SIGKILL); errors.Is(err, syscall.ESRCH) {
				err = nil // it has exited by itself
			}
		}
		<-p.gone
		thread.Close()
		err = errors.Join(err, input.Close(), output.Close())
		reading.Wait()
		return err
	})
	return p, nil
}

// read checks the ready line and forwards the remaining lines of output.
func (p *driverProcess) read(output io.Reader) {
	defer close(p.lines)
	lines := bufio.NewScanner(output)
	lines.Buffer(nil, maxAnswer)
	if !lines.Scan() {
		return
	}
	var hello driverReply
	if err := json.Unmarshal(lines.Bytes(), &hello); err != nil || hello.Type != "ready" {
		_, _ = fmt.Fprintf(&p.stderr, "its first line must be {\"type\": \"ready\"}, and is %q", shortened(lines.Bytes()))
		_ = syscall.Kill(-p.cmd.Process.Pid, syscall.SIGKILL) // unblocks the callers that wait for it
		return
	}
	close(p.ready)
	for lines.Scan() {
		select {
		case p.lines <- bytes.Clone(lines.Bytes()):
		case <-p.quit:
			return
		}
	}
}

func (p *driverProcess) hasEnded() bool { return isClosed(p.gone) }

func isClosed(c <-chan struct{}) bool {
	select {
	case <-c:
		return true
	default:
		return false
	}
}

// Close returns the process to the pool, or kills it if a call is unanswered.
func (p *driverProcess) Close() error {
	if p.pending {
		return p.end()
	}
	return p.home.put(p)
}

// ask makes one call. After a timeout the call may still take effect, so the process cannot be reused.
func (p *driverProcess) ask(ctx context.Context, call driverCall) (driverReply, error) {
	p.id++
	call.ID = p.id
	if deadline, ok := ctx.Deadline(); ok {
		call.TimeoutMS = max(1, time.Until(deadline).Milliseconds()*9/10) // leaves it time to report a timeout
	}
	line, err := json.Marshal(call)
	if err != nil {
		return driverReply{}, fmt.Errorf("%w: %w", err, target.ErrNotApplied) // nothing was sent
	}
	trace(ctx, true, "%s", line)
	p.pending = true
	if _, err := p.input.Write(append(line, '\n')); err != nil {
		return driverReply{}, p.ended()
	}
	for {
		select {
		case <-ctx.Done():
			return driverReply{}, fmt.Errorf("%s has not answered: %w", p.name, ctx.Err())
		case line, ok := <-p.lines:
			if !ok {
				return driverReply{}, p.ended()
			}
			trace(ctx, false, "%s", line)
			reply := driverReply{}
			decoder := json.NewDecoder(bytes.NewReader(line))
			decoder.DisallowUnknownFields()
			switch err := decoder.Decode(&reply); {
			case err != nil:
				return driverReply{}, fmt.Errorf("%s answered %q: %w", p.name, shortened(line), err)
			case reply.ID < 1:
				return driverReply{}, fmt.Errorf("%s answered without the id of the call: %q", p.name, shortened(line))
			case reply.ID < call.ID:
				continue // a late answer to an abandoned call
			case reply.ID > call.ID:
				return driverReply{}, fmt.Errorf("%s answered call %d, but the last call was %d", p.name, reply.ID, call.ID)
			}
			p.pending = false
			return reply, p.members.redirect(reply.Redirect, reply.check(call.Op))
		}
	}
}

// ended returns the error for a process that has exited or closed its output, with the end of its standard error.
func (p *driverProcess) ended() error {
	select {
	case <-p.gone:
	case <-time.After(time.Second):
	}
	if words := p.stderr.String(); words != "" {
		return fmt.Errorf("%s has ended: %s", p.name, words)
	}
	return fmt.Errorf("%s has ended", p.name)
}

// shortened returns the start of a program's output, for an error message.
func shortened(text []byte) string { return foreign.Printable(string(text), 200) }
