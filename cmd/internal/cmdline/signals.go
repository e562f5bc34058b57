package cmdline

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/signal"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"github.com/sunder-dev/sunder/cmd/internal/child"
)

// leftBehind is printed when a second interrupt ends the program.
const leftBehind = `sunder: stopped at once, without healing, checking or cleaning up.
  - If the run had --attach FILE, a background process now undoes its faults.
  - If the run had containers, networks or volumes, 'sunder clean' removes them.
  - 'sunder report DIR' checks the history that was recorded so far.
  - Nodes on the local and netns fleets exit by themselves.
`

// UntilSignal returns a context that ends at an interrupt, a hang-up, or a write to a closed output. Only a second
// interrupt skips the clean-up: a closing terminal sends several hang-ups, and each write raises SIGPIPE again.
func UntilSignal() context.Context {
	ctx, cancel := context.WithCancel(context.Background())
	interrupts, hangUps, pipes := make(chan os.Signal, 2), make(chan os.Signal, 1), make(chan os.Signal, 1)
	signal.Notify(interrupts, os.Interrupt, syscall.SIGTERM)
	signal.Notify(pipes, syscall.SIGPIPE)
	if !signal.Ignored(syscall.SIGHUP) { // Notify would undo nohup
		signal.Notify(hangUps, syscall.SIGHUP)
	}
	go func() {
		awaitSecondRequest(interrupts, cancel)
		fmt.Fprint(os.Stderr, "\n", leftBehind)
		os.Exit(child.Interrupted)
	}()
	go func() {
		defer cancel()
		for {
			select {
			case <-hangUps:
				return
			case <-pipes: // a connection to a killed node raises it too
				if IsClosed(os.Stdout) || IsClosed(os.Stderr) {
					return
				}
			}
		}
	}()
	return ctx
}

// repeatWindow is how long the same signal still belongs to the first request to stop. GNU timeout signals a process
// and then its group, and a busy machine may run other processes in between.
const repeatWindow = 250 * time.Millisecond

// awaitSecondRequest calls stop at the first request to stop, and returns at the second.
func awaitSecondRequest(interrupts <-chan os.Signal, stop func()) {
	first := <-interrupts
	began := time.Now()
	stop()

	for next := range interrupts {
		if next != first || time.Since(began) > repeatWindow {
			return
		}
	}
}

// IsClosed reports whether w is a pipe or socket that has lost its reader.
func IsClosed(w io.Writer) bool {
	f, ok := w.(*os.File)
	if !ok {
		return false
	}
	if info, err := f.Stat(); err != nil || info.Mode()&(os.ModeNamedPipe|os.ModeSocket) == 0 {
		return false
	}
	fds := []unix.PollFd{{Fd: int32(f.Fd()), Events: unix.POLLOUT}}
	for {
		if _, err := unix.Poll(fds, 0); !errors.Is(err, unix.EINTR) {
			return fds[0].Revents&(unix.POLLERR|unix.POLLHUP) != 0
		}
	}
}
