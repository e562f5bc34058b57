//go:build unix && !linux

package process

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"strconv"
	"strings"
	"syscall"
)

// Thread starts children. The starting thread matters only on Linux.
type Thread struct{}

// NewThread returns a thread.
func NewThread() Thread { return Thread{} }

// Start starts a child in its own process group. The child must exit when its watchdog pipe closes.
func (Thread) Start(cmd *exec.Cmd) error {
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	return cmd.Start()
}

func (t Thread) start(cmd *exec.Cmd, nonRoot bool) error {
	if nonRoot && os.Geteuid() == 0 {
		return errors.New("the program must not run as root; start sunder as another user")
	}
	return t.Start(cmd)
}

// daemons finds nothing, because only Linux shows the environment of a process reliably.
func daemons([]status, string) []int { return nil }

// Close ends the thread.
func (Thread) Close() {}

// isStopped reports whether a signal has stopped a process.
func isStopped(pid int) (bool, error) {
	state, err := exec.Command("ps", "-o", "state=", "-p", strconv.Itoa(pid)).Output()
	return strings.HasPrefix(strings.TrimSpace(string(state)), "T"), err
}

// halt reports whether a process that was sent SIGSTOP can no longer run.
func halt(pid int) (bool, error) { return isStopped(pid) }

// processes returns the process table.
func processes() (table []status, err error) {
	rows, err := exec.Command("ps", "-A", "-o", "pid=", "-o", "ppid=", "-o", "pgid=", "-o", "state=").Output()
	if err != nil {
		return nil, err
	}
	for row := range strings.Lines(string(rows)) {
		var s status
		if _, err := fmt.Sscanf(row, "%d %d %d %c", &s.pid, &s.parent, &s.group, &s.state); err != nil {
			return nil, fmt.Errorf("ps printed %q: %w", row, err)
		}
		table = append(table, s)
	}
	return table, nil
}

// Do calls a function. On this system, the thread that runs it does not matter.
func (Thread) Do(job func() error) error { return job() }
