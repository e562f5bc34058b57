package agent

import "golang.org/x/sys/unix"

// monotonic reads the kernel's monotonic clock, in nanoseconds. All agents of a machine share it.
func monotonic() int64 {
	var t unix.Timespec
	if err := unix.ClockGettime(unix.CLOCK_MONOTONIC, &t); err != nil {
		return 0 // unreachable: every kernel has this clock
	}
	return t.Nano()
}
