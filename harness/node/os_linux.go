package node

import (
	"os/exec"
	"runtime"
	"syscall"

	"golang.org/x/sys/unix"
)

// Monotonic returns the machine's monotonic clock in nanoseconds. All processes share it, so their timestamps can be
// compared.
func Monotonic() int64 {
	var t unix.Timespec
	_ = unix.ClockGettime(unix.CLOCK_MONOTONIC, &t) // it fails only for clocks that do not exist
	return t.Nano()
}

// KillWithParent makes the kernel kill cmd when this process dies, even by SIGKILL. Call it before starting cmd. The
// kernel ties cmd to the starting thread, so the calling goroutine is locked to its thread until it calls release,
// after cmd has exited.
func KillWithParent(cmd *exec.Cmd) (release func()) {
	runtime.LockOSThread()
	cmd.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
	return runtime.UnlockOSThread
}
