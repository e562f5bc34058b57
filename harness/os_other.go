//go:build !linux

package harness

import (
	"os/exec"
	"time"
)

// Monotonic returns a clock in nanoseconds that all processes share. On this system, it is the wall clock.
func Monotonic() int64 { return time.Now().UnixNano() }

// DieTogether does nothing, because only Linux can kill a process when its parent dies.
func DieTogether(*exec.Cmd) (release func()) { return func() {} }
