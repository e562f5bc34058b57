package wire

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"math"
	"net/http"
	"strings"

	"google.golang.org/protobuf/encoding/protowire"

	"github.com/sunder-dev/sunder/harness/history"
)

// etcdDecoder is the protocol of etcd's package rafthttp, in versions 3.4 to 3.7. A member fetches two endless
// responses from each peer, one with appends and one with all other messages. While these are down, and for snapshots,
// the sender posts single messages. Any connection may also be used for other requests, such as probes.
func etcdDecoder() (client, server func(*stream) error) {
	c := &etcdConn{}
	return c.requests, c.responses
}

type etcdConn struct{ open unanswered[*http.Request] }

func (c *etcdConn) requests(s *stream) error {
	for {
		s.release()
		if first, err := s.Peek(1); err == nil && first[0] == tlsHandshake {
			return errTLS
		}
		r, err := http.ReadRequest(s.Reader)
		if err != nil {
			return err
		}
		if r.ProtoMajor != 1 {
			return errNotRaft // HTTP/2 on the peer port carries gRPC
		}
		path := r.URL.Path
		if err := c.open.push(&http.Request{Method: r.Method, RequestURI: streamPrefix(path)}); err != nil {
			return err
		}
		body := etcdBody{stream: s, r: r.Body}
		switch {
		case r.Method == http.MethodPost && path == "/raft":
			if _, err = body.buf.ReadFrom(r.Body); err == nil {
				_, err = body.decode(body.buf.Bytes())
			}
		case r.Method == http.MethodPost && path == "/raft/snapshot": // a message, and then the database
			_, err = body.message()
		}
		if err == nil {
			err = s.skip(r.Body)
		}
		if err != nil {
			return err
		}
	}
}

// The paths of the two streams, without the member's ID.
const (
	messageStream = "/raft/stream/message/"
	appendStream  = "/raft/stream/msgapp/"
)

// streamPrefix returns messageStream, appendStream, or "" for any other path.
func streamPrefix(path string) string {
	for _, prefix := range []string{messageStream, appendStream} {
		if strings.HasPrefix(path, prefix) {
			return prefix
		}
	}
	return ""
}

func (c *etcdConn) responses(s *stream) error {
	for {
		s.release()
		if _, err := s.Peek(1); err != nil {
			return err
		}
		request, err := c.open.pop()
		if err != nil {
			return errNotRaft // a server may report a timeout unasked, and then closes the connection
		}
		r, err := http.ReadResponse(s.Reader, request) //nolint:bodyclose // closing would wait for the stream to end
		if err != nil {
			return err
		}
		body := etcdBody{stream: s, r: r.Body}
		switch {
		case r.StatusCode != http.StatusOK || request.RequestURI == "":
			err = s.skip(r.Body)
		case request.RequestURI == messageStream:
			for err == nil {
				_, err = body.message()
			}
		default:
			err = body.appends()
		}
		if err != nil && !errors.Is(err, io.EOF) { // EOF is the end of the body
			return err
		}
	}
}

// etcdBody reads the messages in an HTTP body.
type etcdBody struct {
	*stream
	r       io.Reader
	word    [8]byte
	buf     bytes.Buffer
	entries []history.Entry
}

// keptBytes and keptEntries limit the buffers that a decoder keeps for the next message.
const (
	keptBytes   = 16 << 10
	keptEntries = 256
)

// number reads a big-endian number of the given size.
func (b *etcdBody) number(size int) (uint64, error) {
	b.word = [8]byte{}
	_, err := io.ReadFull(b.r, b.word[8-size:])
	return binary.BigEndian.Uint64(b.word[:]), err
}

// sized reads a length and that many bytes, which are valid until the next call.
func (b *etcdBody) sized() ([]byte, error) {
	n, err := b.number(8)
	if err != nil {
		return nil, err
	}
	b.buf.Reset()
	if n <= keptBytes {
		b.buf.Grow(int(n))
		data := b.buf.AvailableBuffer()[:n]
		_, err = io.ReadFull(b.r, data)
		return data, err
	}
	var large bytes.Buffer // grows with the data that arrives, whatever the length says
	_, err = io.CopyN(&large, b.r, int64(min(n, math.MaxInt64)))
	return large.Bytes(), err
}

// message reads and emits a message that is preceded by its length.
func (b *etcdBody) message() (Message, error) {
	data, err := b.sized()
	if err != nil {
		return Message{}, err
	}
	return b.decode(data)
}

// The tags of the stream of appends (msgappv2_codec.go).
const (
	tagKeepAlive = 0
	tagEntries   = 1 // entries and a commit index that continue the previous message
	tagMessage   = 2
)

