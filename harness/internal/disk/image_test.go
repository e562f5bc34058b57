package disk

import (
	"bytes"
	"math/rand/v2"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// reference models a file on Linux: a page cache, and a disk that is written in whole pages.
type reference struct {
	memory []byte
	disk   [32 * pageSize]byte
	size   int64
	ops    []change
}

func (r *reference) sync() {
	for _, c := range r.ops {
		if c.length > 0 {
			r.size = max(r.size, c.at+c.length, min(c.size, (c.at+c.length+pageSize-1)/pageSize*pageSize))
			continue
		}
		if c.at < r.size {
			clear(r.disk[c.at:])
		}
		r.size = c.at
	}
	for _, c := range r.ops {
		for at := c.at / pageSize * pageSize; c.length > 0 && at < c.at+c.length; at += pageSize {
			clear(r.disk[at : at+pageSize])
			if at < int64(len(r.memory)) {
				copy(r.disk[at:at+pageSize], r.memory[at:])
			}
		}
	}
	r.ops = nil
}

// Data from a failed sync does not reach the disk unless its pages are written and synced again.
func TestFailedSyncs(t *testing.T) {
	r := rand.New(rand.NewPCG(5, 6))
	now := time.Now()
	lost := 0
	for round := range 5000 {
		m, u, ref := &memory{}, &unsynced{}, &reference{}
		for range 1 + r.IntN(25) {
			switch r.IntN(6) {
			case 0:
				u.sync()
				ref.sync()
			case 1:
				require.NoError(t, u.fail(m, int64(len(m.data))))
				ref.ops = nil
			default:
				scribble(t, r, m, u, now)
				ref.ops = append(ref.ops, u.changes[len(u.changes)-1])
				ref.memory = m.data
			}
		}
		pages, err := u.lose(m, none)
		require.NoError(t, err)
		lost += pages
		if !bytes.Equal(ref.disk[:ref.size], m.data) {
			t.Fatalf("round %d: the disk has %d bytes, and is said to have %d", round, ref.size, len(m.data))
		}
		require.True(t, u.idle())
	}
	require.Greater(t, lost, 5000)
}
