// Package peerconn opens the connections that carry messages between the members of sunder's own targets.
//
// TCP doubles its wait after each lost retransmission, up to two minutes. A long partition, or a series of short ones,
// can therefore keep a healed link silent for longer than a cluster has to recover. A write deadline does not notice
// that, because small writes only fill the socket's buffer. A connection of this package fails instead, so that its
// owner connects again.
package peerconn

import (
	"context"
	"net"
	"syscall"
	"time"
)

// maxSilence is how long sent data may remain unacknowledged. It is longer than most faults, so that these still delay
// messages instead of losing them, and well below the default of --recover-timeout.
const maxSilence = 10 * time.Second

// Dial connects to a member within a timeout.
func Dial(ctx context.Context, addr string, timeout time.Duration) (net.Conn, error) {
	return dial(ctx, addr, timeout, maxSilence)
}

func dial(ctx context.Context, addr string, timeout, silence time.Duration) (net.Conn, error) {
	dialer := net.Dialer{
		Timeout: timeout,
		Control: func(_, _ string, socket syscall.RawConn) error { return limitSilence(socket, silence) },
	}
	return dialer.DialContext(ctx, "tcp", addr)
}
