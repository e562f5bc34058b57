//go:build !linux

package node

import (
	"os/exec"
	"time"
)

// Monotonic returns a clock in nanoseconds that all processes share. On this system, it is the wall clock.
func Monotonic() int64 { return time.Now().UnixNano() }

// KillWithParent does nothing, because only Linux can kill a process when its parent dies.
func KillWithParent(*exec.Cmd) (release func()) { return func() {} }
