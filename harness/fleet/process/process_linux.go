package process

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"runtime"
	"strconv"
	"syscall"

	"golang.org/x/sys/unix"

	"github.com/sunder-dev/sunder/harness/internal/idmap"
	"github.com/sunder-dev/sunder/harness/node"
)

// Thread starts children from one OS thread, which lives until it is closed. The kernel ties Pdeathsig and the network
// namespace to the starting thread, and Go may end other threads at any time (golang/go#27505).
type Thread struct{ jobs chan func() }

// NewThread returns a thread. It runs until [Thread.Close].
func NewThread() Thread {
	t := Thread{jobs: make(chan func())}
	go t.run()
	return t
}

// run executes jobs on a locked thread, which ends after the last job. It avoids the main thread for two reasons: that
// thread never ends, and other programs treat its namespaces as those of the whole process.
func (t Thread) run() {
	runtime.LockOSThread()
	if syscall.Gettid() == syscall.Getpid() {
		ended := make(chan struct{})
		go func() {
			defer close(ended)
			t.run()
		}()
		<-ended
		runtime.UnlockOSThread()
		return
	}
	for job := range t.jobs {
		job()
	}
	// Returning with the thread still locked makes Go end the thread.
}

// Do runs a job on the thread, and returns its error.
func (t Thread) Do(job func() error) error {
	done := make(chan error)
	t.jobs <- func() { done <- job() }
	return <-done
}

// Start starts a child, in a process group of its own. The kernel kills it when the thread ends.
func (t Thread) Start(cmd *exec.Cmd) error { return t.start(cmd, false) }

// start is [Thread.Start]. With nonRoot, a child of root gets a user namespace in which root has another ID. Changing
// the user would not work in a plain user's netns fleet, which has only one, and would lock the child out of its files.
func (t Thread) start(cmd *exec.Cmd, nonRoot bool) error {
	attr := &syscall.SysProcAttr{Setpgid: true, Pdeathsig: syscall.SIGKILL}
	if nonRoot && os.Geteuid() == 0 {
		users, groups, err := idmap.As(node.NonRootID)
		if err != nil {
			return err
		}
		attr.Cloneflags = syscall.CLONE_NEWUSER
		attr.UidMappings = users
		attr.GidMappings = groups
		if len(users) > 1 { // under sudo, its data directory may be in another user's home
			attr.AmbientCaps = []uintptr{unix.CAP_DAC_OVERRIDE}
		}
	}
	cmd.SysProcAttr = attr
	if cmd.Dir == "" {
		return t.Do(cmd.Start)
	}
	// The thread enters the directory, not the child: until its exec the child blocks this process's garbage collector,
	// and with it the FUSE file system that may serve the directory.
	dir := cmd.Dir
	cmd.Dir = ""
	return t.Do(func() error {
		before, err := syscall.Getwd()
		if err == nil {
			err = syscall.Unshare(syscall.CLONE_FS)
		}
		if errors.Is(err, syscall.EPERM) { // a container's seccomp profile, which then forbids mounts too
			cmd.Dir = dir
			return cmd.Start()
		}
		if err == nil {
			err = syscall.Chdir(dir)
		}
		if err != nil {
			return fmt.Errorf("enter the working directory %s: %w", dir, err)
		}
		defer func() { _ = syscall.Chdir(before) }() // it fails only if that directory was removed meanwhile
		return cmd.Start()
	})
}

// Close ends the thread, and with it the children that it started.
func (t Thread) Close() { close(t.jobs) }

// isStopped reports whether a signal has stopped a process.
func isStopped(pid int) (bool, error) {
	s, err := statusOf(pid)
	return s.state == 'T', err
}

// halt sends SIGSTOP to each thread of a process, and reports whether none of them can run any more.
//
// A thread that is blocked in the kernel never shows as stopped, but it stops before its call returns. It may wait for
// a stalled disk, or in vfork for a child that the same signal has stopped; sunder's own nodes call vfork as they
// start. A signal for the whole process usually goes to the first thread, and if that is blocked, the others run on.
func halt(pid int) (halted bool, err error) {
	threads, err := os.ReadDir(fmt.Sprintf("/proc/%d/task", pid))
	if err != nil {
		return false, err
	}
	var alive, running bool
	for _, thread := range threads {
		id, err := strconv.Atoi(thread.Name())
		if err != nil {
			return false, err
		}
		if err := unix.Tgkill(pid, id, unix.SIGSTOP); err != nil {
			return false, fmt.Errorf("stop thread %d: %w", id, err)
		}
		s, err := statusOf(id)
		if err != nil {
			return false, err
		}
		alive = alive || s.alive()
		running = running || s.running()
	}
	return alive && !running, nil
}

func statusOf(pid int) (status, error) {
	s := status{pid: pid}
	stat, err := os.ReadFile(fmt.Sprintf("/proc/%d/stat", pid))
	if err != nil {
		return s, err
	}
	// The fields follow the name, which is in parentheses and may contain anything.
	fields := string(stat[bytes.LastIndexByte(stat, ')')+1:])
	if _, err := fmt.Sscanf(fields, " %c %d %d %d", &s.state, &s.parent, &s.group, &s.session); err != nil {
		return s, fmt.Errorf("/proc/%d/stat: %q: %w", pid, stat, err)
	}
	return s, nil
}

// processes returns the process table.
func processes() (table []status, err error) {
	entries, err := os.ReadDir("/proc")
	for _, entry := range entries {
		pid, err := strconv.Atoi(entry.Name())
		if err != nil {
			continue
		}
		if s, err := statusOf(pid); err == nil { // it may have ended since
			table = append(table, s)
		}
	}
	return table, err
}
