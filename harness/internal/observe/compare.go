package observe

import (
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/internal/control"
	"github.com/sunder-dev/sunder/harness/internal/panics"
	"github.com/sunder-dev/sunder/harness/target"
)

const (
	// compareInterval is the time between comparisons while no fault is healed. The sooner a difference is noticed, the
	// more likely it is that the revision at which it began has not been compacted yet.
	compareInterval = 2 * time.Second
	// compareTimeout limits one round of requests. Nodes that do not answer are left out.
	compareTimeout = time.Second
)

// nodeHash is the hash of one node's state.
type nodeHash struct {
	node string
	history.Hash
}

// askHashes asks the nodes for their hashes at a revision, or at their newest one if it is 0. It returns the answers in
// order, and omits nodes that do not answer.
func askHashes(
	ctx context.Context, hasher target.Hasher, cluster *control.Cluster, names []string, revision uint64,
) (all []nodeHash) {
	hashes, _ := panics.Collect(names, func(name string) (history.Hash, error) {
		return hasher.Hash(ctx, cluster.Node(name), revision)
	})
	for _, name := range names {
		if h, ok := hashes[name]; ok {
			all = append(all, nodeHash{name, h})
		}
	}
	return all
}

func lowestRevision(hashes []nodeHash) uint64 {
	return slices.MinFunc(hashes, func(a, b nodeHash) int { return cmp.Compare(a.Revision, b.Revision) }).Revision
}

func recordHashes(r Recorder, hashes []nodeHash) {
	for _, h := range hashes {
		r.Observed(h.node, history.FHash, Encode(h.Hash))
	}
}

// Comparer compares the states of members during the run: before and after every heal, and every few seconds. Two
// members may diverge during a partition, and a snapshot may make them equal again before the end.
type Comparer struct {
	cluster   *control.Cluster
	record    Recorder
	requested chan struct{} // has room for one

	agreed  uint64 // the last revision at which all members had the same state
	located bool   // the first difference has been found, which is done only once
}

// NewComparer returns a comparer, which is idle until its loop runs.
func NewComparer(cluster *control.Cluster, record Recorder) *Comparer {
	return &Comparer{cluster: cluster, record: record, requested: make(chan struct{}, 1)}
}

// Request asks for a comparison without waiting for it.
func (c *Comparer) Request() {
	select {
	case c.requested <- struct{}{}:
	default:
	}
}

// Loop compares until ctx ends, if the target is a [target.PastHasher].
func (c *Comparer) Loop(ctx context.Context) {
	hasher, ok := c.cluster.Target.(target.PastHasher)
	if !ok || !hasher.HashesPast() {
		return
	}
	tick := time.NewTicker(compareInterval)
	defer tick.Stop()
	for {
		select {
		case <-ctx.Done():
			return
		case <-c.requested:
			tick.Reset(compareInterval)
		case <-tick.C:
		}
		c.compare(ctx, hasher)
	}
}

// compare records the hashes of the members at the newest revision that all of them have. If two differ, it bisects for
// the first revision at which they do.
func (c *Comparer) compare(ctx context.Context, hasher target.Hasher) {
	ask := func(names []string, revision uint64) []nodeHash {
		ctx, cancel := context.WithTimeout(ctx, compareTimeout)
		defer cancel()
		return askHashes(ctx, hasher, c.cluster, names, revision)
	}
	newest := ask(c.cluster.Up(), 0)
	if len(newest) < 2 {
		return
	}
	var answered []string
	for _, h := range newest {
		answered = append(answered, h.node)
	}
	common := lowestRevision(newest)
	hashes := ask(answered, common)
	recordHashes(c.record, hashes)
	pair := divergedPair(hashes)
	if pair == nil && len(hashes) == len(c.cluster.Members()) {
		c.agreed = common
	}
	if pair == nil || c.located || ctx.Err() != nil {
		return
	}
	c.located = true
	// A revision that was compacted can no longer be compared, and counts as equal.
	for low, high := c.agreed, common; high-low > 1 && ctx.Err() == nil; {
		middle := low + (high-low)/2
		hashes := ask(pair, middle)
		recordHashes(c.record, hashes)
		if divergedPair(hashes) != nil {
			high = middle
		} else {
			low = middle
		}
	}
}

// divergedPair returns two nodes whose hashes differ although they cover the same revisions, or nil.
func divergedPair(hashes []nodeHash) []string {
	for i, a := range hashes {
		for _, b := range hashes[i+1:] {
			if a.Revision == b.Revision && a.Since == b.Since && a.Sum != b.Sum {
				return []string{a.node, b.node}
			}
		}
	}
	return nil
}
