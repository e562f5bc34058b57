package attach

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"os/exec"
	"path/filepath"
	"strings"
	"time"

	"github.com/sunder-dev/sunder/harness/fleet/process"
	"github.com/sunder-dev/sunder/harness/foreign"
	"github.com/sunder-dev/sunder/harness/secret"
	"github.com/sunder-dev/sunder/harness/wait"
)

// A shell runs the user's commands. They die with sunder, and Ctrl-C does not reach them, because an undo must finish.
type shell struct {
	dir string
}

// maxLine limits a line of a command's output.
const maxLine = 1 << 20

// stream runs a command to its end, and passes on each line of its output.
func (s shell) stream(ctx context.Context, args []string, line func(string)) error {
	cmd := exec.CommandContext(ctx, args[0], args[1:]...)
	output, input := io.Pipe()
	cmd.Dir, cmd.Stdout, cmd.Stderr, cmd.WaitDelay = s.dir, input, input, 100*time.Millisecond
	ended := make(chan error, 1)
	go func() {
		ended <- process.Run(cmd)
		input.Close()
	}()
	lines := bufio.NewScanner(output)
	for lines.Buffer(nil, maxLine); lines.Scan(); {
		line(secret.Mask(lines.Text()))
	}
	output.Close()
	if err := <-ended; !errors.Is(err, exec.ErrWaitDelay) { // a daemon that it has started keeps the output open
		return errors.Join(err, lines.Err())
	}
	return nil
}

// run runs a command. Its error has the last line of the output.
func (s shell) run(ctx context.Context, args []string) error {
	last := ""
	if err := s.stream(ctx, args, func(line string) { last = line }); err != nil {
		return fmt.Errorf("%s: %w: %s", args[0], errors.Join(err, ctx.Err()), foreign.Printable(last, 200))
	}
	return nil
}

// isActive runs a check. As with grep and test, the exit status 1 means no, and a higher one is an error: an ssh that
// cannot connect must not pass for a fault that has ended.
func (s shell) isActive(ctx context.Context, check []string) (bool, error) {
	err := s.run(ctx, check)
	if exit, ok := errors.AsType[*exec.ExitError](err); ok && exit.ExitCode() == 1 {
		return false, nil
	}
	return err == nil, err
}

// await repeats a check until it says whether the fault acts as wanted.
func (s shell) await(ctx context.Context, check []string, want bool) error {
	return wait.Retry(ctx, retryInterval, func(ctx context.Context) error {
		active, err := s.isActive(ctx, check)
		if err == nil && active != want {
			err = errUnconfirmed.errorf("check still says that the fault is %s",
				map[bool]string{true: "active", false: "not active"}[active])
		}
		return err
	})
}

// undo runs the undo of a journal entry, and waits until its check confirms that. The check does not outweigh an undo
// that failed: sudo, docker and kubectl exit with 1 on their own failures, which break both commands together.
func (s shell) undo(ctx context.Context, e entry) error {
	failed := s.run(ctx, e.Undo)
	if err := s.await(ctx, e.Check, false); err != nil {
		return fmt.Errorf("undo %s at %s: %w", e.Fault, e.Node, errors.Join(failed, err))
	}
	if failed != nil && !e.MayBeGone {
		return fmt.Errorf("undo %s at %s: %w; check finds no fault, but may be failing too "+
			"(if the fault is gone, use 'sunder heal --trust-check')", e.Fault, e.Node, failed)
	}
	return nil
}

const retryInterval = 100 * time.Millisecond

// lookPath returns an error if a program does not exist.
func (s shell) lookPath(program string) error {
	if strings.Contains(program, "/") && !filepath.IsAbs(program) {
		program = filepath.Join(s.dir, program)
	}
	_, err := exec.LookPath(program)
	return err
}
