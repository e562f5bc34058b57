package workloads

import (
	"errors"
	"math/rand/v2"
	"slices"

	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/history/mvcc"
	"github.com/sunder-dev/sunder/harness/target"
	"github.com/sunder-dev/sunder/workloads/internal/kvgen"
)

// opMix is the operation mix of one load period. It varies because no single mix exposes all bugs: one may need many
// deletions, and another aggressive compaction.
type opMix struct {
	sums []int // cumulative weights of requestKinds
	kept int   // the most revisions that a compaction keeps
	// keepsAll replaces compactions by reads.
	keepsAll bool
}

const maxKept = 500

// One request in provokingOneIn aims at each trigger that the run provokes.
const provokingOneIn = 100

// requestKind is a kind of request, with its weight out of about ten thousand.
type requestKind struct {
	share int
	op    func(kvGenerator) mvcc.Op
}

// requestKinds are the requests of a client that is not a watcher.
var requestKinds = []requestKind{
	{3000, either(0.4, kvGenerator.Range, kvGenerator.list)}, {400, kvGenerator.nextPage},
	{2750, either(0.15, kvGenerator.Put, kvGenerator.write)},
	{600, either(0.25, kvGenerator.Delete, kvGenerator.remove)},
	{2600, either(0.5, kvGenerator.Txn, kvGenerator.update)},
	{240, func(d kvGenerator) mvcc.Op { return d.Grant(d.LeaseInUse()) }},
	{10, func(d kvGenerator) mvcc.Op { return d.Grant(0) }},
	{200, kvGenerator.KeepAlive}, {150, kvGenerator.Revoke}, {100, kvGenerator.TimeToLive},
	{100, func(d kvGenerator) mvcc.Op { return d.Compact(d.oldest()) }},
	{25, func(d kvGenerator) mvcc.Op { w := d.Watch(); return mvcc.Op{Watch: &w} }},
	{2, kvGenerator.Large},
}

// either returns a generator that uses generated with the given probability, and typical otherwise.
func either(share float64, generated, typical func(kvGenerator) mvcc.Op) func(kvGenerator) mvcc.Op {
	return func(d kvGenerator) mvcc.Op {
		if d.Float64() < share {
			return generated(d)
		}
		return typical(d)
	}
}

func randomMix(r *rand.Rand) opMix {
	m, sum := opMix{kept: int(between(r, 1, maxKept))}, 0
	for _, a := range requestKinds {
		sum += max(1, int(float64(a.share)*between(r, 0.25, 4)))
		m.sums = append(m.sums, sum)
	}
	return m
}

// request chooses the next request of a client that is not a watcher.
func (d kvGenerator) request() mvcc.Op {
	served := d.last != nil && d.last.Kind == history.OK
	if served && slices.Contains(d.provoked, kvgen.KeyModifiedTwice) {
		if op, ok := d.AfterRewrite(d.lastOp, int64(d.last.Answer.Stamp.Revision)); ok {
			return op
		}
	}
	if d.lastOp.Compact > 0 {
		return d.atEdge(d.lastOp.Compact)
	}
	if lease := d.lost(); kvgen.Grantable(lease) {
		return d.Grant(lease)
	}
	if served {
		if op, ok := d.AfterLarge(d.lastOp, d.Revision); ok {
			return op
		}
	}
	for _, trigger := range d.provoked {
		if d.IntN(provokingOneIn) > 0 {
			continue
		}
		if op, ok := d.Provoking(trigger); ok {
			return op
		}
	}
	// A member that comes back has rebuilt its history from disk, and the next compaction would hide what it lost.
	if edge := d.edge.Load(); edge > 0 && d.unanswered() && d.IntN(4) == 0 {
		return d.atEdge(edge)
	}
	n := d.IntN(d.sums[len(d.sums)-1])
	op := requestKinds[slices.IndexFunc(d.sums, func(sum int) bool { return n < sum })].op(d)
	if op.Compact != 0 && d.keepsAll {
		return d.list()
	}
	if op.Serializable() && !served { // a member without a quorum answers it, which would hide the outage
		return d.list()
	}
	return op
}

// unanswered reports whether this client's last call got neither a result nor a refusal.
func (d kvGenerator) unanswered() bool {
	var refusal target.Refusal
	return d.last != nil && d.last.Kind != history.OK && !errors.As(d.last.Err, &refusal)
}

// oldest chooses a revision to compact to: that of this client's last response, or an earlier one.
func (d kvGenerator) oldest() int64 {
	if d.IntN(2) == 0 && d.last != nil {
		return max(1, int64(d.last.Answer.Stamp.Revision))
	}
	return max(1, d.Revision-int64(d.IntN(d.kept)))
}

// atEdge asks for the oldest revision that a compaction has left, the one before it, or the one after.
func (d kvGenerator) atEdge(edge int64) mvcc.Op {
	at := max(1, edge+int64(d.IntN(3))-1)
	if d.IntN(3) == 0 {
		return mvcc.Op{Range: &mvcc.Range{Span: kvgen.All(), Revision: at}}
	}
	return mvcc.Op{Watch: &mvcc.Watch{Span: kvgen.All(), From: at}}
}

// lost returns the lease that this client's last call found missing, or 0. Real clients then request a new lease.
// Without that, most calls with leases would be refused and test little.
func (d kvGenerator) lost() int64 {
	var refusal target.Refusal
	switch op := d.lastOp; {
	case d.last == nil || !errors.As(d.last.Err, &refusal):
	case op.Put != nil && refusal.Reason == history.NoLease:
		return op.Put.Lease
	case op.KeepAlive != nil:
		return op.KeepAlive.ID
	}
	return 0
}
