package node

import (
	"encoding/json"
	"fmt"
	"hash/fnv"
	"strconv"
	"time"

	"github.com/sunder-dev/sunder/targets/raft/core"
)

// operation is what a command does to a key.
type operation string

const (
	opPut    operation = "put"
	opCAS    operation = "cas"
	opDelete operation = "delete"
	opTxn    operation = "txn" // the value is a transaction, and so is what it did
)

// command is the content of a log entry: one change, and who asked for it. Session and Serial
// make it safe to propose it twice (§8; thesis §6.3).
type command struct {
	Op      operation `json:"op"`
	Key     string    `json:"key"`
	Value   string    `json:"value,omitempty"`
	Old     string    `json:"old,omitempty"` // cas: the value that must be there
	Session uint64    `json:"session"`
	Serial  uint64    `json:"serial"`
}

// outcome is what a command did.
type outcome struct {
	// Done is false if a cas found another value, or a delete none.
	Done bool `json:"done"`
	// Value is the value that was there before, if there was one.
	Value *string `json:"value,omitempty"`
}

// session remembers the last command of a client, so that its repetition is answered, not applied.
type session struct {
	Serial  uint64  `json:"serial"`
	Index   uint64  `json:"index"` // at which it was applied
	Outcome outcome `json:"outcome"`

	heard time.Time // for a planted bug: by this node's own clock
}

// sessionLife is after how many log entries an unused session is forgotten. A repetition comes
// within a request's timeout, which no cluster can fill with that many entries.
const sessionLife = 1_000_000

// How long sessions live with planted bugs.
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
	// Hash is the sum of the hashes of all changes so far, each with its log index. A hash of the present values would
	// forget that two nodes have diverged as soon as the key is overwritten.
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

// apply applies the command at a log index. It returns what the command did, and at which index: one that comes again
// has done it before.
func (s *store) apply(index uint64, c command, unchecked bool) (outcome, uint64) {
	s.Applied = index
	last := s.Sessions[c.Session]
	if last != nil && (s.bugs[SessionsExpireEarly] && last.Index+sessionEarly < index ||
		s.bugs[SessionsExpireByClock] && time.Since(last.heard) > sessionClock) {
		last = nil
	}
	if last != nil && c.Serial <= last.Serial && !s.bugs[ApplyTwice] {
		return last.Outcome, last.Index
	}
	out := s.change(c, unchecked)
	now := &session{Serial: c.Serial, Index: index, Outcome: out}
	if s.bugs[SessionsExpireByClock] {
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
		if out.Done = unchecked || (before != nil && *before == c.Old); out.Done {
			s.set(c.Key, c.Value)
		}
	case opTxn:
		steps, err := parseTxn(c.Value)
		if err != nil {
			return outcome{} // no node proposes it
		}
		done, changed := s.transact(steps)
		for key, value := range changed {
			s.set(key, value)
		}
		out.Value = &done
	case opDelete:
		if out.Done = before != nil; out.Done {
			s.Hash -= s.hashOf(c.Key, *before)
			delete(s.Values, c.Key)
		}
	}
	return out
}

// guess is what a command would do to the present state, which only a planted bug answers with.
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

// hashOf hashes a pair that the current entry changes. The key's length separates it from the value, so that no two
// pairs look the same.
func (s *store) hashOf(key, value string) uint64 {
	h := fnv.New64a()
	h.Write([]byte(strconv.FormatUint(s.Applied, 10) + ":" + strconv.Itoa(len(key)) + ":" + key + value))
	return h.Sum64()
}

func (s *store) snapshot() ([]byte, error) {
	whole := *s
	if s.bugs[SnapshotLosesSessions] {
		whole.Sessions = map[uint64]*session{}
	}
	return json.Marshal(&whole)
}

// restore replaces the state by that of a snapshot; empty data is the empty state.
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
