package kvgen

import "github.com/sunder-dev/sunder/harness/history/mvcc"

// largeKey is the only key that holds large values, and only for a moment, because each read of it is expensive.
const largeKey = Prefix + "large"

// largeSize is above 1 MiB, which is the most that etcd's Raft puts in one message. An event with this value and a
// previous one of the same size is above the 2 MiB from which etcd sends fragments.
const largeSize = 1100 << 10

// Large generates a put of a large value, or of one that is too large.
func (s *Source) Large() mvcc.Op { return s.largePut(oneOf(s, largeSize, largeSize, mvcc.MaxBytes)) }

func (s *Source) largePut(size int) mvcc.Op {
	return mvcc.Op{Put: &mvcc.Put{Key: largeKey, Value: mvcc.Large(s.Unique, size)}}
}

// AfterLarge returns the next request of the sequence that [Source.Large] starts, given the last one and its revision:
// a transaction that replaces the value, a delete, and a watch that receives all of this in fragments.
func (s *Source) AfterLarge(last mvcc.Op, revision int64) (next mvcc.Op, ok bool) {
	switch {
	case last.Put != nil && last.Put.Key == largeKey:
		beside := mvcc.Op{Put: &mvcc.Put{Key: s.Key(), Value: s.Unique}}
		return mvcc.Op{Txn: &mvcc.Txn{Then: []mvcc.Op{s.largePut(largeSize), beside}}}, true
	case last.Txn != nil && len(last.Txn.If) == 0 && len(last.Txn.Then) > 0 && last.Txn.Then[0].Put != nil &&
		last.Txn.Then[0].Put.Key == largeKey:
		return mvcc.Op{Delete: &mvcc.Delete{Key: largeKey, Prev: s.IntN(2) == 0}}, true
	case last.Delete != nil && last.Delete.Key == largeKey:
		return mvcc.Op{Watch: &mvcc.Watch{Span: All(), From: max(1, revision-20), Prev: true, Fragment: true}}, true
	}
	return next, false
}
