package packets

import (
	"encoding/binary"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"github.com/sunder-dev/sunder/harness/node"
)

// segment returns the headers of a TCP segment from a port.
func segment(port uint16) []byte {
	b := make([]byte, ipv4Header+tcpHeader)
	b[0], b[9], b[ipv4Header+12] = 0x45, protocolTCP, 5<<4
	binary.BigEndian.PutUint16(b[ipv4Header:], port)
	binary.BigEndian.PutUint16(b[ipv4Header+2:], 7001)
	return b
}

func released(l *linkQueue, now time.Time) (ids []uint32) {
	due, _ := l.due(now)
	for _, p := range due {
		ids = append(ids, p.id)
	}
	return ids
}

func TestAHoldReleasesInOrder(t *testing.T) {
	l, now := newLinkQueue(1), time.Now()
	slow := node.Impairment{Delay: time.Second, Jitter: time.Second}
	l.become(slow, now)
	require.True(t, l.arrive(now, 0, 100, nil), "in flight when the hold begins")
	l.become(slow.And(node.Impairment{Hold: true}), now)
	for id := range uint32(3) {
		require.True(t, l.arrive(now, id+1, 100, nil))
	}
	l.become(node.Impairment{Hold: true}, now)
	require.True(t, l.arrive(now, 4, 100, nil))
	now = now.Add(time.Hour)
	require.Empty(t, released(l, now))
	l.become(node.Impairment{}, now)
	require.True(t, l.arrive(now, 5, 100, nil))
	require.Equal(t, []uint32{0, 1, 2, 3, 4, 5}, released(l, now))
	require.Equal(t, node.Traffic{Held: 400}, l.did)
}

func TestAHoldIsBounded(t *testing.T) {
	for size, want := range map[int]int{100: maxParked, 1 << 16: maxParkedBytes >> 16} {
		l, now := newLinkQueue(1), time.Now()
		l.become(node.Impairment{Hold: true}, now)
		for id := range want + 10 {
			require.Equal(t, id < want, l.arrive(now, uint32(id), size, nil))
		}
		require.EqualValues(t, 10*size, l.did.Dropped)
		require.Len(t, l.lose(), want, "a cut loses the held packets")
		l.become(node.Impairment{}, now)
		require.Empty(t, released(l, now))
	}
}

func TestOneConnectionIsHeld(t *testing.T) {
	// The ID of a packet is its port. Port 4 only acknowledges, and 5 is not TCP.
	sizes := map[uint32]int{1: 1000, 2: 500, 3: 100, 4: ipv4Header + tcpHeader, 5: 5000}
	for rank, want := range map[int]uint32{1: 1, 2: 2, 3: 3, 9: 3} {
		l, now := newLinkQueue(1), time.Now()
		send := func() []uint32 {
			for id := uint32(5); id > 0; id-- {
				start := segment(uint16(id))
				if id == 5 {
					start[9] = 17
				}
				require.True(t, l.arrive(now, id, sizes[id], start))
			}
			return released(l, now)
		}
		one := node.Impairment{HoldConnection: rank}
		l.become(one, now)
		require.Len(t, send(), 5, "nothing is held while the link is watched")
		now = now.Add(watchFor)
		for range 2 {
			passed := send()
			require.Len(t, passed, 4)
			require.NotContains(t, passed, want)
		}
		require.EqualValues(t, 2, l.did.Stalled)

		l.become(one.And(node.Impairment{Hold: true}), now)
		require.Empty(t, send())
		l.become(one, now)
		require.Len(t, released(l, now), 4, "the connection stays held after a hold of the whole link")

		l.become(node.Impairment{}, now)
		require.Equal(t, []uint32{want, want, want}, released(l, now))
		require.Len(t, send(), 5)
		require.Zero(t, l.did.Overtaken)
	}
}

func TestConnectionOfAnyBytes(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		start := rapid.SliceOfN(rapid.Byte(), 10, headerBytes).Draw(t, "start")
		start[6], start[7], start[9] = 0, 0, protocolTCP
		_, data := connectionOf(start, 100)
		require.True(t, data >= 0 && data <= 100)
	})
}
