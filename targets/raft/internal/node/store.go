package node

import (
	"encoding/json"
	"fmt"
	"hash/fnv"
	"strconv"
	"time"

	"github.com/sunder-dev/sunder/targets/raft/internal/core"
)

// operation is the type of a command.
type operation string

const (
	opPut    operation = "put"
	opCAS    operation = "cas"
	opDelete operation = "delete"
	opTxn    operation = "txn" // the value and the result are transactions
)

// A command is the payload of a log entry. Session and Serial make it safe to propose twice (Raft §8; thesis §6.3).
type command struct {
	Op      operation `json:"op"`
	Key     string    `json:"key"`
	Value   string    `json:"value,omitempty"`
	Old     string    `json:"old,omitempty"` // the value that a cas expects
	Session uint64    `json:"session"`
	Serial  uint64    `json:"serial"`
}

// An outcome is the result of a command.
type outcome struct {
	// Done is false if a cas found another value, or a delete found no key.
	Done bool `json:"done"`
	// Value is the previous value, if any.
	Value *string `json:"value,omitempty"`
}

// A session remembers a client's last command, so that a duplicate is answered without being applied again.
type session struct {
	Serial  uint64  `json:"serial"`
	Index   uint64  `json:"index"` // at which it was applied
	Outcome outcome `json:"outcome"`

	heard time.Time // local time, for the bug sessionsExpireByClock
}

// sessionLife is the number of log entries after which an idle session expires. Duplicates arrive within a request's
// timeout, and no cluster commits this many entries in that time.
const sessionLife = 1_000_000

// The lifetimes of sessions under planted bugs.
const (
	sessionEarly = 64 // log entries
	sessionClock = 250 * time.Millisecond
)

// store is the replicated state machine: a map of strings. It is deterministic: the same commands
// in the same order give the same state and hash on every node.
type store struct {
	Values   map[string]string   `json:"values"`
	Sessions map[uint64]*session `json:"sessions"`
	Applied  uint64              `json:"applied"`
	// Hash sums the hashes of all changes so far, each with its log index. A hash of only the current values would hide
	// a divergence as soon as the key is overwritten.
	Hash uint64 `json:"hash"`

	bugs core.Bugs
}

func newStore() *store {
	return &store{Values: map[string]string{}, Sessions: map[uint64]*session{}}
}

// get returns the value of a key, or nil.
func (s *store) get(key string) *string {
	if v, ok := s.Values[key]; ok {
		return &v
	}
	return nil
}

// apply applies the command at a log index. It returns the outcome and the index at which the command took effect,
// which is an earlier one for a duplicate.
func (s *store) apply(index uint64, c command, unchecked bool) (outcome, uint64) {
	s.Applied = index
	last := s.Sessions[c.Session]
	if last != nil && (s.bugs[sessionsExpireEarly] && last.Index+sessionEarly < index ||
		s.bugs[sessionsExpireByClock] && time.Since(last.heard) > sessionClock) {
		last = nil
	}
	if last != nil && c.Serial <= last.Serial && !s.bugs[applyTwice] {
		return last.Outcome, last.Index
	}
	out := s.change(c, unchecked)
	now := &session{Serial: c.Serial, Index: index, Outcome: out}
	if s.bugs[sessionsExpireByClock] {
		now.heard = time.Now()
	}
	s.Sessions[c.Session] = now
	if index%1024 == 0 {
		s.forgetSessions(index)
	}
	return out, index
}

func (s *store) change(c command, unchecked bool) outcome {
	before := s.get(c.Key)
	out := outcome{Done: true, Value: before}
	switch c.Op {
	case opPut:
		s.set(c.Key, c.Value)
	case opCAS:
		out.Done = unchecked || (before != nil && *before == c.Old)
		if out.Done {
			s.set(c.Key, c.Value)
		}
	case opTxn:
		steps, err := parseTxn(c.Value)
		if err != nil {
			return outcome{} // unreachable: transactions are validated before they are proposed
		}
		done, changed := s.transact(steps)
		for key, value := range changed {
			s.set(key, value)
		}
		out.Value = &done
	case opDelete:
		out.Done = before != nil
		if out.Done {
			s.Hash -= s.hashOf(c.Key, *before)
			delete(s.Values, c.Key)
		}
	}
	return out
}

// guess predicts a command's outcome from the current state, for the bug ackBeforeCommit.
func (s *store) guess(c command) outcome {
	before := s.get(c.Key)
	if c.Op == opTxn {
		if steps, err := parseTxn(c.Value); err == nil {
			done, _ := s.transact(steps)
			before = &done
		}
	}
	done := c.Op == opPut || before != nil && (c.Op != opCAS || *before == c.Old)
	return outcome{Done: done, Value: before}
}

func (s *store) set(key, value string) {
	s.Hash += s.hashOf(key, value)
	s.Values[key] = value
}

func (s *store) forgetSessions(index uint64) {
	for id, last := range s.Sessions {
		if last.Index+sessionLife < index {
			delete(s.Sessions, id)
		}
	}
}

// hashOf hashes a key and value that the current entry changes. The key's length makes the encoding unambiguous.
func (s *store) hashOf(key, value string) uint64 {
	h := fnv.New64a()
	h.Write([]byte(strconv.FormatUint(s.Applied, 10) + ":" + strconv.Itoa(len(key)) + ":" + key + value))
	return h.Sum64()
}

func (s *store) snapshot() ([]byte, error) {
	whole := *s
	if s.bugs[snapshotLosesSessions] {
		whole.Sessions = map[uint64]*session{}
	}
	return json.Marshal(&whole)
}

// restore replaces the state with a snapshot's. Empty data is the empty state.
func (s *store) restore(data []byte) error {
	next := newStore()
	next.bugs = s.bugs
	if len(data) > 0 {
		if err := json.Unmarshal(data, next); err != nil {
			return fmt.Errorf("restore snapshot: %w", err)
		}
	}
	*s = *next
	return nil
}
