package server

import (
	"net"

	"github.com/vishvananda/netlink"
)

// userOf returns the user whose socket connects two addresses of this machine.
func userOf(from, to *net.TCPAddr) (uid int, known bool) {
	socket, err := netlink.SocketGet(from, to)
	if err != nil || socket.State != netlink.TCP_ESTABLISHED || socket.INode == 0 { // a closed one seems to be root's
		return 0, false
	}
	return int(socket.UID), true
}
