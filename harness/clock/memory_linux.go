package clock

import (
	"os"

	"golang.org/x/sys/unix"
)

func share(f *os.File, size int) ([]byte, error) {
	return unix.Mmap(int(f.Fd()), 0, size, unix.PROT_READ|unix.PROT_WRITE, unix.MAP_SHARED)
}

func unshare(memory []byte) error { return unix.Munmap(memory) }

// monotonic returns the clock that the runtimes of all processes read, in nanoseconds.
func monotonic() int64 {
	var t unix.Timespec
	_ = unix.ClockGettime(unix.CLOCK_MONOTONIC, &t) // it fails only for clocks that do not exist
	return t.Nano()
}
