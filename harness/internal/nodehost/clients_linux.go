package nodehost

import (
	"fmt"
	"net/netip"

	"github.com/google/nftables"
	"github.com/google/nftables/expr"
	"golang.org/x/sys/unix"

	"github.com/sunder-dev/sunder/harness/node"
)

// ClientRules cuts a node off from its clients, where the clients' own network cannot be changed. Every address other
// than those of the nodes counts as a client's, because an engine that forwards ports may use any as the source.
type ClientRules struct {
	conn  *nftables.Conn
	table *nftables.Table
	gates [2]*nftables.Chain // for requests and for answers
}

// NewClientRules creates an nftables table in the current network namespace.
func NewClientRules(nodes []netip.Addr) (*ClientRules, error) {
	conn, err := nftables.New(nftables.AsLasting())
	if err != nil {
		return nil, err
	}
	table := conn.AddTable(&nftables.Table{Name: "sunder-clients", Family: nftables.TableFamilyIPv4})
	r := &ClientRules{conn: conn, table: table}
	for i, way := range []struct {
		name    string
		hook    *nftables.ChainHook
		device  expr.MetaKey
		address uint32 // the offset of the other end's address in an IPv4 header
	}{
		{"requests", nftables.ChainHookInput, expr.MetaKeyIIFNAME, 12},
		{"answers", nftables.ChainHookOutput, expr.MetaKeyOIFNAME, 16},
	} {
		r.gates[i] = conn.AddChain(&nftables.Chain{Table: table, Name: way.name})
		conn.AddObj(&nftables.CounterObj{Table: table, Name: way.name + passed})
		conn.AddObj(&nftables.CounterObj{Table: table, Name: way.name + dropped})
		chain := conn.AddChain(&nftables.Chain{
			Table: table, Name: "select-" + way.name, Type: nftables.ChainTypeFilter, Hooknum: way.hook,
			Priority: nftables.ChainPriorityFilter,
		})
		for _, addr := range nodes {
			r.add(chain, &expr.Payload{DestRegister: 1, Base: expr.PayloadBaseNetworkHeader, Offset: way.address, Len: 4},
				&expr.Cmp{Register: 1, Data: addr.AsSlice()}, &expr.Verdict{Kind: expr.VerdictAccept})
		}
		r.add(chain, &expr.Meta{Key: way.device, Register: 1}, &expr.Cmp{Register: 1, Data: []byte(InterfaceName + "\x00")},
			&expr.Verdict{Kind: expr.VerdictGoto, Chain: way.name})
	}
	return r, r.Cut(false, false)
}

// The ends of the names of counters.
const passed, dropped = "-passed", "-dropped"

func (r *ClientRules) add(chain *nftables.Chain, exprs ...expr.Any) {
	r.conn.AddRule(&nftables.Rule{Table: r.table, Chain: chain, Exprs: exprs})
}

// Cut says which directions are dropped. The node's TCP repeats a dropped answer without telling the server.
func (r *ClientRules) Cut(requests, answers bool) error {
	for i, cut := range []bool{requests, answers} {
		gate, counter, verdict := r.gates[i], passed, expr.VerdictAccept
		if cut {
			counter, verdict = dropped, expr.VerdictDrop
		}
		r.conn.FlushChain(gate)
		r.add(gate, &expr.Objref{Type: unix.NFT_OBJECT_COUNTER, Name: gate.Name + counter}, &expr.Verdict{Kind: verdict})
	}
	if err := r.conn.Flush(); err != nil {
		return fmt.Errorf("nftables: set the rules for clients: %w", err)
	}
	return nil
}

// Traffic returns the counters of both directions.
func (r *ClientRules) Traffic() (requests, answers node.Traffic, err error) {
	objects, err := r.conn.GetObjects(r.table)
	bytes := map[string]uint64{}
	for _, o := range objects {
		if c, ok := o.(*nftables.CounterObj); ok {
			bytes[c.Name] = c.Bytes
		}
	}
	of := func(gate *nftables.Chain) node.Traffic {
		return node.Traffic{Passed: bytes[gate.Name+passed], Dropped: bytes[gate.Name+dropped]}
	}
	return of(r.gates[0]), of(r.gates[1]), err
}
