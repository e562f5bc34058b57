package wire

import (
	"fmt"
	"io"
	"math"

	"github.com/hashicorp/go-msgpack/v2/codec"

	"github.com/sunder-dev/sunder/harness/history"
)

// hashicorpDecoder returns the protocol of hashicorp/raft's NetworkTransport. A request is a type byte and a
// MessagePack value, and a response is an error text and a value. Responses come in the order of the requests.
//
// On a port that is shared with other protocols, Raft's connections begin with prefix.
func hashicorpDecoder(prefix string) Protocol {
	return func() (client, server func(*stream) error) {
		c := &hashicorpConn{prefix: prefix}
		return c.requests, c.responses
	}
}

type hashicorpConn struct {
	prefix string
	raft   bool // the prefix has been seen
	// open has the message that each request is answered with if it succeeds, or one without a type.
	open unanswered[Message]
}

// The types of requests (net_transport.go).
const (
	rpcAppendEntries = iota
	rpcRequestVote
	rpcInstallSnapshot
	rpcTimeoutNow
	rpcRequestPreVote
)

// hashicorpRequest has the fields of all requests that matter here (commands.go).
type hashicorpRequest struct {
	Term                                         uint64
	PrevLogEntry, PrevLogTerm, LeaderCommitIndex uint64
	LastLogIndex, LastLogTerm                    uint64
	Size                                         int64 // of the snapshot that follows
	Entries                                      []*struct {
		Index, Term, Type uint64
		Data              []byte
	}
}

// hashicorpResponse has the fields of all responses that matter here.
type hashicorpResponse struct {
	Success, Granted bool
	Term             uint64
	LastLog          uint64 // where the follower's log ended before it handled an append or a heartbeat
}

// noLastLog stands for a response without that field.
const noLastLog = math.MaxUint64

// msgpack configures the decoders. The default of MaxInitLen must stay: a value is copied again each time that it grows
// by so many bytes.
var msgpack = func() *codec.MsgpackHandle {
	h := &codec.MsgpackHandle{}
	h.MaxDepth = 16
	return h
}()

func (c *hashicorpConn) requests(s *stream) error {
	if first, err := s.Peek(1); err == nil && first[0] == tlsHandshake {
		return errTLS
	}
	for _, want := range []byte(c.prefix) {
		if got, err := s.ReadByte(); err != nil || got != want {
			if next, err := s.Peek(1); err == nil && next[0] == tlsHandshake { // as after Consul's byte for TLS
				return errTLS
			}
			return errNotRaft
		}
	}
	c.raft = true
	for d := codec.NewDecoder(s.Reader, msgpack); ; {
		if err := c.request(s, d); err != nil {
			return err
		}
		s.release()
	}
}

func (c *hashicorpConn) request(s *stream, d *codec.Decoder) error {
	kind, err := s.ReadByte()
	switch {
	case err != nil:
		return err
	case kind == tlsHandshake:
		return errTLS
	case kind > rpcRequestPreVote:
		return fmt.Errorf("unknown request type %d", kind)
	}
	var r hashicorpRequest
	if err := d.Decode(&r); err != nil {
		return err
	}
	m, answer, err := r.messages(kind)
	if err != nil {
		return err
	}
	if m.Type != "" {
		s.emit(m)
	}
	if kind == rpcAppendEntries {
		answer.Asked = s.now
	}
	if err := c.open.push(answer); err != nil || kind != rpcInstallSnapshot {
		return err
	}
	return s.skip(io.LimitReader(s.Reader, r.Size))
}

// messages returns the message of a request, and the message that a successful response amounts to.
func (r *hashicorpRequest) messages(kind byte) (m, answer Message, err error) {
	m = Message{Term: r.Term, Index: r.LastLogIndex, LogTerm: r.LastLogTerm}
	answer.Term = r.Term
	switch kind {
	case rpcRequestVote:
		m.Type, answer.Type = history.MessageRequestVote, history.MessageVote
	case rpcInstallSnapshot:
		m.Type, answer.Type = history.MessageSnapshot, history.MessageAck
		answer.Index, answer.LogTerm = m.Index, m.LogTerm
	case rpcAppendEntries:
		if len(r.Entries) > maxEntries {
			return m, answer, errManyEntries
		}
		m.Type, m.Index, m.LogTerm, m.Commit = history.MessageAppend, r.PrevLogEntry, r.PrevLogTerm, r.LeaderCommitIndex
		answer.Type, answer.Index, answer.LogTerm = history.MessageAck, m.Index, m.LogTerm
		for _, e := range r.Entries {
			if e != nil {
				appendEntry(&m, e.Index, e.Term, e.Type, e.Data)
				answer.Index, answer.LogTerm = e.Index, e.Term
			}
		}
		if answer.Index == 0 && m.Commit == 0 {
			m.Type = history.MessageHeartbeat
		}
	}
	return m, answer, nil
}

func (c *hashicorpConn) responses(s *stream) error {
	if !c.raft {
		return errNotRaft
	}
	var failure string
	var r hashicorpResponse
	for d := codec.NewDecoder(s.Reader, msgpack); ; {
		failure, r = "", hashicorpResponse{LastLog: noLastLog}
		if err := d.Decode(&failure); err != nil {
			return err
		}
		if err := d.Decode(&r); err != nil {
			return err
		}
		answer, err := c.open.pop()
		if err != nil {
			return err
		}
		s.release()
		if answer.Type == "" || failure != "" {
			continue
		}
		if !answer.Asked.IsZero() && r.Term == answer.Term && r.LastLog != noLastLog {
			s.emit(Message{Type: history.MessageLack, Term: r.Term, Index: r.LastLog + 1, Asked: answer.Asked})
		}
		if r.Success || r.Granted {
			s.emit(answer)
		}
	}
}
