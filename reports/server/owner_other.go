//go:build !linux

package server

import "net"

// userOf needs Linux. Elsewhere, every client needs the token.
func userOf(_, _ *net.TCPAddr) (uid int, known bool) { return 0, false }
