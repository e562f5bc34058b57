package packets

import (
	"encoding/binary"
	"slices"
	"time"
)

// spareFor is how long a reset waits for a connection other than the busiest ones. A transfer of a snapshot, for
// example, may use a new one.
const spareFor = time.Second

// victim chooses the connection of a link that is reset.
type victim struct {
	chosen connection // zero until then
	since  time.Time  // when the first data arrived
	sent   map[connection]int
}

// observe takes note of a packet, and reports whether its connection has just been chosen. It spares the connections
// that rank before the given rank.
func (v *victim) observe(now time.Time, of connection, data, rank int) (chose bool) {
	if data == 0 || v.chosen != (connection{}) {
		return false
	}
	if v.sent == nil {
		v.since = now
		v.sent = map[connection]int{}
	}
	switch waited := now.Sub(v.since); {
	case rank == 1, waited >= spareFor:
	case waited < watchFor:
		v.sent[of] += data
		return false
	case slices.Contains(busiestFirst(v.sent)[:min(rank-1, len(v.sent))], of):
		return false
	}
	v.chosen = of
	return true
}

// turnIntoReset rewrites a whole TCP segment as a reset. It keeps its sequence number, so the receiver accepts it. The
// receiver's kernel then resets the sender, in answer to its next segment.
func turnIntoReset(whole []byte) {
	const flags, checksum, resetAndAck = 13, 16, 0x14
	tcp := whole[int(whole[0]&0xf)*4:]
	tcp[flags] = resetAndAck
	binary.BigEndian.PutUint16(tcp[checksum:], 0)
	binary.BigEndian.PutUint16(tcp[checksum:], tcpChecksum(whole[12:ipv4Header], tcp))
}

// tcpChecksum returns the checksum of a segment, given its source and destination address (RFC 9293, section 3.1).
func tcpChecksum(addresses, tcp []byte) uint16 {
	sum := uint64(protocolTCP + len(tcp))
	for _, part := range [][]byte{addresses, tcp} {
		for i, b := range part {
			sum += uint64(b) << (8 * (1 - i%2))
		}
	}
	for sum > 0xffff {
		sum = sum>>16 + sum&0xffff
	}
	return ^uint16(sum)
}
