package etcd

import (
	"bufio"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strconv"
	"strings"

	"google.golang.org/protobuf/encoding/protowire"

	"github.com/sunder-dev/sunder/harness/history"
)

// etcd's own reader of the write-ahead log would bring the whole server into sunder's dependencies, and reads only what
// follows a snapshot. The format has not changed since 3.0 (server/storage/wal).

// The types of records.
const (
	recordEntry = 2 // a raftpb.Entry
	recordState = 3 // a raftpb.HardState
	recordCRC   = 4 // begins a segment with the checksum of all earlier ones
)

// maxRecord exceeds the size of any request.
const maxRecord = 64 << 20

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

// Stored implements [target.StorageReader] with the write-ahead log, which keeps all states and entries of its last
// segments.
func (t *Target) Stored(ctx context.Context, dataDir string) (s history.Stored, err error) {
	dir := filepath.Join(dataDir, "etcd", "member", "wal")
	files, err := os.ReadDir(dir) // sorted by sequence number
	if errors.Is(err, fs.ErrNotExist) {
		return s, nil
	}
	buffer := bufio.NewReaderSize(nil, 1<<18) // one for all, because small segments come in hundreds
	for _, name := range lastSegments(files) {
		if err != nil {
			break
		}
		if strings.HasPrefix(name, "0000000000000000-") { // nothing was purged
			s.AddState(history.HardState{})
		}
		err = errors.Join(ctx.Err(), readSegmentFile(filepath.Join(dir, name), buffer, &s))
	}
	return s, err
}

// lastSegments returns the names of the segments after the last gap in their sequence. etcd does not sync the removal
// of old segments, so a power failure may bring some of them back. The votes in a gap would then look unsaved.
func lastSegments(files []fs.DirEntry) (names []string) {
	var next uint64
	for _, file := range files {
		prefix, _, _ := strings.Cut(file.Name(), "-")
		sequence, err := strconv.ParseUint(prefix, 16, 64)
		if err != nil || !strings.HasSuffix(file.Name(), ".wal") {
			continue
		}
		if sequence > next {
			names = nil
		}
		names, next = append(names, file.Name()), sequence+1
	}
	return names
}

func readSegmentFile(path string, buffer *bufio.Reader, s *history.Stored) error {
	f, err := os.Open(path)
	if err != nil {
		return err
	}
	defer f.Close()
	buffer.Reset(f)
	if err := readSegment(buffer, s); err != nil {
		return fmt.Errorf("%s: %w", filepath.Base(path), err)
	}
	return nil
}

// readSegment reads records up to the end of a segment or the first torn one.
func readSegment(r io.Reader, s *history.Stored) error {
	var frame []byte
	for crc := uint32(0); ; {
		// The low 56 bits are the record's length. If the top bit is set, the top byte also counts its padding.
		var header [8]byte
		if _, err := io.ReadFull(r, header[:]); err != nil {
			return unlessTorn(err)
		}
		size, padding := binary.LittleEndian.Uint64(header[:])&(1<<56-1), uint64(header[7]>>7*(header[7]&7))
		if size == 0 || size > maxRecord {
			return nil
		}
		frame = append(frame[:0], make([]byte, size+padding)...)
		if _, err := io.ReadFull(r, frame); err != nil {
			return unlessTorn(err)
		}
		record, ok := parseFields(frame[:size]) // type, checksum, data
		if record.numbers[1] == recordCRC {
			crc = uint32(record.numbers[2])
		}
		crc = crc32.Update(crc, castagnoli, record.data)
		if !ok || crc != uint32(record.numbers[2]) {
			return nil
		}
		if err := addRecord(s, record.numbers[1], record.data); err != nil {
			return err
		}
	}
}

func unlessTorn(err error) error {
	if errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF) {
		return nil
	}
	return err
}

func addRecord(s *history.Stored, kind uint64, data []byte) error {
	if kind != recordEntry && kind != recordState {
		return nil
	}
	m, ok := parseFields(data)
	switch {
	case !ok:
		return fmt.Errorf("a record of type %d is malformed", kind)
	case kind == recordEntry: // type, term, index, data
		s.AddEntry(m.numbers[3], m.numbers[2], byte(m.numbers[1]), m.data)
	case m.numbers[2] == 0: // term, vote, commit
		s.AddState(history.HardState{Term: m.numbers[1]})
	default:
		s.AddState(history.HardState{Term: m.numbers[1], Voted: true, For: strconv.FormatUint(m.numbers[2], 16)})
	}
	return nil
}

// walMessage is a protobuf message of the log. All have up to three numbers, and at most one field of bytes.
type walMessage struct {
	numbers [4]uint64 // by field number
	data    []byte
}

func parseFields(b []byte) (m walMessage, ok bool) {
	for len(b) > 0 {
		number, kind, n := protowire.ConsumeTag(b)
		if n < 0 {
			return m, false
		}
		b = b[n:]
		switch {
		case kind == protowire.VarintType && int(number) < len(m.numbers):
			m.numbers[number], n = protowire.ConsumeVarint(b)
		case kind == protowire.BytesType:
			m.data, n = protowire.ConsumeBytes(b)
		default:
			n = protowire.ConsumeFieldValue(number, kind, b)
		}
		if n < 0 {
			return m, false
		}
		b = b[n:]
	}
	return m, true
}
