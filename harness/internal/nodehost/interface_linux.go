package nodehost

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"os"
	"time"

	"github.com/vishvananda/netlink"
	"github.com/vishvananda/netns"
	"golang.org/x/sys/unix"
)

// InterfaceName is the name of a node's interface in its network namespace.
const InterfaceName = "eth0"

// Interface is the network interface of a node.
type Interface struct {
	Namespace *os.File // nil for that of this process
	// routes are those that the interface had when it was unplugged. The kernel restores only the one to its subnet.
	routes []netlink.Route
}

// Address converts an address and the length of its subnet.
func Address(p netip.Prefix) *netlink.Addr {
	return &netlink.Addr{IPNet: &net.IPNet{IP: p.Addr().AsSlice(), Mask: net.CIDRMask(p.Bits(), p.Addr().BitLen())}}
}

// Configure gives the interface an address, which it may have already, and brings it up.
func (i *Interface) Configure(own netip.Prefix) error {
	return i.with(func(h *netlink.Handle, end netlink.Link) error {
		loopback, err := h.LinkByName("lo")
		if err != nil {
			return err
		}
		return errors.Join(
			h.LinkSetUp(loopback), h.AddrReplace(end, Address(own)), h.LinkSetUp(end),
			// So that a node can start, and listen on its address, while it is unplugged.
			h.AddrAdd(loopback, Address(netip.PrefixFrom(own.Addr(), own.Addr().BitLen()))),
			i.setRoutes(h, end),
		)
	})
}

// Unplug implements [node.Unplugger]: the interface goes down.
func (i *Interface) Unplug(context.Context) error {
	return i.with(func(h *netlink.Handle, end netlink.Link) error {
		routes, err := h.RouteList(end, netlink.FAMILY_V4)
		if len(routes) > 0 {
			i.routes = routes
		}
		return errors.Join(err, h.LinkSetDown(end), confirmUp(h, false))
	})
}

// Plug implements [node.Unplugger].
func (i *Interface) Plug(context.Context) error {
	return i.with(func(h *netlink.Handle, end netlink.Link) error {
		return errors.Join(h.LinkSetUp(end), confirmUp(h, true), i.setRoutes(h, end))
	})
}

func confirmUp(h *netlink.Handle, want bool) error {
	end, err := h.LinkByName(InterfaceName)
	if err != nil {
		return err
	}
	if up := end.Attrs().Flags&net.FlagUp != 0; up != want {
		return fmt.Errorf("the interface did not change its state: up is %t", up)
	}
	return nil
}

func (i *Interface) with(do func(*netlink.Handle, netlink.Link) error) error {
	namespace := netns.None()
	if i.Namespace != nil {
		namespace = netns.NsHandle(i.Namespace.Fd())
	}
	h, err := netlink.NewHandleAt(namespace, unix.NETLINK_ROUTE)
	if err != nil {
		return err
	}
	defer h.Close()
	end, err := h.LinkByName(InterfaceName)
	if err != nil {
		return err
	}
	return do(h, end)
}

// A healed link stays silent until TCP next retransmits. The settings here shorten that wait after short cuts. They
// leave alone tcp_rto_max_ms, which would help after long cuts: the kernel derives from it when to give up, and even
// the highest tcp_retries2 would then end a connection after 4 minutes instead of 15.

// minRTO replaces the kernel's least retransmission timeout of 200 ms. It is above the 40 ms for which a receiver
// may delay an acknowledgement. A lower one gains little, because its linear retransmissions are used up sooner.
const minRTO = 50 * time.Millisecond

// setRoutes restores the routes of the interface, which must be up, and sets [minRTO] on all.
func (i *Interface) setRoutes(h *netlink.Handle, end netlink.Link) error {
	routes, err := h.RouteList(end, netlink.FAMILY_V4)
	if err != nil {
		return fmt.Errorf("list the routes: %w", err)
	}
	for _, r := range append(routes, i.routes...) {
		r.RtoMin, r.RtoMinLock = int(minRTO.Milliseconds()), true // the kernel ignores it unless it is locked
		r.Flags = 0                                               // it refuses "linkdown", which it reports itself
		if err := h.RouteReplace(&r); err != nil {
			return fmt.Errorf("set the retransmission timeout of the route to %v: %w", r.Dst, err)
		}
	}
	return nil
}