// appends reads the stream of appends until it fails.
func (b *etcdBody) appends() error {
	var term, index uint64
	for {
		b.release()
		tag, err := b.number(1)
		var m Message
		switch {
		case err != nil:
		case tag == tagKeepAlive:
			continue
		case tag == tagEntries:
			m, err = b.continuation(term, index)
		case tag == tagMessage:
			m, err = b.message()
		default:
			err = fmt.Errorf("unknown tag %d in a stream of appends", tag)
		}
		if err != nil {
			return err
		}
		term, index = m.Term, m.Index+uint64(len(m.Entries))
	}
}

// continuation reads and emits an append that follows the entry at index, which is of the leader's own term.
func (b *etcdBody) continuation(term, index uint64) (Message, error) {
	m := Message{Type: history.MessageAppend, Term: term, LogTerm: term, Index: index, Entries: b.entries}
	n, err := b.number(8)
	for ; n > 0 && err == nil; n-- {
		var data []byte
		if data, err = b.sized(); err == nil {
			err = appendEtcdEntry(&m, data)
		}
	}
	if err != nil {
		return m, err
	}
	m.Commit, err = b.number(8)
	if err == nil {
		b.finish(m)
	}
	return m, err
}

// finish emits a message if it is of a known type.
func (b *etcdBody) finish(m Message) {
	if m.Type != "" {
		b.emit(m)
	}
	b.release()
	if cap(m.Entries) <= keptEntries {
		b.entries = m.Entries[:0]
	}
}

const etcdAppendResponse = 4

// etcdTypes maps the values of raftpb.MessageType that matter here.
var etcdTypes = map[uint64]history.MessageType{
	3: history.MessageAppend, etcdAppendResponse: history.MessageAck, 5: history.MessageRequestVote,
	6: history.MessageVote, 7: history.MessageSnapshot, 8: history.MessageHeartbeat, 9: history.MessageAck,
}

// decode decodes and emits a raftpb.Message.
func (b *etcdBody) decode(data []byte) (Message, error) {
	f, err := parseFields(data, nil)
	if err != nil {
		return Message{}, err
	}
	const kind, from, term, logTerm, index, entries, commit, snapshot, reject = 1, 3, 4, 5, 6, 7, 8, 9, 10
	m := Message{Term: f[term].number, LogTerm: f[logTerm].number, Index: f[index].number, Entries: b.entries}
	switch {
	case f[from].number == 0: // keep-alives are heartbeats from member 0
	case f[reject].number == 0:
		m.Type = etcdTypes[f[kind].number]
	case f[kind].number == etcdAppendResponse: // Index is that of the entry before the rejected ones
		m.Type, m.LogTerm = history.MessageLack, 0
	}
	switch m.Type {
	case history.MessageAppend:
		m.Commit = f[commit].number
		_, err = parseFields(data, func(field protowire.Number, entry []byte) error {
			if field != entries {
				return nil
			}
			return appendEtcdEntry(&m, entry)
		})
	case history.MessageSnapshot:
		const metadata, lastIndex, lastTerm = 2, 2, 3
		if f, err = parseFields(f[snapshot].bytes, nil); err == nil {
			f, err = parseFields(f[metadata].bytes, nil)
		}
		m.Index, m.LogTerm = f[lastIndex].number, f[lastTerm].number
	}
	if err == nil {
		b.finish(m)
	}
	return m, err
}

// appendEtcdEntry adds a raftpb.Entry to an append.
func appendEtcdEntry(m *Message, entry []byte) error {
	if len(m.Entries) >= maxEntries {
		return errManyEntries
	}
	const kind, term, index, data = 1, 2, 3, 4
	f, err := parseFields(entry, nil)
	appendEntry(m, f[index].number, f[term].number, f[kind].number, f[data].bytes)
	return err
}

// fields has the last value of each field of a protocol buffer, by its number.
type fields [11]struct {
	number uint64
	bytes  []byte
}

// parseFields decodes a protocol buffer. If each is not nil, it is called for every field that has a length.
func parseFields(data []byte, each func(protowire.Number, []byte) error) (f fields, err error) {
	for len(data) > 0 && err == nil {
		field, kind, n := protowire.ConsumeTag(data)
		if n < 0 {
			return f, protowire.ParseError(n)
		}
		data = data[n:]
		switch known := int(field) < len(f); {
		case known && kind == protowire.VarintType:
			f[field].number, n = protowire.ConsumeVarint(data)
		case known && kind == protowire.BytesType:
			f[field].bytes, n = protowire.ConsumeBytes(data)
			if n >= 0 && each != nil {
				err = each(field, f[field].bytes)
			}
		default:
			n = protowire.ConsumeFieldValue(field, kind, data)
		}
		if n < 0 {
			return f, protowire.ParseError(n)
		}
		data = data[n:]
	}
	return f, err
}
