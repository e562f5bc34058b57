package described

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"os/exec"
	"time"

	"github.com/sunder-dev/sunder/harness/fleet/process"
	"github.com/sunder-dev/sunder/harness/foreign"
	"github.com/sunder-dev/sunder/harness/node"
	"github.com/sunder-dev/sunder/harness/wait"
)

// A Step is an HTTP request or a command that sets up the running cluster. sunder tries it at one member after the
// other, for up to 10 s each, until it succeeds. It must therefore be safe to repeat. Its templates can use [Member],
// which describe that member.
type Step struct {
	// Request is a request that must have the outcome "ok".
	Request *Request `yaml:"request"`
	// Program and Arguments are a command that runs where the clients do. It has succeeded if its exit status is 0.
	Program   string   `yaml:"program"`
	Arguments []string `yaml:"arguments"`
}

const (
	// stepTimeout limits one attempt of a step, which may hang at a member that waits for another.
	stepTimeout = 10 * time.Second
	// stepInterval is the pause between two attempts.
	stepInterval = 100 * time.Millisecond
)

func (d *Description) checkSetup() (field string, err error) {
	for i := range d.Setup {
		s, step := &d.Setup[i], fmt.Sprintf("setup[%d]", i)
		switch {
		case (s.Request == nil) == (s.Program == "") || s.Request != nil && s.Arguments != nil:
			return step, errors.New("a step has either a request, or a program and its arguments")
		case s.Request == nil:
			if s.Program, err = findProgram(d.dir, s.Program); err != nil {
				return step + ".program", err
			}
		default:
			if field, err = s.Request.check("setup"); err != nil {
				return subfield(step+".request", field), err
			}
		}
	}
	return "", nil
}

// fillSetup executes the templates of the setup.
func (d *Description) fillSetup(m Member) (field string, err error) {
	for i, s := range d.Setup {
		if _, j, err := d.fillArguments(s.Arguments, m); err != nil {
			return fmt.Sprintf("setup[%d].arguments[%d]", i, j), err
		}
		if s.Request == nil {
			continue
		}
		if field, err := d.fillRequest(s.Request, m); err != nil {
			return fmt.Sprintf("setup[%d].request.%s", i, field), err
		}
	}
	return "", nil
}

// SetUp implements [target.Initializer].
func (t *Target) SetUp(ctx context.Context, members []node.Node) error {
	at := 0 // a member at which one step succeeded is the best choice for the next
	for i, s := range t.description.Setup {
		failures := make([]error, len(members))
		for ; ; at = (at + 1) % len(members) {
			err := t.try(ctx, s, members[at])
			if err == nil {
				break
			}
			if ctx.Err() == nil || failures[at] == nil {
				failures[at] = fmt.Errorf("at %s: %w", members[at].Name(), err)
			}
			if !wait.Sleep(ctx, stepInterval) {
				return fmt.Errorf("setup[%d] never succeeded: %w", i, errors.Join(append(failures, ctx.Err())...))
			}
		}
	}
	return nil
}

// try makes one attempt of a step at a member.
func (t *Target) try(ctx context.Context, s Step, n node.Node) error {
	ctx, cancel := context.WithTimeout(ctx, stepTimeout)
	defer cancel()
	d := &t.description
	m := d.member(t.directory.placement(n.Name()))
	m.Self.Host, m.Self.addr = hostOf(n.Addr(portClient)), maps.Clone(m.Self.addr)
	for port := range m.Self.addr {
		m.Self.addr[port] = n.Addr(port) // a container may be reached through a forwarded port
	}
	if s.Request == nil {
		args, _, err := d.fillArguments(s.Arguments, m)
		if err != nil {
			return err
		}
		return runCommand(ctx, s.Program, args)
	}
	return d.send(ctx, s.Request, n, m)
}

// runCommand runs a command to its end. Its error has the end of the output.
func runCommand(ctx context.Context, program string, args []string) error {
	var output foreign.Tail
	cmd := exec.CommandContext(ctx, program, args...)
	cmd.Env = process.WithoutProxies(cmd.Environ())
	cmd.Stdout, cmd.Stderr, cmd.WaitDelay = &output, &output, time.Second
	err := process.Run(cmd)
	if err != nil && cmd.Process != nil {
		return fmt.Errorf("%w: %s", err, output.String())
	}
	return err
}
