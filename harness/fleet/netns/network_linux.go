package netns

import (
	"errors"
	"fmt"
	"net/netip"
	"os"
	"strings"
	"syscall"

	"github.com/vishvananda/netlink"
	"golang.org/x/sys/unix"

	"github.com/sunder-dev/sunder/harness/fleet/process"
	"github.com/sunder-dev/sunder/harness/internal/nodehost"
)

// bridge is the network of one fleet. It is in the controller's namespace, and the controller has its first address.
type bridge struct {
	link   *netlink.Bridge
	subnet netip.Prefix
	ends   []netlink.Link // the bridge's ends of the veth pairs
}

// newBridge creates a bridge with the first name and subnet that no other fleet of this controller uses.
func newBridge() (*bridge, error) {
	for i := range 256 {
		attributes := netlink.NewLinkAttrs()
		attributes.Name = fmt.Sprintf("sunder%d", i)
		b := &bridge{
			link:   &netlink.Bridge{LinkAttrs: attributes},
			subnet: netip.PrefixFrom(netip.AddrFrom4([4]byte{10, 77, byte(i), 0}), 24),
		}
		switch err := netlink.LinkAdd(b.link); {
		case errors.Is(err, syscall.EEXIST):
			continue
		case err != nil:
			return nil, fmt.Errorf("make a bridge: %w", err)
		}
		own := nodehost.Address(netip.PrefixFrom(b.controller(), b.subnet.Bits()))
		err := errors.Join(netlink.AddrAdd(b.link, own), netlink.LinkSetUp(b.link))
		if err != nil {
			return nil, errors.Join(fmt.Errorf("bring the bridge up: %w", err), b.remove())
		}
		return b, nil
	}
	return nil, errors.New("256 bridges are there already")
}

// controller returns the address of the controller.
func (b *bridge) controller() netip.Addr { return b.subnet.Addr().Next() }

// node returns the address of the i-th node.
func (b *bridge) node(i int) netip.Addr {
	at := b.subnet.Addr().As4()
	at[3] = byte(11 + i)
	return netip.AddrFrom4(at)
}

// remove removes the bridge and the nodes' veth pairs.
func (b *bridge) remove() error {
	var errs []error
	for _, end := range b.ends {
		errs = append(errs, netlink.LinkDel(end))
	}
	if err := errors.Join(append(errs, netlink.LinkDel(b.link))...); err != nil {
		return fmt.Errorf("remove the bridge: %w", err)
	}
	return nil
}

// join moves a thread, and so the processes that it starts, to a new network namespace on the bridge. The namespace
// exists while the returned file is open.
func (b *bridge) join(thread process.Thread, addr netip.Addr) (namespace *os.File, err error) {
	err = thread.Do(func() error {
		if err := unix.Unshare(unix.CLONE_NEWNET); err != nil {
			return fmt.Errorf("make a network namespace: %w", err)
		}
		onlyIPv4()
		retransmitLinearly()
		namespace, err = os.Open("/proc/thread-self/ns/net")
		return err
	})
	if err != nil {
		return nil, err
	}
	defer func() {
		if err != nil {
			err = errors.Join(err, namespace.Close())
			namespace = nil
		}
	}()
	attributes := netlink.NewLinkAttrs()
	attributes.Name = fmt.Sprintf("%s-%d", b.link.Name, addr.As4()[3])
	attributes.MasterIndex = b.link.Index
	cable := &netlink.Veth{
		LinkAttrs: attributes, PeerName: nodehost.InterfaceName, PeerNamespace: netlink.NsFd(int(namespace.Fd())),
	}
	if err := netlink.LinkAdd(cable); err != nil {
		return namespace, fmt.Errorf("make a pair of interfaces (veth): %w", err)
	}
	b.ends = append(b.ends, cable)
	if err := netlink.LinkSetUp(cable); err != nil {
		return namespace, err
	}
	end := nodehost.Interface{Namespace: namespace}
	return namespace, end.Configure(netip.PrefixFrom(addr, b.subnet.Bits()))
}

// onlyIPv4 disables IPv6 in the thread's network namespace, because the packet rules cover only IPv4. It ignores a
// failure, as in containers, because nodes are given only IPv4 addresses anyway.
func onlyIPv4() {
	for _, which := range []string{"all", "default"} {
		_ = os.WriteFile("/proc/sys/net/ipv6/conf/"+which+"/disable_ipv6", []byte("1"), 0)
	}
}

// upLoopback brings the loopback interface of the controller's namespace up.
func upLoopback() error {
	lo, err := netlink.LinkByName("lo")
	if err != nil {
		return err
	}
	return netlink.LinkSetUp(lo)
}

// setting reads a sysctl, or returns "" if it does not exist.
func setting(name string) string {
	text, err := os.ReadFile("/proc/sys/" + strings.ReplaceAll(name, ".", "/"))
	if err != nil {
		return ""
	}
	return strings.TrimSpace(string(text))
}

// retransmitLinearly makes connections with few packets in flight retransmit six times before they begin to double
// their timeout, in the thread's network namespace. It ignores a failure, as in containers, which only costs time.
func retransmitLinearly() {
	_ = os.WriteFile("/proc/sys/net/ipv4/tcp_thin_linear_timeouts", []byte("1"), 0)
}
