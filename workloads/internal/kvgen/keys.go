package kvgen

import (
	"slices"
	"strings"

	"github.com/sunder-dev/sunder/harness/history/mvcc"
)

// Range generates a RangeRequest.
func (s *Source) Range() mvcc.Op { s.begin(); return s.rangeOp() }

// Put generates a PutRequest.
func (s *Source) Put() mvcc.Op { s.begin(); return s.putOp() }

// Delete generates a DeleteRangeRequest.
func (s *Source) Delete() mvcc.Op { s.begin(); return s.deleteOp() }

// Compact generates a CompactionRequest for a revision, or for one that the store may not have reached.
func (s *Source) Compact(revision int64) mvcc.Op {
	if s.IntN(16) == 0 {
		revision = s.Revision + 1 + s.Int64N(50)
	}
	return mvcc.Op{Compact: revision, Physical: s.IntN(16) == 0}
}

func (s *Source) rangeOp() mvcc.Op {
	q := &mvcc.Range{Span: s.target("", 1), KeysOnly: s.set(), CountOnly: s.seldom(), Serializable: s.seldom()}
	if s.set() {
		q.Limit = s.near(oneOf(s, 1, 2, 1+s.Int64N(int64(s.Keys))))
	}
	if s.set() {
		q.Revision = s.revision()
	}
	if s.set() {
		q.Sort = oneOf(s, mvcc.ByKey, mvcc.ByVersion, mvcc.ByCreate, mvcc.ByMod, mvcc.ByValue)
		order := s.IntN(3)
		q.Descending, q.DefaultOrder = order == 1, order == 2
	}
	for _, bound := range []*int64{&q.MinMod, &q.MaxMod, &q.MinCreate, &q.MaxCreate} {
		if s.seldom() {
			known := s.Known()
			*bound = s.near(oneOf(s, known.Mod, known.Create, s.Revision-s.Int64N(20)))
		}
	}
	return mvcc.Op{Range: q}
}

func (s *Source) putOp() mvcc.Op {
	p := &mvcc.Put{Key: s.key(), Prev: s.set(), KeepValue: s.seldom(), KeepLease: s.seldom()}
	if !p.KeepValue {
		p.Value = s.value()
	}
	if !p.KeepLease && s.set() {
		p.Lease = s.lease
	}
	switch {
	case s.flawed(badField, 12):
		p.Key = ""
	case s.flawed(badField, 12):
		p.KeepValue, p.Value = true, s.Unique
	case s.flawed(badField, 12):
		p.KeepLease, p.Lease = true, s.LeaseInUse()
	}
	return mvcc.Op{Put: p}
}

func (s *Source) deleteOp() mvcc.Op {
	return mvcc.Op{Delete: &mvcc.Delete{Span: s.target(s.key(), 3), Prev: s.set()}}
}

func (s *Source) compare() mvcc.Compare {
	known := s.Known()
	c := mvcc.Compare{
		Span: s.target(known.Key, 4), Is: oneOf(s, "=", "!", "<", ">"),
		Field: oneOf(s, mvcc.ByValue, mvcc.ByVersion, mvcc.ByCreate, mvcc.ByMod, mvcc.ByLease),
	}
	switch c.Field {
	case mvcc.ByValue:
		short, _, _ := strings.Cut(known.Value, "+") // a large value could make the request too large
		c.Value = oneOf(s, short, short, short+"0", "")
	case mvcc.ByVersion:
		c.Number = s.near(known.Version)
	case mvcc.ByCreate:
		c.Number = s.near(known.Create)
	case mvcc.ByLease:
		c.Number = s.near(known.Lease)
	default:
		c.Number = s.near(known.Mod)
	}
	return c
}

const maxDepth = 2

// Txn generates a TxnRequest.
func (s *Source) Txn() mvcc.Op {
	s.begin()
	switch n := s.IntN(200); {
	case n == 0:
		return s.longest()
	case n < 25:
		return s.readOnly()
	}
	op := s.txnOp(0)
	for s.hasAvoidedOverlap(op) { // the request has had its flaw, so the next one has none
		op = s.txnOp(0)
	}
	return s.defused(op)
}

func (s *Source) txnOp(depth int) mvcc.Op {
	return mvcc.Op{Txn: &mvcc.Txn{If: s.compares(), Then: s.branch(depth), Else: s.branch(depth)}}
}

func (s *Source) compares() (all []mvcc.Compare) {
	for range oneOf(s, 0, 1, 1, 1, 2, 3) {
		all = append(all, s.compare())
	}
	return all
}

// branch generates operations that modify no key twice, unless that is the flaw of the request.
func (s *Source) branch(depth int) (ops []mvcc.Op) {
	for range s.IntN(5 - depth) {
		var op mvcc.Op
		switch n := s.IntN(8); {
		case depth < maxDepth && s.Float64() < s.nesting/float64(1+depth):
			op = s.txnOp(depth + 1)
		case n < 3:
			op = s.rangeOp()
		case n < 5:
			op = s.deleteOp()
		default:
			op = s.putOp()
		}
		longer := append(slices.Clip(ops), op)
		if overlaps(longer) == overlaps(ops)+len(op.Overlaps()) || s.flawed(keyTwice, 3) {
			ops = longer
		}
	}
	return ops
}

func overlaps(branch []mvcc.Op) int { return len(mvcc.Op{Txn: &mvcc.Txn{Then: branch}}.Overlaps()) }

// defused ensures that a branch that modifies a key twice is not taken. The store must still refuse the request. A
// store that accepts it is caught, but does not execute undefined behaviour: etcd can crash on that, and again on every
// restart.
func (s *Source) defused(op mvcc.Op) mvcc.Op {
	switch t := op.Txn; {
	case overlaps(t.Then) > 0:
		t.If = append(t.If, mvcc.Compare{Key: s.Key(), Field: mvcc.ByVersion, Is: "<"})
	case overlaps(t.Else) > 0:
		t.If = nil
	}
	return op
}

// readOnly generates a transaction of ranges, which etcd answers without its log.
func (s *Source) readOnly() mvcc.Op {
	t, local := &mvcc.Txn{If: s.compares()}, s.IntN(4) == 0
	for _, branch := range []*[]mvcc.Op{&t.Then, &t.Else} {
		for range s.IntN(4) {
			op := s.rangeOp()
			op.Range.Serializable = op.Range.Serializable || local
			*branch = append(*branch, op)
		}
	}
	return mvcc.Op{Txn: t}
}

// longest generates a transaction with as many comparisons or operations as are allowed, or with one more.
func (s *Source) longest() mvcc.Op {
	t, nested := &mvcc.Txn{}, s.IntN(2)
	n, key := mvcc.MaxOps-nested+s.IntN(2), mvcc.Span{Key: s.Key()}
	if branch := oneOf(s, &t.Then, &t.Else, nil); branch != nil {
		*branch = slices.Repeat([]mvcc.Op{{Range: &mvcc.Range{Span: key, CountOnly: true}}}, n)
	} else {
		t.If = slices.Repeat([]mvcc.Compare{{Span: key, Field: mvcc.ByMod, Is: ">"}}, n)
	}
	if nested == 1 {
		t = &mvcc.Txn{Then: []mvcc.Op{{Txn: t}}}
	}
	return mvcc.Op{Txn: t}
}
