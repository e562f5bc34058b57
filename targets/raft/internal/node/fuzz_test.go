package node

import (
	"bytes"
	"encoding/binary"
	"encoding/json"
	"hash/crc32"
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/targets/raft/internal/core"
)

// A frame that readFrame accepts is re-encoded to the same bytes by writeFrame.
func FuzzReadFrame(f *testing.F) {
	f.Add([]byte{0, 0, 0, 3, frameHello, 1, 2, 9})
	f.Add([]byte{0, 0, 0, 0})
	f.Add([]byte{0, 0, 1, 0, 1})
	f.Fuzz(func(t *testing.T, stream []byte) {
		kind, content, err := readFrame(bytes.NewReader(stream))
		if err != nil {
			return
		}
		var again bytes.Buffer
		require.NoError(t, writeFrame(&again, kind, content))
		require.True(t, bytes.HasPrefix(stream, again.Bytes()))
	})
}

// Whatever a log holds, its entries follow the snapshot without a gap. Checksums are ignored, or the fuzzer would not
// get past them.
func FuzzReplay(f *testing.F) {
	dir := f.TempDir()
	w, _, err := openWAL(dir, nil)
	require.NoError(f, err)
	w.write(recordBase, 1, 1, nil)
	require.NoError(f, w.save(&core.HardState{Term: 2, Vote: 1}, []core.Entry{
		{Index: 2, Term: 1, Data: []byte("x")}, {Index: 3, Term: 1}, {Index: 3, Term: 2, Members: &core.Members{Voters: []core.ID{1}}},
	}))
	require.NoError(f, w.close())
	seed, err := os.ReadFile(filepath.Join(dir, walName))
	require.NoError(f, err)
	f.Add(seed)
	f.Add(seed[:len(seed)-3])
	f.Fuzz(func(t *testing.T, log []byte) {
		w := &wal{bugs: core.Bugs{tornRecordAccepted: true}}
		stored := core.Stored{Snapshot: core.Snapshot{Index: 1}}
		for r := bytes.NewReader(log); ; {
			kind, content, err := w.readRecord(r)
			if err != nil || restore(&stored, kind, content) != nil {
				break
			}
		}
		for i, e := range stored.Entries {
			require.Equal(t, uint64(i+2), e.Index)
		}
	})
}

// A snapshot with a correct checksum is either rejected or re-encodes to the same bytes.
func FuzzReadSnapshot(f *testing.F) {
	f.Add(append(appendMembers(make([]byte, 16), core.Members{Voters: []core.ID{1, 2}, Learners: []core.ID{3}}), "{}"...))
	f.Add([]byte{1})
	path := filepath.Join(f.TempDir(), snapshotName)
	f.Fuzz(func(t *testing.T, content []byte) {
		file := append(binary.BigEndian.AppendUint32(nil, crc32.Checksum(content, castagnoli)), content...)
		require.NoError(t, os.WriteFile(path, file, 0o644))
		s, err := readSnapshot(path)
		if err != nil {
			return
		}
		require.True(t, bytes.HasSuffix(content, s.Data))
		members, err := decodeMembers(appendMembers(nil, s.Members))
		require.NoError(t, err)
		require.Equal(t, s.Members, members)
	})
}

// The answer to a transaction is a transaction with as many steps, and keys hold JSON afterwards.
func FuzzParseTxn(f *testing.F) {
	f.Add(`[["append",1,2],["append",1,"a"],["r",1,null],["w",2,[]],["append",2,3],["r",3,null]]`)
	f.Add(`[["w",1,[ ]],["append",1,2]]`)
	f.Fuzz(func(t *testing.T, text string) {
		steps, err := parseTxn(text)
		if err != nil {
			return
		}
		done, changed := newStore().transact(steps)
		again, err := parseTxn(done)
		require.NoError(t, err)
		require.Len(t, again, len(steps))
		for _, value := range changed {
			require.True(t, json.Valid([]byte(value)), value)
		}
	})
}
