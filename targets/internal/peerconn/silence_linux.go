package peerconn

import (
	"errors"
	"os"
	"syscall"
	"time"

	"golang.org/x/sys/unix"
)

// limitSilence makes the kernel end a connection whose peer has accepted no data for a given time.
func limitSilence(socket syscall.RawConn, limit time.Duration) error {
	var refused error
	err := socket.Control(func(fd uintptr) {
		refused = unix.SetsockoptInt(int(fd), unix.IPPROTO_TCP, unix.TCP_USER_TIMEOUT, int(limit.Milliseconds()))
	})
	if errors.Is(refused, unix.ENOPROTOOPT) {
		return err // some emulators lack the option, and the connection works without it
	}
	return errors.Join(err, os.NewSyscallError("setsockopt", refused))
}
