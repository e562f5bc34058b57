// Package wire decodes the packets between the members of a Raft cluster. An [Assembler] puts TCP segments in order,
// and lets a [Protocol] decode them. Messages are emitted in the order of the packets that complete them.
package wire

import (
	"errors"
	"hash/crc32"

	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/internal/digest"
)

// Message is a decoded message.
type Message = digest.Message

// Protocol creates the decoders for the two directions of a connection. They never run at the same time. Each reads its
// stream until it fails, and must not read beyond a message before it has emitted it. It returns [errNotRaft] if the
// connection is for something else.
type Protocol func() (client, server func(*stream) error)

var (
	errNotRaft = errors.New("the connection does not carry Raft")
	errTLS     = errors.New("it is encrypted with TLS")
)

// tlsHandshake is the first byte of a TLS connection.
const tlsHandshake = 0x16

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

// appendEntry adds an entry to an append.
func appendEntry(m *Message, index, term, kind uint64, data []byte) {
	prev := m.LogTerm
	if n := len(m.Entries); n > 0 {
		prev = m.Entries[n-1].Term
	}
	sum := crc32.Update(uint32(kind), castagnoli, data)
	m.Entries = append(m.Entries, history.Entry{Index: index, Term: term, PrevTerm: prev, Sum: sum})
}

// maxEntries limits the entries of one message, and maxUnanswered the open requests on one connection.
const (
	maxEntries    = 1 << 18
	maxUnanswered = 1 << 14
)

var errManyEntries = errors.New("a message has too many entries")

// unanswered are the requests on a connection that await their responses, the oldest first.
type unanswered[T any] []T

func (u *unanswered[T]) push(request T) error {
	if len(*u) >= maxUnanswered {
		return errors.New("too many requests are unanswered")
	}
	*u = append(*u, request)
	return nil
}

func (u *unanswered[T]) pop() (request T, err error) {
	if len(*u) == 0 {
		return request, errors.New("a response has no request")
	}
	request, *u = (*u)[0], (*u)[1:]
	return request, nil
}
