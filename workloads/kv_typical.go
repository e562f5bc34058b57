package workloads

import (
	"github.com/sunder-dev/sunder/harness/history/mvcc"
	"github.com/sunder-dev/sunder/workloads/internal/kvgen"
)

// span chooses one key, a range of keys, or all keys.
func (d kvGenerator) span() mvcc.Span {
	switch d.IntN(4) {
	case 0:
		return mvcc.Span{Key: d.Key()}
	case 1:
		from := d.IntN(d.Keys)
		return mvcc.Span{Key: kvgen.Name(from), End: kvgen.Name(from + 1 + d.IntN(d.Keys))}
	}
	return kvgen.All()
}

// list reads the newest state, or its first page.
func (d kvGenerator) list() mvcc.Op {
	q := &mvcc.Range{Span: d.span()}
	if d.IntN(8) == 0 {
		q.Limit = int64(1 + d.IntN(d.Keys))
	}
	return mvcc.Op{Range: q}
}

// nextPage reads at the revision at which a list began: a recent one, one that may be compacted, or one that only
// another member may have reached.
func (d kvGenerator) nextPage() mvcc.Op {
	op, at := d.list(), d.Revision
	switch d.IntN(8) {
	case 0:
		at += int64(d.IntN(1000))
	case 1:
		at -= int64(d.IntN(2 * d.kept))
	case 2, 3, 4, 5:
		at -= int64(d.IntN(50))
	}
	op.Range.Revision = max(1, at)
	return op
}

// write puts a key, with a lease one time in four.
func (d kvGenerator) write() mvcc.Op {
	p := &mvcc.Put{Key: d.Key(), Value: d.Unique, Prev: d.IntN(3) == 0}
	if d.IntN(4) == 0 {
		p.Lease = d.LeaseInUse()
	}
	return mvcc.Op{Put: p}
}

// remove deletes a key, or sometimes several.
func (d kvGenerator) remove() mvcc.Op {
	del := &mvcc.Delete{Key: d.Key(), Prev: d.IntN(3) == 0}
	if d.IntN(8) == 0 {
		del.Span = d.span()
	}
	return mvcc.Op{Delete: del}
}

// update is the transaction by which Kubernetes creates, updates and deletes an object.
func (d kvGenerator) update() mvcc.Op {
	known := d.Known()
	key := mvcc.Span{Key: known.Key}
	change := mvcc.Op{Put: &mvcc.Put{Key: known.Key, Value: d.Unique}}
	if known.Mod > 0 && d.IntN(4) == 0 {
		change = mvcc.Op{Delete: &mvcc.Delete{Span: key}}
	}
	return mvcc.Op{Txn: &mvcc.Txn{
		If:   []mvcc.Compare{{Span: key, Field: mvcc.ByMod, Is: "=", Number: known.Mod}},
		Then: []mvcc.Op{change}, Else: []mvcc.Op{{Range: &mvcc.Range{Span: key}}},
	}}
}
