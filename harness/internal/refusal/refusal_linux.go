package refusal

import (
	"slices"

	"github.com/google/nftables/expr"
	"golang.org/x/sys/unix"
)

const (
	tcpFlags = 13 // their offset in a TCP header
	tcpReset = 0x04
)

// Rules returns the rules that answer the matching TCP segments with a reset, and count them. They belong in an input
// chain, before the rule that drops the rest of the link's packets.
//
// Resets pass, and are not counted. Otherwise the two directions of a link would drop each other's refusals.
func Rules(match []expr.Any, count expr.Any) [][]expr.Any {
	tcp := slices.Concat(match, []expr.Any{
		&expr.Meta{Key: expr.MetaKeyL4PROTO, Register: 1},
		&expr.Cmp{Op: expr.CmpOpEq, Register: 1, Data: []byte{unix.IPPROTO_TCP}},
	})
	passResets := []expr.Any{
		&expr.Payload{DestRegister: 1, Base: expr.PayloadBaseTransportHeader, Offset: tcpFlags, Len: 1},
		&expr.Bitwise{SourceRegister: 1, DestRegister: 1, Len: 1, Mask: []byte{tcpReset}, Xor: []byte{0}},
		&expr.Cmp{Op: expr.CmpOpEq, Register: 1, Data: []byte{tcpReset}},
		&expr.Verdict{Kind: expr.VerdictAccept},
	}
	reject := []expr.Any{count, &expr.Reject{Type: unix.NFT_REJECT_TCP_RST}}
	return [][]expr.Any{slices.Concat(tcp, passResets), slices.Concat(tcp, reject)}
}
