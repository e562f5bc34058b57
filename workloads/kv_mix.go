package workloads

import (
	"errors"
	"math/rand/v2"
	"slices"

	"github.com/sunder-dev/sunder/harness"
	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/history/mvcc"
	"github.com/sunder-dev/sunder/workloads/internal/kvgen"
)

// mood is the operation mix for as long as a tide lasts. A bug may need many deletions, or revisions that are compacted
// as soon as they have passed. No single mix exposes all bugs, just as no single load does.
type mood struct {
	sums []int // of the shares of the requests, each with those before it
	kept int   // how many revisions, at the most, a compaction leaves
}

// mostKept is the most of them that any mood leaves.
const mostKept = 500

// ask is a kind of request, and its share of about ten thousand.
type ask struct {
	share int
	op    func(draw) mvcc.Op
}

// asks are the requests of a client that is not a watcher.
var asks = []ask{
	{3000, either(0.4, draw.Range, draw.list)}, {400, draw.nextPage},
	{2750, either(0.15, draw.Put, draw.write)},
	{600, either(0.25, draw.Delete, draw.remove)},
	{2600, either(0.5, draw.Txn, draw.update)},
	{240, func(d draw) mvcc.Op { return d.Grant(d.LeaseInUse()) }},
	{10, func(d draw) mvcc.Op { return d.Grant(0) }},
	{200, draw.KeepAlive}, {150, draw.Revoke}, {100, draw.TimeToLive},
	{100, func(d draw) mvcc.Op { return d.Compact(d.oldest()) }},
	{25, func(d draw) mvcc.Op { w := d.Watch(); return mvcc.Op{Watch: &w} }},
	{2, draw.Large},
}

// either takes a share of some requests from all that the API allows, and the rest from what typical clients send.
func either(share float64, generated, typical func(draw) mvcc.Op) func(draw) mvcc.Op {
	return func(d draw) mvcc.Op {
		if d.Float64() < share {
			return generated(d)
		}
		return typical(d)
	}
}

func drawMood(r *rand.Rand) mood {
	m, sum := mood{kept: int(between(r, 1, mostKept))}, 0
	for _, a := range asks {
		sum += max(1, int(float64(a.share)*between(r, 0.25, 4)))
		m.sums = append(m.sums, sum)
	}
	return m
}

// request chooses what a client that is not a watcher asks for.
func (d draw) request() mvcc.Op {
	if d.lastOp.Compact > 0 {
		return d.atEdge(d.lastOp.Compact)
	}
	if lease := d.lost(); kvgen.Grantable(lease) {
		return d.Grant(lease)
	}
	served := d.last != nil && d.last.Kind == history.OK
	if served {
		if op, ok := d.AfterLarge(d.lastOp, d.Revision); ok {
			return op
		}
	}
	n := d.IntN(d.sums[len(d.sums)-1])
	op := asks[slices.IndexFunc(d.sums, func(sum int) bool { return n < sum })].op(d)
	if op.Serializable() && !served { // a member without a quorum answers it, which would hide the outage
		return d.list()
	}
	return op
}

// oldest is a revision to compact to: that of this client's last answer, perhaps its own change, or an earlier one.
func (d draw) oldest() int64 {
	if d.IntN(2) == 0 && d.last != nil {
		return max(1, int64(d.last.Answer.Stamp.Revision))
	}
	return max(1, d.Revision-int64(d.IntN(d.kept)))
}

// atEdge follows a compaction. It asks for the oldest revision that is left, the one before it, or the one after.
func (d draw) atEdge(edge int64) mvcc.Op {
	at := max(1, edge+int64(d.IntN(3))-1)
	if d.IntN(3) == 0 {
		return mvcc.Op{Range: &mvcc.Range{Span: kvgen.All(), Revision: at}}
	}
	return mvcc.Op{Watch: &mvcc.Watch{Span: kvgen.All(), From: at}}
}

// lost returns the lease that this client has just tried to use and was told is not there; 0 if there is none. Real
// clients ask for a lease then. If ours did not, most calls with leases would be refused, and test little.
func (d draw) lost() int64 {
	var refusal harness.Refusal
	switch op := d.lastOp; {
	case d.last == nil || !errors.As(d.last.Err, &refusal):
	case op.Put != nil && refusal.Reason == history.NoLease:
		return op.Put.Lease
	case op.KeepAlive != nil:
		return op.KeepAlive.ID
	}
	return 0
}
