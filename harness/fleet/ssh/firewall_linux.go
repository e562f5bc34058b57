package ssh

import (
	"errors"
	"fmt"
	"net"
	"net/netip"
	"slices"

	"github.com/google/nftables"
	"github.com/google/nftables/binaryutil"
	"github.com/google/nftables/expr"
	"golang.org/x/sys/unix"

	"github.com/sunder-dev/sunder/harness/internal/refusal"
	"github.com/sunder-dev/sunder/harness/node"
)

// A firewall cuts the links to a host, in an nftables table of its own. Unlike the rules of package packets, which own
// their network namespace, it matches only the run's ports, accepts nothing that other tables would drop, and lets the
// kernel expire its cuts.
type firewall struct {
	role  role
	conn  *nftables.Conn
	table *nftables.Table
	cut   *nftables.Set
	// refusals has rules only while links refuse, so that plain cuts work in a kernel that cannot reject.
	refusals *nftables.Chain
	peers    map[netip.Addr]bool // those in the set, and whether they are refused
	probes   *net.UDPConn
}

func tableOf(port uint16) *nftables.Table {
	return &nftables.Table{Name: fmt.Sprintf("sunder-%d", port), Family: nftables.TableFamilyIPv4}
}

// removeTable removes a run's table, if it exists.
func removeTable(port uint16) error {
	conn, err := nftables.New()
	if err != nil {
		return err
	}
	conn.DelTable(conn.AddTable(tableOf(port)))
	if err := conn.Flush(); err != nil {
		return fmt.Errorf("nftables: %w", err)
	}
	return nil
}

// The beginnings of the names of a peer's counters.
const passed, dropped = "passed-", "dropped-"

// The offsets of fields in an IPv4 header, and in a TCP or UDP header.
const (
	sourceAddress               = 12
	sourcePort, destinationPort = 0, 2
)

func newFirewall(r role) (f *firewall, err error) {
	f = &firewall{role: r, table: tableOf(r.Port)}
	if f.probes, err = net.ListenUDP("udp4", net.UDPAddrFromAddrPort(f.probeAddr(r.Address))); err != nil {
		return nil, err
	}
	if f.conn, err = nftables.New(nftables.AsLasting()); err != nil {
		return nil, err
	}
	c := f.conn
	c.DelTable(c.AddTable(f.table)) // an earlier run's, if its guard failed too
	c.AddTable(f.table)
	f.cut = &nftables.Set{Table: f.table, Name: "cut", KeyType: nftables.TypeIPAddr, HasTimeout: true, Timeout: cutTimeout}
	if err := c.AddSet(f.cut, nil); err != nil {
		return nil, err
	}
	links := c.AddChain(&nftables.Chain{Table: f.table, Name: "links"})
	f.refusals = c.AddChain(&nftables.Chain{Table: f.table, Name: "refusals"})
	f.rule(links, []expr.Any{&expr.Verdict{Kind: expr.VerdictJump, Chain: f.refusals.Name}})
	for _, p := range r.Peers {
		c.AddObj(&nftables.CounterObj{Table: f.table, Name: dropped + p.String()})
		c.AddObj(&nftables.CounterObj{Table: f.table, Name: passed + p.String()})
		f.rule(links, append(f.cutFrom(p), count(dropped, p), &expr.Verdict{Kind: expr.VerdictDrop}))
		f.rule(links, append(from(p), count(passed, p)))
	}
	input := c.AddChain(&nftables.Chain{
		Table: f.table, Name: "input", Type: nftables.ChainTypeFilter, Hooknum: nftables.ChainHookInput,
		Priority: new(*nftables.ChainPriorityFilter - 10), // before the host's own rules
	})
	first, last := binaryutil.BigEndian.PutUint16(r.Port), binaryutil.BigEndian.PutUint16(r.Port+ports-1)
	for _, protocol := range []byte{unix.IPPROTO_TCP, unix.IPPROTO_UDP} {
		for _, port := range []uint32{destinationPort, sourcePort} {
			f.rule(input, []expr.Any{
				&expr.Meta{Key: expr.MetaKeyL4PROTO, Register: 1},
				&expr.Cmp{Op: expr.CmpOpEq, Register: 1, Data: []byte{protocol}},
				&expr.Payload{DestRegister: 1, Base: expr.PayloadBaseTransportHeader, Offset: port, Len: 2},
				&expr.Range{Op: expr.CmpOpEq, Register: 1, FromData: first, ToData: last},
				&expr.Verdict{Kind: expr.VerdictGoto, Chain: links.Name},
			})
		}
	}
	if err := c.Flush(); err != nil {
		return nil, fmt.Errorf("nftables: %w", err)
	}
	return f, nil
}

