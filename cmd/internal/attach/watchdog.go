package attach

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"os/signal"
	"slices"
	"syscall"

	"github.com/sunder-dev/sunder/harness/foreign"
	"github.com/sunder-dev/sunder/harness/target"
)

// WatchdogCommand is the hidden command that calls [Watch].
const WatchdogCommand = "heald"

// lockDescriptor is where the watchdog inherits the journal's lock. It thus has the journal before any other process
// can take it from the dead run.
const lockDescriptor = 3

// startWatchdog starts the process that finishes the journal if this one dies. It returns once that process is ready.
//
// The watchdog has a session of its own, so no signal to the run's process group or terminal reaches it. It has none of
// the run's outputs, because their readers would wait for it.
func (f *fleet) startWatchdog(ctx context.Context) error {
	self, err := os.Executable()
	if err != nil {
		return err
	}
	stderr := &foreign.Tail{Limit: 4 << 10}
	cmd := exec.Command(self, WatchdogCommand, f.journal.Target, f.file.path) //nolint:noctx // it outlives the run
	cmd.Stderr = stderr
	cmd.ExtraFiles = []*os.File{f.journal.lock}
	cmd.SysProcAttr = &syscall.SysProcAttr{Setsid: true}
	input, inputErr := cmd.StdinPipe()
	output, outputErr := cmd.StdoutPipe()
	if err := errors.Join(inputErr, outputErr); err != nil {
		return err
	}
	if err := cmd.Start(); err != nil {
		return err
	}
	f.stopWatchdog = func() {
		_ = cmd.Process.Kill() // it may have ended
		_ = cmd.Wait()         // it reports the kill
		input.Close()          // this reference keeps the pipe from being collected, which would close it
	}

	starting, cancel := context.WithTimeout(ctx, clusterTimeout)
	defer cancel()
	defer context.AfterFunc(starting, func() { output.Close() })()
	if _, err := bufio.NewReader(output).ReadString('\n'); err != nil {
		return errors.Join(fmt.Errorf("%w: %s", err, stderr), starting.Err())
	}
	return nil
}

// Watch is the watchdog of a run on a file's cluster. It writes a line to ready, and finishes the run's journal when
// input ends. It reads the file and its secret at once, because a cancelled job may delete them.
func Watch(path string, system target.Target, input io.Reader, ready io.Writer) error {
	// A supervisor may signal every process of the job. Ignoring signals would also pass that on to the undo commands.
	signal.Reset()
	signal.Notify(make(chan os.Signal, 1), os.Interrupt, syscall.SIGTERM, syscall.SIGHUP, syscall.SIGPIPE)
	syscall.CloseOnExec(lockDescriptor) // an undo may start a server

	file, err := Read(path)
	if err != nil {
		return err
	}
	f, err := newHealer(file, system)
	if err != nil {
		return err
	}
	j, err := journalOf(file.Cluster)
	if err != nil {
		return err
	}
	fmt.Fprintln(ready, "ready")

	_, _ = io.Copy(io.Discard, input) // an error also means that the run is gone
	if unfinished, err := j.load(); !unfinished {
		return err
	}
	ctx, faults := context.Background(), slices.Clone(j.Open)
	_, err = f.takeOver(ctx, j, false)

	// A command that the run had under way may have acted only after its undo, for example on another host.
	for _, e := range faults {
		undoing, cancel := context.WithTimeout(ctx, undoTimeout)
		if active, _ := f.tenant.shell.isActive(undoing, e.Check); active {
			err = errors.Join(err, f.tenant.shell.undo(undoing, e))
		}
		cancel()
	}
	return err
}
