// Package kvgen generates requests from the definition of etcd's API. Each message has one function, which chooses each
// field independently, from ordinary and boundary values, and is used at every position where the message can occur.
// A few requests have one flaw for which the store must refuse them.
//
// All keys begin with [Prefix], which sorts after the keys of all other workloads, so that open-ended ranges are safe.
package kvgen

import (
	"fmt"
	"math"
	"math/rand/v2"
	"strconv"
	"time"

	"github.com/sunder-dev/sunder/harness/history/mvcc"
)

// Prefix begins every key.
const Prefix = "~k"

// All returns the span of all keys.
func All() mvcc.Span { return mvcc.Prefix(Prefix) }

// Source generates one request. It has a method for each message of the API.
type Source struct{ Fields }

// Fields chooses the values of a request's fields from what a client knows.
type Fields struct {
	*rand.Rand
	// Keys is the number of ordinary keys.
	Keys int
	// Alone says that no other workload uses the store, so that a request may cover the whole key space.
	Alone bool
	// Avoid has the [Triggers] that requests must not have. Call [Fields.LeaveOutTriggers] with each request.
	Avoid []string
	// Unique is a value that no other request writes.
	Unique string
	// Revision is the newest revision that the client knows. Kept is roughly how many older ones are not compacted.
	Revision int64
	Kept     int
	// Seen are keys that a client has just read.
	Seen []mvcc.KV
	// Elapsed is how long the load has lasted.
	Elapsed time.Duration

	density float64 // the chance that an optional field is set
	nesting float64 // the chance that an operation of a transaction is a transaction
	pending flaw    // the flaw that the request has yet to get
	values  int     // generated so far
	lease   int64   // of the request's puts
}

// flaw is a kind of defect for which the store must refuse a request.
type flaw int

const (
	noFlaw flaw = iota
	badField
	keyTwice
)

// begin chooses the parameters of a request. Sparse requests isolate a field, and dense ones combine many.
func (s *Fields) begin() {
	s.density, s.nesting, s.lease = oneOf(s, 0.1, 0.3, 0.6), oneOf(s, 0, 0.1, 0.2, 0.5), s.leaseID()
	s.pending = oneOf(s, noFlaw, noFlaw, noFlaw, noFlaw, noFlaw, noFlaw, badField, keyTwice)
}

// set decides whether an optional field is set.
func (s *Fields) set() bool { return s.Float64() < s.density }

// seldom is like set, for a field that makes most others irrelevant or often causes a refusal.
func (s *Fields) seldom() bool { return s.Float64() < s.density/4 }

// flawed decides, with a chance of one in n, to put the request's flaw here. A request gets only one, because a second
// could hide a missing check.
func (s *Fields) flawed(kind flaw, n int) bool {
	if s.pending != kind || s.IntN(n) > 0 {
		return false
	}
	s.pending = noFlaw
	return true
}

func oneOf[T any](s interface{ IntN(int) int }, choices ...T) T { return choices[s.IntN(len(choices))] }

// Name returns the i-th ordinary key.
func Name(i int) string { return fmt.Sprintf("%s%02d", Prefix, i) }

// Key returns an ordinary key.
func (s *Fields) Key() string { return Name(s.IntN(s.Keys)) }

// Known returns a key that a client has just read, or else one that may not exist.
func (s *Fields) Known() mvcc.KV {
	if len(s.Seen) > 0 {
		return s.Seen[s.IntN(len(s.Seen))]
	}
	return mvcc.KV{Key: s.Key()}
}

// key is an ordinary key, the prefix of all keys, or the immediate successor of a key.
func (s *Fields) key() string {
	if s.IntN(16) == 0 {
		return oneOf(s, Prefix, Name(0)+"\x00")
	}
	return s.Key()
}

// span is a key, or a range in one of the forms that the API defines. It may be empty or inverted.
func (s *Fields) span() mvcc.Span {
	key := s.key()
	switch s.IntN(12) {
	case 0, 1:
		return mvcc.Span{Key: key}
	case 2, 3:
		return mvcc.Span{Key: key, End: s.key()}
	case 4:
		return oneOf(s, mvcc.Prefix(key), mvcc.Span{Key: key, End: key + "\x00"})
	case 5, 6, 7:
		return mvcc.Span{Key: key, End: "\x00"}
	case 8:
		if s.Alone {
			return mvcc.Span{Key: "\x00", End: "\x00"}
		}
	}
	return All()
}

// target is the span of a request that must name a key: a range with a chance of one in n, or else the given key.
func (s *Fields) target(key string, n int) mvcc.Span {
	switch {
	case s.flawed(badField, 12):
		return mvcc.Span{}
	case s.IntN(n) == 0:
		return s.span()
	}
	return mvcc.Span{Key: key}
}

// value is empty, or else unique.
func (s *Fields) value() string {
	if s.IntN(20) == 0 {
		return ""
	}
	s.values++
	return s.Unique + "." + strconv.Itoa(s.values)
}

// near returns a number, one of its neighbours, or an extreme.
func (s *Fields) near(n int64) int64 {
	if s.IntN(8) == 0 {
		return oneOf[int64](s, 0, 1, -1, math.MaxInt64, math.MinInt64)
	}
	return n + oneOf[int64](s, 0, 0, 1, -1)
}

// revision returns one that is current, recent, perhaps compacted, or in the future.
func (s *Fields) revision() int64 {
	age := oneOf(s, 0, 0, s.Int64N(10), s.Int64N(50), s.Int64N(2*int64(s.Kept)), -s.Int64N(50))
	return s.near(max(1, s.Revision-age))
}