func (f *firewall) rule(chain *nftables.Chain, exprs []expr.Any) {
	f.conn.AddRule(&nftables.Rule{Table: f.table, Chain: chain, Exprs: exprs})
}

// from matches the packets of a peer.
func from(p netip.Addr) []expr.Any {
	return []expr.Any{
		&expr.Payload{DestRegister: 1, Base: expr.PayloadBaseNetworkHeader, Offset: sourceAddress, Len: 4},
		&expr.Cmp{Op: expr.CmpOpEq, Register: 1, Data: p.AsSlice()},
	}
}

// cutFrom matches them until the peer's cut ends or expires.
func (f *firewall) cutFrom(p netip.Addr) []expr.Any {
	return append(from(p), &expr.Lookup{SourceRegister: 1, SetName: f.cut.Name, SetID: f.cut.ID})
}

func count(what string, p netip.Addr) expr.Any {
	return &expr.Objref{Type: unix.NFT_OBJECT_COUNTER, Name: what + p.String()}
}

// set cuts the links from exactly these peers, for the next cutTimeout. Those that are true are refused.
func (f *firewall) set(peers map[netip.Addr]bool) error {
	var elements []nftables.SetElement
	f.conn.FlushChain(f.refusals)
	for p, refused := range peers {
		elements = append(elements, nftables.SetElement{Key: p.AsSlice()})
		if refused {
			for _, rule := range refusal.Rules(f.cutFrom(p), count(dropped, p)) {
				f.rule(f.refusals, rule)
			}
		}
	}
	f.conn.FlushSet(f.cut) // in one transaction with the additions
	var err error
	f.peers = peers
	if len(peers) > 0 {
		err = f.conn.SetAddElements(f.cut, elements)
	}
	if err = errors.Join(err, f.conn.Flush()); err != nil {
		return fmt.Errorf("nftables: %w", err)
	}
	return nil
}

func (f *firewall) renew() error { return f.set(f.peers) }

func (f *firewall) probeAddr(host netip.Addr) netip.AddrPort {
	return netip.AddrPortFrom(host, f.role.Port+ports-1)
}

func (f *firewall) probe(peers []netip.Addr) error {
	for _, p := range peers {
		if !slices.Contains(f.role.Peers, p) {
			return fmt.Errorf("%s is not a peer", p)
		}
		_, _ = f.probes.WriteToUDPAddrPort([]byte("sunder"), f.probeAddr(p)) // the counters show a failure
	}
	return nil
}

func (f *firewall) traffic() (map[netip.Addr]node.Traffic, error) {
	objects, err := f.conn.GetObjects(f.table)
	if err != nil {
		return nil, fmt.Errorf("nftables: %w", err)
	}
	bytes := map[string]uint64{}
	for _, o := range objects {
		if c, ok := o.(*nftables.CounterObj); ok {
			bytes[c.Name] = c.Bytes
		}
	}
	traffic := map[netip.Addr]node.Traffic{}
	for _, p := range f.role.Peers {
		traffic[p] = node.Traffic{Passed: bytes[passed+p.String()], Dropped: bytes[dropped+p.String()]}
	}
	return traffic, nil
}
