package history

import (
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"math"
)

// FStored is a note of the Observer: what the event's node has on its disk, a [Stored].
const FStored = "stored"

// Stored is the persistent Raft state that was read from the files of a stopped node. One reading may take several
// notes. Only its first has "states" or "err", and it omits the entries that earlier readings of the node had.
type Stored struct {
	// States are the node's terms and votes, in the order in which it wrote them. From the term of the first one on,
	// they include every vote that the node has stored.
	States []HardState `json:"states,omitempty"`
	// Entries are the log entries, including those that were overwritten later.
	Entries []EntrySums `json:"entries,omitempty"`
	// Err says why the files could not be read.
	Err string `json:"err,omitempty"`
}

// HardState is a node's term, and its vote in that term.
type HardState struct {
	Term  uint64 `json:"term"`            // the node's term
	Voted bool   `json:"voted,omitempty"` // whether it has voted in that term
	// For is the name or the [Alias] of the candidate. It is empty if that is unknown.
	For string `json:"for,omitempty"`
}

// EntrySums has the checksums of consecutive log entries of one term.
type EntrySums struct {
	Term  uint64 `json:"term"`  // the term of some consecutive entries
	First uint64 `json:"first"` // the index of the first entry
	Sums  []byte `json:"sums"`  // a CRC-32 of four bytes for each entry
}

// sumBytes is the size of an entry's checksum.
const sumBytes = crc32.Size

// Len returns the number of entries.
func (e EntrySums) Len() int { return len(e.Sums) / sumBytes }

// Sum returns the checksum of the i-th entry.
func (e EntrySums) Sum(i int) uint32 { return binary.BigEndian.Uint32(e.Sums[i*sumBytes:]) }

// Slice returns the entries from the i-th up to, but not including, the j-th.
func (e EntrySums) Slice(i, j int) EntrySums {
	return EntrySums{e.Term, e.First + uint64(i), e.Sums[i*sumBytes : j*sumBytes]}
}

// AddState appends a state, unless it repeats the last one.
func (s *Stored) AddState(state HardState) {
	if n := len(s.States); n == 0 || s.States[n-1] != state {
		s.States = append(s.States, state)
	}
}

// AddEntry appends a log entry. kind is the server's type of entry, such as a change of membership.
func (s *Stored) AddEntry(index, term uint64, kind byte, data []byte) {
	last := len(s.Entries) - 1
	if last < 0 || s.Entries[last].Term != term || s.Entries[last].First+uint64(s.Entries[last].Len()) != index {
		s.Entries, last = append(s.Entries, EntrySums{Term: term, First: index}), last+1
	}
	sum := crc32.Update(crc32.ChecksumIEEE([]byte{kind}), crc32.IEEETable, data)
	s.Entries[last].Sums = binary.BigEndian.AppendUint32(s.Entries[last].Sums, sum)
}

func (s Stored) validate() error {
	if len(s.States) == 0 && len(s.Entries) == 0 && s.Err == "" {
		return errors.New("it has no states, entries or error")
	}
	for _, state := range s.States {
		if state.For != "" && !state.Voted {
			return fmt.Errorf("term %d has a candidate, but no vote", state.Term)
		}
	}
	for _, e := range s.Entries {
		if len(e.Sums) == 0 || len(e.Sums)%sumBytes != 0 || e.First > math.MaxUint64-uint64(e.Len()) {
			return fmt.Errorf("%d bytes from index %d on are not checksums of entries", len(e.Sums), e.First)
		}
	}
	return nil
}

func (r *noteReader) stored(i int, rec *record, node string) error {
	s, err := Strictly[Stored](r.h.valueOf(rec).Text())
	if err == nil {
		err = s.validate()
	}
	if err != nil {
		return fmt.Errorf("the stored state of %s: %w", quote(node), err)
	}
	r.Stored = append(r.Stored, Observed[Stored]{i, rec.at, node, s})
	return nil
}
