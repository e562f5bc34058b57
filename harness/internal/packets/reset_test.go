package packets

import (
	"encoding/hex"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/harness/node"
)

func TestWhichConnectionIsReset(t *testing.T) {
	type send struct {
		at   time.Duration
		port uint16
	}
	watched := []send{{0, 1}, {0, 1}, {0, 2}, {watchFor, 1}, {watchFor, 2}, {watchFor, 3}, {spareFor, 1}}
	for name, c := range map[string]struct {
		rank  int
		sends []send
		want  []uint32 // indices of sends
	}{
		"the next":       {1, watched, []uint32{0, 1, 3, 6}},
		"a quieter one":  {2, watched, []uint32{4}},
		"a new one":      {9, watched, []uint32{5}},
		"no other sends": {9, []send{{0, 1}, {watchFor, 1}, {spareFor, 1}}, []uint32{2}},
	} {
		t.Run(name, func(t *testing.T) {
			l, began := newLinkQueue(1), time.Now()
			l.become(node.Impairment{ResetConnection: c.rank}, began)
			for i, s := range c.sends {
				whole := append(segment(s.port), "data"...)
				require.True(t, l.arrive(began.Add(s.at), uint32(i), len(whole), whole))
			}
			due, _ := l.due(began.Add(time.Hour))
			var reset []uint32
			for _, p := range due {
				if p.reset {
					reset = append(reset, p.id)
				}
			}
			require.Equal(t, c.want, reset)
			require.Equal(t, node.Traffic{Resets: 1}, l.did)
		})
	}
}

func TestAResetHasAValidChecksum(t *testing.T) {
	whole := append(segment(1), "odd"...)
	turnIntoReset(whole)
	require.Equal(t, "5014", hex.EncodeToString(whole[ipv4Header+12:][:2]))
	// The words are the protocol, the length, the ports, the flags, and the data.
	const sum = 6 + 23 + 1 + 7001 + 0x5014 + 0x6f64 + 0x6400
	require.Equal(t, ^uint16(sum&0xffff+sum>>16), uint16(whole[ipv4Header+16])<<8|uint16(whole[ipv4Header+17]))
}
