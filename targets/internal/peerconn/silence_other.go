//go:build !linux

package peerconn

import (
	"syscall"
	"time"
)

// limitSilence does nothing. Outside Linux, members run behind proxies that drop no packets.
func limitSilence(syscall.RawConn, time.Duration) error { return nil }
