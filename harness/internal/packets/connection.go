package packets

import (
	"cmp"
	"encoding/binary"
	"maps"
	"slices"
	"time"
)

// connection identifies a TCP connection among those of one link, by its ports.
type connection struct{ from, to uint16 }

// headerBytes is enough of a packet for [connectionOf]: the longest IPv4 header, and a TCP header without options.
const headerBytes = 60 + tcpHeader

const (
	ipv4Header  = 20
	tcpHeader   = 20
	protocolTCP = 6
)

// connectionOf returns the connection of a packet, and how many bytes of data it carries. Both are zero if start is not
// the beginning of a TCP segment. size is the length of the whole packet.
func connectionOf(start []byte, size int) (c connection, data int) {
	if len(start) < ipv4Header || start[9] != protocolTCP {
		return c, 0
	}
	header, fragmentOffset := int(start[0]&0xf)*4, binary.BigEndian.Uint16(start[6:])&0x1fff
	if fragmentOffset != 0 || len(start) < header+tcpHeader {
		return c, 0
	}
	tcp := start[header:]
	c = connection{from: binary.BigEndian.Uint16(tcp), to: binary.BigEndian.Uint16(tcp[2:])}
	return c, max(0, size-header-int(tcp[12]>>4)*4)
}

// watchFor is how long the connections of a link are watched before one is chosen. It spans a usual heartbeat interval.
const watchFor = 200 * time.Millisecond

// choice chooses a connection of a link by how much data it carries.
type choice struct {
	chosen connection // zero until then
	since  time.Time  // when the first data arrived
	sent   map[connection]int
}

// observe takes note of a packet, and reports whether it has completed the choice. Rank 1 is the busiest connection.
func (c *choice) observe(now time.Time, of connection, data, rank int) (chose bool) {
	if data == 0 || c.chosen != (connection{}) {
		return false
	}
	if c.sent == nil {
		c.since, c.sent = now, map[connection]int{}
	}
	c.sent[of] += data
	if now.Sub(c.since) < watchFor {
		return false
	}
	ranked := busiestFirst(c.sent)
	*c = choice{chosen: ranked[min(rank, len(ranked))-1]}
	return true
}

// busiestFirst sorts connections by the data that they have sent.
func busiestFirst(sent map[connection]int) []connection {
	return slices.SortedFunc(maps.Keys(sent), func(a, b connection) int {
		return cmp.Or(cmp.Compare(sent[b], sent[a]), cmp.Compare(a.from, b.from), cmp.Compare(a.to, b.to))
	})
}
